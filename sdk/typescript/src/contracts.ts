/** The keys and values of a contract that the verifier does not know, in the JSON notation. */
import type { Proven } from "./bundle.js";
import { equal, toHex } from "./bytes.js";
import { type CborReader, decode } from "./cbor.js";
import type { ProvenListing, StateRecord } from "./listing.js";
import { type Json, keyToJson, toJsonValue } from "./notation.js";
import { unlessRefused } from "./refused.js";
import { GOVERNANCE, parseKey, stateKey } from "./state.js";

/** A contract's entry in the registry at the time of the proof. */
interface Contract {
  /** The contract's name. It comes from the registry entry, which is part of the proof. */
  contract: string;
  contractId: number;
  contractVersion: number;
  codeHash: string;
}

type StateEntry =
  | { key: Json[]; value: Json }
  | { key: Json[]; log: { transaction: string; member: string; timeMs: bigint; value: Json }[] };

/** All keys of a contract under one prefix. Compare `contract` and `prefix` with your query. */
export interface ContractState extends Contract {
  prefix: Json[];
  /** The entries in key order. An empty list proves absence. */
  entries: StateEntry[];
}

/** Returns the listings of each contract whose registry entry, and thus its name, is in the proof. */
export const contractStates = (proven: Proven): ContractState[] => [...statesByListing(proven).values()];

export function statesByListing({ claims }: Proven): Map<ProvenListing, ContractState> {
  const listings = claims.filter((it) => it.kind === "listing");
  const contracts = new Map(
    listings.flatMap((it) => registryEntry(it) ?? []).map((it) => [it.contractId, it]),
  );
  const states = new Map<ProvenListing, ContractState>();
  for (const listing of listings) {
    const key = parseKey(listing.prefix);
    const contract = key && contracts.get(key.contract);
    if (!contract) continue;
    states.set(listing, {
      ...contract,
      prefix: keyToJson(key.components),
      entries: listing.records.map(entryOf),
    });
  }
  return states;
}

/** Returns the contract's entry in the registry, if the listing is of exactly that key. */
export function registryEntry({ prefix, records }: ProvenListing): Contract | null {
  const value = parseKey(prefix)?.contract === GOVERNANCE && records[0]?.value;
  const entry = value && unlessRefused(() => decode(value, "a contract", readContract));
  if (!entry || entry.contractId === GOVERNANCE) return null;
  return equal(prefix, stateKey(GOVERNANCE, "contract", entry.contract)) ? entry : null;
}

function readContract(reader: CborReader): Contract {
  reader.array(5);
  const entry = {
    contractId: reader.number(),
    contract: reader.text(),
    contractVersion: reader.number(),
    codeHash: toHex(reader.bytes(32)),
  };
  reader.skip(); // policies
  return entry;
}

function entryOf(record: StateRecord): StateEntry {
  const key = keyToJson(parseKey(record.key)?.components ?? []);
  if (record.value) return { key, value: toJsonValue(record.value) };
  const log = (record.entries ?? []).map(({ transaction, member, timeMs, payload }) => ({
    transaction,
    member,
    timeMs,
    value: toJsonValue(payload),
  }));
  return { key, log };
}
