/** The trust file against which this browser verifies proofs. It is pinned on first use. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { readTrust, toHex, type Trust } from "precinto";
import { api, channel, ok, queries } from "../api/client";

const KEY = `trust:${channel ?? "main"}`;

export interface Pinned {
  trust: Trust;
  /** The trust file, for download. */
  text: string;
}

const read = (text: string): Trust => readTrust(new TextEncoder().encode(text));
const write = (file: object): string => JSON.stringify(file, null, 2);

/** Adds the contracts that members installed after the file was pinned. A pinned name or id never changes. */
async function withNewContracts(text: string): Promise<string> {
  const { channel, contracts } = read(text);
  // The pinned file also serves while the node is unreachable.
  const current = await ok(api.GET("/v1/trust")).catch(() => undefined);
  if (current?.channel !== toHex(channel)) return text;
  const ids = [...contracts.values()];
  const added = Object.entries(current.contracts ?? {}).filter(
    ([name, id]) => !contracts.has(name) && !ids.includes(id),
  );
  return write({ ...JSON.parse(text), contracts: Object.fromEntries([...contracts, ...added]) });
}

async function load(): Promise<Pinned> {
  const stored = localStorage.getItem(KEY);
  const text = stored ? await withNewContracts(stored) : write(await ok(api.GET("/v1/trust")));
  const trust = read(text);
  localStorage.setItem(KEY, text);
  return { trust, text };
}

const QUERY = { queryKey: ["governance", "trust"], queryFn: load, staleTime: Infinity };

export const pinnedTrust = (): Promise<Pinned> => queries.fetchQuery(QUERY);
export const useTrust = (): UseQueryResult<Pinned> => useQuery(QUERY);

/** Forgets the pinned file, so that the node's present one is pinned. */
export function forgetTrust(): void {
  localStorage.removeItem(KEY);
  location.reload();
}
