/** Two risk models side by side: by default, the newest candidate and the active model. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import { useFormat, useText } from "../../text";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { Select } from "../../ui/fields";
import { Actions, Row, Section, Stack } from "../../ui/layout";
import { Status, Time, useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import css from "./analytics.module.css";
import {
  atBudget,
  findingsUnit,
  type Metrics,
  type Model,
  MODELS,
  MONEY_RANKINGS,
  type RiskCard,
  TONES,
  usable,
  useBudget,
  useFigures,
} from "./card";
import { Activate } from "./Changes";
import { BudgetSelect, Interval, useModelOptions } from "./parts";
import { ModelWarnings } from "./Warnings";

type Pair = [Model<RiskCard>, Model<RiskCard>];
type Fact = [label: string, cell: (card: RiskCard, model: Model) => ReactNode];

export function Compare(): ReactElement {
  const [t, optionsOf, filters] = [useText("analytics"), useModelOptions(), useFilters("model", "with")];
  const query = useQuery(MODELS);
  return (
    <Loaded query={query}>
      {(all) => {
        const models = usable(all);
        const named = (name: string | undefined) => models.find((it) => it.card.reference === name);
        const first =
          named(filters.value.model) ??
          models.find((it) => it.status === "candidate") ??
          models.find((it) => it.status !== "active");
        const others = models.filter((it) => it !== first);
        const second =
          others.find((it) => it === named(filters.value.with)) ??
          others.find((it) => it.status === "active") ??
          others[0];
        if (!first || !second) return <Empty>{t("nothingToCompare")}</Empty>;
        return (
          <>
            <Row>
              <Select
                label={t("model")}
                options={optionsOf(models)}
                blank={false}
                {...filters.bind("model")}
                value={first.card.reference}
              />
              <Select
                label={t("comparedWith")}
                options={optionsOf(others)}
                blank={false}
                {...filters.bind("with")}
                value={second.card.reference}
              />
              <BudgetSelect />
            </Row>
            <Comparison pair={[first, second]} />
            <Actions>
              <Activate
                key={first.id}
                model={first}
                onDone={() => filters.set({ model: first.card.reference, with: second.card.reference })}
              />
            </Actions>
          </>
        );
      }}
    </Loaded>
  );
}

/** What a card says about its test. Figures are comparable only if all of it is equal. */
const testOf = ({ evaluation, data }: RiskCard): string | undefined =>
  evaluation && [evaluation.basis, evaluation.from, data.until, evaluation.cases, evaluation.findings].join();

function Comparison({ pair }: { pair: Pair }): ReactElement {
  const [t, c, format, members] = [useText("analytics"), useText("common"), useFormat(), useMembers()];
  const [{ percent, decimal }, { budget }] = [useFigures(), useBudget()];
  const cards = pair.map((it) => it.card);
  const [one, other] = cards.map(testOf);
  const test = !one || !other ? "untested" : one === other ? "same" : "different";
  const union = (of: (card: RiskCard) => string[]): string[] => [...new Set(cards.flatMap(of))];
  const counts = (of: { cases: number; findings: number } | undefined): ReactNode =>
    of && t("casesAndFindings", { cases: of.cases, findings: of.findings });
  function figures(metrics: (card: RiskCard) => Metrics | undefined): Fact[] {
    const at = (card: RiskCard) => atBudget(metrics(card), budget);
    return [
      [t("recall"), (it) => at(it) && <Interval of={at(it)?.recall} show={percent} />],
      [t("precision"), (it) => at(it) && <Interval of={at(it)?.precision} show={percent} />],
      ["AUC", (it) => metrics(it) && <Interval of={metrics(it)?.auc} show={decimal} />],
    ];
  }
  const sections: [title: string, facts: Fact[]][] = [
    [
      t("model"),
      [
        [t("card"), (it, { id }) => <Link href={`/analytics/models/${id}`}>{it.reference}</Link>],
        [c("status"), (_, { status }) => <Status tone={TONES[status]}>{t.code("status", status)}</Status>],
        [t("trained"), (it) => <Time at={it.trained} />],
        [t("trees"), (it) => format.number(it.parameters.trees)],
        [t("depth"), (it) => it.parameters.depth],
        [
          t("learningRate"),
          ({ parameters: { learning_rate } }) =>
            learning_rate && format.number(Number(learning_rate), { maximumFractionDigits: 4 }),
        ],
        [t("featureVersion"), (it) => it.feature_version],
        [t("currency"), (it) => it.currency],
        [t("calibration"), ({ calibration: it }) => it && counts({ ...it, cases: it.controls })],
      ],
    ],
    [
      t("onRandom"),
      [
        [
          t("cases"),
          ({ evaluation }) =>
            evaluation?.random && (
              <>
                {counts(evaluation.random)} {!evaluation.random.metrics && <b>({t("tooFew")})</b>}
              </>
            ),
        ],
        ...figures((it) => it.evaluation?.random?.metrics),
      ],
    ],
    [
      t(cards.some((it) => it.evaluation?.basis === "truth") ? "performance" : "onSelected"),
      [
        [
          t("testPeriod"),
          ({ evaluation: it, data }) =>
            it && `${format.day(it.from)} – ${it.basis === "truth" ? t("sampleDeclarations") : format.day(data.until)}`,
        ],
        [t("cases"), (it) => counts(it.evaluation)],
        ...figures((it) => it.evaluation?.methods.find(({ method }) => method === "pooled")?.metrics),
      ],
    ],
    [
      t("threatsFound", { budget: percent(budget / 100) }),
      union((it) => it.threats?.map(({ threat }) => threat) ?? []).map((name) => [
        t.code("threat", name),
        ({ threats }) => {
          const head = threats?.find((it) => it.threat === name);
          if (!head?.evaluation) return t(head ? "notTested" : "noHead");
          return (
            <>
              <Interval of={atBudget(head.evaluation.metrics, budget)?.recall} show={percent} />{" "}
              <small>{counts(head.evaluation)}</small>
            </>
          );
        },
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
    [
      t("trainingData"),
      [
        [t("period"), ({ data }) => `${format.day(data.from)} – ${format.day(data.until)}`],
        ...union((it) => it.data.sources.map(({ member }) => member)).map((member): Fact => [
          members.name(member),
          (card) => {
            const own = card.data.sources.filter((it) => it.member === member);
            const sum = (key: "results" | "findings"): number => own.reduce((sum, it) => sum + it[key], 0);
            const values = { results: sum("results"), findings: sum("findings"), unit: findingsUnit(card) };
            return own.length > 0 && t("resultsAndFindings", values);
          },
        ]),
      ],
    ],
  ];
  return (
    <>
      <Note tone={test === "same" ? "neutral" : "suspended"}>{t(`test.${test}`)}</Note>
      {sections.map(([title, facts]) => (
        <Facts key={title} title={title} facts={facts} pair={pair} />
      ))}
      <small>{t("metricsHint")}</small>
      <div className={css.pair}>
        {pair.map((model) => (
          <Section key={model.id} title={t("reason", { factor: t("warnings"), explanation: model.card.reference })}>
            <Stack>
              <ModelWarnings model={model} />
              {model.card.warnings.length === 0 && <p>{t("noCardWarnings")}</p>}
            </Stack>
          </Section>
        ))}
      </div>
    </>
  );
}

/** A table of the facts that at least one of the two models has. */
function Facts({ title, facts, pair }: { title: string; facts: Fact[]; pair: Pair }): ReactElement | false {
  const rows = facts.filter(([, cell]) => pair.some((it) => cell(it.card, it)));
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
            ...pair.map((it) => ({ title: it.card.reference, cell: ([, cell]: Fact) => cell(it.card, it) || "–" })),
          ]}
        />
      </div>
    )
  );
}
