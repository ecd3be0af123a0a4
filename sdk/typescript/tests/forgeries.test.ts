/**
 * Bundles that are well-formed and signed, but make false claims. These cases extend
 * schemas/vectors/proof.json.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ed25519 } from "@noble/curves/ed25519.js";
import { concat } from "../src/bytes.js";
import { encode, CborReader } from "../src/cbor.js";
import { readHead } from "../src/head.js";
import { verify } from "../src/index.js";
import { readStatement } from "../src/statement.js";
import { bodyOf, offsetOf, replaced, withBody, withSignatures } from "./forging.js";
import { bundle, hex } from "./vectors.js";

const revoked = bundle("a revoked authorization");
const transactions = bundle("two transactions");

test("nobody's signature is never enough", () => {
  const unsigned = withBody(withSignatures(bodyOf(revoked.bytes), 0));
  for (const members of [0, -1, NaN]) {
    assert.throws(() => verify(unsigned, { ...revoked.trust, members }), { reason: "signatures" });
  }
});

test("a time that cannot be signed", () => {
  const body = withSignatures(bodyOf(revoked.bytes), 1);
  const late = replaced(body, encode(1_767_830_401n), encode(1n << 63n));
  assert.throws(() => verify(withBody(late), revoked.trust), { reason: "malformed" });
});

test("a transaction at another time", () => {
  const moved = replaced(
    bodyOf(transactions.bytes),
    encode(1_767_312_000_000n),
    encode(1_767_312_000_001n),
  );
  assert.throws(() => verify(withBody(moved), transactions.trust), /its block is not in the log/);
});

test("the head's block shown again with a transaction", () => {
  const body = bodyOf(transactions.bytes);
  const head = readHead(new CborReader(body.subarray(2), "the body", "malformed"));
  const block = concat([hex("83"), encode(head.size - 1n), encode(head.path), head.block.encoded]);
  const shown = replaced(body, hex("f65820"), concat([block, hex("5820")]));
  assert.throws(() => verify(withBody(shown), transactions.trust), /its block is included twice/);
});

test("listings out of order", () => {
  const { bytes, trust } = bundle("after two changes of the signers");
  const body = bodyOf(bytes);
  const starts = verify(bytes, trust).claims.map((claim) => {
    assert.ok(claim.kind === "listing");
    return offsetOf(body, concat([hex("82018182"), encode(claim.prefix)]));
  });
  const [first, second] = starts as [number, number];
  const swapped = concat([body.subarray(0, first), body.subarray(second), body.subarray(first, second)]);
  assert.throws(() => verify(withBody(swapped), trust), /claims out of order/);
});

test("a transaction signed by somebody else as well", () => {
  const body = bodyOf(transactions.bytes);
  const place = offsetOf(body, hex("f65820")) + 3;
  const author = body.subarray(place, place + 32);
  const { signed, signature } = readStatement(
    new CborReader(body.subarray(place + 32), "", "malformed").bytes(),
  );
  const seed = new Uint8Array(32).fill(9);
  const resigned = replaced(body, signature, ed25519.sign(signed, seed));
  const another = concat([hex("f65820"), ed25519.getPublicKey(seed)]);
  const forged = replaced(resigned, concat([hex("f65820"), author]), another);
  assert.throws(() => verify(withBody(forged), transactions.trust), /its author did not sign it/);
});
