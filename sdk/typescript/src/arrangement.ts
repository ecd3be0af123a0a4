/** The `aeo` contract: mutual recognition arrangements (MRAs), and the aliases of an identifier. */
import { SUPPLY_CHAIN_ROLES, type Terms, TYPES } from "./aeo.js";
import { toHex } from "./bytes.js";
import { decode, type CborReader } from "./cbor.js";
import type { StateRecord } from "./listing.js";
import { parseKey } from "./state.js";

const ALIAS_MODES = ["receiver", "sender", "adopted", "common"] as const;

/** An arrangement with all acceptances and departures. Days count from 1970-01-01. */
export interface Arrangement extends Pick<Terms, "types" | "roles" | "validUntil"> {
  parties: string[];
  needsConsent: boolean;
  validFrom: number;
  /** The pairs of parties between which the arrangement starts later than `validFrom`. */
  activations: { a: string; b: string; from: number }[];
  /** SHA-256 of the legal text, in hex. */
  text: string | null;
  proposedBy: string;
  acceptances: { member: string; acceptedMs: bigint }[];
  departures: { member: string; effectiveMs: bigint; recordedMs: bigint }[];
}

/** The result of looking up an arrangement by id. `found` is null if there is no such arrangement. */
export interface ListedArrangement {
  id: string;
  found: Arrangement | null;
}

/** A member's declaration that an identifier means the operator with the tag `operator`. */
export interface Alias {
  operator: string;
  member: string;
  /** The periods in which the declaration was in force. The bounds are recorded times, not effective times. */
  periods: { fromMs: bigint; untilMs: bigint | null; mode: (typeof ALIAS_MODES)[number] }[];
}

/** All declarations about the identifier with this tag. */
export interface Aliases {
  tag: string;
  found: Alias[];
}

/** Returns `id` if the prefix is `[kind, id]` in the `aeo` contract. Kind "m" is for arrangements, "i" for aliases. */
function idInPrefix(aeo: number | undefined, prefix: Uint8Array, kind: string): Uint8Array | undefined {
  const key = parseKey(prefix);
  if (!key || key.contract !== aeo || key.components.length !== 2) return undefined;
  return String.fromCharCode(...(key.components[0] ?? [])) === kind ? key.components[1] : undefined;
}

function decodeValues<T>(records: StateRecord[], what: string, read: (reader: CborReader) => T): T[] {
  return records.map(({ value }) => decode(value ?? new Uint8Array(), what, read));
}

/** Reads a list of structures that have `fieldCount` fields each. */
function readStructures<T>(reader: CborReader, fieldCount: number, read: () => T): T[] {
  return reader.list(() => {
    reader.array(fieldCount);
    return read();
  });
}

/** Decodes the listing of one arrangement; null if the listing is of something else. */
export function arrangement(
  aeo: number | undefined,
  prefix: Uint8Array,
  records: StateRecord[],
): ListedArrangement | null {
  const id = idInPrefix(aeo, prefix, "m");
  if (!id) return null;
  return {
    id: String.fromCharCode(...id),
    found: arrangements(records)[0] ?? null,
  };
}

export function arrangements(records: StateRecord[]): Arrangement[] {
  return decodeValues(records, "an arrangement", readArrangement);
}

/** Decodes the listing of one identifier's aliases; null if the listing is of something else. */
export function aliases(
  aeo: number | undefined,
  prefix: Uint8Array,
  records: StateRecord[],
): Aliases | null {
  const tag = idInPrefix(aeo, prefix, "i");
  return tag?.length === 32
    ? { tag: toHex(tag), found: decodeValues(records, "an alias", readAlias) }
    : null;
}

function readArrangement(reader: CborReader): Arrangement {
  reader.array(5);
  reader.text(); // id
  const termFieldCount = reader.array(7, 8);
  return {
    parties: reader.list(() => reader.text()),
    types: reader.list(() => reader.oneOf(TYPES)),
    roles: reader.list(() => reader.oneOf(SUPPLY_CHAIN_ROLES)),
    needsConsent: reader.bool(),
    validFrom: reader.number(),
    validUntil: reader.nullable(() => reader.number()),
    activations: readStructures(reader, 3, () => ({
      a: reader.text(),
      b: reader.text(),
      from: reader.number(),
    })),
    text: reader.optional(7, termFieldCount, () => toHex(reader.bytes(32))),
    proposedBy: reader.text(),
    acceptances: readStructures(reader, 2, () => ({ member: reader.text(), acceptedMs: reader.u64() })),
    departures: readStructures(reader, 3, () => ({
      member: reader.text(),
      effectiveMs: reader.u64(),
      recordedMs: reader.u64(),
    })),
  };
}

function readAlias(reader: CborReader): Alias {
  reader.array(6);
  reader.bytes(32); // alias tag
  const operator = toHex(reader.bytes(32));
  const member = reader.text();
  reader.oneOf(ALIAS_MODES); // latest mode
  reader.nullable(() => reader.list(() => reader.text())); // published identifier
  const periods = readStructures(reader, 3, () => ({
    fromMs: reader.u64(),
    untilMs: reader.nullable(() => reader.u64()),
    mode: reader.oneOf(ALIAS_MODES),
  }));
  return { operator, member, periods };
}
