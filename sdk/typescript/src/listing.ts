/** Listings. A listing is a claim that contains all state entries under a key prefix. */
import { type Authorizations, authorizations } from "./aeo.js";
import { type Aliases, aliases, arrangement, type ListedArrangement } from "./arrangement.js";
import { toHex } from "./bytes.js";
import type { CborReader } from "./cbor.js";
import { type ExitNotes, exitNotes } from "./exits.js";
import { type FormerMember, formerMember, type Removal } from "./former.js";
import { type Documents, documents } from "./issued.js";
import { rootOf } from "./log.js";
import { type Movements, movements } from "./movements.js";
import { type RecordVersion, versions } from "./notarized.js";
import { Refused, unlessRefused } from "./refused.js";
import {
  provesAbsence,
  isCompleteListing,
  type Leaf,
  parseKey,
  type Path,
  plainEntry,
  readKey,
  readPath,
  readSteps,
  recordLogEntry,
  type Step,
} from "./state.js";
import { type TableHistory, tableHistory } from "./tables.js";
import type { Trust } from "./trust.js";

/** All entries of the state under a prefix, proven to be complete. */
export interface ProvenListing {
  kind: "listing";
  /** The prefix, encoded as a state key. */
  prefix: Uint8Array;
  /** The state entries under the prefix. They are public, unlike the records in a vault. */
  records: StateRecord[];
  /** The state entries as authorizations; null if the listing is of something else. */
  authorizations: Authorizations | null;
  /** One arrangement, or its absence; null if the listing is of something else. */
  arrangement: ListedArrangement | null;
  /** The aliases of one identifier; null if the listing is of something else. */
  aliases: Aliases | null;
  /** The versions of notarized records; null if the listing is of something else. */
  versions: RecordVersion[] | null;
  /** The issued documents; null if the listing is of something else, or in an unknown format. */
  documents: Documents | null;
  /** The movements under one carnet; null if the listing is of something else, or in an unknown format. */
  movements: Movements | null;
  /** The input of `missingExits` for one carnet; null if the listing is of something else, or in an unknown format. */
  exitNotes: ExitNotes | null;
  /**
   * The versions of one reference table; null if the listing is of something else, or in an unknown format.
   */
  table: TableHistory | null;
  /** Whether and when one member was removed; null if the listing is of something else. */
  formerMember: FormerMember | null;
}

/** A key of the state with its plain value, or with the entries of its record log. */
export interface StateRecord {
  key: Uint8Array;
  value: Uint8Array | null;
  entries: LogEntry[] | null;
}

export interface LogEntry {
  height: bigint;
  timeMs: bigint;
  /** Id of the transaction that wrote it, in hex. */
  transaction: string;
  member: string;
  payload: Uint8Array;
  /**
   * The document's `issuerLeft`, which `documentAt` reads. Set only on the first entry of a document's
   * history.
   */
  issuerLeft?: Removal;
}

export interface ListingClaim {
  prefix: Uint8Array;
  proof: { absence: Path } | { records: (Leaf & StateRecord)[]; steps: Step[] };
}

export function readListingClaim(reader: CborReader): ListingClaim {
  reader.array(2);
  return {
    prefix: readKey(reader),
    proof: reader.variant<ListingClaim["proof"]>(
      [1, () => ({ absence: readPath(reader) })],
      [2, () => ({ records: reader.list(() => readRecord(reader)), steps: readSteps(reader) })],
    ),
  };
}

function readRecord(reader: CborReader): Leaf & StateRecord {
  reader.array(2);
  const key = readKey(reader);
  // The variants are a plain value and a record log. Each `1` is a number of fields, not an index.
  return reader.variant<Leaf & StateRecord>(
    [
      1,
      () => {
        const value = reader.bytes();
        return { key, value, entries: null, entry: plainEntry(value) };
      },
    ],
    [
      1,
      () => {
        const entries = reader.list(() => reader.encoded(() => readLogEntry(reader)));
        const root = rootOf(entries.map(([, encoded]) => encoded));
        const entry = recordLogEntry(entries.length, root);
        return { key, value: null, entries: entries.map(([it]) => it), entry };
      },
    ],
  );
}

function readLogEntry(reader: CborReader): LogEntry {
  reader.array(6);
  const height = reader.u64();
  reader.number(); // index of the transaction in its block
  return {
    height,
    timeMs: reader.u64(),
    transaction: toHex(reader.bytes(32)),
    member: reader.text(),
    payload: reader.bytes(),
  };
}

/**
 * Checks a claim against the state with this root.
 *
 * @param contracts the ids of the known contracts, by name
 */
export function checkListing(
  { prefix, proof }: ListingClaim,
  stateRoot: Uint8Array,
  contracts: ReadonlyMap<string, number>,
): ProvenListing {
  const isProven =
    "absence" in proof
      ? provesAbsence(proof.absence, prefix, stateRoot)
      : isCompleteListing(proof.records, proof.steps, prefix, stateRoot);
  if (!isProven) throw new Refused("unproven", `the listing of ${toHex(prefix)} does not match the state`);
  const records =
    "absence" in proof ? [] : proof.records.map(({ key, value, entries }) => ({ key, value, entries }));
  return listingOf(prefix, records, contracts);
}

/** Interprets the state entries under a prefix. */
export function listingOf(
  prefix: Uint8Array,
  records: StateRecord[],
  contracts: ReadonlyMap<string, number>,
): ProvenListing {
  const aeo = contracts.get("aeo");
  return {
    kind: "listing",
    prefix,
    records,
    authorizations: aeo === undefined ? null : authorizations(aeo, prefix, records),
    arrangement: arrangement(aeo, prefix, records),
    formerMember: formerMember(prefix, records),
    aliases: aliases(aeo, prefix, records),
    versions: versions(contracts, prefix, records),
    documents: unlessRefused(() => documents(contracts.get("documents"), prefix, records)),
    movements: unlessRefused(() => movements(contracts.get("documents"), prefix, records)),
    exitNotes: unlessRefused(() => exitNotes(contracts.get("documents"), prefix, records)),
    table: unlessRefused(() => tableHistory(contracts.get("reference-tables"), prefix, records)),
  };
}

/**
 * Formats a state key for display. `contract` is null if the trust file does not list the contract. Each component is
 * shown as text if it is printable, and in hex otherwise.
 */
export function describeKey(key: Uint8Array, trust: Trust): { contract: string | null; parts: string[] } {
  const parsed = parseKey(key);
  const isPrintable = (part: Uint8Array): boolean => part.every((byte) => byte >= 0x20 && byte < 0x7f);
  return {
    contract: [...trust.contracts].find(([, id]) => id === parsed?.contract)?.[0] ?? null,
    parts: parsed?.components.map((it) => (isPrintable(it) ? String.fromCharCode(...it) : toHex(it))) ?? [],
  };
}
