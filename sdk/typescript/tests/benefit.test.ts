/** Eligibility for benefits, against schemas/vectors/benefit.json. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { aliases, arrangement } from "../src/arrangement.js";
import { benefits, verify } from "../src/index.js";
import { stateKey } from "../src/state.js";
import { benefitProofs, withholdingProofs } from "./vectors.js";

for (const { name, bytes, trust, proves } of [...benefitProofs, ...withholdingProofs]) {
  test(`benefits of ${name}`, () => {
    const proven = verify(bytes, trust);
    assert.deepEqual(
      benefits(proven).map((it) => it.tag),
      proves.identifiers,
    );
    for (const other of [{ mra: "other" }, { tag: "00".repeat(32) }])
      assert.deepEqual(benefits(proven, other), []);
    for (const { reason, complete, results, effective_ms, known_ms, ...asked } of proves.questions) {
      const found = benefits(proven, {
        ...Object.fromEntries(Object.entries(asked).filter(([, value]) => value !== null)),
        tag: proves.tag,
        effectiveMs: BigInt(effective_ms),
        knownMs: BigInt(known_ms),
      });
      assert.deepEqual(
        found.map((it) => [it.reason, it.complete]),
        [[reason, complete]],
      );
      const rows = found[0]?.results.map((it) =>
        [
          it.party,
          it.issuer,
          it.number,
          it.reason,
          it.sinceMs,
          it.types.join("+"),
          it.roles.join("+"),
        ].join(),
      );
      assert.deepEqual(rows, results);
    }
  });
}

test("an empty listing under a longer prefix proves no absence", () => {
  assert.equal(arrangement(2, stateKey(2, "m", "south", "x"), []), null);
  assert.equal(aliases(2, stateKey(2, "i", new Uint8Array(32), "x"), []), null);
});
