/** Compares two risk models on the same cases. Neither model was trained on these cases. */
import type { ReactElement, ReactNode } from "react";
import { useFormat, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Table } from "../../ui/tables";
import css from "./analytics.module.css";
import {
  atBudget,
  type Metrics,
  metricsOf,
  type Model,
  MONEY_RANKINGS,
  type RiskCard,
  useBudget,
  useMetricFormat,
} from "./card";
import { Interval } from "./parts";
import { type Review, type ModelReview, useReview } from "./review";
import { ReviewNotes, VerdictMark } from "./Warnings";

export type Pair = [Model<RiskCard>, Model<RiskCard>];
export type Fact<T> = [label: string, cell: (model: T) => ReactNode];

/** The comparison. With `brief`, it shows only the first table, which covers all of the member's controls. */
export function SameCases({ pair, brief }: { pair: Pair; brief?: boolean }): ReactElement {
  const query = useReview({ model: pair[0].card.reference, against: pair[1].card.reference });
  return <Loaded query={query}>{(review) => <Results {...{ review, pair, brief }} />}</Loaded>;
}

function Results({ review, pair, brief }: { review: Review; pair: Pair; brief?: boolean }): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const { percent, decimal } = useMetricFormat();
  const { budget } = useBudget();
  const { cases, findings, from, until, difference } = review;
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
  const sections: [title: string, facts: Fact<ModelReview>[]][] = [
    [
      t("onSelected"),
      [
        [t("judged"), (it) => cases > 0 && <VerdictMark verdict={it.verdict} />],
        ...metricFacts((it) => metricsOf(it.evaluation)),
      ],
    ],
    [
      t("onRandom"),
      [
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
      ],
    ],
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
  const first = pair[0].card.reference;
  const second = pair[1].card.reference;
  const [value = 0, low = 0, high = 0] = difference
    ? [difference.auc.value, difference.auc.low, difference.auc.high].map(Number)
    : [];
  const winner = !difference ? "unknown" : low > 0 ? "first" : high < 0 ? "second" : "chance";
  return (
    <>
      <p>
        <b>{t(`lead.${winner}`, { first, second })}</b>{" "}
        {until
          ? t("sameCases", { cases, findings, from: format.day(from), until: format.day(until) })
          : t("noLaterCases", { from: format.day(from) })}{" "}
        {difference &&
          t("difference", { first, second, value: decimal(value), low: decimal(low), high: decimal(high) })}
      </p>
      <ReviewNotes review={review} cardWarnings={pair[0].card.warnings} />
      {sections.slice(0, brief ? 1 : undefined).map(([title, facts]) => (
        <SideBySide key={title} title={title} facts={facts} models={models.map((it) => [it.model, it])} />
      ))}
      {!brief && cases > 0 && <small>{t("metricsHint")}</small>}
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
