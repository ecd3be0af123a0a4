/**
 * The proof of ten years of lists in schemas/vectors/years-proof.json, against the model's results in
 * years.json.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { benefits, verify } from "../src/index.js";
import { toBundle, vectors } from "./vectors.js";

const ASKED = { mra: "south", party: "br-rfb", issuer: "uy-dna", type: "AEOS", role: "exporter" } as const;
const endOf = (day: number): bigint => BigInt(day + 1) * 86_400_000n - 1n;

test("after each list, a proof shows an operator as eligible on the days that the lists say", () => {
  const signed = vectors("years-proof");
  const operators = vectors("years");
  const { bytes, trust } = toBundle(signed);
  const proven = verify(bytes, trust);
  assert.equal(signed.tags.length, operators.length);
  for (const [index, tag] of signed.tags.entries()) {
    for (const [known, day, eligible] of operators[index].known_day_eligible) {
      const [found] = benefits(proven, { ...ASKED, tag, effectiveMs: endOf(day), knownMs: endOf(known) });
      const asked = `operator ${index} on day ${day}, as known on day ${known}: ${found?.reason}`;
      assert.deepEqual([found?.reason === "due", found?.complete], [eligible, true], asked);
      const sinceMs = found?.results[0]?.sinceMs;
      assert(!eligible || (typeof sinceMs === "bigint" && sinceMs <= endOf(day)), asked);
    }
  }
});
