/** Changes of members, root keys and epoch, against schemas/vectors/governance.json. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { readTrust, toHex, verify } from "../src/index.js";
import { governance, governed, type Json } from "./vectors.js";

const CAUSES: Record<string, { reason: string; message: RegExp }> = {
  "too-few-members": { reason: "signatures", message: /^2 members signed .* 3 are required/ },
  "unknown-signer": { reason: "signatures", message: /^(node \d|a root key) is not in the signer set/ },
  "bad-signature": { reason: "signatures", message: /^the signature of a root key \(.*\) is not valid/ },
  "repeated-member": { reason: "signatures", message: /from the same member/ },
  "behind-pin": { reason: "outdated", message: /lacks the pinned signer set/ },
};

const genesis = (name: string) => readTrust(Uint8Array.from(Buffer.from(governance[name], "base64")));

test("a genesis of version 2 gives the trust file, with root keys", () => {
  assert.deepEqual(genesis("genesis"), governed(governance.accepted[0]).trust);
});

test("a genesis of an unknown version is refused", () => {
  assert.throws(() => genesis("genesis_of_unknown_version"), {
    reason: "trust",
    message: /protocol version .* needs a newer verifier/,
  });
});

for (const vector of governance.accepted as Json[]) {
  test(`accepted: ${vector.name}`, () => {
    const { bytes, trust, proves } = governed(vector);
    const { epoch, pin, root, signedBy, claims } = verify(bytes, trust);
    assert.deepEqual(
      [Number(epoch), Number(pin.version), toHex(root), signedBy.map(({ member }) => member)],
      [proves.epoch, proves.signer_set, proves.root, proves.members],
    );
    assert.deepEqual(
      claims.map((it) => it.kind === "transaction" && it.transaction),
      [proves.transaction.transaction],
    );
  });
}

for (const vector of governance.refused as Json[]) {
  test(`refused: ${vector.name}`, () => {
    const { bytes, trust } = governed(vector);
    assert.throws(() => verify(bytes, trust), CAUSES[vector.cause] ?? assert.fail(vector.cause));
  });
}
