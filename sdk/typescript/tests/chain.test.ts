/** Current trust files, short proofs and former members, against schemas/vectors/chain.json. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8 } from "../src/bytes.js";
import {
  benefits,
  documentAt,
  documentStanding,
  readTrust,
  shorten,
  trustFingerprint,
  verify,
} from "../src/index.js";
import { bundle, chain, type Json } from "./vectors.js";

const CAUSES: Record<string, object> = {
  "needs-seals": { reason: "signatures", needed: 5n, message: /precinto trust --output FILE/ },
  "wrong-channel": { reason: "other-network" },
  "wrong-signers": { reason: "signatures", message: /differs from the set in force/ },
  "bad-signature": { reason: "signatures", message: /is not valid/ },
  "weak-seal": { reason: "signatures", message: /4 are required/ },
  "after-replacement": { reason: "signatures", message: /was replaced in block/ },
  abandoned: { reason: "outdated", message: /a recovery abandoned/ },
  "other-seals": { reason: "outdated", message: /differs from the trust file's/ },
  "behind-pin": { reason: "outdated", message: /precinto trust --link/ },
};

test("fingerprints of trust files, and a genesis of version 3", () => {
  for (const { file, fingerprint } of Object.values<Json>(chain.trusts))
    assert.equal(trustFingerprint(readTrust(utf8(JSON.stringify(file)))), fingerprint);
  const genesis = readTrust(Buffer.from(chain.genesis_of_version_3, "base64"));
  const { bytes, trust } = bundle("protocol version 3");
  assert.equal(verify(bytes, { ...trust, ...genesis }).signers.version, 2n);
});

for (const { name, refused, signer_set, replaced } of chain.bundles) {
  test(`${refused ?? "accepted"}: ${name}`, () => {
    const { bytes, trust } = bundle(name);
    if (refused) return assert.throws(() => verify(bytes, trust), CAUSES[refused] ?? assert.fail(refused));
    const { signers, signersReplaced } = verify(bytes, trust);
    assert.deepEqual([Number(signers.version), signersReplaced !== null], [signer_set, replaced]);
  });
}

test("a proof is shortened as a node shortens it", () => {
  assert.deepEqual(shorten(bundle("a whole proof").bytes), bundle("a short proof").bytes);
  const { bytes } = bundle("fields of the newest version of a record");
  assert.deepEqual(shorten(bytes), bytes);
});

for (const { name, tag, questions } of chain.former.proofs) {
  test(name, () => {
    const { bytes, trust } = bundle(name);
    const proven = verify(bytes, trust);
    const listings = proven.claims.filter((it) => it.kind === "listing");
    const [authorization] = listings.flatMap((it) => it.authorizations?.found ?? []);
    const history = listings.find((it) => it.documents)?.records[0]?.entries ?? [];
    for (const { effective_ms, known_ms, ...expected } of questions) {
      const effectiveMs = BigInt(effective_ms);
      const knownMs = BigInt(known_ms);
      const stood = authorization?.standing(effectiveMs, knownMs);
      const document = documentAt(history, effectiveMs, knownMs) ?? assert.fail("no document");
      const [benefit] = benefits(proven, { tag, effectiveMs, knownMs });
      const found = {
        standing: stood?.standing,
        since_ms: Number(stood?.sinceMs),
        document_standing: documentStanding(document, effectiveMs),
        issuer_left_ms: Number(document.issuerLeft) || null,
        reason: benefit?.reason,
        complete: benefit?.complete,
        results: benefit?.results.map((it) =>
          [it.party, it.issuer, it.number, it.reason, it.sinceMs, it.types, it.roles].join(),
        ),
      };
      assert.deepEqual(found, expected);
    }
  });
}
