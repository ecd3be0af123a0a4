/** Shows a scan's metadata, and describes what changed in each version. */
import { type ReactElement, type ReactNode, useState } from "react";
import { useSession } from "../../../api/session";
import { useTransportFacts } from "../../../records/ConveyanceFacts";
import { TRANSPORT_LISTS } from "../../../records/conveyances";
import type { Version } from "../../../records/History";
import { READERS } from "../../../records/paths";
import { documentOf } from "../../../records/record";
import { Correction } from "../../../records/scans/Correction";
import { factsOf, SCANS } from "../../../records/scans/scans";
import { useWords } from "../../../records/words";
import { useFormat, useText } from "../../../text";
import { Button } from "../../../ui/fields";
import { Dialog } from "../../../ui/forms";
import { Facts, Section } from "../../../ui/layout";
import { Time, useMembers, Withheld } from "../../../ui/marks";
import { SCORE_FORMAT } from "../library";
import { useClasses } from "./classes";
import type { Content, ScanData } from "./record";
import { nameOf } from "./table";

const MAX_HS_CODES = 20;

/** Returns the accepted labels of a scan whose review is complete, each with its number of objects. */
function useAgreedObjects(scan: ScanData): string {
  const classes = useClasses(scan);
  const { review, annotations } = scan;
  if (review?.state !== "reviewed" && review?.state !== "adjudicated") return "";
  const counts = new Map<string, number>();
  for (const { id, label } of annotations)
    if (label && review.consensus.includes(id)) counts.set(label, (counts.get(label) ?? 0) + 1);
  return [...counts].map(([label, count]) => `${classes.name(label)} (${count})`).join(", ");
}

function CorrectButton({ id }: { id: string }): ReactElement {
  const t = useText("scanFacts");
  const [open, setOpen] = useState(false);
  const close = (): void => setOpen(false);
  return (
    <>
      <Button onClick={() => setOpen(true)}>{t("correct")}</Button>
      {open && (
        <Dialog title={t("correct")} onClose={close}>
          <Correction id={id} onClose={close} />
        </Dialog>
      )}
    </>
  );
}

export function Details({ scan, isEditable }: { scan: ScanData; isEditable: boolean }): ReactElement {
  const t = useText("scan", "images", "codes", "common");
  const uploadText = useText("upload");
  const { hasAnyRole } = useSession();
  const agreedObjects = useAgreedObjects(scan);
  const format = useFormat();
  const { record, content, review, labels, score } = scan;
  const transportFacts = useTransportFacts(documentOf(record));
  const facts = factsOf(record);
  const threats = facts.categories.map((it) => t.code("category", it)).join(", ");
  const table = labels?.table ?? content?.taxonomy;
  const { captured, device, goods } = content ?? {};
  /**
   * Returns the value of a field that the schema requires, or the mark "withheld" if a partial record lacks the value.
   * A required value can be missing only because the owner has withheld it.
   */
  const orWithheld = (value: ReactNode): ReactNode => value || (record.partial && <Withheld />);
  const lines = (entries: NonNullable<Content["goods"]>["found"]): ReactNode =>
    entries?.length
      ? entries.map(({ description, hs }, index) => (
          <p key={index}>{[description, hs && !description?.endsWith(hs) ? `(${hs})` : ""].join(" ")}</p>
        ))
      : undefined;
  return (
    <Section
      title={t("details")}
      actions={isEditable && hasAnyRole(...SCANS.authors) && <CorrectButton id={record.id} />}
    >
      <Facts
        items={[
          [t("nature"), t.code("nature", facts.nature)],
          [t("threats"), threats || t(review?.clean ? "noThreats" : "category.unknown")],
          [t("agreedObjects"), agreedObjects],
          [t("score"), score && `${format.number(score.value, SCORE_FORMAT)}: ${score.label} (${score.model})`],
          [t("irregularities"), goods?.irregularities?.map((it) => t.code("irregularity-types", it)).join(", ")],
          [t("concealment"), goods?.concealment && t.code("concealment-methods", goods.concealment)],
          [t("goods"), !goods && orWithheld(undefined)],
          [t("declared"), lines(goods?.declared)],
          [t("found"), lines(goods?.found)],
          [t("hsCode"), scan.hs.slice(0, MAX_HS_CODES).join(", ") + (scan.hs.length > MAX_HS_CODES ? ", …" : "")],
          [uploadText("field./goods/confirmed"), goods?.confirmed && uploadText.code("confirmed", goods.confirmed)],
          [t("consignment"), content?.identifiers?.flatMap((it) => it.value ?? []).join(", ")],
          ...transportFacts,
          // Omit this row for users who may read control results. They see the linked result in a separate section.
          [t("controlResult"), content?.control_result && !hasAnyRole(...READERS) && t("linked")],
          [t("captured"), orWithheld(captured && <Time at={captured} />)],
          [t("scanner"), orWithheld([device?.maker, device?.model].filter(Boolean).join(" "))],
          [t("labelTable"), table && nameOf(table)],
          [t("fileName"), content?.file_name],
          [t("licence"), t.code("licence", facts.licence)],
        ]}
      />
    </Section>
  );
}

/** The record fields that change when an annotator saves. `agreement` measures how far the annotators agree. */
const ANNOTATION_FIELDS = ["annotations", "answers", "agreement"];

/** Returns a function that describes how a version of a scan differs from the previous version. */
export function useChangeDescription(): (version: Version, before: Version) => string {
  const t = useText("scan", "records");
  const format = useFormat();
  const members = useMembers();
  const words = useWords();
  return (version, before) => {
    const partners = version.public.endorsed_by.filter((member) => !before.public.endorsed_by.includes(member));
    if (partners.length > 0 && version.public.commitment === before.public.commitment)
      return t("agreedBy", { partners: format.list(partners.map(members.name)) });
    const changesOf = (field: string) =>
      version.changes?.filter(({ pointer }) => pointer.split("/")[1] === field) ?? [];
    if (changesOf("adjudication").some(({ after }) => after !== undefined && after !== null)) return t("adjudication");
    if (changesOf("control_result").length > 0) return t("linkChanged");
    if (changesOf("dismissed_findings").length > 0) return t("dismissalChanged");
    if (changesOf("open_finding").length > 0 && version.changes?.length === 1) return t("markChanged");
    if (ANNOTATION_FIELDS.some((it) => changesOf(it).length > 0)) return t("annotated");
    const lists = TRANSPORT_LISTS.filter((it) => changesOf(it).length > 0).map((it) => words.label(`/${it}`));
    return lists.length > 0 ? t("correctedFields", { list: format.list(lists) }) : t("corrected");
  };
}
