/** One scan: what does it show, and how far can its annotations be relied on? */
import { type ReactElement, type ReactNode, useState } from "react";
import { usePerson, useSession } from "../../../api/session";
import { EraseCopy } from "../../../records/Erase";
import { Holders, Versions } from "../../../records/History";
import { Notices } from "../../../records/Notices";
import { Provenance } from "../../../records/Provenance";
import { SameConsignment } from "../../../records/SameConsignment";
import { Withdraw } from "../../../records/Withdraw";
import { useFormat, useText } from "../../../text";
import { announce, Loaded, Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Columns, Page, Stack } from "../../../ui/layout";
import { useMembers, Verdict } from "../../../ui/marks";
import { useFilters } from "../../../ui/state";
import { SCANS, toneOf } from "../library";
import { Adjudication } from "./Adjudication";
import { Agree } from "./Agree";
import { Comparison } from "./Comparison";
import { Details, useChange } from "./Details";
import { Editor } from "./Editor";
import { LightTable } from "./LightTable";
import { Objects, Overlay } from "./Objects";
import { factsOf, type Id, reload, type ScanData, useScan, type View } from "./record";
import { useViewer } from "./viewer";

export default function Scan({ member, id }: Id): ReactElement {
  const [t, format, session, members] = [useText("scan"), useFormat(), useSession(), useMembers()];
  const filters = useFilters("version", "mode");
  const version = Number(filters.value.version) || undefined;
  const query = useScan({ member, id }, version);
  const scan = query.data;
  const { reference, captured, place, images = [] } = scan?.content ?? {};
  const [first, ...rest] = images.every((it) => it.sha256 && it.format && it.width && it.height) ? images : [];

  const current = first && scan?.review && !scan.record.withdrawn;
  const own = current && member === session.member;
  const allowed = {
    annotate: own && session.can("annotator", "officer"),
    compare: first && (scan?.review?.annotators ?? 0) > 1 && Boolean(scan?.authors.length),
  };
  const mode = (["annotate", "compare"] as const).find((it) => it === filters.value.mode && allowed[it]);
  const setMode = (mode = ""): void => filters.set({ mode });
  const contested = scan?.review?.state === "contested";
  const actions = mode ? (
    <Button onClick={() => setMode()}>{t("back")}</Button>
  ) : (
    <>
      {allowed.compare && (
        <Button kind={contested ? "primary" : undefined} onClick={() => setMode("compare")}>
          {t(contested && allowed.annotate ? "compareAndDecide" : "compare")}
        </Button>
      )}
      {allowed.annotate && (
        <Button kind={contested ? undefined : "primary"} onClick={() => setMode("annotate")}>
          {t("annotate")}
        </Button>
      )}
      {current &&
        !own &&
        session.can("annotator") &&
        scan.annotations.length > 0 &&
        !scan.record.public.endorsed_by.includes(session.member) && <Agree record={scan.record} />}
      {scan && !version && member === session.member && <Withdraw subject={SCANS} record={scan.record} />}
      {scan?.content && member !== session.member && (
        <EraseCopy type={SCANS.type} {...{ member, id }} name={reference} onErased={query.refetch} />
      )}
    </>
  );
  return (
    <Page
      title={reference || t("oneScan")}
      lead={[reference && t("oneScan"), members.name(member), captured && format.day(captured), place]
        .filter(Boolean)
        .join(" · ")}
      actions={actions}
    >
      <Loaded query={query}>
        {(scan) => (
          <>
            {mode !== "annotate" && <Summary scan={scan} version={version} viewable={Boolean(first)} />}
            {first ? (
              <Images
                key={`${member}/${id}`}
                {...{ scan, mode, setMode }}
                views={[first, ...rest]}
                own={Boolean(own)}
              />
            ) : (
              <Register scan={scan} />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

interface ImagesProps {
  scan: ScanData;
  views: [View, ...View[]];
  mode?: "annotate" | "compare";
  setMode: () => void;
  /** Whether this is the newest version of an own scan that is not withdrawn. */
  own: boolean;
}

function Images({ scan, views, mode, setMode, own }: ImagesProps): ReactElement {
  const [t, viewer] = [useText("scan"), useViewer(scan.record, views)];
  const [{ account, can }, [proposed, setProposed], [revealed, setRevealed]] = [
    useSession(),
    useState(false),
    useState(false),
  ];
  // A possible second annotator sees the first one's shapes only on request.
  const awaited = own && scan.review?.state === "proposed" && can(...SCANS.authors);
  const blind = awaited && !revealed && !scan.authors.some((it) => it === account.pseudonym);
  async function onSaved(outcome: string): Promise<void> {
    await reload();
    announce(t.code("outcome", outcome));
    setProposed(outcome === "proposed");
    setMode();
    scrollTo(0, 0);
  }
  if (mode === "annotate") return <Editor {...{ scan, viewer, onSaved }} onClose={() => setMode()} />;
  return (
    <>
      {proposed && <Note tone="suspended">{t("outcome.proposed")}</Note>}
      <Stack>
        {blind && (
          <Note>
            <p>{t("blind")}</p>
            <Button kind="link" onClick={() => setRevealed(true)}>
              {t("reveal")}
            </Button>
          </Note>
        )}
        {mode === "compare" ? (
          <Comparison {...{ scan, viewer }} />
        ) : (
          <>
            <LightTable viewer={viewer} panes={[{ shapes: !blind && <Overlay {...{ scan, viewer }} /> }]} />
            {viewer.pixels?.data && <small>{t("keys")}</small>}
          </>
        )}
      </Stack>
      <Register scan={scan}>
        {mode === "compare" && own && <Adjudication {...{ scan, viewer, onSaved }} />}
        {!blind && <Objects {...{ scan, viewer }} />}
      </Register>
    </>
  );
}

function Register({ scan, children }: { scan: ScanData; children?: ReactNode }): ReactElement {
  const [t, { member }, change] = [useText("scan"), useSession(), useChange()];
  const shown = { subject: SCANS, record: scan.record };
  return (
    <Columns margin={<Provenance {...shown} limits={t("proofLimits")} author={scan.content?.author} />}>
      {children}
      <Details scan={scan} />
      <SameConsignment
        type="control-result"
        identifiers={scan.content?.identifiers ?? []}
        at={scan.content?.captured}
      />
      {(!scan.review || scan.record.version > 1) && <Versions {...shown} change={change} />}
      {scan.record.member === member && <Holders {...shown} />}
    </Columns>
  );
}

function Summary({ scan, version, viewable }: { scan: ScanData; version?: number; viewable: boolean }): ReactElement {
  const [t, format, person] = [useText("scan"), useFormat(), usePerson()];
  const { record, content } = scan;
  const { by, decided, reason } = content?.adjudication ?? {};
  return (
    <Stack>
      <Notices subject={SCANS} {...{ record, version }}>
        <Answer scan={scan} />
        {decided && (
          <p>
            {t("decidedBy", { who: person(by) ?? t("thirdPerson"), day: format.day(decided) })}{" "}
            {reason && <q>{reason}</q>}
          </p>
        )}
      </Notices>
      {content && !viewable && <Note>{t(factsOf(record).modality === "x-ray" ? "imagesWithheld" : "spectra")}</Note>}
    </Stack>
  );
}

function Answer({ scan: { record, content, review, annotations } }: { scan: ScanData }): ReactElement {
  const [t, format, members] = [useText("scan", "records"), useFormat(), useMembers()];
  if (record.withdrawn) {
    return (
      <Verdict tone="neutral" then={`${t.code("withdrawal", record.withdrawn)}.`}>
        {t("verdict.withdrawn", { owner: members.name(record.member), day: format.day(record.recorded_ms) })}
      </Verdict>
    );
  }
  const { annotation } = factsOf(record);
  const agreed =
    annotation === "agreed" &&
    t("partnersAgree", { partners: format.list(record.public.endorsed_by.map(members.name)) });
  // Without the node's comparison, only the ledger's public fact is known.
  if (!review || annotations.length === 0) {
    const tone = annotation === "reviewed" || agreed ? "valid" : "neutral";
    return (
      <Verdict tone={tone}>{agreed || t.code("verdict", content?.adjudication ? "adjudicated" : annotation)}</Verdict>
    );
  }
  const { state, annotators, overlap, objects } = review;
  const open = objects.filter((it) => !it.settled).length;
  const measured =
    typeof overlap === "number" && t("measured", { annotators, overlap: format.number(overlap, { style: "percent" }) });
  return (
    <Verdict tone={toneOf(state)} then={[measured, agreed].filter(Boolean).join(" ")}>
      {state === "contested" && open > 0 ? t("disagree", { open, total: objects.length }) : t.code("verdict", state)}
    </Verdict>
  );
}
