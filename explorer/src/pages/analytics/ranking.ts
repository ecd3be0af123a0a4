/** The sort orders for a list of scores. */
import type { Threat } from "./Reasons";
import type { ScoredEntry } from "./requests";

/** One way to rank declarations: by the overall score, by the score for one threat, or by the money at stake. */
export interface Order {
  key: string;
  threat?: string;
  /** The currency, if this order ranks by the money at stake. Amounts in different currencies are never compared. */
  currency?: string;
  /** Returns a declaration's sort value; undefined if this order does not apply to the declaration. */
  valueOf: (scored: ScoredEntry) => number | undefined;
}

export const threatOf = (scored: ScoredEntry, name: string | undefined): Threat | undefined =>
  scored.threats?.find((it) => it.threat === name);

export const threatsOf = (scored: ScoredEntry[]): string[] => [
  ...new Set(scored.flatMap((it) => it.threats?.map(({ threat }) => threat) ?? [])),
];

export const OVERALL: Order = { key: "overall", valueOf: (it) => it.score };

export function ordersOf(scored: ScoredEntry[]): Order[] {
  const currencies = new Set(scored.flatMap((it) => it.at_stake?.currency ?? []));
  return [
    OVERALL,
    ...threatsOf(scored).map((threat): Order => ({
      key: threat,
      threat,
      valueOf: (it) => threatOf(it, threat)?.score,
    })),
    ...[...currencies].map((currency): Order => ({
      ...{ key: currency, currency, threat: "revenue" },
      valueOf: ({ at_stake }) => (at_stake?.currency === currency ? Number(at_stake.amount) : undefined),
    })),
  ];
}

/** Sorts from the highest value down. Declarations without a value come last, by their overall score. */
export const ranked = (scored: ScoredEntry[], { valueOf }: Order): ScoredEntry[] =>
  scored
    .map((entry) => ({ entry, value: valueOf(entry) ?? -1 }))
    .sort((a, b) => b.value - a.value || b.entry.score - a.entry.score)
    .map(({ entry }) => entry);
