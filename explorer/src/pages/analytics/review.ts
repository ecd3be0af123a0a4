/**
 * The node's evaluation of one or two models, using the member's own controls (inspections) from a chosen period
 * (node/analytics/src/review.rs).
 */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { api, ok } from "../../api/client";
import type { Tone } from "../../ui/marks";
import type { Estimate, Evaluation, ThreatHead, Metrics, Warning } from "./card";
import { retryWhileBusy } from "./requests";

export interface CaseGroup {
  cases: number;
  findings: number;
  mean_score: string;
  auc?: Estimate;
}

export interface Controls {
  months: Record<string, CaseGroup>;
  calibration: CaseGroup[];
}

export interface ModelReview {
  model: string;
  /**
   * Whether the holdout model was evaluated in place of the model. This happens if the model was trained on the cases
   * to evaluate. The holdout model is a second model, trained without the cases of the model card's test period.
   */
  holdout: boolean;
  verdict: string;
  /** The newest cases, on which the verdict is based. */
  recent: { from: string; random: boolean; cases: number; findings: number; metrics?: Metrics };
  /** The counts from which the hit rates are computed. Present only if the verdict is based on hit rates. */
  selections?: Record<"days" | "selected" | "hits" | "controls" | "findings", number>;
  evaluation?: Evaluation;
  threats: Record<string, ThreatHead["evaluation"]>;
  random: Controls;
  /** The controls that were not chosen at random. */
  selected: Controls;
}

export interface Review {
  from: string;
  /** The end of the period; absent if the period has no cases. */
  until?: string;
  /** The number of fair cases: random controls, and controls of days on which no model was in use. */
  cases: number;
  findings: number;
  /** The number of controls that are not fair cases. Only `random` and `selected` of each model include them. */
  left_out: number;
  models: [ModelReview, ModelReview?];
  /** The first model's metrics minus the second model's; absent if the node abstains from the comparison. */
  difference?: Metrics;
  /** The findings that a comparison still lacks, and the random controls that yield them at `hit_rate`. */
  needed?: { findings: number; random_controls: number; hit_rate: string };
  warnings: Warning[];
}

const TONES: Record<string, Tone> = { works: "valid", "too-few-cases": "neutral", pending: "neutral" };

/**
 * Returns the display tone of a verdict. Every verdict that is not in `TONES` comes with a warning, so it gets the tone
 * for warnings, which is named `suspended`.
 */
export const toneOf = (verdict: string): Tone => TONES[verdict] ?? "suspended";

export function useReview(query: {
  model: string;
  against?: string;
  from?: string;
  until?: string;
}): UseQueryResult<Review> {
  return useQuery({
    queryKey: ["evaluation", query],
    queryFn: ({ signal }) =>
      retryWhileBusy(() => ok(api.GET("/v1/analytics/evaluation", { params: { query }, signal })), signal),
    retry: false,
  }) as UseQueryResult<Review>;
}
