/**
 * Warns that a new version of a scan discards the partners' endorsement of the annotations. The surrounding form cannot
 * be submitted until the user confirms.
 */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Check } from "../../ui/fields";
import { useMembers } from "../../ui/marks";
import { factsOf, type StoredRecord } from "./scans";

export function Losses({ record }: { record: StoredRecord }): ReactElement | null {
  const t = useText("scan");
  const format = useFormat();
  const members = useMembers();
  const partners = format.list(record.public.endorsed_by.map(members.name));
  if (factsOf(record).annotation !== "agreed") return null;
  return (
    <Note tone="suspended">
      <p>{t("dropsAgreement", { partners })}</p>
      <Check key={partners} label={t("saveAnyway")} required onChange={() => undefined} />
    </Note>
  );
}
