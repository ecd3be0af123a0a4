/** Partners' withholdings on own AEOs, and the own withholdings that are still open. */
import type { ReactElement } from "react";
import { useSession } from "../../api/session";
import { UncoveredLink } from "../../shared/operators";
import { ResultLink, useDecisionText, useWithholdings, type Withholding } from "../../shared/withholdings";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Section } from "../../ui/layout";
import { Issuer } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Holder, HolderStatus } from "./Holder";
import { type Dismiss, noticeOf } from "./notices";
import css from "./today.module.css";

/** With `dismiss`, the rows are the issuer's notices, and show only its own authorizations. */
export function WithholdingTable({ rows, dismiss }: { rows: Withholding[]; dismiss?: Dismiss }): ReactElement {
  const t = useText("withholding", "watch", "operators", "common");
  const { member } = useSession();
  const text = useDecisionText();
  const shown = rows.flatMap((row) =>
    row.authorizations
      .filter((it) => !dismiss || it.member === member)
      // Valid authorizations come first, so each issuer's first one has the status that matters.
      .filter((it, at, all) => all.findIndex((other) => other.member === it.member) === at)
      .map((authorization) => ({ ...row, authorization })),
  );
  return (
    <Table
      label={t(dismiss ? "notices" : "open")}
      rows={shown}
      rowKey={(it) => `${it.party}/${it.operator}/${it.authorization.member}`}
      empty=""
      columns={[
        { title: t("operator"), cell: (it) => <Holder authorization={it.authorization} /> },
        {
          title: t("decision"),
          cell: (it) => (
            <>
              <span className={dismiss && it.action === "withhold" ? css.loss : undefined}>{text(it)}</span>{" "}
              <ResultLink of={it} />
              {it.uncovered.map((other) => (
                <small key={`${other.member}/${other.number}`} className={css.detail}>
                  {t("stillEligible")} <UncoveredLink of={other} since={it.effective_ms} />
                </small>
              ))}
            </>
          ),
        },
        {
          title: t(dismiss ? "statusNow" : "issuerStatus"),
          cell: (it) => <HolderStatus of={it.authorization} isRefused={!dismiss} isSettled={it.action === "lift"} />,
        },
        dismiss
          ? {
              title: t("actions"),
              numeric: true,
              cell: (it) => (
                <Button
                  aria-label={`${t("dismiss")}: ${it.authorization.name ?? it.authorization.number}, ${text(it)}`}
                  {...dismiss({ withholdings: [noticeOf(it)] })}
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

/** These rows cannot be dismissed, so that no withholding is forgotten. */
export function OpenWithholdings(): ReactElement | null {
  const t = useText("withholding");
  const query = useWithholdings({ party: useSession().member });
  if (!query.error && !query.data?.length) return null;
  return (
    <Section title={t("open")}>
      <Loaded query={query}>{(rows) => <WithholdingTable rows={rows} />}</Loaded>
      <small>{t("openHint")}</small>
    </Section>
  );
}
