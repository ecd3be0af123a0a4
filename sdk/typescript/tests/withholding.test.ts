/** Withheld benefits, against schemas/vectors/withholding.json. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { authorizations } from "../src/aeo.js";
import { readFile } from "../src/bundle.js";
import { tagged } from "../src/bytes.js";
import { encode } from "../src/cbor.js";
import { checkFile, describe, Refused, shorten, verify, verifyList, Words } from "../src/index.js";
import type { LogEntry, ProvenListing, StateRecord } from "../src/listing.js";
import { stateKey } from "../src/state.js";
import { fileOf, repeated } from "./lists.js";
import { type Bundle, hex, withholding, withholdingProofs } from "./vectors.js";

const { bytes, trust, proves } = withholdingProofs[0] as Bundle;
const english = new Words(
  JSON.parse(readFileSync(new URL("../src/locales/en.json", import.meta.url), "utf8")),
);
const described = async (file: Uint8Array) =>
  describe(await checkFile(new Blob([Buffer.from(file)]), trust), trust, english);
const DECISION = /^br-rfb withholds this operator’s benefits .* 2026.* \(Security, RES-7\)\.$/;

function relabelled(file: Uint8Array, tag: string): Uint8Array {
  return encode([`${tag}/1`, readFile(file), tagged(tag, readFile(file))]);
}

test("each stored question has the answer of the vectors, under either label", () => {
  for (const { file, ...expected } of withholding.answers) {
    const proven = verify(fileOf({ file }), trust);
    const { answer } = proven;
    assert.deepEqual(
      { yes: answer?.yes, reason: answer?.result, number: answer?.authorization?.number },
      expected,
    );
    assert.deepEqual(verify(relabelled(fileOf({ file }), "precinto/answer"), trust), proven);
    assert.deepEqual(verify(shorten(fileOf({ file })), trust), proven);
  }
  assert.deepEqual(verify(relabelled(bytes, "precinto/proof"), trust), verify(bytes, trust));
});

test("each row has the result of the vectors, and a withheld row names the decision", async () => {
  const { rows } = await verifyList(fileOf(withholding.list), trust);
  const found = rows.map(({ reason, authorization: of }) => ({
    reason,
    number: of?.number,
    standing: of?.standing,
  }));
  assert.deepEqual(found, withholding.list.rows);
  const { sections } = await described(fileOf(withholding.list));
  assert.match(sections[0]?.table?.rows[0]?.[1]?.detail ?? "", DECISION);
  const single = await described(repeated(fileOf(withholding.list), 1));
  assert.deepEqual([single.verdict.text, single.verdict.tone], ["NOT ELIGIBLE", "ended"]);
  assert.match(single.verdict.detail ?? "", DECISION);
  assert.match(single.subject, /UY-VALID, issued by uy-dna$/);
});

test("the description names the party's decision, and keeps the issuer's status", async () => {
  const of = (at: number) => described(fileOf(withholding.answers[at]));
  const [brazil, chile, lifted, status] = await Promise.all([of(0), of(1), of(2), of(4)]);
  assert.deepEqual(
    [brazil, chile, status].map((it) => it.verdict.tone),
    ["ended", "valid", "ended"],
  );
  assert.match(chile.verdict.detail ?? "", /^On \d+ \w+ 2026, /);
  assert.equal(status.verdict.text, "BENEFITS WITHHELD");
  assert.match(status.verdict.detail ?? "", /^Withheld by br-rfb\. Status at the issuer: Valid since/);
  assert.doesNotMatch(JSON.stringify(status.sections), /"tone":"valid"/);
  assert.deepEqual(
    [brazil, chile, status].map((it) => it.notices.some((text) => DECISION.test(text))),
    [true, false, true],
  );
  assert.doesNotMatch(JSON.stringify([brazil.verdict, brazil.notices, brazil.sections]), /suspen/i);
  assert.match(lifted.notices.join("\n"), /^At the time of the proof, the answer is: ELIGIBLE/m);
  assert.match(JSON.stringify(lifted.sections), /Withholding lifted/);
  assert.match(JSON.stringify((await described(bytes)).sections), /Benefits withheld.*Security, RES-7/);
});

test("a log is no authorization, and a malformed log is refused", () => {
  const listing = verify(bytes, trust).claims[0] as ProvenListing;
  assert.equal(listing.authorizations?.found.length, 1);
  const [log, history] = listing.records as [StateRecord, StateRecord];
  const entry = log.entries?.[0] as LogEntry;
  const tag = hex(proves.tag);
  for (const change of [
    { entries: null, value: entry.payload },
    { entries: [] },
    { entries: history.entries },
    { entries: [{ ...entry, payload: entry.payload.subarray(0, -1) }] },
    { key: stateKey(2, "h", tag, "cl-sna", "withheld") },
    { key: stateKey(2, "h", new Uint8Array(32), "br-rfb", "withheld") },
    { key: stateKey(2, "h", tag, "br-rfb", "withheld", "x") },
  ]) {
    assert.throws(() => authorizations(2, listing.prefix, [{ ...log, ...change }, history]), Refused);
  }
});
