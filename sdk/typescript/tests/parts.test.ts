/** The parts that bundles are made of, against the other files of schemas/vectors. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ed25519 } from "@noble/curves/ed25519.js";
import { concat, sha256, toHex, utf8 } from "../src/bytes.js";
import { decode, encode } from "../src/cbor.js";
import { isSigned, point } from "../src/ed25519.js";
import { cosignedText } from "../src/head.js";
import { readTrust, Refused } from "../src/index.js";
import { readBlockLeaf, readOutcomeLeaf, ROLES } from "../src/leaves.js";
import { rootFromPath, rootOf } from "../src/log.js";
import { signerSetHash } from "../src/signers.js";
import { keyId, readStatement } from "../src/statement.js";
import { replaced } from "./forging.js";
import { hex, type Json, vectors } from "./vectors.js";

test("CBOR: one form only", () => {
  const text = (bytes: string): string => decode(hex(bytes), "text", (reader) => reader.text());
  assert.equal(text("64efbbbf61"), "\ufeffa", "nothing is taken from the beginning of a text");
  const pair = (bytes: string): number | null =>
    decode(hex(bytes), "pair", (reader) => {
      const length = reader.array(1, 2);
      reader.number();
      return reader.optional(1, length, () => reader.number());
    });
  assert.deepEqual([pair("8101"), pair("820102")], [null, 2]);
  assert.throws(() => pair("8201f6"), Refused, "null at the end, which is left out");
});

test("signatures: the strict rule, and nothing else", () => {
  const { valid, refused, refused_keys } = vectors("signature");
  const holds = ({ message, signature, public_key }: Json): boolean =>
    isSigned(hex(message), hex(signature), hex(public_key));
  for (const it of valid) assert.ok(holds(it), it.why);
  for (const it of refused) assert.ok(!holds(it), it.why);
  for (const it of refused_keys) assert.equal(point(hex(it.public_key)), null, it.why);
  assert.ok(!isSigned(new Uint8Array(), new Uint8Array(63), new Uint8Array(32)), "a short signature");
});

test("log: roots and inclusion proofs", () => {
  const log = vectors("log");
  const leaves: Uint8Array[] = log.leaves.map(hex);
  const roots: string[] = log.trees.map((it: Json) => it.root);
  roots.forEach((root, size) => assert.equal(toHex(rootOf(leaves.slice(0, size))), root));
  for (const { index, size, proof } of log.inclusion) {
    const leaf = leaves[index] as Uint8Array;
    const path = proof.map(hex);
    const root = (at: number, of: number, hashes: Uint8Array[]): string | null => {
      const found = rootFromPath(leaf, { index: BigInt(at), path: hashes }, BigInt(of));
      return found && toHex(found);
    };
    assert.equal(root(index, size, path), roots[size]);
    assert.equal(root(index, size, [...path, new Uint8Array(32)]), null, "a path that is too long");
    if (path.length > 0) assert.equal(root(index, size, path.slice(1)), null, "a path that is too short");
    assert.equal(root(size, size, path), null, "a place that is not there");
  }
  const path = new Array<Uint8Array>(63).fill(new Uint8Array(32));
  assert.equal(rootFromPath(new Uint8Array(), { index: 0n, path }, 1n << 63n), null, "more than a log has");
});

test("checkpoints: what a node signs", () => {
  for (const { body, genesis, epoch, size, root, time_s, signature, public_key, encoded } of vectors(
    "checkpoint",
  ).checkpoints) {
    // The time does not fit in a JSON number.
    const time = decode(hex(encoded), "checkpoint", (reader) => {
      reader.array(4);
      reader.array(4);
      reader.bytes();
      reader.u64();
      reader.u64();
      reader.bytes();
      reader.u64();
      const timeS = reader.u64();
      reader.bytes();
      return timeS;
    });
    assert.equal(Number(time), time_s);
    const checkpoint = { channel: hex(genesis), epoch: BigInt(epoch), size: BigInt(size), root: hex(root) };
    const text = cosignedText(checkpoint, time);
    assert.equal(text, `cosignature/v1\ntime ${time}\n${body}`);
    assert.ok(isSigned(utf8(text), hex(signature), hex(public_key)));
  }
});

test("statements: ids, fields, authors; anything not canonical is refused", () => {
  const { statements, refused, seed, key_id } = vectors("statement");
  const key = ed25519.getPublicKey(hex(seed));
  assert.equal(toHex(keyId(key)), key_id);
  for (const it of statements) {
    const statement = readStatement(hex(it.encoded));
    assert.equal(toHex(statement.id), it.id);
    assert.ok(isSigned(statement.signed, statement.signature, key));
    const { contract, contractVersion, method, args, expiresMs, onBehalf } = statement;
    assert.deepEqual(
      [contract, contractVersion, method, toHex(args), Number(expiresMs)],
      [it.contract, it.contract_version, it.method, it.args, it.expires_ms],
    );
    assert.deepEqual(onBehalf, it.pseudonym && { pseudonym: it.pseudonym, role: ROLES[it.role] });
  }
  for (const { why, encoded } of refused) assert.throws(() => readStatement(hex(encoded)), Refused, why);
});

test("statements: the largest one, and one byte more", () => {
  const { statements, seed, largest } = vectors("statement");
  const { encoded, channel, nonce, expires_ms } = statements[0];
  /** Tag, array and protected header. */
  const beginning = hex(encoded).subarray(0, hex(encoded).indexOf(0xa0));
  const withArguments = (length: number): Uint8Array => {
    const call = [
      hex(channel),
      "aeo",
      1n,
      "certify",
      new Uint8Array(length),
      hex(nonce),
      BigInt(expires_ms),
    ];
    const header = beginning.subarray(4);
    const signed = encode(["Signature1", header, new Uint8Array(), encode(call)]);
    const signature = ed25519.sign(signed, hex(seed));
    return concat([beginning, Uint8Array.of(0xa0), encode(encode(call)), encode(signature)]);
  };
  const statement = withArguments(largest.args_bytes);
  assert.equal(toHex(sha256(statement)), largest.sha256);
  assert.equal(toHex(readStatement(statement).id), largest.id);
  assert.throws(() => readStatement(withArguments(largest.args_bytes + 1)), /too large/);
});

test("leaves", () => {
  const { outcomes, block, refused_outcomes, refused_blocks } = vectors("leaf");
  for (const it of outcomes) {
    const leaf = decode(hex(it.encoded), "leaf", readOutcomeLeaf);
    assert.deepEqual([toHex(leaf.encoded), leaf.rejected, leaf.member], [it.encoded, it.code, it.member]);
  }
  const leaf = decode(hex(block.encoded), "leaf", readBlockLeaf);
  assert.deepEqual([toHex(leaf.stateRoot), leaf.height], [block.state_root, BigInt(block.height)]);
  for (const { why, encoded } of refused_outcomes) {
    assert.throws(() => decode(hex(encoded), "leaf", readOutcomeLeaf), Refused, why);
  }
  const large = replaced(hex(outcomes[1].encoded), encode(outcomes[1].code), encode("x".repeat(65_536)));
  assert.throws(() => decode(large, "leaf", readOutcomeLeaf), /too large/);
  for (const { why, encoded } of refused_blocks) {
    assert.throws(() => decode(hex(encoded), "leaf", readBlockLeaf), Refused, why);
  }
});

test("genesis: the network that it names, and its signers", () => {
  const { encoded, hash, signer_sets } = vectors("genesis");
  const trust = readTrust(hex(encoded));
  assert.equal(toHex(trust.channel), hash);
  assert.deepEqual(
    trust.contracts,
    new Map([
      ["aeo", 2],
      ["governance", 1],
    ]),
  );
  for (const { attest_members, digest } of signer_sets) {
    const attestMembers = attest_members && BigInt(attest_members);
    assert.equal(toHex(signerSetHash({ ...trust.signers, attestMembers })), digest);
  }
  assert.equal(trust.signers.attestMembers, 2n);
});
