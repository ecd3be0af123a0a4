/** Partners' decisions to withhold the benefits of this member's operators. */
import type { ReactElement } from "react";
import { useSession } from "../../api/session";
import { OperatorLink } from "../../shared/operators";
import { ResultLink, useDecisionText, type Withholding } from "../../shared/withholdings";
import { useText } from "../../text";
import { Button } from "../../ui/fields";
import { Table } from "../../ui/tables";
import { Holder, HolderStatus } from "./Holder";
import { type Dismiss, withholdingDismissal } from "./notices";
import css from "./today.module.css";

export function WithholdingNotices({ rows, dismiss }: { rows: Withholding[]; dismiss: Dismiss }): ReactElement {
  const t = useText("withholding", "watch", "operators", "common");
  const { member } = useSession();
  const decisionText = useDecisionText();
  const shownRows = rows.flatMap((row) => {
    // Valid authorizations are listed first, so this finds a valid one if there is any.
    const authorization = row.authorizations.find((it) => it.member === member);
    return authorization ? [{ ...row, authorization }] : [];
  });
  return (
    <Table
      label={t("notices")}
      rows={shownRows}
      rowKey={(it) => `${it.party}/${it.operator}`}
      empty=""
      columns={[
        { title: t("operator"), cell: (it) => <Holder authorization={it.authorization} /> },
        {
          title: t("decision"),
          cell: (row) => (
            <>
              <span className={row.action === "withhold" ? css.loss : undefined}>{decisionText(row)}</span>{" "}
              <ResultLink decision={row} />
              {row.source && (
                <small className={css.detail}>
                  {t("source")} <OperatorLink authorization={row.source} /> {row.source.name}
                </small>
              )}
            </>
          ),
        },
        {
          title: t("statusNow"),
          cell: (it) => (
            <HolderStatus authorization={it.authorization} isRefused={false} hidesSuspendLink={it.action === "lift"} />
          ),
        },
        {
          title: t("actions"),
          numeric: true, // aligns the button to the right
          cell: (row) => (
            <Button
              aria-label={`${t("dismiss")}: ${row.authorization.name ?? row.authorization.number}, ${decisionText(row)}`}
              {...dismiss({ withholdings: [withholdingDismissal(row)] })}
            >
              {t("dismiss")}
            </Button>
          ),
        },
      ]}
    />
  );
}
