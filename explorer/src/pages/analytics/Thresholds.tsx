/** The scores that select a share of all declarations, with which a team sets its capacity. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Section } from "../../ui/layout";
import { Table } from "../../ui/tables";
import css from "./analytics.module.css";
import { hasUnconfirmedDraw, type RiskCard, useMetricFormat } from "./card";
import { Interval } from "./parts";

/** The shares for which a card can have a threshold, in percent. */
const PERCENTS = [1, 2, 5, 10];
/** A threshold is shown with all its digits, because a rounded one selects other declarations. */
const SCORE_FORMAT = { minimumFractionDigits: 4, maximumFractionDigits: 4 };

export function Thresholds({
  cases,
  budgets,
  warnings,
}: NonNullable<RiskCard["thresholds"]> & Pick<RiskCard, "warnings">): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const { percent } = useMetricFormat();
  const missing = PERCENTS.filter((it) => budgets.every((budget) => budget.percent !== it));
  const shares = format.list(missing.map((it) => percent(it / 100)));
  return (
    <Section title={t("thresholds")}>
      <p>
        {t("thresholdCases", { cases })} {budgets.length > 0 && hasUnconfirmedDraw(warnings) && t("drawScope")}{" "}
        {missing.length > 0 && t("thresholdsMissing", { shares })}
      </p>
      {budgets.length > 0 && (
        <div className={css.narrow}>
          <Table
            label={t("thresholds")}
            rows={budgets}
            empty=""
            columns={[
              { title: t("toSelect"), text: (it) => percent(it.percent / 100) },
              { title: t("lowestScore"), numeric: true, text: (it) => format.number(Number(it.score), SCORE_FORMAT) },
              {
                title: t("selectedShare"),
                numeric: true,
                cell: (it) => <Interval estimate={it.share} formatValue={percent} />,
              },
            ]}
          />
        </div>
      )}
    </Section>
  );
}
