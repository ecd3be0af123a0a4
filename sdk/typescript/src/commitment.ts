/** Checks a document, or some of its fields, against a record's commitment on the ledger. */
import { hmac } from "@noble/hashes/hmac.js";
import { compare, concat, equal, sha256, tagged, uint, utf8 } from "./bytes.js";
import { decode, encode, type CborReader, type Scalar } from "./cbor.js";
import { MAX_FIELDS, readFields, fieldProblem } from "./document.js";
import { leafHash, nodeHash, rootOf } from "./log.js";
import { Refused } from "./refused.js";

export const RECORD_TYPES = [
  "aeo",
  "control-result",
  "reference-data",
  "reference-table",
  "document",
  "model",
] as const;
export type RecordType = (typeof RECORD_TYPES)[number];

/** Selected fields of a record (selective disclosure). */
export interface Disclosure {
  recordType: RecordType;
  /** The hash of the JSON Schema that the owner declares for the record. */
  schema: Uint8Array;
  /** The record's number of fields, rounded up to a power of two. For example, 8 means 5 to 8 fields. */
  mostFields: number;
  /** The disclosed values, by JSON pointer. */
  fields: Map<string, Scalar>;
  /** The commitment of the record to which these fields belong. */
  commitment: Uint8Array;
}

interface DisclosedField {
  index: number;
  pointer: string;
  value: Scalar;
  leaf: Uint8Array;
}

/**
 * Computes a record's commitment. It equals the ledger's commitment if the document is complete and
 * unchanged.
 *
 * @throws {RefusedDocument} if the document cannot be committed to
 */
export function commitmentOf(
  document: string,
  secret: Uint8Array,
  recordType: RecordType,
  schema: Uint8Array,
): Uint8Array {
  const mac = (tag: string, content: Uint8Array): Uint8Array =>
    hmac(sha256, secret, concat([utf8(tag), content]));
  const leaves = [...readFields(document)].map(([pointer, value]) =>
    fieldLeaf(mac("precinto/record-salt", utf8(pointer)), pointer, value),
  );
  while (!isPowerOfTwo(leaves.length)) leaves.push(mac("precinto/record-padding", uint(leaves.length, 4)));
  return commitment(recordType, schema, leaves.length, rootOf(leaves));
}

/**
 * Verifies a disclosure against a record's commitment, and returns the disclosed fields.
 *
 * @throws {Refused} if the disclosure is malformed or does not match the commitment
 */
export function verifyDisclosure(disclosure: Uint8Array, commitment: Uint8Array): Disclosure {
  const decoded = decode(disclosure, "the disclosure", readDisclosure);
  if (equal(decoded.commitment, commitment)) return decoded;
  throw new Refused("unproven", "the disclosure does not belong to this record, or was modified");
}

/** Reads a disclosure, and computes the commitment that it implies. */
export function readDisclosure(reader: CborReader): Disclosure {
  reader.array(5);
  const recordType = reader.oneOf(RECORD_TYPES);
  const schema = reader.bytes(32);
  const leafCount = reader.number();
  if (!isPowerOfTwo(leafCount) || leafCount > MAX_FIELDS)
    reader.fail(`invalid number of leaves: ${leafCount}`);
  const disclosedFields = reader.list(() => readDisclosedField(reader));
  checkOrder(disclosedFields, leafCount, reader);
  const root = rootFrom(
    disclosedFields,
    leafCount,
    reader.list(() => reader.bytes(32)),
  );
  return {
    recordType,
    schema,
    mostFields: leafCount,
    fields: new Map(disclosedFields.map(({ pointer, value }) => [pointer, value])),
    commitment: commitment(recordType, schema, leafCount, root ?? reader.fail("wrong number of hashes")),
  };
}

function readDisclosedField(reader: CborReader): DisclosedField {
  reader.array(3);
  const index = reader.number();
  const salt = reader.bytes(32);
  reader.array(2);
  const pointer = reader.text();
  const value = reader.scalar();
  const problem = fieldProblem(pointer, value);
  if (problem !== null) reader.fail(`invalid field: ${problem}`);
  return { index, pointer, value, leaf: fieldLeaf(salt, pointer, value) };
}

/** Checks that the indices and pointers ascend, and that no field is nested in another. */
function checkOrder(disclosedFields: DisclosedField[], leafCount: number, reader: CborReader): void {
  const last = disclosedFields.at(-1);
  if (last === undefined || last.index >= leafCount) reader.fail("fields of the record are expected");
  const pointers = new Set(disclosedFields.map(({ pointer }) => pointer));
  disclosedFields.forEach(({ index, pointer }, position) => {
    const previous = disclosedFields[position - 1];
    if (previous && (previous.index >= index || compare(utf8(previous.pointer), utf8(pointer)) >= 0))
      reader.fail("fields out of order");
    const names = pointer.split("/");
    if (names.some((_, length) => length > 0 && pointers.has(names.slice(0, length).join("/"))))
      reader.fail("a field is nested in another field");
  });
}

/**
 * Computes the Merkle root from the disclosed fields and the sibling `hashes`; null if there are too few or
 * too many hashes.
 */
function rootFrom(
  disclosedFields: DisclosedField[],
  leafCount: number,
  hashes: Uint8Array[],
): Uint8Array | null {
  let level = disclosedFields.map(({ index, leaf }) => ({ index, hash: leafHash(leaf) }));
  let usedHashes = 0;
  for (let width = leafCount; width > 1; width /= 2) {
    const parentLevel: typeof level = [];
    for (let position = 0; position < level.length; position += 1) {
      const { index, hash } = level[position] as (typeof level)[0];
      const next = level[position + 1];
      const isNextSibling = index % 2 === 0 && next?.index === index + 1;
      const sibling = isNextSibling ? next.hash : hashes[usedHashes];
      if (sibling === undefined) return null;
      if (isNextSibling) position += 1;
      else usedHashes += 1;
      parentLevel.push({
        index: Math.floor(index / 2),
        hash: index % 2 === 0 ? nodeHash(hash, sibling) : nodeHash(sibling, hash),
      });
    }
    level = parentLevel;
  }
  return usedHashes === hashes.length ? (level[0]?.hash ?? null) : null;
}

function fieldLeaf(salt: Uint8Array, pointer: string, value: Scalar): Uint8Array {
  const name = utf8(pointer);
  return tagged("precinto/record-leaf", salt, uint(name.length, 2), name, encode(value));
}

function commitment(
  recordType: RecordType,
  schema: Uint8Array,
  leafCount: number,
  root: Uint8Array,
): Uint8Array {
  const type = uint(RECORD_TYPES.indexOf(recordType), 1);
  return tagged("precinto/record", type, schema, uint(leafCount, 4), root);
}

function isPowerOfTwo(number: number): boolean {
  return number > 0 && Number.isInteger(Math.log2(number));
}
