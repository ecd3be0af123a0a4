/** Lists the ledger entries about the firms that were found in the search for a person's data. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { EraseGrounds } from "../../shared/EraseGrounds";
import { operatorPath } from "../../shared/operators";
import { useText } from "../../text";
import { Section } from "../../ui/layout";
import { Day, Member } from "../../ui/marks";
import { Table } from "../../ui/tables";

export function LedgerMentions(props: { rows: Schemas["LedgerMention"][]; onErased: () => void }): ReactElement {
  const t = useText("request", "common");
  const withholdingText = useText("withholding");
  return (
    <Section title={t("ledger")}>
      <p>{t("ledgerHint")}</p>
      <Table
        label={t("ledger")}
        rows={props.rows}
        empty=""
        columns={[
          {
            title: t("ledgerEntries"),
            text: (it) => t(it.kind === "withholding" ? "decisions" : "changes", { count: it.entries }),
          },
          {
            title: t("ledgerOperator"),
            cell: ({ issuer, number }) => <Link href={operatorPath({ member: issuer, number })}>{number}</Link>,
          },
          { title: t("administration"), cell: (it) => <Member id={it.member} /> },
          { title: t("lastEntry"), cell: (it) => <Day at={it.recorded_ms} /> },
          // Grounds are the reasons for withholding benefits. They are erasable if this node stores them outside the
          // ledger, and permanent if they are on the ledger.
          props.rows.some((it) => it.erasable_grounds || it.permanent_grounds) && {
            title: t("ownGrounds"),
            cell: (mention) => (
              <>
                {mention.permanent_grounds && <p>{withholdingText("groundsStay")}</p>}
                {mention.erasable_grounds && (
                  <>
                    <p>{t("groundsKept")}</p>
                    <EraseGrounds
                      member={mention.issuer}
                      number={mention.number}
                      hasPermanent={mention.permanent_grounds}
                      onErased={props.onErased}
                    />
                  </>
                )}
              </>
            ),
          },
        ]}
      />
    </Section>
  );
}
