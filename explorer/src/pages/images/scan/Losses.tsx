/** What a new version of the annotations drops. The form around this note cannot be sent until the user accepts that. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../../text";
import { Note } from "../../../ui/feedback";
import { Check } from "../../../ui/fields";
import { useMembers } from "../../../ui/marks";
import { factsOf, type ScanData } from "./record";

function useLosses({ record, content }: ScanData): string[] {
  const [t, format, members] = [useText("scan"), useFormat(), useMembers()];
  const partners = format.list(record.public.endorsed_by.map(members.name));
  return [
    ...(content?.adjudication ? [t("dropsAdjudication")] : []),
    ...(factsOf(record).annotation === "agreed" ? [t("dropsAgreement", { partners })] : []),
  ];
}

export function Losses({ scan }: { scan: ScanData }): ReactElement | null {
  const [t, losses] = [useText("scan"), useLosses(scan)];
  if (losses.length === 0) return null;
  return (
    <Note tone="suspended">
      <p>{losses.join(" ")}</p>
      <Check key={losses.join()} label={t("saveAnyway")} required onChange={() => undefined} />
    </Note>
  );
}
