/** Control results as the API returns them. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { api, ok, queries, type Schemas } from "../api/client";
import type { Tone } from "../ui/marks";
import type { RecordKind } from "./proposals";
import { isGone } from "./State";

export const type = "control-result";
export const RESULTS: RecordKind = { type, section: "controls", authors: ["inspector", "officer"] };
/** The possible outcomes of a control. */
export const FINDINGS = ["conforming", "minor", "discrepancy", "not-verified"] as const;
/**
 * The roles of the firms that trade the goods. Only these roles relate two results, because carriers and declarants
 * serve many unrelated firms.
 */
export const TRADER_ROLES = ["exporter", "importer", "seller", "buyer"];

export type Id = { member: string; id: string };
export type Result = Schemas["RecordAnswer"];
type Facts = Extract<Schemas["FactsAnswer"], { finding: string }>;

export const factsOf = (result: Result): Facts => result.public.facts as Facts;
export const pathOf = ({ member, id }: Id): string => `/controls/${member}/${id}`;

const TONES: Record<string, Tone> = { conforming: "valid", minor: "suspended", discrepancy: "ended" };
export const toneOfFinding = (finding: string): Tone => TONES[finding] ?? "neutral";
export const toneOf = (result: Result): Tone => (result.withdrawn ? "neutral" : toneOfFinding(factsOf(result).finding));

const POLL_MS = 2_000;
const MAX_POLLS = 10;

/**
 * Reads one version of a control result, by default the newest. With `autoRefetch`, the query is refetched when the
 * control result changes on the ledger.
 */
export function useResult({ member, id }: Id, version?: number, autoRefetch = false): UseQueryResult<Result> {
  return useQuery({
    queryKey: ["controls", "result", member, id, version],
    queryFn: () =>
      ok(api.GET("/v1/records/{type}/{id}", { params: { path: { type, id }, query: { member, version } } })),
    gcTime: 0,
    meta: { follows: autoRefetch },
    // Poll while the content is missing: a partner's new version arrives shortly after its ledger event. Polling causes
    // no extra access reports, because the node reports a read to the owner only if it returns the content.
    refetchInterval: ({ state: { data, dataUpdateCount } }) =>
      Boolean(data && !data.record && !data.withdrawn && !isGone(data) && dataUpdateCount < MAX_POLLS) && POLL_MS,
  });
}

/** Reloads what the section shows, after the user changed a result or a proposal. */
export const reload = (): Promise<void> => queries.invalidateQueries({ queryKey: ["controls"] });
