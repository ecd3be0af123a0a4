/** The verifier's trust anchors: trust files, and pins from earlier bundles. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8 } from "../src/bytes.js";
import { type Pin, readTrust, verify } from "../src/index.js";
import { bundle, type Json } from "./vectors.js";

const early = bundle("no authorization");
const late = bundle("after two changes of the signers");

test("a pin refuses what is older, and what leads to other signers", () => {
  const { pin: first } = verify(early.bytes, early.trust);
  const { pin: last } = verify(late.bytes, late.trust);
  const withPin = (pin: Pin) => ({ ...early.trust, pin });
  assert.ok(verify(early.bytes, withPin(first)));
  assert.ok(verify(late.bytes, withPin(first)));
  assert.ok(verify(late.bytes, withPin(last)));
  const outdated = { reason: "outdated" };
  assert.throws(() => verify(early.bytes, withPin(last)), outdated);
  assert.throws(() => verify(early.bytes, withPin({ ...first, size: first.size + 1n })), outdated);
  assert.throws(() => verify(late.bytes, withPin({ ...last, signers: first.signers })), outdated);
  assert.throws(() => verify(late.bytes, withPin({ ...last, root: first.root })), outdated);
  assert.ok(verify(late.bytes, withPin({ ...last, root: null })));
});

test("the same signers under another version are not those in force", () => {
  const signers = { ...early.trust.signers, version: 2n };
  assert.throws(() => verify(early.bytes, { ...early.trust, signers }), { reason: "signatures" });
});

test("a trust file says what is wrong with it", () => {
  const good: Json = JSON.parse(new TextDecoder().decode(early.trustFile));
  const read = (changes: Json) => () => readTrust(utf8(JSON.stringify({ ...good, ...changes })));
  const { pin } = read({ pin: { version: 2, signers: "0a".repeat(32), size: 7 } })();
  assert.deepEqual(pin, { version: 2n, signers: new Uint8Array(32).fill(10), size: 7n, root: null });
  assert.equal(read({ members: 4 })().members, 4);

  const [signer] = good.signers;
  const mistakes: [changes: Json, message: string][] = [
    [{ channel: "a9" }, "channel: 64 hexadecimal digits are expected"],
    [{ signers: {} }, "signers: a list is expected"],
    [{ signers: [signer, { ...signer, key: 5 }] }, "signers[1].key: 64 hexadecimal digits are expected"],
    [{ signers: [{ ...signer, node: 2 ** 60 }] }, "signers[0].node: a non-negative integer is expected"],
    [{ seals: [{ seal: "?", height: 1, time_ms: 1 }] }, "seals[0].seal: base64 is expected"],
    [{ members: -1 }, "members: a non-negative integer is expected"],
    [{ contracts: { aeo: "2" } }, "contracts.aeo: a non-negative integer is expected"],
    [
      { member: 4 },
      "member: unknown field; the valid fields are channel, attest_members, signers, members, contracts, pin, seals, linked",
    ],
  ];
  for (const [changes, message] of mistakes) assert.throws(read(changes), { reason: "trust", message });
  for (const text of ["", "null", "[]", "{", "\u0000"]) {
    assert.throws(() => readTrust(utf8(text)), { reason: "trust" }, text);
  }
});
