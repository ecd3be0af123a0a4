/** List proofs: the vectors, changed files, and the limit of rows. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isListProof, type ProvenList, Refused, rowOutcome, verify, verifyList } from "../src/index.js";
import { matchesIdentifier } from "../src/spelling.js";
import { changed } from "./forging.js";
import { fileOf, listBody, lists, repeated, trust, withListBody } from "./lists.js";
import { bundle, hex, type Json } from "./vectors.js";

const lookupKey = hex(lists.lookup_key);
const first = fileOf(lists.accepted[0]);

test("each row has the result and the tie of the vectors, with and without the lookup key", async () => {
  for (const { name, file, ...expected } of lists.accepted) {
    const keyed = await verifyList(fileOf({ file }), trust, { lookupKey });
    const plain = await verifyList(fileOf({ file }), trust);
    const summary = (list: ProvenList): Json => ({
      party: list.party,
      type: list.type,
      role: list.role,
      time_ms: Number(list.timeMs),
      effective_ms: Number(list.effectiveMs),
      known_ms: Number(list.knownMs),
      rows: list.rows.map(({ entry, match, proven, reason, authorization }, at) => ({
        ...{ entry, match, proven, reason, issuer: null, number: null, standing: null, ...authorization },
        tie: keyed.rows[at]?.tie,
        tie_without_key: plain.rows[at]?.tie,
      })),
    });
    for (const list of [keyed, plain]) assert.deepEqual({ name, ...summary(list) }, { name, ...expected });
    for (const row of keyed.rows) assert.ok(row.tie !== "lookup-key" || row.identifiers.length > 0);
    for (const row of plain.rows) {
      assert.equal(rowOutcome(row) === "eligible", row.reason === "due" && row.tie !== null);
      assert.equal(row.identifiers.length, row.tie === "published" ? 1 : 0);
    }
  }
});

test("the refused vectors are refused", async () => {
  for (const it of lists.refused) {
    await assert.rejects(verifyList(fileOf(it), trust, { lookupKey }), Refused, it.why);
    if (it.needs_key)
      assert.ok(
        (await verifyList(fileOf(it), trust)).rows.every((row) => !row.tie),
        it.why,
      );
    else await assert.rejects(verifyList(fileOf(it), trust), Refused, it.why);
  }
});

test("entries spell identifiers as in the vectors", () => {
  for (const { entry, scheme, identifier, spells: expected } of lists.spellings) {
    assert.equal(
      matchesIdentifier(entry, scheme, identifier),
      expected,
      `${entry}: ${scheme} ${identifier}`,
    );
  }
});

test("a list proof and a bundle are not taken for each other", async () => {
  const { bytes } = bundle("no authorization");
  assert.deepEqual([isListProof(first.subarray(0, 32)), isListProof(bytes)], [true, false]);
  assert.throws(() => verify(first, trust), { reason: "damaged" });
  await assert.rejects(verifyList(bytes, trust), { reason: "damaged" });
});

test("a changed bit is refused, or gives no other authorization a proven eligibility", async () => {
  await assert.rejects(verifyList(changed(first, 100), trust), { reason: "damaged" });
  const eligible = ({ rows }: ProvenList): string[] =>
    rows.filter((it) => rowOutcome(it) === "eligible").map((it) => JSON.stringify(it.authorization));
  const genuine = eligible(await verifyList(first, trust));
  const body = listBody(first);
  // Skip the query at the start of the body. It is not signed, so the file's holder can change it.
  for (let at = 40; at < body.length; at += Math.ceil(at / 25)) {
    const list = await verifyList(withListBody(changed(body, at)), trust).catch((error: unknown) => {
      assert.ok(error instanceof Refused, `byte ${at}: ${error}`);
    });
    assert.ok(!list || eligible(list).every((it) => genuine.includes(it)), `byte ${at}`);
  }
});

test("10,000 rows verify with progress and can be aborted, and one more is refused", async () => {
  const longest = repeated(first, 10_000);
  const steps = [] as number[];
  const { rows } = await verifyList(longest, trust, {
    onProgress: (done, total) => steps.push(done / total),
  });
  assert.deepEqual([rows.length, steps.length, steps.at(-1)], [10_000, 20, 1]);
  const stop = new AbortController();
  const options = { signal: stop.signal, onProgress: () => stop.abort() };
  await assert.rejects(verifyList(longest, trust, options), { name: "AbortError" });
  await assert.rejects(verifyList(repeated(first, 10_001), trust), /at most 10000 rows/);
});
