/** Model cards (schemas/records/model/2.json). A card holds its fractions as decimal text. */
import { api, ok, type Schemas } from "../../api/client";
import { useFormat } from "../../text";
import type { Tone } from "../../ui/marks";
import { allPages } from "../../ui/tables";

export interface Estimate {
  value: string;
  low: string;
  high: string;
}

interface Metrics {
  auc: Estimate;
  budgets: { percent: number; precision: Estimate; recall: Estimate }[];
}

export interface Evaluation {
  from: string;
  basis: string;
  cases: number;
  findings: number;
  /** `curve` is the recall at equal steps of the share of inspected cases, up to all of them. */
  methods: { method: string; metrics: Metrics; curve: string[] }[];
  /** The pooled model minus the local one. */
  gain?: Metrics;
  segments: { kind: string; origin?: string; cases: number; findings: number; selected: number; auc?: string }[];
}

interface CommonCard {
  reference: string;
  trained: string;
  engine: string;
  file: { sha256: string };
  manifest_root: string;
  warnings: { code: string; message: string }[];
}

export interface RiskCard extends CommonCard {
  classifier?: undefined;
  feature_version: number;
  parameters: { trees: number; depth: number; learning_rate?: string };
  table?: string;
  data: {
    from: string;
    until: string;
    sources: { member: string; agreement?: string; results: number; rows: number; findings: number }[];
    unlabelled: number;
    findings_only: number;
    unbiased_controls: number;
    unbiased_findings: number;
  };
  importance: { feature: string; share: string }[];
  evaluation?: Evaluation;
}

export const NATURES = ["real", "staged", "synthetic"] as const;

export interface Classifier {
  backbone: { name: string; sha256: string };
  taxonomy: { table: string; version: string };
  sources: ({ member: string; agreement?: string } & Record<(typeof NATURES)[number], number>)[];
  labels: { label: string; train: number; validation: number }[];
  /** A result without a label is the mean over the labels. */
  results: {
    method: string;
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
}

export type Card = RiskCard | ClassifierCard;

export const imagesOf = ({ sources }: Classifier): number =>
  sources.reduce((sum, it) => sum + it.real + it.staged + it.synthetic, 0);

/** A method's result on all validation images: for one label, or the mean over the labels. */
export const aucOf = ({ results }: Classifier, method: string, label?: string): Estimate | undefined =>
  results.find((it) => it.method === method && it.label === label && it.owner === "all" && it.nature === "all")?.auc;

/** `registered` is a candidate on the ledger: an image classifier, which awaits no activation. */
export type ModelStatus = "candidate" | "registered" | "active" | "retired" | "withdrawn";

export const TONES: Record<ModelStatus, Tone> = {
  candidate: "neutral",
  registered: "neutral",
  active: "valid",
  retired: "ended",
  withdrawn: "ended",
};

export interface Model<C = Card> {
  id: string;
  status: ModelStatus;
  card: C;
}

export const isRiskModel = (model: Model): model is Model<RiskCard> => !model.card.classifier;
export const isClassifier = (model: Model): model is Model<ClassifierCard> => !isRiskModel(model);

export function statusOf(version: Schemas["RecordAnswer"], card: Card | undefined): ModelStatus {
  const status = version.withdrawn ? "withdrawn" : (version.public.facts as { status: ModelStatus }).status;
  return status === "candidate" && card?.classifier ? "registered" : status;
}

export const cardOf = (version: Schemas["RecordAnswer"]): Card | undefined =>
  (version.record as Card | null | undefined) ?? undefined;

/** The member's models whose cards this node holds, newest first. */
export const MODELS = {
  queryKey: ["cards"],
  queryFn: (): Promise<Model[]> =>
    allPages(async (cursor) => {
      const params = { path: { type: "model" }, query: { cursor } };
      const { records, next } = await ok(api.GET("/v1/records/{type}", { params }));
      const rows = records.flatMap((it) => {
        const card = cardOf(it);
        return card ? [{ id: it.id, status: statusOf(it, card), card }] : [];
      });
      return { rows, next };
    }),
};

/** The share of inspected cases that summaries use, in percent. */
export const BUDGET = 5;

export const atBudget = (metrics: Metrics | undefined, percent: number): Metrics["budgets"][number] | undefined =>
  metrics?.budgets.find((it) => it.percent === percent);

export function recallOf(evaluation: Evaluation | undefined, method: string, percent = BUDGET): string | undefined {
  return atBudget(evaluation?.methods.find((it) => it.method === method)?.metrics, percent)?.recall.value;
}

export interface Figures {
  /** A share as a whole percentage; a dash if it is unknown or has nothing to divide by. */
  percent: (share: number | string | undefined) => string;
  /** A score or an AUC, with two decimals. */
  decimal: (value: number | string | undefined) => string;
}

export function useFigures(): Figures {
  const format = useFormat();
  const figure = (value: unknown, options: Intl.NumberFormatOptions): string =>
    Number.isFinite(Number(value)) ? format.number(Number(value), options) : "–";
  return {
    percent: (share) => figure(share, { style: "percent" }),
    decimal: (value) => figure(value, { minimumFractionDigits: 2, maximumFractionDigits: 2 }),
  };
}
