import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { checkFile, contractStates, describe, type Description, verify, Words } from "../src/index.js";
import { type Bundle, bundle, type Json, toBundle, vectors } from "./vectors.js";

const { trust, accepted, refused } = vectors("contract-state");
const words = new Words(
  JSON.parse(readFileSync(new URL("../../src/locales/en.json", import.meta.url), "utf8")),
);
const descriptionOf = async (file: Bundle): Promise<Description> =>
  describe(await checkFile(new Blob([Uint8Array.from(file.bytes)]), file.trust), file.trust, words);

/** Converts field names and times to the form that the vectors have. */
function asVector(value: unknown): Json {
  const text = JSON.stringify(value, (_, it) => (typeof it === "bigint" ? Number(it) : it));
  return JSON.parse(text.replace(/[A-Z](?=[a-z]+":)/g, (it) => `_${it.toLowerCase()}`));
}

test("state is shown only under a proven name", async () => {
  for (const vector of accepted) {
    const file = toBundle({ ...vector, trust });
    assert.deepEqual(asVector(contractStates(verify(file.bytes, file.trust))), vector.states, file.name);
    const { verdict, subject, sections } = await descriptionOf(file);
    assert.equal(subject, vector.answer ? "State of contract seals" : "", file.name);
    if (!vector.answer) continue;
    assert.deepEqual([verdict.text, verdict.tone, sections.length], [vector.answer, "neutral", 1]);
    const expected = vector.states[0].entries.flatMap((entry: Json) =>
      (entry.log ?? [entry]).map((it: Json) => [entry.key, it.value]),
    );
    assert.deepEqual(
      sections[0]?.table?.rows.map((row) => row.map((it) => JSON.parse(it.text))) ?? [],
      expected,
    );
  }
});

test("partial or altered state is refused", () => {
  for (const vector of refused) {
    const file = toBundle({ ...vector, trust });
    assert.throws(() => verify(file.bytes, file.trust), /does not match the state/, file.name);
  }
});

test("only a committed call shows its arguments", async () => {
  const { sections } = await descriptionOf(bundle("two transactions"));
  assert.deepEqual(
    sections.map((it) => it.facts?.some(([label]) => label === "Arguments")),
    [true, false],
  );
});
