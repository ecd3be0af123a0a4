/** Public facts of notarized records for which schemas/vectors has no bundle. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { encode } from "../src/cbor.js";
import { versions } from "../src/notarized.js";
import { hex } from "./vectors.js";

test("the facts of an operator's details are the number of the authorization", () => {
  const key = hex("00000007720001");
  const id = new Uint8Array(16);
  const hash = new Uint8Array(32);
  const value = encode(["uy-dna", id, 1, hash, hash, [], ["UY-OEA-1"], [], 1000]);
  const found = versions(new Map([["aeo-details", 7]]), key, [{ key, value, entries: null }]);
  assert.deepEqual(
    found?.map((it) => it.facts),
    [{ number: "UY-OEA-1" }],
  );
});

test("the facts of a model are its status", () => {
  // Contract 11, component "r": the newest versions.
  const key = hex("0000000b720001");
  const factsOf = (status: number): unknown => {
    const id = new Uint8Array(16);
    const hash = new Uint8Array(32);
    const value = encode(["uy-dna", id, 1, hash, hash, [], [status], [], 1000]);
    return versions(new Map([["models", 11]]), key, [{ key, value, entries: null }])?.map((it) => it.facts);
  };
  assert.deepEqual([0, 1, 2].map(factsOf), [
    [{ status: "candidate" }],
    [{ status: "active" }],
    [{ status: "retired" }],
  ]);
  assert.deepEqual(factsOf(3), [], "an unknown status is not reported as a known one");
});
