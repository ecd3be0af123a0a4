/** The descriptions of documents, against schemas/vectors/document-proofs.json. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { compareDocuments, counterpart, withComparison } from "../page/comparison.js";
import { checkAll, type Item, toChosenFile } from "../page/files.js";
import { describe, missingExits, readTrust, verify, Words } from "../src/index.js";
import { type Json, vectors } from "./vectors.js";

const words = new Words(
  JSON.parse(readFileSync(new URL("../src/locales/en.json", import.meta.url), "utf8")),
);
const { proofs, trust: trustFile } = vectors("document-proofs");
const trust = readTrust(Buffer.from(JSON.stringify(trustFile)));
const bytesOf = (vector: Json): Buffer<ArrayBuffer> => Buffer.from(vector.file, "base64");

test("a document has the answers of the vectors", () => {
  for (const vector of proofs) {
    const { name, standing, holder, later_holder, later_status } = vector;
    const proven = verify(bytesOf(vector), trust);
    const { verdict, notices, sections } = describe(
      { kind: "proof", result: "verified", proven },
      trust,
      words,
    );
    const [section, ...others] = sections;
    assert.equal(proven.answer?.result, standing, name);

    const isGreen = standing === "valid" && !later_holder && !later_status;
    assert.deepEqual(
      [verdict.tone === "valid", section?.verdict?.tone === "valid"],
      [isGreen, isGreen],
      name,
    );
    const expectedNotices = [
      later_status && words.t("atProof", { answer: later_status.toUpperCase() }),
      later_holder && words.t("laterHolder", { holder: later_holder }),
    ];
    assert.deepEqual(notices, expectedNotices.filter(Boolean), name);

    const label = words.t(holder === vector.changes.at(-1)[1] ? "holder" : "formerHolder");
    assert.equal(section?.facts?.find((it) => it[0] === label)?.[1].text ?? null, holder, name);
    assert.deepEqual(
      section?.table?.rows.map(([action, , key]) => [action?.text, key?.text || null]),
      vector.changes.map(([action, key]: Json) => [words.t(`change.${action as "issue"}`), key]),
      name,
    );

    const knownMs = proven.question?.knownMs ?? 0n;
    assert.deepEqual(missingExits(proven, vector.document, knownMs), vector.missing_exits, name);
    assert.deepEqual(
      others.flatMap((it) => it.texts),
      vector.missing_exits.map(
        (it: Json) => `br-rfb recorded no exit before movement 3: ${it.goods[0].pieces} of item 1.`,
      ),
      name,
    );
  }
});

test("the reader's own question about the past names the later holder too", () => {
  const proven = verify(bytesOf(proofs[0]), trust);
  const asked = { effectiveMs: proven.timeMs - 1n };
  const { sections } = describe({ kind: "proof", result: "verified", proven }, trust, words, asked);
  assert.deepEqual(
    sections.map((it) => it.verdict?.tone),
    ["neutral", "neutral"],
  );
  assert.deepEqual(sections[1]?.texts, [words.t("laterHolder", { holder: proofs[0].holder })]);
});

test("a document is compared with its proof", async () => {
  const files = [
    new File([bytesOf(proofs[0])], "first.precinto"),
    new File([bytesOf(proofs[1])], "second.precinto"),
    new File([proofs[0].name], "bill.txt"),
    new File([`${proofs[0].name}.`], "changed.txt"),
  ];
  const items = await checkAll(files.map(toChosenFile), trust, new AbortController().signal, () => {});
  const [proof, otherProof, bill, changed] = items as [Item, Item, Item, Item];
  const shown = (...chosen: Item[]) =>
    compareDocuments(chosen).map((it) => withComparison(words, it, describe(it.checked, trust, words)));

  const [same, ...rest] = shown(bill, proof);
  assert.deepEqual([same?.verdict.tone, rest], ["valid", []]);
  assert.match(
    same?.notices[0] ?? "",
    new RegExp(`^The file bill.txt is the document .*${proofs[0].document}`),
  );
  for (const [different] of [shown(proof, changed), shown(otherProof, bill)]) {
    assert.deepEqual([different?.verdict.text, different?.verdict.tone], ["ANOTHER DOCUMENT", "ended"]);
    assert.ok(different?.sections.every((it) => it.verdict?.tone !== "valid"));
  }
  assert.deepEqual(
    compareDocuments(items).map((it) => `${it.path} ${it.comparison?.result}`),
    ["first.precinto same", "second.precinto undefined", "changed.txt no-proof"],
  );

  assert.equal(counterpart([proof], [bill]), proof);
  assert.equal(counterpart([bill], [proof]), bill);
  assert.equal(counterpart([proof], [otherProof]), undefined);
  assert.equal(counterpart([proof, otherProof], [bill]), undefined);
});
