/** Proofs with a question, and lists with the issuers' details. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { utf8 } from "../src/bytes.js";
import {
  checkFile,
  describe,
  readTrust,
  Refused,
  shorten,
  toQrText,
  unscanned,
  verify,
  verifyList,
  Words,
} from "../src/index.js";
import { unlessRefused } from "../src/refused.js";
import { fileOf } from "./lists.js";
import { hex, type Json, vectors } from "./vectors.js";

const questions = vectors("question");
const trust = readTrust(utf8(JSON.stringify(questions.trust)));
const lookupKey = hex(questions.lookup_key);
const english = new Words(
  JSON.parse(readFileSync(new URL("../src/locales/en.json", import.meta.url), "utf8")),
);

test("each stored question has the answer, the holder and the tie of the vectors", () => {
  for (const { file, ...expected } of questions.accepted) {
    const { answer } = verify(fileOf({ file }), trust);
    const keyed = unlessRefused(() => verify(fileOf({ file }), trust, { lookupKey }));
    const found = {
      name: expected.name,
      yes: answer?.yes,
      reason: answer?.result,
      number: answer?.authorization?.number ?? null,
      tie: answer?.tie,
      holder: answer?.holder?.name ?? null,
      tie_with_key: keyed ? keyed.answer?.tie : "refused",
    };
    assert.deepEqual(found, expected);
  }
});

test("the refused vectors are refused", () => {
  for (const it of questions.refused)
    assert.throws(() => verify(fileOf(it), trust, { lookupKey }), Refused, it.name);
});

test("a short proof in a QR code keeps its question", () => {
  const file = fileOf(questions.accepted[0]);
  assert.deepEqual(verify(unscanned(utf8(toQrText(shorten(file)))), trust), verify(file, trust));
});

test("the description is green only for a yes, and another question leaves the verdict alone", async () => {
  for (const it of questions.accepted) {
    const checked = await checkFile(new Blob([Buffer.from(it.file, "base64")]), trust);
    const { verdict, subject } = describe(checked, trust, english);
    const yesTone = it.name === "the same number before its suspension" ? "neutral" : "valid";
    assert.equal(verdict.tone, it.yes === null ? "suspended" : it.yes ? yesTone : "ended", it.name);
    assert.ok(subject.includes(it.holder ?? "") && subject.includes(it.number ?? ""), it.name);
    const other = describe(checked, trust, english, { effectiveMs: 0n });
    assert.deepEqual(other.verdict, verdict, it.name);
    assert.notEqual(other.sections[0]?.verdict?.tone, "valid", it.name);
  }
});

test("the details of a list name its holders, and tie its entries", async () => {
  const { rows } = await verifyList(fileOf(questions.list), trust);
  const found = rows.map(({ reason, tie, holder }): Json => ({
    reason,
    tie,
    holder: holder?.name ?? null,
  }));
  assert.deepEqual(found, questions.list.rows);
});

test("the description adds the answer at the time of the proof only if that answer differs", async () => {
  const notices = async (vector: Json): Promise<string> => {
    const checked = await checkFile(new Blob([Buffer.from(vector.file, "base64")]), trust);
    return describe(checked, trust, english).notices.join("\n");
  };
  const before = questions.accepted.find((it: Json) => it.name === "the same number before its suspension");
  assert.match(await notices(before), /^At the time of the proof, the answer is: SUSPENDED$/m);
  assert.doesNotMatch(await notices(questions.accepted[0]), /At the time of the proof/);
});
