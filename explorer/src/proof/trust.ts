/**
 * The trust file against which this browser verifies proofs. It is pinned on first use. Each later use adds any new
 * contracts and seals. A seal is the proof with which one set of signers hands over to the next.
 */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { newestSigners, readTrust, toHex, type Trust } from "precinto";
import { api, channel, ok, queries } from "../api/client";

const STORAGE_KEY = `trust:${channel ?? "main"}`;

export interface PinnedTrust {
  trust: Trust;
  /** The trust file, for download. */
  text: string;
}

const parseTrust = (text: string): Trust => readTrust(new TextEncoder().encode(text));
const serializeTrust = (file: object): string => JSON.stringify(file, null, 2);

const fetchCurrent = () => ok(api.GET("/v1/trust", { params: { query: { seals: true } } }));

/**
 * Adds the node's new seals and contracts to the pinned file. Existing seals, contract names and contract ids are never
 * replaced.
 */
async function extendTrust(text: string): Promise<string> {
  const { channel, contracts } = parseTrust(text);
  // If the node is unreachable, the pinned file is used unchanged.
  const current = await fetchCurrent().catch(() => undefined);
  if (current?.channel !== toHex(channel)) return text;
  const file = JSON.parse(text) as typeof current;
  const pinnedSeals = file.seals ?? [];
  const nodeSeals = current.seals ?? [];
  const extendsPinned = pinnedSeals.every((it, index) => it.seal === nodeSeals[index]?.seal);
  const seals = extendsPinned ? [...pinnedSeals, ...nodeSeals.slice(pinnedSeals.length)] : pinnedSeals;
  const pinnedContractIds = [...contracts.values()];
  const newContracts = Object.entries(current.contracts ?? {}).filter(
    ([name, id]) => !contracts.has(name) && !pinnedContractIds.includes(id),
  );
  return serializeTrust({ ...file, contracts: Object.fromEntries([...contracts, ...newContracts]), seals });
}

async function loadAndPin(): Promise<PinnedTrust> {
  const stored = localStorage.getItem(STORAGE_KEY);
  const text = stored ? await extendTrust(stored) : serializeTrust(await fetchCurrent());
  const trust = parseTrust(text);
  if (text !== stored) {
    // Throws if a seal is invalid, so that such a seal is never pinned.
    newestSigners(trust);
    localStorage.setItem(STORAGE_KEY, text);
  }
  return { trust, text };
}

const QUERY = { queryKey: ["governance", "trust"], queryFn: loadAndPin };

export const pinnedTrust = (): Promise<PinnedTrust> => queries.fetchQuery(QUERY);
export const useTrust = (): UseQueryResult<PinnedTrust> => useQuery(QUERY);

/** Deletes the pinned trust file and reloads the page, which pins the node's current file. */
export function forgetTrust(): void {
  localStorage.removeItem(STORAGE_KEY);
  location.reload();
}
