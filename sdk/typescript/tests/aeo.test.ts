/** The status of an authorization at any time, against schemas/vectors/aeo.json. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Authorization, authorizations, readState } from "../src/aeo.js";
import { decode } from "../src/cbor.js";
import { stateKey } from "../src/state.js";
import { hex, type Json, vectors } from "./vectors.js";

const AEO = 2;
const { operator, history, standings } = vectors("aeo");

test("standing at any time, as known at any time", () => {
  const entries = history.map(({ recorded_ms, transition }: Json) => ({
    height: 1n,
    timeMs: BigInt(recorded_ms),
    transaction: "",
    member: "uy-dna",
    payload: hex(transition),
  }));
  const key = stateKey(AEO, "h", hex(operator), "uy-dna", "UY-OEC-0001");
  const found = authorizations(AEO, stateKey(AEO, "h", hex(operator)), [{ key, value: null, entries }]);
  assert.deepEqual([found?.operator, found?.member, found?.number], [operator, null, null]);
  const [authorization] = found?.found ?? [];

  for (const { effective_ms, recorded_ms, standing, since_ms, encoded } of standings) {
    const stood = authorization?.standing(BigInt(effective_ms), BigInt(recorded_ms)) ?? null;
    assert.equal(stood?.standing ?? null, standing);
    assert.equal(stood?.sinceMs ?? null, since_ms && BigInt(since_ms));
    // A node's response contains the authorization with its terms, followed by the status and its start
    // time.
    const terms =
      encoded &&
      decode(hex(encoded), "the answer", (reader) => {
        reader.array(4);
        const state = readState(reader);
        for (let left = 3; left > 0; left -= 1) reader.u64();
        return state.terms;
      });
    assert.deepEqual(stood?.terms ?? null, terms);
  }
});

test("suspended before its first day", () => {
  const day = 86_400_000n;
  const terms = { types: [], roles: [], validUntil: null, consent: true, identifier: null };
  const change = { recordedMs: 0n, reason: null, reference: "", transaction: "", terms };
  const authorization = new Authorization("", "uy-dna", "UY-1", 10, [
    { ...change, action: "certify", status: "valid", effectiveMs: 0n },
    { ...change, action: "suspend", status: "suspended", effectiveMs: 5n * day },
  ]);
  const standings = [4n, 5n, 10n].map((at) => authorization.standing(at * day, 0n)?.standing);
  assert.deepEqual(standings, ["not-yet-valid", "suspended", "suspended"]);
});

test("a listing of something else is not taken for authorizations", () => {
  assert.equal(authorizations(AEO, stateKey(AEO, "a", hex(operator)), []), null);
  assert.equal(authorizations(AEO, stateKey(7, "h", hex(operator)), []), null);
  assert.equal(authorizations(AEO, stateKey(AEO, "h", hex(operator), "uy-dna", "UY-1", "x"), []), null);
  assert.deepEqual(authorizations(AEO, stateKey(AEO), []), {
    operator: null,
    member: null,
    number: null,
    found: [],
  });
});
