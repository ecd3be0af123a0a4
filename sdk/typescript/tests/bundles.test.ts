/** Whole bundles, against schemas/vectors/proof.json. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type Proven,
  type ProvenListing,
  type ProvenTransaction,
  type Reason,
  toHex,
  verify,
} from "../src/index.js";
import { shorten } from "../src/bundle.js";
import { tagged } from "../src/bytes.js";
import { encode } from "../src/cbor.js";
import { bodyOf } from "./forging.js";
import { accepted, type Json, refused } from "./vectors.js";

/**
 * Converts a verified bundle to the format of the vectors, evaluated at the times that `wanted` specifies.
 */
function proves({ claims, disclosed, ...proven }: Proven, wanted: Json): Json {
  return {
    disclosed: disclosed && {
      fields: [...disclosed.disclosure.fields],
      id: disclosed.version.id,
      member: disclosed.version.member,
      number: disclosed.version.number,
    },
    claims: claims.map((claim, at) =>
      claim.kind === "transaction" ? transaction(claim) : listing(claim, wanted.claims[at]),
    ),
    height: Number(proven.height),
    root: toHex(proven.root),
    signed_by: proven.signedBy.map(({ node }) => Number(node)),
    signer_set: Number(proven.pin.version),
    size: Number(proven.pin.size),
    time_ms: Number(proven.timeMs),
  };
}

function transaction({
  contract,
  height,
  member,
  method,
  rejected,
  timeMs,
  transaction,
}: ProvenTransaction): Json {
  return {
    contract,
    height: Number(height),
    member,
    method,
    rejected,
    time_ms: Number(timeMs),
    transaction,
  };
}

function listing({ prefix, authorizations, versions }: ProvenListing, wanted: Json): Json {
  if (versions !== null) {
    const shown = versions.map(({ recordedMs, commitment, schema, ...version }) => ({
      ...version,
      commitment: toHex(commitment),
      schema: toHex(schema),
      recorded_ms: Number(recordedMs),
    }));
    return { authorizations, prefix: toHex(prefix), versions: shown };
  }
  const found = (authorizations?.found ?? []).map((it, at) => ({
    entries: it.history.length,
    member: it.member,
    number: it.number,
    operator: it.operator,
    stood: wanted.authorizations[at].stood.map(({ at_ms }: Json) => {
      const stood = it.standing(BigInt(at_ms), BigInt(at_ms));
      return { at_ms, since_ms: stood && Number(stood.sinceMs), standing: stood && stood.standing };
    }),
  }));
  return { authorizations: found, prefix: toHex(prefix) };
}

test("accepted bundles, with all that they prove", () => {
  for (const { name, bytes, trust, proves: wanted } of accepted) {
    assert.deepEqual({ name, proves: proves(verify(bytes, trust), wanted) }, { name, proves: wanted });
  }
});

/**
 * The vectors that must be refused, by reason. A refusal for any other reason could hide a missing check.
 */
const REASONS: Partial<Record<Reason, string[]>> = {
  damaged: ["empty", "truncated", "bytes follow it", "of another version", "a changed byte"],
  malformed: [
    "an indefinite array",
    "a number in a longer form",
    "deeply nested",
    "the same claim twice",
    "claims out of order",
    "an outcome leaf of another kind",
    "a listing within another one",
    "no fields, but their place",
  ],
  "other-network": ["of another channel"],
  unproven: [
    "a smaller log",
    "an empty log",
    "a rejected transaction passed off as committed",
    "another transaction's outcome",
    "another author's key",
    "a changed statement",
    "a forged path",
    "a path that is too short",
    "another place in the log",
    "without the block that executed it",
    "another block",
    "the head's block in the place of another",
    "the head's block twice",
    "a neighbour passed off as absence",
    "absence of what is there",
    "absence because there is no state",
    "a history without its last entry",
    "no record where there is one",
    "of another prefix",
    "one of several left out",
    "fields of a superseded version, with the newest alone",
    "a changed field",
    "fields, and another record",
    "fields without a record",
  ],
};

test("refused bundles, each for its reason", () => {
  for (const { name, bytes, trust } of refused) {
    const [reason] = Object.entries(REASONS).find(([, names]) => names.includes(name)) ?? ["signatures"];
    assert.throws(() => verify(bytes, trust), { name: "Refused", reason }, name);
  }
});

test("a file of version 2 has the same body and its own tag, also in its short form", () => {
  const { bytes, trust } = accepted[0] ?? assert.fail("no vector");
  const second = (body: Uint8Array, tag = "precinto/proof/2"): Uint8Array =>
    encode(["precinto/proof/2", body, tagged(tag, body)]);
  assert.deepEqual(verify(second(bodyOf(bytes)), trust), verify(bytes, trust));
  assert.deepEqual(shorten(second(bodyOf(bytes))), second(bodyOf(shorten(bytes))));
  assert.throws(() => verify(second(bodyOf(bytes), "precinto/proof"), trust), /hash mismatch/);
});
