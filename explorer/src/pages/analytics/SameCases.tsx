/** Shows the node's comparison of two models on the same fair cases. Neither model was trained on these cases. */
import type { ReactElement, ReactNode } from "react";
import { useFormat, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Table } from "../../ui/tables";
import css from "./analytics.module.css";
import {
  atBudget,
  type ComparableModel,
  type Metrics,
  metricsOf,
  MONEY_RANKINGS,
  useBudget,
  useMetricFormat,
} from "./card";
import { Interval } from "./parts";
import { type Review, type ModelReview, useReview } from "./review";
import { FairCases, ReviewNotes, VerdictMark, Warnings } from "./Warnings";

export type Pair = [ComparableModel, ComparableModel];
export type Fact<T> = [label: string, cell: (model: T) => ReactNode];
type Section = [title: string, facts: Fact<ModelReview>[]];

/** The comparison. With `brief`, it shows only the first table, which covers all fair cases. */
export function SameCases({ pair, brief }: { pair: Pair; brief?: boolean }): ReactElement {
  const query = useReview({ model: pair[0].card.reference, against: pair[1].card.reference });
  return <Loaded query={query}>{(review) => <Results {...{ review, pair, brief }} />}</Loaded>;
}

function Results({ review, pair, brief }: { review: Review; pair: Pair; brief?: boolean }): ReactElement {
  // Without common scores, the other warnings and the counts of cases explain nothing.
  const obstacles = review.warnings.filter((it) => it.code === "no-common-scores");
  return (
    <>
      <Conclusion review={review} pair={pair} />
      {obstacles.length > 0 ? (
        <Warnings warnings={obstacles} name={pair[0].card.reference} />
      ) : (
        <>
          <Cases review={review} pair={pair} />
          <ReviewNotes review={review} cardWarnings={pair[0].card.warnings} />
        </>
      )}
      {/* If the node abstains, figures side by side would still suggest a winner. */}
      {review.difference && <Figures review={review} brief={brief} />}
    </>
  );
}

/** Says which model ranks the cases better, or what the node still needs for a comparison. */
function Conclusion({ review: { difference, needed }, pair }: { review: Review; pair: Pair }): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const { decimal } = useMetricFormat();
  const names = { first: pair[0].card.reference, second: pair[1].card.reference };
  if (!difference) {
    const rate = format.number(Number(needed?.hit_rate), { style: "percent", maximumSignificantDigits: 2 });
    return (
      <p>
        <b>{t("lead.unknown", names)}</b>{" "}
        {needed && t("needed", { findings: needed.findings, controls: needed.random_controls, rate })}
      </p>
    );
  }
  const { value, low, high } = difference.auc;
  const winner = Number(low) > 0 ? "first" : Number(high) < 0 ? "second" : "chance";
  return (
    <p>
      <b>{t(`lead.${winner}`, names)}</b>{" "}
      {t("difference", { ...names, value: decimal(value), low: decimal(low), high: decimal(high) })}
    </p>
  );
}

/** Says which controls the comparison used, and how many it left out. */
function Cases({ review, pair }: { review: Review; pair: Pair }): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const { cases, findings, from, until } = review;
  const externalNames = pair.flatMap(({ card }) => (card.external ? card.reference : []));
  return (
    <p>
      {until
        ? t("sameCases", { cases, findings, from: format.day(from), until: format.day(until) })
        : t("noLaterCases", { from: format.day(from) })}{" "}
      <FairCases review={review} />{" "}
      {!review.difference && externalNames.length > 0 && t("needsScores", { names: format.list(externalNames) })}
    </p>
  );
}

function Figures({ review, brief }: { review: Review; brief?: boolean }): ReactElement {
  const t = useText("analytics");
  const { percent, decimal } = useMetricFormat();
  const { budget } = useBudget();
  const models = review.models.filter((it) => it !== undefined);
  const formatCounts = (group: { cases: number; findings: number }): string =>
    t("casesAndFindings", { cases: group.cases, findings: group.findings });
  function metricFacts(metrics: (modelReview: ModelReview) => Metrics | undefined): Fact<ModelReview>[] {
    const budgetMetrics = (it: ModelReview) => atBudget(metrics(it), budget);
    const budgetText = { budget: percent(budget / 100) };
    return [
      ["AUC", (it) => metrics(it) && <Interval estimate={metrics(it)?.auc} formatValue={decimal} />],
      [
        t("recallAt", budgetText),
        (it) => budgetMetrics(it) && <Interval estimate={budgetMetrics(it)?.recall} formatValue={percent} />,
      ],
      [
        t("precisionAt", budgetText),
        (it) => budgetMetrics(it) && <Interval estimate={budgetMetrics(it)?.precision} formatValue={percent} />,
      ],
    ];
  }
  const randomFacts: Fact<ModelReview>[] = [
    [
      t("cases"),
      ({ evaluation: { random } = {} }) =>
        random && (
          <>
            {formatCounts(random)} {!random.metrics && <b>({t("tooFew")})</b>}
          </>
        ),
    ],
    ...metricFacts((it) => it.evaluation?.random?.metrics),
  ];
  const isAllRandom = review.models[0].evaluation?.random?.cases === review.cases;
  const sections: Section[] = [
    [
      t(isAllRandom ? "onRandom" : "onFair"),
      [[t("judged"), (it) => <VerdictMark verdict={it.verdict} />], ...metricFacts((it) => metricsOf(it.evaluation))],
    ],
    ...(isAllRandom ? [] : [[t("onRandom"), randomFacts] satisfies Section]),
    [
      t("threatsFound", { budget: percent(budget / 100) }),
      [...new Set(models.flatMap((it) => Object.keys(it.threats)))].map((name) => [
        t.code("threat", name),
        ({ threats: { [name]: evaluation } }) =>
          evaluation ? (
            <>
              <Interval estimate={atBudget(evaluation.metrics, budget)?.recall} formatValue={percent} />{" "}
              <small>{formatCounts(evaluation)}</small>
            </>
          ) : (
            t("notTested")
          ),
      ]),
    ],
    [
      t("recovered"),
      MONEY_RANKINGS.map((ranking) => [
        t(`rankedBy.${ranking}`),
        ({ evaluation }) => {
          const share = evaluation?.money?.budgets.find((it) => it.percent === budget)?.[ranking];
          return share && percent(share);
        },
      ]),
    ],
  ];
  return (
    <>
      {sections.slice(0, brief ? 1 : undefined).map(([title, facts]) => (
        <SideBySide key={title} title={title} facts={facts} models={models.map((it) => [it.model, it])} />
      ))}
      {!brief && <small>{t("metricsHint")}</small>}
    </>
  );
}

/**
 * A table with one column for each model and one row for each fact. A row is omitted if no model has a value for it.
 */
export function SideBySide<T>(props: { title: string; facts: Fact<T>[]; models: [name: string, T][] }): ReactNode {
  const { title, facts, models } = props;
  const rows = facts.filter(([, cell]) => models.some(([, model]) => cell(model)));
  return (
    rows.length > 0 && (
      <div className={css.compared}>
        <Table
          grid
          label={title}
          rows={rows}
          empty=""
          columns={[
            { title, text: ([label]) => label },
            ...models.map(([name, model]) => ({ title: name, cell: ([, cell]: Fact<T>) => cell(model) || "–" })),
          ]}
        />
      </div>
    )
  );
}
