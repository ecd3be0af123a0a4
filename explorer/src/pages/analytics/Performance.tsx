/** The charts and metrics on a model's card. */
import * as Plot from "@observablehq/plot";
import type { ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Chart } from "../../ui/Chart";
import { Facts, Row, Section, Stack } from "../../ui/layout";
import { type Column, Table } from "../../ui/tables";
import {
  atBudget,
  type Evaluation,
  hasUnconfirmedDraw,
  recallOf,
  type RiskCard,
  useBudget,
  useMetricFormat,
  type Warning,
} from "./card";
import { BudgetSelect, Interval } from "./parts";

/**
 * The results of an evaluation. The results on random controls (inspections) come first, because only those controls
 * are representative of all declarations at a border. `card` is present only for the test at a built-in model's
 * training, which uses all controls. Every other test uses only the fair cases.
 */
export function Performance({
  evaluation,
  warnings,
  card,
}: {
  evaluation: Evaluation;
  warnings: Warning[];
  card?: RiskCard;
}): ReactElement {
  return (
    <>
      <Row>
        <BudgetSelect />
      </Row>
      {evaluation.basis !== "truth" && <RandomControls random={evaluation.random} warnings={warnings} card={card} />}
      <Methods evaluation={evaluation} card={card} />
    </>
  );
}

function RandomControls({
  random,
  warnings,
  card,
}: {
  random: Evaluation["random"];
  warnings: Warning[];
  card?: RiskCard;
}): ReactElement {
  const t = useText("analytics");
  const { percent, decimal, score } = useMetricFormat();
  const { budget } = useBudget();
  const { cases = 0, findings = 0, mean_score, metrics } = random ?? {};
  const budgetMetrics = atBudget(metrics, budget);
  const hasMeanScore = cases > 0 && !random?.uncalibrated;
  return (
    <Section title={t("onRandom")}>
      <Stack>
        {!random && card?.feature_version === 1 ? (
          <p>{t("noRandomFigures")}</p>
        ) : (
          <p>
            {t(metrics ? "testedRandom" : "tooFewRandom", { cases, findings })}{" "}
            {mean_score && hasMeanScore && t("meanScore", { score: score(mean_score), rate: score(findings / cases) })}{" "}
            {metrics && t(hasUnconfirmedDraw(warnings) ? "drawScope" : "standForAll")}
          </p>
        )}
        {metrics && (
          <Facts
            items={[
              [t("recall"), <Interval estimate={budgetMetrics?.recall} formatValue={percent} />],
              [t("precision"), <Interval estimate={budgetMetrics?.precision} formatValue={percent} />],
              ["AUC", <Interval estimate={metrics.auc} formatValue={decimal} />],
            ]}
          />
        )}
      </Stack>
    </Section>
  );
}

function Methods({ evaluation, card }: { evaluation: Evaluation; card?: RiskCard }): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const { percent, decimal } = useMetricFormat();
  const { budget } = useBudget();
  // The basis `truth` means the known labels of sample data, instead of the outcomes of controls.
  const usesSelectedControls = evaluation.basis !== "truth";
  return (
    <Section title={t(!usesSelectedControls ? "performance" : card ? "onSelected" : "onFair")}>
      <Stack>
        <p>
          {t("tested", {
            cases: evaluation.cases,
            basis: evaluation.basis,
            from: format.day(evaluation.from),
            findings: evaluation.findings,
          })}{" "}
          {card && t("sameSettings")} {usesSelectedControls && t(card ? "selectedHint" : "fairCases")}
        </p>
        <GainCurves evaluation={evaluation} budget={budget} />
        <Table
          label={t("method")}
          rows={evaluation.methods.map((it) => ({ ...it, ...atBudget(it.metrics, budget) }))}
          empty=""
          columns={[
            { title: t("method"), text: (it) => t.code("method", it.method) },
            {
              title: t("recall"),
              numeric: true,
              cell: (it) => <Interval estimate={it.recall} formatValue={percent} />,
            },
            {
              title: t("precision"),
              numeric: true,
              cell: (it) => <Interval estimate={it.precision} formatValue={percent} />,
            },
            { title: "AUC", numeric: true, cell: (it) => <Interval estimate={it.metrics.auc} formatValue={decimal} /> },
          ]}
        />
        <small>{t("metricsHint")}</small>
      </Stack>
    </Section>
  );
}

/** The line style of each charted method. The dash patterns differ, so that colour is not the only difference. */
const STROKES: Record<string, { stroke: string; strokeWidth: number; strokeDasharray?: string }> = {
  pooled: { stroke: "var(--action)", strokeWidth: 3 },
  local: { stroke: "var(--suspended)", strokeWidth: 2, strokeDasharray: "8 4" },
  "hs-origin": { stroke: "var(--valid)", strokeWidth: 2, strokeDasharray: "3 4" },
  random: { stroke: "var(--secondary)", strokeWidth: 1 },
};

function GainCurves({ evaluation, budget }: { evaluation: Evaluation; budget: number }): ReactElement {
  const t = useText("analytics");
  const { percent } = useMetricFormat();
  const curves = evaluation.methods.filter((it) => it.method in STROKES);
  const [pooled, local] = ["pooled", "local"].map((method) => recallOf(evaluation, method, budget));
  // The recall that partners' data adds. It may be due to chance if its confidence interval includes zero.
  const gain = atBudget(evaluation.gain, budget)?.recall;
  const values = { budget: percent(budget / 100), pooled: percent(pooled), local: percent(local) };
  const steps = curves[0]?.curve.map((_, index, all) => ({ index, share: (index + 1) / all.length })) ?? [];
  // The curves cross and end at the same point, so labels beside the curves would overlap. Draw a legend in the empty
  // lower right corner instead.
  const marks = curves.flatMap(({ method, curve }, row) => {
    const y = 0.32 - 0.08 * row;
    const points = [0, ...curve].map((recall, index) => [index / curve.length, Number(recall)]);
    const legendLine = [0.62, 0.68].map((x) => [x, y]);
    return [
      Plot.line(points, STROKES[method]),
      Plot.line(legendLine, STROKES[method]),
      Plot.text([[0.7, y]], { text: () => t.code("method", method), textAnchor: "start" }),
    ];
  });
  const axis = { domain: [0, 1], ticks: 5, tickFormat: percent, labelArrow: "none" } as const;
  return (
    <Chart
      title={t(local ? "gain" : "gainAlone", values)}
      note={gain && Number(gain.low) <= 0 && Number(gain.high) >= 0 ? t("chance") : undefined}
      options={{
        height: 340,
        marginLeft: 48,
        marginTop: 32,
        marginBottom: 44,
        x: { ...axis, label: t("inspected"), labelAnchor: "center" },
        y: { ...axis, label: t("found"), grid: true },
        marks: [Plot.ruleX([budget / 100], { stroke: "var(--brass)", strokeWidth: 2 }), ...marks],
      }}
      table={
        <Table
          label={t("found")}
          rows={steps}
          empty=""
          columns={[
            { title: t("budget"), text: (it) => percent(it.share) },
            ...curves.map(({ method, curve }): Column<{ index: number }> => ({
              title: t.code("method", method),
              numeric: true,
              text: ({ index }) => percent(curve[index]),
            })),
          ]}
        />
      }
    />
  );
}

/** The chart shows this many factors; its table shows all. */
const CHARTED_FACTORS = 8;

export function Importance({ importance }: { importance: RiskCard["importance"] }): ReactElement | undefined {
  const t = useText("analytics");
  const { percent } = useMetricFormat();
  const rows = importance.map((it) => ({ name: t.code("feature", it.feature), share: Number(it.share) }));
  const charted = rows.sort((a, b) => b.share - a.share).slice(0, CHARTED_FACTORS);
  const position = { x: "share", y: "name" };
  return (
    rows[0] && (
      <Section title={t("factors")}>
        <Chart
          title={t("mostImportant", { name: rows[0].name })}
          note={t("importanceHint")}
          options={{
            height: 28 * charted.length + 8,
            marginLeft: 16 + 6 * Math.max(...charted.map((it) => it.name.length)),
            marginRight: 48,
            marginTop: 4,
            marginBottom: 4,
            x: { axis: null },
            y: { domain: charted.map((it) => it.name), label: null, tickSize: 0, padding: 0.4 },
            marks: [
              Plot.barX(charted, { ...position, fill: "var(--action)" }),
              Plot.text(charted, {
                ...position,
                text: (it: { share: number }) => percent(it.share),
                textAnchor: "start",
                dx: 6,
              }),
            ],
          }}
          table={
            <Table
              label={t("importance")}
              rows={rows}
              empty=""
              columns={[
                { title: t("factor"), text: (it) => it.name },
                { title: t("importance"), numeric: true, text: (it) => percent(it.share) },
              ]}
            />
          }
        />
      </Section>
    )
  );
}
