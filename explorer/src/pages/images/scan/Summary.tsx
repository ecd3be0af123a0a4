/** The summary at the top of a scan's page: the state of the review and its result. */
import type { ReactElement } from "react";
import { usePerson, useSession } from "../../../api/session";
import { Notices } from "../../../records/Notices";
import { factsOf, SCANS } from "../../../records/scans/scans";
import { useFormat, useText } from "../../../text";
import { Note } from "../../../ui/feedback";
import { Stack } from "../../../ui/layout";
import { useMembers, Verdict } from "../../../ui/marks";
import { toneOf } from "../library";
import type { ScanData } from "./record";

interface Props {
  scan: ScanData;
  version?: number;
  hasViewableImages: boolean;
  /** Whether to hide the first annotator's result, so that the user can annotate independently. */
  hidesAnnotations: boolean;
}

export function Summary({ scan, version, hasViewableImages, hidesAnnotations }: Props): ReactElement {
  const t = useText("scan");
  const format = useFormat();
  const person = usePerson();
  const { record, content } = scan;
  const { member } = useSession();
  const hasOpenFinding = scan.review?.open_finding && !record.withdrawn;
  const { by: adjudicator, decided: decidedAt, reason } = content?.adjudication ?? {};
  return (
    <Stack>
      <Notices kind={SCANS} {...{ record, version }}>
        {hasOpenFinding && (
          <Verdict tone="suspended" detail={t(record.member === member ? "openFindingOwn" : "openFindingPartner")}>
            {t("openFinding")}
          </Verdict>
        )}
        {hidesAnnotations ? <Verdict tone="neutral">{t("oneAnswer")}</Verdict> : <Result scan={scan} />}
        {decidedAt && (
          <p>
            {t("decidedBy", { who: person(adjudicator) ?? t("thirdPerson"), day: format.day(decidedAt) })}{" "}
            {reason && <q>{reason}</q>}
          </p>
        )}
      </Notices>
      {content && !hasViewableImages && (
        <Note>{t(factsOf(record).modality === "x-ray" ? "imagesWithheld" : "spectra")}</Note>
      )}
    </Stack>
  );
}

function Result({ scan: { record, content, review, annotations, proposals } }: { scan: ScanData }): ReactElement {
  const t = useText("scan", "records");
  const format = useFormat();
  const members = useMembers();
  if (record.withdrawn) {
    return (
      <Verdict tone="neutral" detail={`${t.code("withdrawal", record.withdrawn)}.`}>
        {t("verdict.withdrawn", { owner: members.name(record.member), day: format.day(record.recorded_ms) })}
      </Verdict>
    );
  }
  const { annotation, categories } = factsOf(record);
  // The public status does not tell a program's shapes from a person's.
  const annotationStatus =
    annotation === "proposed" && proposals.length > 0 && annotations.length === 0 ? "none" : annotation;
  const endorsementText =
    annotationStatus === "agreed" &&
    t("partnersAgree", { partners: format.list(record.public.endorsed_by.map(members.name)) });
  // If the node has not compared the annotations, fall back to the annotation status that is public on the ledger.
  if (!review || review.state === "none") {
    const tone = annotationStatus === "reviewed" || endorsementText ? "valid" : "neutral";
    return (
      <Verdict tone={tone}>
        {endorsementText || t.code("verdict", content?.adjudication ? "adjudicated" : annotationStatus)}
      </Verdict>
    );
  }
  const { state, annotators, overlap, objects, consensus } = review;
  const unsettledCount = objects.filter((it) => !it.settled).length;
  const isSettled = state === "reviewed" || state === "adjudicated";
  const foundNothing = isSettled ? consensus.length === 0 : state === "proposed" && annotations.length === 0;
  // The record states a threat in the cargo, but the review found no object in the images.
  if (isSettled && foundNothing && categories.length > 0) {
    return (
      <Verdict tone="suspended" detail={endorsementText}>
        {t("threatUnseen")}
      </Verdict>
    );
  }
  if (isSettled && foundNothing && review.open_finding) return <Verdict tone="neutral">{t("sawNothingAtAll")}</Verdict>;
  const overlapText =
    typeof overlap === "number" &&
    !foundNothing &&
    t("measured", { annotators, overlap: format.number(overlap, { style: "percent" }) });
  return (
    <Verdict tone={toneOf(state)} detail={[overlapText, endorsementText].filter(Boolean).join(" ")}>
      {state === "contested" && unsettledCount > 0
        ? t("disagree", { open: unsettledCount, total: objects.length })
        : t.code(foundNothing ? "nothing" : "verdict", state)}
    </Verdict>
  );
}
