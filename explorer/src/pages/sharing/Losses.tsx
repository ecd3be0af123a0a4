/**
 * Shows the records that their owners have lost, and this node's progress in recovering its own records from other
 * nodes.
 */
import type { ReactElement } from "react";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { recordPath } from "../../records/paths";
import { useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Section, Stack } from "../../ui/layout";
import { Hash, useMembers } from "../../ui/marks";

export function Recovery({ missing, awaited }: Schemas["RecordRecovery"]): ReactElement {
  const t = useText("sharing");
  return (
    <Note tone="suspended">
      {t("recovering")} {missing > 0 && t("ownMissing", { count: missing })}{" "}
      {awaited.length > 0 && t("awaitedNodes", { nodes: awaited.join(", ") })}
    </Note>
  );
}

export function Losses({
  losses,
  kind,
}: {
  losses: Schemas["LostRecords"][];
  kind: "records" | "files";
}): ReactElement {
  const t = useText("sharing");
  const ledgerText = useText("ledger");
  const members = useMembers();
  const session = useSession();
  return (
    <Section title={t(`losses.${kind}`)}>
      {losses.map(({ member, count, records }) => (
        <Stack key={member}>
          <Note tone="ended">
            {t(`lost.${kind}`, { owner: members.name(member), count })}{" "}
            {count > records.length && t("someListed", { count: records.length })}
          </Note>
          <ul>
            {records.map(({ type, id }) => (
              <li key={id}>
                {ledgerText.code("record", type)} <Hash value={id} href={recordPath(session, { type, member, id })} />
              </li>
            ))}
          </ul>
        </Stack>
      ))}
    </Section>
  );
}
