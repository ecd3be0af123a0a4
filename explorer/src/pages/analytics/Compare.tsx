/** Two built-in or external models side by side: by default, the newest candidate and the model in use. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import { useFormat, useText } from "../../text";
import { Empty, Loaded } from "../../ui/feedback";
import { Select } from "../../ui/fields";
import { Actions, Row, Section, Stack } from "../../ui/layout";
import { Status, Time, useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import css from "./analytics.module.css";
import {
  type ComparableModel,
  findingsUnit,
  isComparable,
  modelInUse,
  MODELS_QUERY,
  type RiskCard,
  STATUS_TONES,
} from "./card";
import { Activate } from "./Changes";
import { BudgetSelect, useModelOptions } from "./parts";
import { type Fact, type Pair, SameCases, SideBySide } from "./SameCases";
import { ModelWarnings } from "./Warnings";

export function Compare(): ReactElement {
  const t = useText("analytics");
  const optionsOf = useModelOptions();
  const filters = useFilters("model", "with");
  const query = useQuery(MODELS_QUERY);
  return (
    <Loaded query={query}>
      {(allModels) => {
        const models = allModels.filter(isComparable);
        const findModel = (name: string | undefined) => models.find((it) => it.card.reference === name);
        const first =
          findModel(filters.value.model) ??
          models.find((it) => it.status === "candidate") ??
          models.find((it) => it.status !== "active");
        const otherModels = models.filter((it) => it !== first);
        const second =
          otherModels.find((it) => it === findModel(filters.value.with)) ?? modelInUse(otherModels) ?? otherModels[0];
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
                options={optionsOf(otherModels)}
                blank={false}
                {...filters.bind("with")}
                value={second.card.reference}
              />
              <BudgetSelect />
            </Row>
            <SameCases pair={[first, second]} />
            <CardComparison pair={[first, second]} />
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

function CardComparison({ pair }: { pair: Pair }): ReactElement {
  const t = useText("analytics");
  const c = useText("common");
  const format = useFormat();
  const members = useMembers();
  const owners = new Set(pair.flatMap(({ card }) => (card.external ?? card.data).sources.map((it) => it.member)));
  const builtIn = (label: string, cell: (card: RiskCard) => ReactNode): Fact<ComparableModel> => [
    label,
    ({ card }) => !card.external && cell(card),
  ];
  function trainingDataOf({ card }: ComparableModel, member: string): ReactNode {
    if (card.external) {
      const sources = card.external.sources.filter((it) => it.member === member);
      return sources.length > 0 && t("resultCount", { results: sources.reduce((sum, it) => sum + it.records, 0) });
    }
    const sources = card.data.sources.filter((it) => it.member === member);
    const sum = (key: "results" | "findings"): number => sources.reduce((acc, it) => acc + it[key], 0);
    const values = { results: sum("results"), findings: sum("findings"), unit: findingsUnit(card) };
    return sources.length > 0 && t("resultsAndFindings", values);
  }
  const sections: [title: string, facts: Fact<ComparableModel>[]][] = [
    [
      t("model"),
      [
        [t("card"), ({ id, card }) => <Link href={`/analytics/models/${id}`}>{card.reference}</Link>],
        [c("status"), ({ status }) => <Status tone={STATUS_TONES[status]}>{t.code("status", status)}</Status>],
        [t("trained"), ({ card }) => <Time at={card.trained} />],
        [t("engine"), ({ card }) => card.engine],
        builtIn(t("trees"), (card) => format.number(card.parameters.trees)),
        builtIn(t("depth"), (card) => card.parameters.depth),
        builtIn(
          t("learningRate"),
          ({ parameters }) =>
            parameters.learning_rate && format.number(Number(parameters.learning_rate), { maximumFractionDigits: 4 }),
        ),
        builtIn(t("window"), ({ window }) => (window ? t("windowMonths", { count: window }) : t("windowAll"))),
        builtIn(t("featureVersion"), (card) => card.feature_version),
        builtIn(t("currency"), (card) => card.currency),
        builtIn(
          t("calibration"),
          ({ calibration }) =>
            calibration && t("casesAndFindings", { cases: calibration.controls, findings: calibration.findings }),
        ),
      ],
    ],
    [
      t("trainingData"),
      [
        builtIn(t("period"), ({ data }) => `${format.day(data.from)} – ${format.day(data.until)}`),
        ...[...owners].map((member): Fact<ComparableModel> => [
          members.name(member),
          (it) => trainingDataOf(it, member),
        ]),
      ],
    ],
  ];
  return (
    <>
      {sections.map(([title, facts]) => (
        <SideBySide key={title} title={title} facts={facts} models={pair.map((it) => [it.card.reference, it])} />
      ))}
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
