/** Shows how well a model performs on the controls carried out since its training, or in a chosen period. */
import * as Plot from "@observablehq/plot";
import { type ReactElement, useState } from "react";
import { useFormat, useText } from "../../text";
import { Chart } from "../../ui/Chart";
import { Loaded } from "../../ui/feedback";
import { DayInput } from "../../ui/fields";
import { Section, Stack } from "../../ui/layout";
import { Verdict } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { type Column, Table } from "../../ui/tables";
import css from "./analytics.module.css";
import { atBudget, DEFAULT_BUDGET_PERCENT, isInconclusive, metricsOf, type TestedCard, useMetricFormat } from "./card";
import { RecoveredMoney, Threats } from "./Heads";
import { Interval } from "./parts";
import { Performance } from "./Performance";
import { type CaseGroup, type Review, type ModelReview, toneOf, useReview } from "./review";
import { Segments } from "./Segments";
import { FairCases, ReviewNotes } from "./Warnings";

export default function SinceTraining({ card }: { card: TestedCard }): ReactElement {
  const t = useText("analytics");
  const filters = useFilters("from", "until");
  const query = useReview({ model: card.reference, ...filters.value });
  const period = (["from", "until"] as const).map((it) => (
    <DayInput key={it} label={t(`period.${it}`)} {...filters.bind(it)} />
  ));
  return (
    <Section title={t("sinceTraining")} actions={period}>
      <Stack>
        <Loaded query={query}>{(review) => <Results review={review} card={card} />}</Loaded>
      </Stack>
    </Section>
  );
}

function Results({ review, card }: { review: Review; card: TestedCard }): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const { percent, decimal } = useMetricFormat();
  const [modelReview] = review.models;
  const [open, setOpen] = useState(false);
  const { verdict, evaluation, recent, selections } = modelReview;
  const { cases, findings, random, metrics } = recent;
  // A head is the part of the model that scores one threat.
  const heads = card.threats?.map((it) => ({ ...it, evaluation: modelReview.threats[it.threat] }));
  const hasControls = [modelReview.random, modelReview.selected].some((it) => Object.keys(it.months).length > 0);
  return (
    <>
      <Verdict tone={toneOf(verdict)}>{t.code("standing", verdict, { name: card.reference })}</Verdict>
      <p>
        {review.until
          ? t("reviewed", {
              ...{ cases: review.cases, findings: review.findings },
              ...{ from: format.day(review.from), until: format.day(review.until) },
            })
          : t("noLaterCases", { from: format.day(review.from) })}{" "}
        <FairCases review={review} /> {selections && t("selections", selections)}{" "}
        {!selections &&
          review.until &&
          cases > 0 &&
          t("recent", { cases, findings, random, from: format.day(recent.from) })}{" "}
        {metrics &&
          t("recentFigures", {
            ...{ auc: decimal(metrics.auc.value), chance: decimal(0.5) },
            ...{
              budget: percent(DEFAULT_BUDGET_PERCENT / 100),
              recall: percent(atBudget(metrics, DEFAULT_BUDGET_PERCENT)?.recall.value),
            },
          })}
      </p>
      <ReviewNotes review={review} cardWarnings={card.warnings} />
      {hasControls && (
        <>
          {review.left_out > 0 && <p>{t("chartsOfAll")}</p>}
          <MonthlyAucChart modelReview={modelReview} card={card} />
          <Calibration modelReview={modelReview} card={card} />
        </>
      )}
      {evaluation && (
        <details className={css.figures} open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>{t("allFigures")}</summary>
          {open && (
            <Stack>
              <Performance evaluation={evaluation} warnings={review.warnings} />
              {heads?.some((it) => it.evaluation) ? <Threats heads={heads} /> : null}
              {evaluation.money && <RecoveredMoney money={evaluation.money} />}
              <Segments evaluation={evaluation} />
            </Stack>
          )}
        </details>
      )}
    </>
  );
}

/**
 * The chart styles of random and of targeted (`selected`) inspections. Their dots are filled or hollow, so that colour
 * is not the only difference.
 */
const KINDS = {
  random: { sign: "●", dx: -3, stroke: "var(--action)", fill: "var(--action)" },
  selected: { sign: "○", dx: 3, stroke: "var(--suspended)", fill: "var(--paper)" },
};
type Kind = keyof typeof KINDS;
type Point = CaseGroup & { kind: Kind };

const kindsOf = (points: Point[]): Kind[] => [...new Set(points.map((it) => it.kind))];
const pointsOf = <T,>(groupsOf: (kind: Kind) => T[]): (T & { kind: Kind })[] =>
  (["random", "selected"] as const).flatMap((kind) => groupsOf(kind).map((it) => ({ ...it, kind })));

const FRAME = { height: 300, marginLeft: 48, marginTop: 52, marginBottom: 44 };
const GUIDE = { stroke: "var(--secondary)", strokeDasharray: "3 4" };

/** Returns the legend and the table columns that {@link MonthlyAucChart} and {@link Calibration} share. */
function useLegendAndColumns(points: Point[]): { legend: Plot.Markish[]; columns: Column<Point>[] } {
  const t = useText("analytics");
  const format = useFormat();
  return {
    legend: kindsOf(points).map((kind, row) =>
      Plot.text([`${KINDS[kind].sign} ${t(`controls.${kind}`)}`], {
        ...{ frameAnchor: "top-right", dy: 18 * row - 48 },
        ...{ fill: KINDS[kind].stroke, fontWeight: 600 },
      }),
    ),
    columns: [
      { title: t("selectedBy"), text: (it) => t(`controls.${it.kind}`) },
      { title: t("cases"), numeric: true, text: (it) => format.number(it.cases) },
      { title: t("irregular"), numeric: true, text: (it) => format.number(it.findings) },
    ],
  };
}

/** The maximum number of month labels that fit on a phone. */
const MAX_MONTH_LABELS = 3;

function MonthlyAucChart({ modelReview, card }: { modelReview: ModelReview; card: TestedCard }): ReactElement {
  const t = useText("analytics");
  const chartText = useText("resultCharts");
  const format = useFormat();
  const { decimal } = useMetricFormat();
  const rows = pointsOf((kind) => Object.entries(modelReview[kind].months).map(([month, it]) => ({ ...it, month })));
  const points = rows.flatMap(({ auc, ...it }) =>
    auc ? [{ ...it, y: Number(auc.value), y1: Number(auc.low), y2: Number(auc.high) }] : [],
  );
  const { legend, columns } = useLegendAndColumns(points);
  const lastPoint = points.findLast((it) => it.kind === points[0]?.kind);
  if (!lastPoint) return <p>{t("noMonths")}</p>;

  // The x coordinate is a month index: the number of months since January of year 0.
  const x = ({ month }: { month: string }): number => 12 * Number(month.slice(0, 4)) + Number(month.slice(5)) - 1;
  const first = Math.min(...rows.map(x));
  const end = Math.max(...rows.map(x)) + 1;
  const step = Math.ceil((end - first) / MAX_MONTH_LABELS);
  const randomMetrics = card.evaluation?.random?.metrics;
  const otherMetrics = card.evaluation?.model_selected ? undefined : metricsOf(card.evaluation);
  const cardAuc = isInconclusive(card) ? undefined : (randomMetrics ?? otherMetrics)?.auc.value;
  const cardBasis = card.external ? "fair" : (card.evaluation?.basis ?? "");
  const guides = [
    { y: 0.5, name: t("method.random"), style: GUIDE },
    ...(cardAuc ? [{ y: Number(cardAuc), name: `${t("card")} ${decimal(cardAuc)}`, style: {} }] : []),
  ].sort((a, b) => a.y - b.y);
  return (
    <Chart
      title={t("lastAuc", { month: format.month(lastPoint.month), kind: lastPoint.kind, auc: decimal(lastPoint.y) })}
      note={`${t("monthsHint")} ${cardAuc ? t("cardLine", { basis: randomMetrics ? "random" : cardBasis }) : ""}`}
      options={{
        ...FRAME,
        marginRight: 76,
        marginBottom: 28,
        x: {
          domain: [first - 0.5, end - 0.5],
          ticks: Array.from({ length: Math.ceil((end - first) / step) }, (_, index) => first + index * step),
          tickFormat: (monthIndex: number) =>
            format.month(new Date(Date.UTC(Math.floor(monthIndex / 12), monthIndex % 12)).toISOString()),
          label: null,
        },
        y: {
          domain: [Math.min(0.4, guides[0]?.y ?? 1, ...points.map((it) => it.y1)), 1],
          ...{ label: "AUC", labelArrow: "none", ticks: 5, tickFormat: decimal, grid: true, nice: true },
        },
        marks: [
          // Draw the lower line's label below the line, so that the labels of two close lines do not overlap.
          guides.map(({ y, name, style }, index) => [
            Plot.ruleY([y], style),
            Plot.text([y], {
              ...{ y: (it) => it, text: () => name, frameAnchor: "right", textAnchor: "start", dx: 6, lineWidth: 6 },
              lineAnchor: index === 0 ? "top" : "bottom",
            }),
          ]),
          kindsOf(points).map((kind) => {
            const kindPoints = points.filter((it) => it.kind === kind);
            const { stroke, fill, dx } = KINDS[kind];
            return [
              Plot.ruleX(kindPoints, { x, y1: "y1", y2: "y2", stroke, dx, strokeWidth: 1.5 }),
              Plot.dot(kindPoints, { x, y: "y", r: 4, stroke, fill, dx }),
            ];
          }),
          legend,
        ],
      }}
      table={
        <Table<(typeof rows)[number]>
          label={t("monthlyAuc")}
          rows={rows}
          empty=""
          columns={[
            { title: chartText("month"), text: (it) => format.month(it.month) },
            ...columns,
            {
              title: "AUC",
              numeric: true,
              cell: (it) => (it.auc ? <Interval estimate={it.auc} formatValue={decimal} /> : t("tooFew")),
            },
          ]}
        />
      }
    />
  );
}

function Calibration({ modelReview, card }: { modelReview: ModelReview; card: TestedCard }): ReactElement | undefined {
  const t = useText("analytics");
  const format = useFormat();
  const { score } = useMetricFormat();
  const points = pointsOf((kind) =>
    modelReview[kind].calibration.map((it) => ({ ...it, x: Number(it.mean_score), y: it.findings / it.cases })),
  );
  const { legend, columns } = useLegendAndColumns(points);
  const lastPoint = points.findLast((it) => it.kind === points[0]?.kind);
  const end = Math.min(1, 1.1 * Math.max(...points.flatMap((it) => [it.x, it.y])));
  const axis = {
    ...{ domain: [0, end], ticks: 5, grid: true },
    tickFormat: (it: number) => format.number(it),
    labelArrow: "none",
  } as const;
  return (
    lastPoint && (
      <Chart
        title={t("topGroup", { kind: lastPoint.kind, score: score(lastPoint.x), rate: score(lastPoint.y) })}
        note={`${t("calibrationHint")} ${card.calibration ? "" : t("uncalibrated")}`}
        options={{
          ...FRAME,
          marginRight: 76,
          x: { ...axis, label: t("groupScore"), labelAnchor: "center" },
          y: { ...axis, label: t("hitRate") },
          marks: [
            Plot.line([0, end], { ...GUIDE, x: (it) => it, y: (it) => it }),
            kindsOf(points).map((kind) => {
              const kindPoints = points.filter((it) => it.kind === kind);
              const { stroke, fill } = KINDS[kind];
              return [
                Plot.line(kindPoints, { x: "x", y: "y", stroke, strokeWidth: 1 }),
                Plot.dot(kindPoints, { x: "x", y: "y", r: 4, stroke, fill }),
              ];
            }),
            legend,
          ],
        }}
        table={
          <Table<(typeof points)[number]>
            label={t("calibration")}
            rows={points}
            empty=""
            columns={[
              ...columns,
              { title: t("groupScore"), numeric: true, text: (it) => score(it.x) },
              { title: t("hitRate"), numeric: true, text: (it) => score(it.y) },
            ]}
          />
        }
      />
    )
  );
}
