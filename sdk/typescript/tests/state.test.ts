/** State keys and state proofs, against schemas/vectors/state.json. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { equal, toHex, utf8 } from "../src/bytes.js";
import { decode, type CborReader } from "../src/cbor.js";
import { Refused } from "../src/index.js";
import { rootOf } from "../src/log.js";
import {
  provesAbsence,
  isCompleteListing,
  isPathOf,
  provesValue,
  parseKey,
  plainEntry,
  readLeaf,
  readPath,
  readSteps,
  recordLogEntry,
  stateKey,
} from "../src/state.js";
import { hex, type Json, vectors } from "./vectors.js";

const state = vectors("state");

/** Whether a prefix proof holds. */
function proves(proof: string, prefix: Uint8Array, root: Uint8Array): boolean {
  return decode(hex(proof), "the proof", (reader: CborReader) =>
    reader.variant<boolean>(
      [1, () => provesAbsence(readPath(reader), prefix, root)],
      [
        2,
        () =>
          isCompleteListing(
            reader.list(() => readLeaf(reader)),
            readSteps(reader),
            prefix,
            root,
          ),
      ],
    ),
  );
}

/** The digest that a proof shows for a key; null if it shows that there is no such key. */
function digestOf(proof: string, key: Uint8Array, root: Uint8Array): string | null {
  const path = decode(hex(proof), "the proof", readPath);
  if (!isPathOf(path, key, root)) throw new Refused("unproven", "another path");
  return path !== null && equal(path.leaf.key, key) ? toHex(path.leaf.entry.digest) : null;
}

test("keys", () => {
  for (const { contract, components, key } of state.keys) {
    assert.equal(toHex(stateKey(contract, ...components.map(hex))), key);
    assert.deepEqual(parseKey(hex(key)), { contract, components: components.map(hex) });
  }
  for (const { key, why } of state.bad_keys) assert.equal(parseKey(hex(key)), null, why);
});

test("digests of values and record logs", () => {
  for (const { value, digest } of state.values) assert.equal(toHex(plainEntry(hex(value)).digest), digest);
  const entries = state.record_log.entries.map((it: Json) => hex(it.encoded));
  state.record_log.digests.forEach((digest: string, count: number) => {
    assert.equal(toHex(recordLogEntry(count, rootOf(entries.slice(0, count))).digest), digest);
  });
});

test("values: only of the key itself", () => {
  for (const { keys, root } of state.trees) {
    for (const { key, digest, proof } of keys) {
      // Some keys in the vectors have this value. Others are absent, but their proof ends at a key with
      // this value.
      const value = utf8("value");
      const path = decode(hex(proof), "the proof", readPath);
      assert.equal(
        provesValue(path, hex(key), value, hex(root)),
        digest === toHex(plainEntry(value).digest),
      );
    }
  }
});

test("what the state has, all of it, and what it has not", () => {
  for (const { keys, prefixes, root } of state.trees) {
    for (const { key, digest, proof } of keys) assert.equal(digestOf(proof, hex(key), hex(root)), digest);
    for (const { prefix, proof } of prefixes) {
      assert.ok(proves(proof, hex(prefix), hex(root)));
      assert.ok(!proves(proof, hex(prefix), new Uint8Array(32)), "another root");
    }
  }
});

test("proofs that do not hold", () => {
  const { keys, prefixes, root } = state.refused;
  for (const { key, proof, why } of keys) {
    assert.throws(() => digestOf(proof, hex(key), hex(root)), Refused, why);
  }
  for (const { prefix, proof, why } of prefixes) assert.ok(!proves(proof, hex(prefix), hex(root)), why);
});
