/** Model cards (schemas/records/model/7.json). A card holds its fractions as decimal text. */
import { api, ok, type Schemas } from "../../api/client";
import { useFormat } from "../../text";
import type { Tone } from "../../ui/marks";
import { type Filters, useFilters } from "../../ui/state";
import { allPages } from "../../ui/tables";

/** A measured value with the bounds of its confidence interval. */
export interface Estimate {
  value: string;
  low: string;
  high: string;
}

export interface Metrics {
  auc: Estimate;
  /** The results for each inspection budget, which is the percentage of cases that are inspected. */
  budgets: { percent: number; precision: Estimate; recall: Estimate }[];
}

export const MONEY_RANKINGS = ["at_stake", "score", "value"] as const;

/** For each ranking and inspection budget, the share of all recovered money that came from the top-ranked cases. */
export interface Money {
  currency: string;
  findings: number;
  budgets: ({ percent: number } & Record<(typeof MONEY_RANKINGS)[number], string>)[];
}

export interface Evaluation {
  from: string;
  /** The source of the labels: `controls`, or `truth` for the known labels of sample data. */
  basis: string;
  cases: number;
  findings: number;
  /** The number of test cases that a model selected. Figures on all cases then depend on that model. */
  model_selected?: number;
  /**
   * The results of each method. `curve` lists the recall at evenly spaced inspection budgets. Its last entry is for a
   * budget of 100%.
   */
  methods: { method: string; metrics: Metrics; curve: string[] }[];
  /**
   * The gain from partners' data: the metrics of this model (the method `pooled`) minus the metrics of a model that was
   * trained only on the member's own data (`local`).
   */
  gain?: Metrics;
  segments: { kind: string; origin?: string; cases: number; findings: number; selected: number; auc?: string }[];
  /** The results on the member's random controls in the test period. `metrics` is absent if there were too few. */
  random?: { cases: number; findings: number; mean_score?: string; uncalibrated?: boolean; metrics?: Metrics };
  money?: Money;
}

/** The part of a model that scores one threat. A threat is a kind of finding, such as narcotics. */
export interface ThreatHead {
  threat: string;
  findings: number;
  importance: RiskCard["importance"];
  /**
   * The test results for this threat. `metrics` ranks the cases by the threat's own score, and `single` by the overall
   * score.
   */
  evaluation?: { cases: number; findings: number; metrics: Metrics; single: Metrics };
}

export interface Warning {
  code: string;
  message: string;
}

/** Returns `first`, followed by the warnings of `more` whose codes are not in `first`. */
export const mergeWarnings = (first: Warning[], more: Warning[]): Warning[] => [
  ...first,
  ...more.filter(({ code }) => !first.some((it) => it.code === code)),
];

interface CommonCard {
  reference: string;
  trained: string;
  engine: string;
  file: { sha256: string };
  manifest_root: string;
  warnings: Warning[];
}

export interface RiskCard extends CommonCard {
  classifier?: undefined;
  external?: undefined;
  feature_version: number;
  /** The months before the current one from which the model learns; absent if it uses all results. */
  window?: number;
  /** The scores that select a share of all declarations, and the number of test cases on which they rest. */
  thresholds?: { cases: number; budgets: { percent: number; score: string; share: Estimate }[] };
  parameters: { trees: number; depth: number; learning_rate?: string };
  /** The SHA-256 of the feature table of an imported model. */
  table?: string;
  data: {
    from: string;
    until: string;
    /**
     * The training data from each member. `findings` is the number of control results with a finding; in feature
     * version 1, it is the number of goods lines with a finding.
     */
    sources: { member: string; agreement?: string; results: number; rows: number; findings: number }[];
    unlabelled: number;
    /**
     * The number of partners' results that were left out because the agreement shares only results with a finding.
     * Training on those results alone would make findings look more frequent than they are.
     */
    findings_only: number;
    unbiased_controls: number;
    unbiased_findings: number;
    /**
     * The number of past control results that were imported later. Training assumes that each of them was known on the
     * day after its control.
     */
    assumed_known?: number;
    ignored_fields?: { member: string; field: string }[];
  };
  importance: { feature: string; share: string }[];
  evaluation?: Evaluation;
  currency?: string;
  calibration?: { controls: number; findings: number };
  threats?: ThreatHead[];
}

/** Whether the card's test is that of an outdated holdout model, and says nothing about the model itself. */
export const isInconclusive = ({ warnings }: { warnings: Warning[] }): boolean =>
  warnings.some((it) => it.code === "outdated-stand-in");

/** Returns a card without the verdict of its test, if the node's health check says that the test is inconclusive. */
export function corrected<C extends { warnings: Warning[] }>(card: C, healthWarnings: Warning[]): C {
  const correction = healthWarnings.filter((it) => it.code === "outdated-stand-in");
  const others = card.warnings.filter((it) => it.code !== "not-better-than-random");
  return correction.length > 0 ? { ...card, warnings: mergeWarnings(correction, others) } : card;
}

/** Returns the unit in which a card counts the findings of its training data. */
export const findingsUnit = (card: RiskCard): "rows" | "results" => (card.feature_version === 1 ? "rows" : "results");

/** The ways in which an X-ray image can have been produced. */
export const NATURES = ["real", "staged", "synthetic"] as const;

export interface Federation {
  agreement: string;
  plan: string;
  secure_aggregation: boolean;
  participants: { member: string; scans: number; images: number; labels: { label: string; train: number }[] }[];
}

export interface Classifier {
  federation?: Federation;
  backbone: { name: string; sha256: string };
  taxonomy: { table: string; version: string };
  sources: ({ member: string; agreement?: string } & Record<(typeof NATURES)[number], number>)[];
  labels: { label: string; train: number; validation: number }[];
  /** The test results. An entry without `label` is the mean over all labels. */
  results: {
    method: string;
    /** The validation images that count: `all`, or only this member's `own`. */
    owner: string;
    nature: string;
    label?: string;
    cases: number;
    positives: number;
    auc: Estimate;
  }[];
}

export interface ClassifierCard extends CommonCard {
  classifier: Classifier;
  external?: undefined;
}

/** The card of a model that the member's analysts run outside the node. */
export interface ExternalCard extends CommonCard {
  classifier?: undefined;
  external: {
    record_type: string;
    sources: { member: string; records: number }[];
    metrics: { name: string; value: string }[];
  };
  /** The node's test of the scores that the team supplied with the registration. */
  evaluation?: Evaluation;
}

export type Card = RiskCard | ClassifierCard | ExternalCard;

/**
 * The card fields that are shown when a model is evaluated again after its training. An external model has no
 * `threats` and no `calibration`.
 */
export type TestedCard = Pick<RiskCard, "reference" | "warnings" | "threats" | "evaluation" | "calibration"> & {
  external?: object;
};

/** Whether the random controls of a test or a calibration may stand for fewer than all declarations. */
export const hasUnconfirmedDraw = (warnings: Warning[]): boolean =>
  warnings.some((it) => it.code === "unconfirmed-draw");

export const asRiskCard = (card: Card | undefined): RiskCard | undefined =>
  card?.classifier || card?.external ? undefined : card;

export const imageCountOf = ({ sources }: Classifier): number =>
  sources.reduce((sum, it) => sum + it.real + it.staged + it.synthetic, 0);

/**
 * Returns a method's AUC for one label, or the mean over the labels. It covers all validation images or, for a
 * federated model, only this member's.
 */
export const aucOf = ({ results, federation }: Classifier, method: string, label?: string): Estimate | undefined =>
  results.find(
    (it) =>
      it.method === method && it.label === label && it.owner === (federation ? "own" : "all") && it.nature === "all",
  )?.auc;

/**
 * A model's displayed status. An image classifier is never activated, so it is shown as `registered` where the ledger
 * says `candidate`.
 */
export type ModelStatus = "candidate" | "registered" | "approved" | "active" | "retired" | "withdrawn";

export const STATUS_TONES: Record<ModelStatus, Tone> = {
  candidate: "neutral",
  registered: "neutral",
  approved: "valid",
  active: "valid",
  retired: "ended",
  withdrawn: "ended",
};

export interface Model<C = Card> {
  id: string;
  status: ModelStatus;
  card: C;
}

export const isRiskModel = (model: Model): model is Model<RiskCard> => Boolean(asRiskCard(model.card));
export const isClassifier = (model: Model): model is Model<ClassifierCard> => Boolean(model.card.classifier);
export const isExternal = (model: Model): model is Model<ExternalCard> => Boolean(model.card.external);

/** Returns the models that can score declarations: the risk models that are not withdrawn. */
export const scoringModels = (models: Model[]): Model<RiskCard>[] =>
  models.filter(isRiskModel).filter((it) => it.status !== "withdrawn");

/** Whether an external model learnt from scans. The node cannot test such a model on control results. */
export const isDetector = (card: ExternalCard): boolean => card.external.record_type === "reference-data";

/** A model whose scores the node can test on control results. */
export type ComparableModel = Model<RiskCard | ExternalCard>;

export const isComparable = (model: Model): model is ComparableModel =>
  model.status !== "withdrawn" && (isExternal(model) ? !isDetector(model.card) : isRiskModel(model));

/** Returns the active model, or else the newest approved one. */
export const modelInUse = (models: ComparableModel[]): ComparableModel | undefined =>
  models.find((it) => it.status === "active") ?? models.find((it) => it.status === "approved");

export function statusOf(version: Schemas["RecordAnswer"], card: Card | undefined): ModelStatus {
  const status = version.withdrawn ? "withdrawn" : (version.public.facts as { status: ModelStatus }).status;
  return status === "candidate" && card?.classifier ? "registered" : status;
}

export const cardOf = (version: Schemas["RecordAnswer"]): Card | undefined =>
  (version.record as Card | null | undefined) ?? undefined;

/** The member's models whose cards this node holds, newest first. */
export const MODELS_QUERY = {
  queryKey: ["cards"],
  queryFn: (): Promise<Model[]> =>
    allPages(async (cursor) => {
      const params = { path: { type: "model" }, query: { cursor, external: true } };
      const { records, next } = await ok(api.GET("/v1/records/{type}", { params }));
      const rows = records.flatMap((it) => {
        const card = cardOf(it);
        return card ? [{ id: it.id, status: statusOf(it, card), card }] : [];
      });
      return { rows, next };
    }),
};

/** The default inspection budget: the percentage of cases that are inspected. Summaries always use this value. */
export const DEFAULT_BUDGET_PERCENT = 5;
export const BUDGETS = [1, 2, DEFAULT_BUDGET_PERCENT, 10];

/** Returns the inspection budget from the URL: the share of inspected cases, in percent. */
export function useBudget(): { budget: number; filters: Filters<"budget"> } {
  const filters = useFilters("budget");
  return { filters, budget: BUDGETS.find((it) => String(it) === filters.value.budget) ?? DEFAULT_BUDGET_PERCENT };
}

export const atBudget = (metrics: Metrics | undefined, percent: number): Metrics["budgets"][number] | undefined =>
  metrics?.budgets.find((it) => it.percent === percent);

export const metricsOf = (evaluation: Evaluation | undefined, method = "pooled"): Metrics | undefined =>
  evaluation?.methods.find((it) => it.method === method)?.metrics;

export function recallOf(
  evaluation: Evaluation | undefined,
  method: string,
  percent = DEFAULT_BUDGET_PERCENT,
): string | undefined {
  return atBudget(metricsOf(evaluation, method), percent)?.recall.value;
}

export interface MetricFormat {
  /** Formats a share as a whole percentage, or as a dash if the share is missing or not finite. */
  percent: (share: number | string | undefined) => string;
  /** Formats a score with two significant digits, because the scores of a rare threat are all small. */
  score: (value: number | string | undefined) => string;
  /** Formats an AUC with two decimals. */
  decimal: (value: number | string | undefined) => string;
}

export function useMetricFormat(): MetricFormat {
  const format = useFormat();
  const formatNumber = (value: unknown, options: Intl.NumberFormatOptions): string =>
    Number.isFinite(Number(value)) ? format.number(Number(value), options) : "–";
  return {
    percent: (share) => formatNumber(share, { style: "percent" }),
    score: (value) => formatNumber(value, { minimumSignificantDigits: 2, maximumSignificantDigits: 2 }),
    decimal: (value) => formatNumber(value, { minimumFractionDigits: 2, maximumFractionDigits: 2 }),
  };
}
