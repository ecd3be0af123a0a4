/** The report's descriptions of documents and transactions, and the order of its files. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { checkAll, toChosenFile, type Item } from "../page/files.js";
import { groupByResult, notesOf } from "../page/notes.js";
import { encode } from "../src/cbor.js";
import { transaction } from "../src/describe/records.js";
import { answerOf, type Question } from "../src/question.js";
import { type Checked, describe, readTrust, verify, Words } from "../src/index.js";
import { documents } from "../src/issued.js";
import { stateKey } from "../src/state.js";
import { bundle, hex, type Json, vectors } from "./vectors.js";

const w = new Words(JSON.parse(readFileSync(new URL("../src/locales/en.json", import.meta.url), "utf8")));
const { bytes, trust } = bundle("no authorization");
const base = verify(bytes, trust);
const { document: digest, day } = vectors("documents");
const DAY_MS = 86_400_000n;
const ISSUE = 0;
const REVOKE = 1;
const VALID = 0;
const REVOKED = 1;
const FRAUD = 2;
const LOST = 3;

/** Builds a proof of the first `count` changes of a document that was issued, and revoked a day later. */
function proofOf(path: string, count: number, reason = LOST): Item {
  const issuedMs = BigInt(day) * DAY_MS;
  const document = (status: number): Json[] => [
    hex(digest),
    0,
    "uy-dna",
    day,
    null,
    status,
    null,
    hex(digest),
    issuedMs,
  ];
  const changes = [
    [ISSUE, document(VALID)],
    [REVOKE, [...document(REVOKED), reason]],
  ].slice(0, count);
  const entries = changes.map((it: Json, at) => ({
    height: 1n,
    timeMs: issuedMs + BigInt(at) * DAY_MS,
    transaction: "",
    member: "",
    payload: encode(it),
  }));
  const prefix = stateKey(6, "h", hex(digest));
  const records = count > 0 ? [{ key: prefix, value: null, entries }] : [];
  const claims: Json = [{ kind: "listing", prefix, records, documents: documents(6, prefix, records) }];
  const timeMs = issuedMs + BigInt(count) * DAY_MS;
  const question: Question = {
    effectiveMs: issuedMs,
    knownMs: timeMs,
    subject: { kind: "document", digest },
  };
  const proven = { ...base, claims, height: BigInt(count), timeMs, question };
  const checked = {
    result: "verified",
    kind: "proof",
    proven: { ...proven, answer: answerOf(proven, question) },
  };
  return { path, file: new File([], path), digest: "", checked: checked as Checked };
}

test("a newer proof overtakes the proof of a forged document, and worse findings come first", () => {
  const failed = (path: string, result: string): Item => ({
    path,
    file: new File([], path),
    digest: "",
    checked: { result } as Checked,
  });
  const newer = proofOf("a", 2, FRAUD);
  const older = proofOf("b", 1);
  const items = [
    newer,
    older,
    failed("c", "not-checked"),
    failed("d", "other-network"),
    failed("e", "refused"),
  ];
  const notes = notesOf(items, { ...trust, contracts: new Map([["documents", 6]]) }, w);
  assert.deepEqual(notes.get(older), ["With the newer data in a, the answer is: REVOKED"]);
  const { findings, others } = groupByResult(items, notes);
  assert.deepEqual(
    findings.map(([finding, files]) => `${finding} ${files.map((it) => it.path)}`),
    ["refused e", "other-network d", "not-checked c", "overtaken b"],
  );
  assert.deepEqual(others, [newer]);
});

test("a report marks exactly the answers that newer data changes", async () => {
  const { trust: file, sets } = vectors("report");
  const trust = readTrust(Buffer.from(JSON.stringify(file)));
  for (const set of sets) {
    const chosen = set.map((it: Json) => toChosenFile(new File([Buffer.from(it.file, "base64")], it.name)));
    const items = await checkAll(chosen, trust, new AbortController().signal, () => {});
    const notes = notesOf(items, trust, w);
    assert.deepEqual(
      items.map((it) => [
        notes.get(it)?.map(Boolean),
        describe(it.checked, trust, w).question.includes("recorded by"),
      ]),
      set.map((it: Json) => [it.overtaken, it.cut_off]),
    );
  }
});

test("a later revocation is shown with its reason", () => {
  const { verdict, notices, sections } = describe(proofOf("a", 2).checked, trust, w);
  assert.deepEqual([verdict.text, verdict.tone], ["VALID", "neutral"]);
  assert.ok(notices.includes("At the time of the proof, the answer is: REVOKED"));
  assert.deepEqual(sections[0]?.texts, ["Later: Revoked (Lost or stolen)"]);
});

test("only the verdict says that a document was never issued", () => {
  const { verdict, sections } = describe(proofOf("a", 0).checked, trust, w);
  assert.deepEqual([verdict.detail, sections], ["No such document was ever issued", []]);
});

test("a transaction names the authorization that it changes", () => {
  const call: Json = {
    member: "uy-dna",
    roles: [],
    contract: "aeo",
    method: "suspend",
    rejected: null,
    height: 1n,
    timeMs: 0n,
  };
  const title = (args: Uint8Array): string => transaction(w, { ...call, args }).title;
  assert.equal(title(encode([hex(digest), "UY-81", 0, 2, ""])), "uy-dna: aeo / suspend · UY-81");
  assert.equal(title(encode("malformed")), "uy-dna: aeo / suspend");
});
