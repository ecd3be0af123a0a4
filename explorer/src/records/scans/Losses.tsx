/**
 * Warns about what a new version of a scan discards: the adjudication (the decision between conflicting annotations),
 * or the partners' endorsement of the annotations. The surrounding form cannot be submitted until the user confirms.
 */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Check } from "../../ui/fields";
import { useMembers } from "../../ui/marks";
import { factsOf, type StoredRecord } from "./scans";

interface Props {
  record: StoredRecord;
  dropsAdjudication?: boolean;
}

export function Losses({ record, dropsAdjudication }: Props): ReactElement | null {
  const t = useText("scan");
  const format = useFormat();
  const members = useMembers();
  const partners = format.list(record.public.endorsed_by.map(members.name));
  const losses = [
    ...(dropsAdjudication ? [t("dropsAdjudication")] : []),
    ...(factsOf(record).annotation === "agreed" ? [t("dropsAgreement", { partners })] : []),
  ];
  if (losses.length === 0) return null;
  return (
    <Note tone="suspended">
      <p>{losses.join(" ")}</p>
      <Check key={losses.join()} label={t("saveAnyway")} required onChange={() => undefined} />
    </Note>
  );
}
