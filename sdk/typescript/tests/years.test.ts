/** Histories of ten years of national lists, against the results of a model: schemas/vectors/years.json. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { authorizations, DAY_MS } from "../src/aeo.js";
import { stateKey } from "../src/state.js";
import { hex, type Json, vectors } from "./vectors.js";

const endOf = (day: number): bigint => BigInt(day + 1) * DAY_MS - 1n;

test("after each list, an operator is eligible on the days that the lists say", () => {
  for (const { history, known_day_eligible: questions } of vectors("years")) {
    const entries = history.map(([timeMs, payload]: Json) => ({
      height: 1n,
      timeMs: BigInt(timeMs),
      transaction: "",
      member: "uy-dna",
      payload: hex(payload),
    }));
    const key = stateKey(2, "h", hex("00"), "uy-dna", "N");
    const [authorization] = authorizations(2, stateKey(2), [{ key, value: null, entries }])?.found ?? [];
    for (const [known, day, eligible] of questions) {
      const stood = authorization?.standing(endOf(day), endOf(known));
      assert.equal(stood?.standing === "valid" && stood.terms.consent, eligible, `${known} ${day}`);
      assert(!eligible || (stood && stood.sinceMs <= endOf(day) && stood.validFrom <= day));
    }
  }
});
