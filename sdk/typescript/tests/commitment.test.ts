/** Commitments of records and disclosures, against schemas/vectors/commitment.json. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { readFields } from "../src/document.js";
import {
  commitmentOf,
  RECORD_TYPES,
  type RecordType,
  Refused,
  RefusedDocument,
  toHex,
  verifyDisclosure,
} from "../src/index.js";
import { changed } from "./forging.js";
import { hex, type Json, vectors } from "./vectors.js";

const { records, record_type, schema, secret, refused_documents, refused_disclosures } =
  vectors("commitment");
const recordType = RECORD_TYPES[record_type] as RecordType;

/** Returns a document's problems, sorted by pointer. */
function problems(document: string): Json {
  try {
    readFields(document);
    return null;
  } catch (error) {
    assert.ok(error instanceof RefusedDocument);
    return [...error.problems].sort((a, b) => (a.join() < b.join() ? -1 : 1));
  }
}

test("records: fields, commitments and disclosures", () => {
  for (const it of records) {
    const fields = readFields(it.document);
    assert.deepEqual(
      [...fields],
      it.fields.map(({ pointer, value }: Json) => [pointer, value]),
    );
    const commitment = commitmentOf(it.document, hex(secret), recordType, hex(schema));
    assert.equal(toHex(commitment), it.commitment, it.name);
    const shown = verifyDisclosure(hex(it.disclosure), commitment);
    assert.deepEqual(
      [shown.recordType, toHex(shown.schema), shown.mostFields],
      [recordType, schema, it.leaves],
    );
    assert.deepEqual(
      [...shown.fields],
      it.shown.map((pointer: string) => [pointer, fields.get(pointer)]),
    );
  }
});

test("documents that cannot be committed to, with all reasons", () => {
  for (const it of refused_documents) assert.deepEqual(problems(it.document), it.problems, it.why);
  assert.deepEqual(problems(" ".repeat(4 * 1024 * 1024 + 1)), [["", "large"]]);
  assert.deepEqual(problems(`[${"0,".repeat(65_536)}0]`), [["", "many-fields"]]);
  assert.deepEqual(problems(JSON.stringify(["é".repeat(32_768)])), [["/0", "long-text"]]);
  assert.equal(problems("[".repeat(100_000) + "]".repeat(100_000)).length, 1);
  assert.equal(problems(`[${"1.0,".repeat(1_000)}0]`).length, 100);
});

test("disclosures that show nothing", () => {
  for (const { why, commitment, disclosure } of refused_disclosures) {
    assert.throws(() => verifyDisclosure(hex(disclosure), hex(commitment)), Refused, why);
  }
});

test("every changed byte of a disclosure is found", () => {
  const disclosure = hex(records[0].disclosure);
  for (let at = 0; at < disclosure.length; at += 1) {
    assert.throws(() => verifyDisclosure(changed(disclosure, at), hex(records[0].commitment)), Refused);
  }
});
