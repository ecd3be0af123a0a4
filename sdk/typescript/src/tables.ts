/** The `reference-tables` contract: the versions of a table, and the version in force on a day. */
import { toHex } from "./bytes.js";
import { decode, type CborReader } from "./cbor.js";
import type { StateRecord } from "./listing.js";
import { parseKey } from "./state.js";

/** The first component of the keys of histories. */
const HISTORY = "h";

export interface TableVersion {
  number: bigint;
  /** The name that the table's maintainer uses for this version. */
  label: string;
  /** First day in force, in days since 1970-01-01. */
  effective: number;
  /** SHA-256 of the file, in hex. */
  digest: string;
  /** The number of rows in the file. */
  rows: number;
  source: string;
  publishedMs: bigint;
  withdrawn: { recordedMs: bigint; reason: string } | null;
}

/** All versions of one table, in the order of publication. The list is empty if the table was never published. */
export interface TableHistory {
  /** The owning member's id, or the empty string for a common table. */
  owner: string;
  name: string;
  versions: TableVersion[];
}

/**
 * Returns the version in force on a day, according to the data recorded by `knownMs`.
 *
 * @param day in days since 1970-01-01
 */
export function versionInForce(table: TableHistory, day: number, knownMs: bigint): TableVersion | null {
  const applies = ({ effective, publishedMs, withdrawn }: TableVersion): boolean =>
    effective <= day && publishedMs <= knownMs && (withdrawn === null || withdrawn.recordedMs > knownMs);
  // The sort is stable, so the later publication wins among versions of the same day.
  const applicable = table.versions.filter(applies).sort((a, b) => a.effective - b.effective);
  return applicable.at(-1) ?? null;
}

/**
 * Reads the listing of one table's history; null if the listing is of something else.
 *
 * @throws {Refused} if an entry is not a version
 */
export function tableHistory(
  contract: number | undefined,
  prefix: Uint8Array,
  records: StateRecord[],
): TableHistory | null {
  const key = parseKey(prefix);
  if (key === null || key.contract !== contract || key.components.length !== 3) return null;
  const [kind, owner = "", name = ""] = key.components.map((it) => new TextDecoder().decode(it));
  if (kind !== HISTORY) return null;
  const changes = records
    .flatMap(({ entries }) => entries ?? [])
    .map(({ payload }) => decode(payload, "a table's history", readVersion));
  // A withdrawal is a second entry with the same version number, and replaces the first.
  return { owner, name, versions: [...new Map(changes.map((it) => [it.number, it])).values()] };
}

function readVersion(reader: CborReader): TableVersion {
  const fieldCount = reader.array(5, 6);
  reader.text(); // owner
  reader.text(); // name
  const number = reader.u64();
  reader.array(5); // edition
  return {
    number,
    label: reader.text(),
    effective: reader.number(),
    digest: toHex(reader.bytes(32)),
    rows: reader.number(),
    source: reader.text(),
    publishedMs: reader.u64(),
    withdrawn: reader.optional(5, fieldCount, () => {
      reader.array(2);
      return { recordedMs: reader.u64(), reason: reader.text() };
    }),
  };
}
