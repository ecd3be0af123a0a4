/**
 * The ledger's entries for notarized records, such as control results. The records themselves are stored by their
 * owners.
 */
import { toHex } from "./bytes.js";
import { decode, type CborReader } from "./cbor.js";
import { DOCUMENT_KINDS } from "./issued.js";
import type { StateRecord } from "./listing.js";
import { unlessRefused } from "./refused.js";
import { parseKey } from "./state.js";

/** The first key components: "h" for a record's history, and "r" for its newest version. */
const KEY_KINDS = ["h", "r"];
const WITHDRAWAL_REASONS = ["mistake", "duplicate", "overturned", "rights"] as const;
const CATEGORIES = [
  "valuation",
  "classification",
  "origin",
  "quantity",
  "revenue",
  "licence",
  "excise",
  "narcotics",
  "weapons",
  "strategic",
  "ipr",
  "cites",
  "waste",
  "culture",
  "cash",
  "safety",
  "transport",
  "other",
] as const;

/** The decoder of a record's public facts, for each contract that notarizes records. */
const FACT_DECODERS: Record<string, (reader: CborReader) => Facts> = {
  "control-results": readControlFacts,
  "reference-data": readReferenceFacts,
  "aeo-details": readOperatorFacts,
  "document-details": kindDecoder(DOCUMENT_KINDS),
  "table-details": kindDecoder([
    "codes",
    "nomenclature",
    "duties",
    "exchange-rates",
    "controls",
    "labels",
    "schema",
    "correlation",
  ]),
  models: readModelFacts,
};

/** The public facts of a record, by name. */
export type Facts = Record<string, string | number | string[]>;

/** A version of a notarized record. */
export interface RecordVersion {
  /** The member that owns the record. */
  member: string;
  /** The record's id, in hex. */
  id: string;
  /** The version number, starting at 1. A higher version supersedes a lower one. */
  number: number;
  /** The commitment to the record's private document. */
  commitment: Uint8Array;
  /** The hash of the JSON Schema that the owner declares for the record. */
  schema: Uint8Array;
  /** Empty if the trust file does not name the contract. */
  facts: Facts;
  recordedMs: bigint;
  /** The reason why the record was withdrawn; null if it was not. */
  withdrawn: (typeof WITHDRAWAL_REASONS)[number] | null;
}

/** Decodes the record versions in a listing; null if the listing is of something else. */
export function versions(
  contracts: ReadonlyMap<string, number>,
  prefix: Uint8Array,
  records: StateRecord[],
): RecordVersion[] | null {
  const key = parseKey(prefix);
  const contract = Object.keys(FACT_DECODERS).find((name) => contracts.get(name) === key?.contract);
  const kind = key?.components[0];
  if (contract === undefined || !kind || !KEY_KINDS.includes(new TextDecoder().decode(kind))) return null;
  return records.flatMap((record) => versionsOf(record, FACT_DECODERS[contract]));
}

/** Decodes the record versions under one key. Values that are not versions are skipped. */
export function versionsOf({ value, entries }: StateRecord, readFacts = skipFacts): RecordVersion[] {
  const encoded = value === null ? (entries ?? []).map(({ payload }) => payload) : [value];
  const read = (reader: CborReader): RecordVersion => readVersion(reader, readFacts);
  return encoded.flatMap((it) => unlessRefused(() => decode(it, "a version", read)) ?? []);
}

function readVersion(reader: CborReader, readFacts: (reader: CborReader) => Facts): RecordVersion {
  const fieldCount = reader.array(9, 11);
  const member = reader.text();
  const id = toHex(reader.bytes(16));
  const number = reader.number();
  const commitment = reader.bytes(32);
  const schema = reader.bytes(32);
  reader.list(() => reader.bytes(32)); // lookup tags
  const facts = readFacts(reader);
  reader.list(() => reader.text()); // endorsing members
  const recordedMs = reader.u64();
  const withdrawn = reader.optional(9, fieldCount, () => reader.oneOf(WITHDRAWAL_REASONS));
  reader.optional(10, fieldCount, () => reader.bytes(16)); // pseudonym of the approver
  // The ledger stores a model's approval as a new version whose status is still "candidate". So a candidate version
  // after the first is an approval, unless it is a withdrawal.
  if (facts["status"] === "candidate" && number > 1 && !withdrawn) facts["status"] = "approved";
  return { member, id, number, commitment, schema, facts, recordedMs, withdrawn };
}

function readControlFacts(reader: CborReader): Facts {
  reader.array(4);
  const monthsSinceYear0 = reader.number();
  const year = `${Math.floor(monthsSinceYear0 / 12)}`.padStart(4, "0");
  return {
    month: `${year}-${`${(monthsSinceYear0 % 12) + 1}`.padStart(2, "0")}`,
    finding: reader.oneOf(["conforming", "minor", "discrepancy", "not-verified"]),
    chapter: reader.number(),
    categories: reader.list(() => reader.oneOf(CATEGORIES)),
  };
}

function readReferenceFacts(reader: CborReader): Facts {
  reader.array(6);
  return {
    modality: reader.oneOf(["x-ray", "spectrum"]),
    nature: reader.oneOf(["real", "synthetic", "staged"]),
    images: reader.number(),
    categories: reader.list(() => reader.oneOf(CATEGORIES)),
    annotation: reader.oneOf(["none", "proposed", "reviewed", "agreed"]),
    licence: reader.oneOf(["open", "research", "customs", "agreement"]),
  };
}

/**
 * Returns the decoder for the details of a document or a reference table, whose only public fact is the
 * kind.
 */
function kindDecoder(kinds: readonly string[]): (reader: CborReader) => Facts {
  return (reader) => {
    reader.array(1);
    return { kind: reader.oneOf(kinds) };
  };
}

/** The only public fact of an operator's details is the number of the authorization. */
function readOperatorFacts(reader: CborReader): Facts {
  reader.array(1);
  return { number: reader.text() };
}

function readModelFacts(reader: CborReader): Facts {
  reader.array(1);
  return { status: reader.oneOf(["candidate", "active", "retired"]) };
}

function skipFacts(reader: CborReader): Facts {
  reader.skip();
  return {};
}
