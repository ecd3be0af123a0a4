/** The trust file against which this browser verifies proofs. It is pinned on first use. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { readTrust, type Trust } from "precinto";
import { api, channel, ok, queries } from "../api/client";

const KEY = `trust:${channel ?? "main"}`;

export interface Pinned {
  trust: Trust;
  /** The trust file, for download. */
  text: string;
}

async function load(): Promise<Pinned> {
  const text = localStorage.getItem(KEY) ?? JSON.stringify(await ok(api.GET("/v1/trust")), null, 2);
  const trust = readTrust(new TextEncoder().encode(text));
  localStorage.setItem(KEY, text);
  return { trust, text };
}

const QUERY = { queryKey: ["trust"], queryFn: load, staleTime: Infinity };

export const pinnedTrust = (): Promise<Pinned> => queries.fetchQuery(QUERY);
export const useTrust = (): UseQueryResult<Pinned> => useQuery(QUERY);

/** Forgets the pinned file, so that the node's present one is pinned. */
export function forgetTrust(): void {
  localStorage.removeItem(KEY);
  location.reload();
}
