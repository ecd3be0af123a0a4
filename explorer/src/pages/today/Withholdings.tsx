/**
 * Tables of withheld benefits. They show partners' decisions about this member's operators, this member's decisions
 * that are in force, and the extension of those decisions to linked operators.
 */
import type { ReactElement } from "react";
import { useSession } from "../../api/session";
import { OperatorLink } from "../../shared/operators";
import { ResultLink, useDecisionText, useWithholdings, type Withholding } from "../../shared/withholdings";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Section } from "../../ui/layout";
import { Issuer } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Holder, HolderStatus } from "./Holder";
import { type Dismiss, withholdingDismissal } from "./notices";
import css from "./today.module.css";

interface Props {
  /**
   * The kind of table. `notices` shows partners' decisions about the authorizations that this member issued. `open`
   * shows this member's withholdings that are in force. `extensions` shows the operators to which this member's
   * withholdings extend, because they belong to the same firm.
   */
  kind: "notices" | "extensions" | "open";
  rows: Withholding[];
  dismiss?: Dismiss;
}

export function WithholdingTable({ kind, rows, dismiss }: Props): ReactElement {
  const isIssuer = kind === "notices";
  const t = useText("withholding", "watch", "operators", "common");
  const { member } = useSession();
  const decisionText = useDecisionText();
  const shownRows = rows.flatMap((row) =>
    row.authorizations
      .filter((it) => !isIssuer || it.member === member)
      // Keep only the first authorization of each issuer. Valid ones are listed first, so this keeps a valid one if
      // there is any.
      .filter((it, index, all) => all.findIndex((other) => other.member === it.member) === index)
      .map((authorization) => ({ ...row, authorization })),
  );
  return (
    <Table
      label={t(kind)}
      rows={shownRows}
      rowKey={(it) => `${it.party}/${it.operator}/${it.authorization.member}`}
      empty=""
      columns={[
        { title: t("operator"), cell: (it) => <Holder authorization={it.authorization} /> },
        {
          title: t("decision"),
          cell: (row) => (
            <>
              <span className={dismiss && row.action === "withhold" ? css.loss : undefined}>{decisionText(row)}</span>{" "}
              <ResultLink decision={row} />
              {row.source && (
                <small className={css.detail}>
                  {t("source")} <OperatorLink authorization={row.source} /> {row.source.name}
                </small>
              )}
              {kind === "extensions" && (
                <small className={css.detail}>
                  {t(row.action === "withhold" && row.extends ? "extensionHint" : "pastExtensionHint")}
                </small>
              )}
              {row.unrecorded && <small className={css.detail}>{t("unrecorded")}</small>}
            </>
          ),
        },
        {
          title: t(isIssuer ? "statusNow" : "issuerStatus"),
          cell: (it) => (
            <HolderStatus
              authorization={it.authorization}
              isRefused={!isIssuer}
              hidesSuspendLink={it.action === "lift"}
            />
          ),
        },
        dismiss
          ? {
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
            }
          : { title: t("issuer"), cell: (it) => <Issuer id={it.authorization.member} /> },
      ]}
    />
  );
}

/** Lists this member's withholdings that are in force. The rows cannot be dismissed, so that none is forgotten. */
export function OpenWithholdings(): ReactElement | null {
  const t = useText("withholding");
  const query = useWithholdings({ party: useSession().member });
  if (!query.error && !query.data?.length) return null;
  return (
    <Section title={t("open")}>
      <Loaded query={query}>{(rows) => <WithholdingTable kind="open" rows={rows} />}</Loaded>
      <small>{t("openHint")}</small>
    </Section>
  );
}
