/** Control results as the API returns them. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { api, ok, queries, type Schemas } from "../../api/client";
import type { Tone } from "../../ui/marks";
import { isObject, type JsonObject } from "./json";
import type { Subject } from "./proposals";

export const type = "control-result";
export const RESULTS: Subject = { type, section: "controls", authors: ["inspector", "officer"] };
export const FINDINGS = ["conforming", "minor", "discrepancy", "not-verified"] as const;

export type Id = { member: string; id: string };
export type Result = Schemas["RecordAnswer"];
type Facts = Extract<Schemas["FactsAnswer"], { finding: string }>;

export const factsOf = (result: Result): Facts => result.public.facts as Facts;
export const documentOf = ({ record }: { record?: unknown }): JsonObject | undefined =>
  isObject(record) ? record : undefined;
export const pathOf = ({ member, id }: Id): string => `/controls/${member}/${id}`;

const TONES: Record<string, Tone> = { conforming: "valid", minor: "suspended", discrepancy: "ended" };
export const toneOf = (result: Result): Tone =>
  (result.withdrawn ? undefined : TONES[factsOf(result).finding]) ?? "neutral";

/** Reads one version, by default the newest. Each read is reported to the owner, so ledger events do not repeat it. */
export function useResult({ member, id }: Id, version?: number): UseQueryResult<Result> {
  return useQuery({
    queryKey: ["controls", "result", member, id, version],
    queryFn: () =>
      ok(api.GET("/v1/records/{type}/{id}", { params: { path: { type, id }, query: { member, version } } })),
    gcTime: 0,
  });
}

/** Reloads what the section shows, after the user changed a result or a proposal. */
export const reload = (): Promise<void> => queries.invalidateQueries({ queryKey: ["controls"] });
