/** The table of authorizations that have lost or gained validity or benefits, or are scheduled to lose them. */
import type { ReactElement, ReactNode } from "react";
import type { Schemas } from "../../api/client";
import { useScopeText } from "../../shared/coverage";
import { mayBeGreen, OperatorLink, Standing } from "../../shared/operators";
import { useRefusalText } from "../../shared/withholdings";
import { useFormat, useText } from "../../text";
import { Button } from "../../ui/fields";
import { Issuer, Time } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Holder } from "./Holder";
import { type Dismiss, isRefused } from "./notices";
import css from "./today.module.css";

type Change = Schemas["StatusChange"];

/**
 * Whether this member has an arrangement with the authorization's issuer. The pattern lists the reasons which mean that
 * no arrangement applies. It leaves out `mra-ended` on purpose: an ended arrangement might have been in force on the
 * day to which a change is backdated.
 */
const hasArrangement = ({ decision }: Change): boolean =>
  Boolean(
    decision && !/^(own-authorization|no-arrangement|unknown-mra|.*-not-party|mra-not-.*)$/.test(decision.reason),
  );

/**
 * Returns a function that describes a change as a summary and an optional detail, such as the reason or the affected
 * benefits.
 */
function useChangeDescription(): (change: Change) => [summary: string, detail?: ReactNode] {
  const t = useText("watch");
  const operatorsText = useText("listCheck", "operators");
  const format = useFormat();
  const refusalText = useRefusalText();
  function formatBenefits(pairs: Schemas["TypeAndRole"][]): string {
    const roles = (type: string): string[] =>
      pairs.flatMap((it) => (it.type === type ? operatorsText.code("role", it.role) : []));
    return format.list([...new Set(pairs.map((it) => it.type))].map((it) => `${it} (${roles(it).join(", ")})`));
  }
  const scopeText = useScopeText();
  return (change) => {
    const { cause, lost, decision, scheduled, benefits = [], valid_instead: validAlternative } = change;
    const refusal = decision && refusalText(decision);
    if (scheduled) {
      const status = operatorsText.code("standing", scheduled.standing);
      return [t("scheduled", { status, day: format.day(scheduled.effective_ms) })];
    }
    if (cause === "eligibility") {
      if (!lost) return [t("gained"), t("gainedFor", { benefits: formatBenefits(benefits) })];
      if (change.reason) return [t("ineligible"), operatorsText.code("reason", change.reason)];
      return [t("partlyLost"), t("lostFor", { benefits: formatBenefits(benefits) })];
    }
    if (cause === "backdated") return [t("pastLost")];
    // The authorization is valid again. `isRefused` means that the operator still gets no benefits.
    if (!lost) return isRefused(change) ? [t("regainedOnly"), refusal] : [t("regained")];
    return [
      t("lost"),
      validAlternative && (
        <>
          {operatorsText("validOther")} <OperatorLink authorization={validAlternative} />.{" "}
          {t("onlyScope", { lost: scopeText([change.authorization]), valid: scopeText([validAlternative]) })}
        </>
      ),
    ];
  };
}

export function ChangeTable({ rows, dismiss }: { rows: Change[]; dismiss: Dismiss }): ReactElement {
  const t = useText("watch", "operators", "common");
  const format = useFormat();
  const describeChange = useChangeDescription();
  return (
    <Table
      label={t("statusChanges")}
      rows={rows}
      rowKey={({ authorization: it, cause, lost }) => `${it.member}/${it.number}/${cause}/${lost}`}
      empty=""
      columns={[
        { title: t("operator"), cell: (it) => <Holder {...it} /> },
        {
          title: t("change"),
          cell(change) {
            const [summary, detail] = describeChange(change);
            return (
              <>
                <span className={change.lost ? css.loss : undefined}>{summary}</span>
                {detail && <small className={css.detail}>{detail}</small>}
                {typeof change.backdated_ms === "number" && (
                  <small className={css.detail}>
                    {t("backdated", { day: format.day(change.backdated_ms) })}{" "}
                    {hasArrangement(change) && t("reviewConsignments")}
                  </small>
                )}
                {change.past_losses?.map((loss) => (
                  <small key={loss.from_ms} className={css.detail}>
                    {t(loss.cause === "status" ? "pastValidity" : "pastBenefits", {
                      from: format.time(loss.from_ms),
                      until: format.time(loss.until_ms),
                    })}{" "}
                    {hasArrangement(change) && t("reviewPeriod")}
                  </small>
                ))}
              </>
            );
          },
        },
        {
          title: t("statusNow"),
          cell: (it) => <Standing standing={it.authorization.standing} isRefused={!mayBeGreen(it.decision)} />,
        },
        { title: t("issuer"), cell: (it) => <Issuer id={it.authorization.member} /> },
        { title: t("date"), cell: (it) => <Time at={it.changed_ms} /> },
        {
          title: t("actions"),
          numeric: true,
          cell(change) {
            const { member, number, name } = change.authorization;
            const { cause, changed_ms } = change;
            return (
              <Button
                aria-label={`${t("dismiss")}: ${name ?? number}, ${describeChange(change)[0]}`}
                {...dismiss({ changes: [{ member, number, cause, changed_ms }] })}
              >
                {t("dismiss")}
              </Button>
            );
          },
        },
      ]}
    />
  );
}
