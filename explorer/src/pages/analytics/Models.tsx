/** The list of the member's risk models, external models and image classifiers. */
import { useQuery } from "@tanstack/react-query";
import { lazy, type ReactElement, Suspense, useState } from "react";
import { Link } from "wouter";
import { useFormat, useText } from "../../text";
import { Loaded, Loading } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Actions, Section, Stack } from "../../ui/layout";
import { Status, Time, Verdict } from "../../ui/marks";
import { type Column, Table } from "../../ui/tables";
import css from "./analytics.module.css";
import {
  atBudget,
  aucOf,
  DEFAULT_BUDGET_PERCENT,
  type ClassifierCard,
  imageCountOf,
  isClassifier,
  isComparable,
  isExternal,
  isInconclusive,
  isRiskModel,
  type Model,
  MODELS_QUERY,
  recallOf,
  type RiskCard,
  STATUS_TONES,
  useMetricFormat,
} from "./card";
import { ExternalModels } from "./External";
import { Training } from "./Training";
import { HealthWarnings, useCorrectedCard, VerdictCell, WarningsCell } from "./Warnings";

// Loaded lazily, because only this section needs the plotting library.
const SinceTraining = lazy(() => import("./SinceTraining"));

export function Models(): ReactElement {
  const t = useText("analytics");
  const query = useQuery(MODELS_QUERY);
  const modelColumns = useModelColumns();
  const active = query.data?.filter(isRiskModel).find((it) => it.status === "active");
  const activeCard = useCorrectedCard(active);
  return (
    <Loaded query={query}>
      {(models) => (
        <>
          {models.some(isRiskModel) ? <ActiveModel active={active} /> : <HowToTrain />}
          {/* `Training` is always mounted, so its dialog stays open when a colleague adds the first model. */}
          <Training models={models} />
          {models.some(isRiskModel) && <ModelTable models={models.filter(isRiskModel)} />}
          {models.some(isExternal) && (
            <ExternalModels models={models.filter(isExternal)} leadingColumns={modelColumns} />
          )}
          {models.filter(isComparable).length > 1 && (
            <p>
              <small>{t("cardsDiffer")}</small>
            </p>
          )}
          {active && (
            <Suspense fallback={<Loading />}>
              <SinceTraining card={activeCard ?? active.card} />
            </Suspense>
          )}
          <p>
            <Link href="/analytics/hit-rate">{t("seeHitRate")}</Link>
          </p>
          {models.some(isClassifier) && <Classifiers models={models.filter(isClassifier)} />}
        </>
      )}
    </Loaded>
  );
}

/** The placeholder for a page that needs a model while none exists. */
function HowToTrain(): ReactElement {
  const t = useText("analytics");
  return (
    <div className={css.narrow}>
      <Stack>
        <Verdict tone="neutral">{t("noModels")}</Verdict>
        <p>{t("howToTrain")}</p>
      </Stack>
    </div>
  );
}

function ActiveModel({ active }: { active?: Model }): ReactElement {
  const t = useText("analytics");
  return (
    <>
      <Verdict tone="neutral">
        {active ? t("activeModel", { name: active.card.reference }) : t("noActiveModel")}
      </Verdict>
      {active && <HealthWarnings model={active} />}
    </>
  );
}

/** Returns the leading columns that all tables of models share. */
function useModelColumns(): Column<Model>[] {
  const t = useText("analytics");
  const c = useText("common");
  return [
    {
      title: t("model"),
      cell: (model) => (
        <Link href={`/analytics/models/${model.id}`} className={css.unbroken}>
          {model.card.reference}
        </Link>
      ),
    },
    { title: c("status"), cell: (it) => <Status tone={STATUS_TONES[it.status]}>{t.code("status", it.status)}</Status> },
    { title: t("trained"), cell: (it) => <Time at={it.card.trained} /> },
  ];
}

/**
 * The number of models to show at a time. It is small because the node checks the training data of every shown model.
 */
const MODELS_PER_PAGE = 10;

/** The recall of a card's test, or the reason why it cannot stand for the model. */
function Recall({ model, basis }: { model: Model<RiskCard>; basis: "random" | "controls" }): string {
  const t = useText("analytics");
  const { percent } = useMetricFormat();
  const card = useCorrectedCard(model) ?? model.card;
  const { evaluation } = card;
  const random = evaluation?.random;
  if (isInconclusive(card)) return t("inconclusive");
  if (basis === "random")
    return random && !random.metrics
      ? t("tooFew")
      : percent(atBudget(random?.metrics, DEFAULT_BUDGET_PERCENT)?.recall.value);
  if (evaluation?.model_selected) return t("selectedByModel");
  // A card without thresholds does not say whether a model selected its test cases.
  if (random && !card.thresholds) return "–";
  return (
    percent(recallOf(evaluation, "pooled")) + (evaluation?.basis === "truth" ? ` (${t("sampleDeclarations")})` : "")
  );
}

function ModelTable({ models }: { models: Model<RiskCard>[] }): ReactElement {
  const t = useText("analytics");
  const c = useText("common");
  const modelColumns = useModelColumns();
  const format = useFormat();
  const { percent } = useMetricFormat();
  const [limit, setLimit] = useState(MODELS_PER_PAGE);
  const rows = models.filter((it, index) => index < limit || it.status === "active");
  const budget = percent(DEFAULT_BUDGET_PERCENT / 100);
  return (
    <>
      <Table<Model<RiskCard>>
        label={t("riskModels")}
        rows={rows}
        rowKey={(it) => it.id}
        empty=""
        columns={[
          ...modelColumns,
          {
            title: t("results"),
            numeric: true,
            text: ({ card }) => format.number(card.data.sources.reduce((sum, it) => sum + it.results, 0)),
          },
          {
            title: t("window"),
            text: ({ card }) => (card.window ? t("windowMonths", { count: card.window }) : "–"),
          },
          {
            title: t("administrations"),
            numeric: true,
            text: ({ card }) => new Set(card.data.sources.map((it) => it.member)).size,
          },
          {
            title: t("foundAt", { budget, basis: "random" }),
            numeric: true,
            cell: (it) => <Recall model={it} basis="random" />,
          },
          {
            title: t("foundAt", { budget, basis: "controls" }),
            numeric: true,
            cell: (it) => <Recall model={it} basis="controls" />,
          },
          { title: t("sinceTraining"), cell: (it) => <VerdictCell model={it} /> },
          { title: t("warnings"), numeric: true, cell: (it) => <WarningsCell model={it} /> },
        ]}
      />
      {rows.length < models.length && (
        <Actions>
          <Button onClick={() => setLimit(limit + MODELS_PER_PAGE)}>{c("more")}</Button>
        </Actions>
      )}
    </>
  );
}

function Classifiers({ models }: { models: Model<ClassifierCard>[] }): ReactElement {
  const t = useText("analytics", "common");
  const modelColumns = useModelColumns();
  const format = useFormat();
  const { decimal } = useMetricFormat();
  return (
    <Section title={t("classifiers")}>
      <Table
        label={t("model")}
        rows={models}
        empty=""
        columns={[
          ...modelColumns,
          { title: t("images"), numeric: true, text: ({ card }) => format.number(imageCountOf(card.classifier)) },
          { title: t("meanAuc"), numeric: true, text: ({ card }) => decimal(aucOf(card.classifier, "pooled")?.value) },
          {
            title: t("method.histogram"),
            numeric: true,
            text: ({ card }) => decimal(aucOf(card.classifier, "histogram")?.value),
          },
          { title: t("warnings"), numeric: true, text: ({ card }) => card.warnings.length },
        ]}
      />
    </Section>
  );
}
