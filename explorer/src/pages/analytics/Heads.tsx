/** The sections of a model card that show the results for each threat and for the money at stake. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Section } from "../../ui/layout";
import { type Column, Table } from "../../ui/tables";
import { atBudget, type ThreatHead, type Money, MONEY_RANKINGS, useBudget, useMetricFormat } from "./card";
import { Interval } from "./parts";

/**
 * The table of results by threat. A threat is a kind of finding, such as narcotics. A head is the part of a model that
 * scores one threat.
 */
export function Threats({ heads, basis }: { heads: ThreatHead[]; basis?: string }): ReactElement {
  const t = useText("analytics", "common");
  const format = useFormat();
  const { percent, decimal } = useMetricFormat();
  // The inspection budget, as a percentage of the cases.
  const { budget } = useBudget();
  const topFactors = ({ importance }: ThreatHead): string =>
    importance
      .toSorted((a, b) => Number(b.share) - Number(a.share))
      .slice(0, 2)
      .map((it) => t.code("feature", it.feature))
      .join("; ");
  // With `metrics`, the cases are ranked by the threat's own score. With `single`, they are ranked by the overall
  // score.
  const recallColumn = (kind: "metrics" | "single"): Column<ThreatHead> => ({
    title: t(`foundBy.${kind}`),
    numeric: true,
    cell: (it) => <Interval estimate={atBudget(it.evaluation?.[kind], budget)?.recall} formatValue={percent} />,
  });
  return (
    <Section title={t("threats")}>
      <p>
        {t("threatsHint", { budget: percent(budget / 100) })} {basis === "controls" && t("ofSelected")}
      </p>
      <Table
        label={t("threat")}
        rows={heads}
        empty=""
        columns={[
          {
            title: t("threatAndFactors"),
            cell: (head) => (
              <>
                <b>{t.code("threat", head.threat)}</b>
                <div>
                  <small>{topFactors(head)}</small>
                </div>
              </>
            ),
          },
          { title: t("trainingFindings"), numeric: true, text: (it) => format.number(it.findings) },
          {
            title: t("testFindings"),
            numeric: true,
            text: ({ evaluation }) => (evaluation ? format.number(evaluation.findings) : t("notTested")),
          },
          recallColumn("metrics"),
          recallColumn("single"),
          {
            title: "AUC",
            numeric: true,
            cell: (it) => <Interval estimate={it.evaluation?.metrics.auc} formatValue={decimal} />,
          },
        ]}
      />
    </Section>
  );
}

export function RecoveredMoney({ money }: { money: Money }): ReactElement {
  const t = useText("analytics");
  const { percent } = useMetricFormat();
  return (
    <Section title={t("atStake")}>
      <p>{t("moneyHint", { findings: money.findings, currency: money.currency })}</p>
      <Table
        label={t("recovered")}
        rows={money.budgets}
        empty=""
        columns={[
          { title: t("budget"), text: (it) => percent(it.percent / 100) },
          ...MONEY_RANKINGS.map((ranking): Column<Money["budgets"][number]> => ({
            title: t(`rankedBy.${ranking}`),
            numeric: true,
            text: (it) => percent(it[ranking]),
          })),
        ]}
      />
    </Section>
  );
}
