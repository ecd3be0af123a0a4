/** Malformed input must be refused clearly. It must never crash the verifier or be accepted. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { concat, equal, sha256, utf8 } from "../src/bytes.js";
import { readTrust, Refused, verify } from "../src/index.js";
import { bodyOf, changed, withBody, withSignatures } from "./forging.js";
import { bundle, hex, vectors } from "./vectors.js";

const { bytes, trust } = bundle("a revoked authorization");

test("every changed byte is found", () => {
  for (let at = 0; at < bytes.length; at += 1) {
    assert.throws(() => verify(changed(bytes, at), trust), { reason: "damaged" }, `byte ${at}`);
  }
});

test("every changed byte is found, though the file's hash fits again", () => {
  // Keep and require only one signature, because verifying signatures takes nearly all of the test's time.
  const body = withSignatures(bodyOf(bytes), 1);
  const undemanding = { ...trust, members: 1 };
  assert.equal(verify(withBody(body), undemanding).signedBy.length, 1);
  for (let at = 0; at < body.length; at += 1) {
    assert.throws(() => verify(withBody(changed(body, at)), undemanding), Refused, `byte ${at}`);
  }
});

test("every cut is found", () => {
  const body = bodyOf(bytes);
  for (let length = 0; length < body.length; length += 1) {
    assert.throws(() => verify(bytes.subarray(0, length), trust), { reason: "damaged" }, `${length} bytes`);
    assert.throws(
      () => verify(withBody(body.subarray(0, length)), trust),
      { reason: "malformed" },
      `${length} bytes`,
    );
  }
});

test("CBOR that is made to harm", () => {
  const bombs = {
    "nested four million deep": new Uint8Array(4_000_000).fill(0x81),
    "an array of 2^64 - 1": hex("839bffffffffffffffff"),
    "a byte string of 2^63": hex("83805b8000000000000000"),
    "an array of 2^32": hex("839b0000000100000000"),
    "a reserved length": hex("9c"),
    "an indefinite length": hex("9f80ff"),
    "a break": hex("ff"),
    "a tag": hex("c083808080"),
    "a float": hex("fb7ff8000000000000"),
  };
  for (const [name, body] of Object.entries(bombs)) {
    assert.throws(() => verify(withBody(body), trust), { reason: "malformed" }, name);
  }
  assert.throws(
    () => verify(new Uint8Array(5_000_000), trust),
    { reason: "malformed" },
    "a file that is too large",
  );
});

test("bytes put in, left out and replaced", () => {
  const body = bodyOf(bytes);
  for (let seed = 0; seed < 300; seed += 1) {
    const noise = sha256(utf8(`${seed}`));
    const at = ((noise[0] as number) * 5) % body.length;
    const mixed = concat([
      body.subarray(0, at),
      noise.subarray(1, 1 + (seed % 30)),
      body.subarray(at + (seed % 7)),
    ]);
    if (!equal(mixed, body)) assert.throws(() => verify(withBody(mixed), trust), Refused, `seed ${seed}`);
  }
});

test("a genesis or trust file of any form", () => {
  const genesis = hex(vectors("genesis").encoded);
  for (let length = 0; length < genesis.length; length += 1) {
    assert.throws(() => readTrust(genesis.subarray(0, length)), { reason: "trust" }, `${length} bytes`);
  }
  assert.throws(() => readTrust(concat([genesis, Uint8Array.of(0)])), { reason: "trust" });
});
