/** Verifies an exported record: the document must be, field by field, what its owner notarized (docs/FORMATS.md). */
import {
  commitmentOf,
  type Proven,
  RECORD_TYPES,
  type RecordType,
  type RecordVersion,
  Refused,
  type Scalar,
  toHex,
  type Trust,
  verify,
  verifyDisclosure,
} from "precinto";
import { fromHex, readFields } from "./library";
import { CONTRACTS, keyOf, versionsIn } from "./listings";

const FORMAT = "precinto/record/1";
const NAMES = ["format", "type", "member", "id", "version", "record", "secret", "disclosure", "proof"];

export interface Difference {
  pointer: string;
  /** Undefined if the field is absent. */
  notarized: Scalar | undefined;
  found: Scalar | undefined;
}

export interface Exported {
  type: RecordType;
  version: RecordVersion;
  fields: Map<string, Scalar>;
  /** Empty if the document is the notarized one. */
  altered: Difference[];
}

function refuse(problem: string): never {
  throw new Refused("damaged", problem);
}

/** The source text of each member of a JSON object. `JSON.parse` would hide repeated names and round numbers. */
function members(json: string): Map<string, string> {
  try {
    JSON.parse(json);
  } catch {
    refuse("the file is not valid JSON");
  }
  const found = new Map<string, string>();
  let [depth, start] = [0, 0];
  let name: string | undefined;
  for (const { 0: token, index } of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]/g)) {
    if (depth === 1 && (token === "," || token === "}")) {
      if (name !== undefined) found.set(name, json.slice(start, index));
      name = undefined;
    } else if (depth === 1 && token === ":") start = index + 1;
    else if (depth === 1 && name === undefined) {
      name = JSON.parse(token) as string;
      if (found.has(name) || !NAMES.includes(name)) refuse(`the field ${token.slice(0, 64)} is unknown or repeated`);
    }
    if (token === "{" || token === "[") depth += 1;
    else if (token === "}" || token === "]") depth -= 1;
  }
  return found;
}

/** @throws {Refused} unless the file is genuine, or differs from a genuine one only in its document's fields */
export function verifyExported(json: string, trust: Trust): { proven: Proven; exported: Exported } {
  const file = members(json);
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
  // An owner could notarize the same commitment in another contract, and hide a withdrawal behind it.
  const version = listedVersions(proven, type, trust).find(
    (it) => it.member === member && it.id === id && it.number === number,
  );
  if (!version) throw new Refused("unproven", "the proof does not show this version of the record");

  const notarized = verifyDisclosure(base64("disclosure"), version.commitment).fields;
  const fields = readFields(source("record"));
  const altered = [...new Set([...notarized.keys(), ...fields.keys()])]
    .map((pointer) => ({ pointer, notarized: notarized.get(pointer), found: fields.get(pointer) }))
    .filter((it) => JSON.stringify(it.notarized) !== JSON.stringify(it.found));
  // Only the commitment of exactly these fields shows that none is left out.
  const commitment = commitmentOf(source("record"), secret, type, version.schema);
  if (altered.length === 0 && toHex(commitment) !== toHex(version.commitment))
    throw new Refused("unproven", "fields are left out, or the secret does not belong to this version");
  return { proven, exported: { type, version, fields, altered } };
}

/** The versions that a proof lists in the contract of this record type. */
export function listedVersions({ claims }: Proven, type: RecordType, trust: Trust): RecordVersion[] {
  return claims.flatMap((it) =>
    it.kind === "listing" && keyOf(it.prefix, trust).contract === CONTRACTS[type] ? versionsIn(it, trust) : [],
  );
}
