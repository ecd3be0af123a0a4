/**
 * Verifies exported records. Every field must match the record that the owner notarized
 * (docs/assurance/FORMATS.md).
 */
import { type Proven, verify } from "./bundle.js";
import { equal, fromHex } from "./bytes.js";
import type { Scalar } from "./cbor.js";
import { commitmentOf, RECORD_TYPES, type RecordType, verifyDisclosure } from "./commitment.js";
import { readFields } from "./document.js";
import { describeKey } from "./listing.js";
import type { RecordVersion } from "./notarized.js";
import { Refused } from "./refused.js";
import type { Trust } from "./trust.js";

/** The contract that notarizes each type of record. */
const CONTRACTS: Record<RecordType, string> = {
  aeo: "aeo-details",
  "control-result": "control-results",
  "reference-data": "reference-data",
  "reference-table": "table-details",
  document: "document-details",
  model: "models",
};
const FORMAT = "precinto/record/1";
/** The top-level properties that an exported file may have. */
const FIELD_NAMES = [
  "format",
  "type",
  "member",
  "id",
  "version",
  "record",
  "secret",
  "disclosure",
  "proof",
];

/** A field in which a document differs from the notarized record. */
export interface Difference {
  pointer: string;
  /** The value in the notarized record; undefined if the field is absent. */
  notarized: Scalar | undefined;
  /** The value in the checked document; undefined if the field is absent. */
  found: Scalar | undefined;
}

/** A record that is exactly what its owner notarized. */
export interface Exported {
  type: RecordType;
  version: RecordVersion;
  /** The record's values, by JSON pointer. */
  fields: Map<string, Scalar>;
}

/** An exported record whose proof is genuine, but whose document was changed. */
export class AlteredRecord extends Refused {
  constructor(readonly differences: readonly Difference[]) {
    super("unproven", `the document differs from the notarized record in ${differences.length} field(s)`);
  }
}

function refuse(problem: string): never {
  throw new Refused("damaged", problem);
}

/**
 * Returns the source text of each top-level property of a JSON object. `JSON.parse` is not enough, because it hides
 * duplicate keys and rounds numbers.
 */
function rawProperties(json: string): Map<string, string> {
  try {
    JSON.parse(json);
  } catch {
    refuse("the file is not valid JSON");
  }
  if (!json.trimStart().startsWith("{")) refuse("the file is not a JSON object");
  const properties = new Map<string, string>();
  let depth = 0;
  let start = 0;
  let name: string | undefined;
  for (const { 0: token, index } of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]/g)) {
    if (depth === 1 && (token === "," || token === "}")) {
      if (name !== undefined) properties.set(name, json.slice(start, index));
      name = undefined;
    } else if (depth === 1 && token === ":") start = index + 1;
    else if (depth === 1 && name === undefined) {
      name = JSON.parse(token) as string;
      if (properties.has(name) || !FIELD_NAMES.includes(name))
        refuse(`the field ${token.slice(0, 64)} is unknown or repeated`);
    }
    if (token === "{" || token === "[") depth += 1;
    else if (token === "}" || token === "]") depth -= 1;
  }
  return properties;
}

/**
 * Verifies the text of a file from `precinto record export`. The trust file must list the record's contract.
 *
 * @throws {Refused} if the file or its proof is invalid, or the document is incomplete
 * @throws {AlteredRecord} with the changed fields, if the document was modified
 */
export function verifyExported(json: string, trust: Trust): { proven: Proven; exported: Exported } {
  const file = rawProperties(json);
  const source = (name: string): string => file.get(name) ?? refuse(`the field ${name} is missing`);
  const value = (name: string): unknown => JSON.parse(source(name));
  function base64(name: string): Uint8Array {
    const text = value(name);
    try {
      return Uint8Array.from(atob(String(text)), (it) => it.charCodeAt(0));
    } catch {
      return refuse(`the field ${name} is not base64`);
    }
  }
  if (value("format") !== FORMAT) refuse(`the format is not ${FORMAT}`);
  const [typeName, member, id, number] = ["type", "member", "id", "version"].map(value);
  const type = RECORD_TYPES.find((it) => it === typeName) ?? refuse("the record's type is unknown");
  const secret = fromHex(value("secret"), 32) ?? refuse("the secret is not 32 bytes in hexadecimal");

  const proven = verify(base64("proof"), trust);
  if (!trust.contracts.has(CONTRACTS[type])) {
    throw new Refused(
      "unproven",
      `the proof does not show this version of the record, because the trust file lacks the contract ${CONTRACTS[type]}: ` +
        "use a current trust file from a node that you trust (GET /v1/trust)",
    );
  }
  // Search only the contract of this record type. An owner could otherwise hide a withdrawal by notarizing
  // the same commitment in another contract.
  const version = listedVersions(proven, type, trust).find(
    (it) => it.member === member && it.id === id && it.number === number,
  );
  if (!version) throw new Refused("unproven", "the proof does not show this version of the record");

  const notarized = verifyDisclosure(base64("disclosure"), version.commitment).fields;
  const fields = readFields(source("record"));
  const altered = [...new Set([...notarized.keys(), ...fields.keys()])]
    .map((pointer) => ({ pointer, notarized: notarized.get(pointer), found: fields.get(pointer) }))
    .filter((it) => JSON.stringify(it.notarized) !== JSON.stringify(it.found));
  if (altered.length > 0) throw new AlteredRecord(altered);
  // A disclosure can omit fields. Recomputing the commitment proves that the document is complete.
  if (!equal(commitmentOf(source("record"), secret, type, version.schema), version.commitment))
    throw new Refused("unproven", "fields are left out, or the secret does not belong to this version");
  return { proven, exported: { type, version, fields } };
}

/** The versions that a proof lists in the contract of this record type. */
export function listedVersions({ claims }: Proven, type: RecordType, trust: Trust): RecordVersion[] {
  return claims.flatMap((it) =>
    it.kind === "listing" && describeKey(it.prefix, trust).contract === CONTRACTS[type]
      ? (it.versions ?? [])
      : [],
  );
}
