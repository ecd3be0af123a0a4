/** The trust file against which this browser verifies proofs. It is pinned on first use, and extended at each use. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { newestSigners, readTrust, toHex, type Trust } from "precinto";
import { api, channel, ok, queries } from "../api/client";

const KEY = `trust:${channel ?? "main"}`;

export interface PinnedTrust {
  trust: Trust;
  /** The trust file, for download. */
  text: string;
}

const read = (text: string): Trust => readTrust(new TextEncoder().encode(text));
const write = (file: object): string => JSON.stringify(file, null, 2);

const fetchCurrent = () => ok(api.GET("/v1/trust", { params: { query: { seals: true } } }));

/** Adds the seals and contracts that are newer than the pinned file. A pinned seal, name or id never changes. */
async function extendTrust(text: string): Promise<string> {
  const { channel, contracts } = read(text);
  // If the node is unreachable, the pinned file is used unchanged.
  const current = await fetchCurrent().catch(() => undefined);
  if (current?.channel !== toHex(channel)) return text;
  const file = JSON.parse(text) as typeof current;
  const known = file.seals ?? [];
  const offered = current.seals ?? [];
  const continues = known.every((it, at) => it.seal === offered[at]?.seal);
  const seals = continues ? [...known, ...offered.slice(known.length)] : known;
  const ids = [...contracts.values()];
  const added = Object.entries(current.contracts ?? {}).filter(
    ([name, id]) => !contracts.has(name) && !ids.includes(id),
  );
  return write({ ...file, contracts: Object.fromEntries([...contracts, ...added]), seals });
}

async function load(): Promise<PinnedTrust> {
  const stored = localStorage.getItem(KEY);
  const text = stored ? await extendTrust(stored) : write(await fetchCurrent());
  const trust = read(text);
  if (text !== stored) {
    // Throws if a seal is invalid, so that such a seal is never pinned.
    newestSigners(trust);
    localStorage.setItem(KEY, text);
  }
  return { trust, text };
}

const QUERY = { queryKey: ["governance", "trust"], queryFn: load };

export const pinnedTrust = (): Promise<PinnedTrust> => queries.fetchQuery(QUERY);
export const useTrust = (): UseQueryResult<PinnedTrust> => useQuery(QUERY);

/** Deletes the pinned trust file and reloads the page, which pins the node's current file. */
export function forgetTrust(): void {
  localStorage.removeItem(KEY);
  location.reload();
}
