/**
 * An operator cannot avoid a withholding through an alias. The cases modify the decoded listings of a
 * vector.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Authorization, type Withholding } from "../src/aeo.js";
import type { Alias } from "../src/arrangement.js";
import { indexByLookupTag } from "../src/benefit.js";
import {
  answerOf,
  benefits,
  describe,
  type Proven,
  type Question,
  verify,
  verifyList,
  Words,
} from "../src/index.js";
import type { ProvenListing } from "../src/listing.js";
import { type Row, rowDecider } from "../src/rows.js";
import { stateKey } from "../src/state.js";
import { fileOf } from "./lists.js";
import { type Bundle, withholding, withholdingProofs } from "./vectors.js";

const { trust } = withholdingProofs[0] as Bundle;
const english = JSON.parse(readFileSync(new URL("../src/locales/en.json", import.meta.url), "utf8"));
const proof = verify(fileOf(withholding.answers[2]), trust);
const listings = proof.claims.filter((it) => it.kind === "listing");
const base = indexByLookupTag(listings);
/** BARE has no authorization; uy-dna issued the others. */
const [VALID, BARE, SILENT] = [...base.histories.keys()].sort() as [string, string, string];
const times = { effectiveMs: proof.timeMs, knownMs: proof.timeMs };

function decision(operator: string, action: Withholding["action"] = "withhold", agoMs = 2n): Withholding {
  const model = base.withholdings.get(VALID)?.[0] as Withholding;
  return { ...model, operator, action, effectiveMs: proof.timeMs - agoMs, reference: `REF-${agoMs}` };
}

/**
 * A proof in which the issuer of each target has declared `tag` its alias. `second` is the issuer of
 * SILENT.
 */
function aliased(tag: string, targets: string[], decisions: Withholding[], second = "uy-dna"): Proven {
  const model = base.aliases.get(BARE)?.at(-1) as Alias;
  const issuer = (operator: string): string => (operator === SILENT ? second : "uy-dna");
  const claims = listings.map((it): ProvenListing => {
    if (it.aliases) {
      const found = targets.map((operator) => ({ ...model, operator, member: issuer(operator) }));
      return { ...it, aliases: { tag, found } };
    }
    if (!it.authorizations) return it;
    const withholdings = decisions.filter(({ operator }) => operator === it.authorizations?.operator);
    const found = it.authorizations.found.map(({ operator, number, validFrom, history }) =>
      Object.assign(new Authorization(operator, issuer(operator), number, validFrom, history), {
        withholdings,
      }),
    );
    return { ...it, authorizations: { ...it.authorizations, found, withholdings } };
  });
  const stored = proof.question as Question;
  const question = { ...times, subject: { ...stored.subject, tag } };
  return { ...proof, claims, question, answer: answerOf({ ...proof, claims }, question) };
}

const results = (proven: Proven) =>
  benefits(proven, { party: "br-rfb", issuer: "uy-dna" })[0]?.results.map((it) => [it.reason, it.sinceMs]);

function rowOf(proven: Proven, only: Row["only"] = null) {
  const all = { ...(listings.find((it) => it.arrangement) as ProvenListing), prefix: stateKey(2, "m") };
  const asked = { ...times, party: "br-rfb", type: null, role: null };
  const decide = rowDecider({ ...proven, claims: [...proven.claims, all] }, asked, 2, false);
  const { reason, withheld } = decide({
    entry: "",
    match: "",
    subjects: [{ tag: VALID, identifier: null }],
    only,
  });
  return [reason, withheld];
}

for (const [name, tag, targets, withheld, deciding] of [
  ["the asked tag", BARE, [SILENT], [BARE], [BARE]],
  ["the alias's target", VALID, [SILENT], [SILENT], [SILENT, SILENT]],
  ["the own tag first", BARE, [VALID, SILENT], [BARE, SILENT], [BARE, SILENT]],
  ["then the lowest tag", BARE, [VALID, SILENT], [BARE, VALID], [VALID, VALID]],
] as [string, string, string[], string[], string[]][]) {
  test(`a withholding under a governing tag decides: ${name}`, () => {
    const decisions = withheld.map((it, at) => decision(it, "withhold", BigInt(at + 1)));
    const expected = deciding.map((it) => decisions[withheld.indexOf(it)]);
    const proven = aliased(tag, targets, decisions);
    assert.deepEqual(
      results(proven),
      expected.map((it) => ["withheld", it?.effectiveMs]),
    );
    const { notices } = describe({ kind: "proof", result: "verified", proven }, trust, new Words(english));
    assert.match(notices.join("\n"), new RegExp(`br-rfb withholds .*${expected.at(-1)?.reference}`));
  });
}

test("a lifting under any governing tag moves the start", () => {
  const lifting = decision(SILENT, "lift", 1n);
  assert.deepEqual(results(aliased(VALID, [SILENT], [decision(SILENT), lifting])), [
    ["due", lifting.effectiveMs],
    ["due", lifting.effectiveMs],
  ]);
});

test("a lifting under the own tag leaves another withholding", () => {
  const decisions = [decision(BARE), decision(SILENT), decision(SILENT, "lift", 1n)];
  assert.equal(aliased(BARE, [SILENT], decisions).answer?.result, "withheld");
});

test("another issuer's authorization governs a row but no benefit", () => {
  const proven = aliased(VALID, [SILENT], [decision(SILENT)], "br-rfb");
  assert.equal(proven.answer?.result, "due");
  assert.deepEqual(rowOf(proven), ["withheld", decision(SILENT)]);
});

test("the authorizations of a row govern each other", () => {
  const proven = aliased(VALID, [SILENT], [decision(VALID)]);
  assert.deepEqual(rowOf(proven), ["withheld", decision(VALID)]);
  assert.deepEqual(rowOf(proven, ["uy-dna", "UY-SILENT"]), ["withheld", decision(VALID)]);
});

for (const { file, bundle, reasons, tags, effective_ms, known_ms } of withholding.released) {
  test(`a release frees an operator from every tag but the asked one: ${reasons}`, async () => {
    const { rows } = await verifyList(fileOf({ file }), trust);
    const proven = verify(fileOf({ file: bundle }), trust);
    const asked = { party: "br-rfb", effectiveMs: BigInt(effective_ms), knownMs: BigInt(known_ms) };
    const found = tags.map((tag: string) => benefits(proven, { ...asked, tag })[0]?.reason);
    assert.deepEqual([rows.map((it) => it.reason), found], [reasons, reasons]);
  });
}

for (const { name, bundle, reason } of withholding.joined) {
  test(`a marked operator is eligible only with every listing: ${name}`, () => {
    const [found] = benefits(verify(fileOf({ file: bundle }), trust), { party: "br-rfb" });
    assert.deepEqual([found?.results.at(-1)?.reason ?? null, found?.complete], [reason, reason !== null]);
  });
}
