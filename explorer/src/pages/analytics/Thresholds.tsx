/** The scores that select a share of all declarations, with which a team sets its capacity. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Section } from "../../ui/layout";
import { Table } from "../../ui/tables";
import css from "./analytics.module.css";
import { type RiskCard, useMetricFormat } from "./card";
import { Interval } from "./parts";

/** The number of shares for which a card can have a threshold. */
const BUDGET_COUNT = 4;
/** A threshold is shown with all its digits, because a rounded one selects other declarations. */
const SCORE_FORMAT = { minimumFractionDigits: 4, maximumFractionDigits: 4 };

export function Thresholds({ cases, budgets }: NonNullable<RiskCard["thresholds"]>): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const { percent } = useMetricFormat();
  return (
    <Section title={t("thresholds")}>
      <p>
        {t("thresholdCases", { cases })} {budgets.length < BUDGET_COUNT && t("thresholdsMissing")}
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
