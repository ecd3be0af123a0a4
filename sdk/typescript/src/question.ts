/** The question that a proof stores, and its answer. */
import { type Authorization, DAY_MS, type Standing, SUPPLY_CHAIN_ROLES, type Terms, TYPES } from "./aeo.js";
import { type BenefitReason, benefits, indexByLookupTag, aliasResolvesTo } from "./benefit.js";
import type { Proven } from "./bundle.js";
import { compare, toHex, utf8 } from "./bytes.js";
import type { CborReader } from "./cbor.js";
import { type Holder, holderOf, type Identifier, matchesDisclosed } from "./details.js";
import { documentAt, type DocumentStanding, documentStanding } from "./issued.js";
import type { ProvenListing } from "./listing.js";
import { parseKey } from "./state.js";
import { type TableVersion, versionInForce } from "./tables.js";

/** The last millisecond of the year 9999. */
export const LATEST_MS = 253_402_300_799_999n;

/** The operator identifier that the officer entered, and its lookup tag in hex. */
interface OperatorIdentity {
  tag: string;
  identifier: Identifier;
}

export type Subject =
  | ({ kind: "operator"; party: string } & OperatorIdentity)
  | { kind: "authorization"; issuer: string; number: string }
  | ({
      kind: "benefit";
      party: string;
      issuer: string;
      mra: string;
      type: Terms["types"][number];
      role: Terms["roles"][number];
    } & OperatorIdentity)
  | { kind: "document"; digest: string }
  | { kind: "table"; owner: string; name: string };

/** The officer's query, as the proof stores it. No member signed it. */
export interface Question {
  effectiveMs: bigint;
  knownMs: bigint;
  subject: Subject;
}

export interface Answer {
  result:
    | Standing["standing"]
    | BenefitReason
    | DocumentStanding
    | "no-authorization"
    | "no-document"
    | "in-force"
    | "no-version"
    | "unproven";
  /** Null if the proof shows neither yes nor no. */
  yes: boolean | null;
  /** The authorization that decides the answer. */
  authorization: Authorization | null;
  holder: Holder | null;
  /** The kind of evidence that links the query's subject to `authorization`; null if the file has none. */
  tie: "number" | "lookup-key" | "published" | "issuer-record" | null;
  /** The version of a table that is in force. */
  version: TableVersion | null;
}

type PartialAnswer = Pick<Answer, "result"> & {
  authorization?: Authorization | undefined;
  version?: TableVersion;
};

export function readQuestion(reader: CborReader): Question {
  function readOperator(): OperatorIdentity {
    reader.array(2);
    const tag = toHex(reader.bytes(32));
    reader.array(2);
    return { tag, identifier: [reader.text(), reader.text()] };
  }
  const readBenefit = (): Subject => ({
    kind: "benefit",
    ...readOperator(),
    party: reader.text(),
    issuer: reader.text(),
    mra: reader.text(),
    type: reader.oneOf(TYPES),
    role: reader.oneOf(SUPPLY_CHAIN_ROLES),
  });
  reader.array(2);
  reader.array(2);
  return {
    effectiveMs: reader.u64(LATEST_MS),
    knownMs: reader.u64(),
    subject: reader.variant<Subject>(
      [2, () => ({ kind: "operator", ...readOperator(), party: reader.text() })],
      [2, () => ({ kind: "authorization", issuer: reader.text(), number: reader.text() })],
      [6, readBenefit],
      [1, () => ({ kind: "document", digest: toHex(reader.bytes(32)) })],
      // For a common table, the query has the owner "common", as in the API. Convert it to the empty string, which the
      // state uses.
      [2, () => ({ kind: "table", owner: reader.text().replace(/^common$/, ""), name: reader.text() })],
    ),
  };
}

/**
 * Answers a question from a verified proof. The question need not be the one that the proof stores.
 *
 * @param hasKey whether the question's tag was checked with the lookup key
 */
export function answerOf(proven: Proven, question: Question, hasKey = false): Answer {
  const { result, authorization = null, version = null } = evaluateQuestion(proven, question);
  const isUnproven = result === "unproven" || result === "issuer-unproven";
  const holder = authorization && holderOf(proven.holders, authorization);
  return {
    result,
    yes: isUnproven ? null : ["valid", "due", "in-force"].includes(result),
    authorization,
    holder,
    tie: authorization && tieOf(question, authorization, holder, hasKey),
    version,
  };
}

/** All authorizations that a proof lists. */
export function authorizationsOf({ claims }: Proven): Authorization[] {
  return claims.flatMap((it) => (it.kind === "listing" && it.authorizations?.found) || []);
}

function evaluateQuestion(proven: Proven, question: Question): PartialAnswer {
  const { subject, effectiveMs, knownMs } = question;
  const listings = proven.claims.filter((it) => it.kind === "listing");
  const findByNumber = (issuer: string, number: string | null | undefined): Authorization | undefined =>
    authorizationsOf(proven).find((it) => it.member === issuer && it.number === number);
  switch (subject.kind) {
    case "operator": {
      const { histories, aliases } = indexByLookupTag(listings);
      const aliased = (aliases.get(subject.tag) ?? []).flatMap((alias) =>
        (histories.get(alias.operator) ?? []).filter((it) =>
          aliasResolvesTo(alias, subject.party, it, knownMs),
        ),
      );
      const direct = histories.get(subject.tag);
      return direct ? bestAuthorization([...direct, ...aliased], question) : { result: "unproven" };
    }
    case "authorization": {
      const authorization = findByNumber(subject.issuer, subject.number);
      return authorization ? bestAuthorization([authorization], question) : { result: "unproven" };
    }
    case "benefit": {
      const [decision] = benefits(proven, { ...subject, effectiveMs, knownMs });
      if (!decision || !(decision.complete || decision.reason === "due")) return { result: "unproven" };
      const best = decision.results.filter((it) => it.reason === decision.reason).at(-1);
      return { result: decision.reason, authorization: findByNumber(subject.issuer, best?.number) };
    }
    case "document": {
      const listing = listings.find((it) => it.documents?.digest === subject.digest && isHistory(it));
      if (!listing) return { result: "unproven" };
      const document = documentAt(listing.records[0]?.entries ?? [], effectiveMs, knownMs);
      return { result: document ? documentStanding(document, effectiveMs) : "no-document" };
    }
    case "table": {
      const tables = listings.map((it) => it.table);
      const table = tables.find((it) => it?.owner === subject.owner && it.name === subject.name);
      if (!table) return { result: "unproven" };
      const version = versionInForce(table, Number(effectiveMs / DAY_MS), knownMs);
      return version ? { result: "in-force", version } : { result: "no-version" };
    }
  }
}

/** Whether a listing holds a document's log of changes, whose state key starts with the component "h". */
function isHistory({ prefix }: ProvenListing): boolean {
  return new TextDecoder().decode(parseKey(prefix)?.components[0]) === "h";
}

/** Selects the authorization that decides the answer. Prefers a valid one, and then the latest start of validity. */
function bestAuthorization(all: Authorization[], { effectiveMs, knownMs }: Question): PartialAnswer {
  const candidates = all.flatMap((authorization) => {
    const status = authorization.standing(effectiveMs, knownMs);
    return status ? { authorization, ...status } : [];
  });
  // The preferred candidate sorts last.
  candidates.sort(
    (a, b) =>
      Number(a.standing === "valid") - Number(b.standing === "valid") ||
      a.validFrom - b.validFrom ||
      compare(utf8(a.authorization.member), utf8(b.authorization.member)) ||
      compare(utf8(a.authorization.number), utf8(b.authorization.number)),
  );
  const best = candidates.at(-1);
  return best
    ? { result: best.standing, authorization: best.authorization }
    : { result: "no-authorization" };
}

/** Returns the kind of evidence that links the query's subject to the authorization; null if there is none. */
function tieOf(
  question: Question,
  authorization: Authorization,
  holder: Holder | null,
  hasKey: boolean,
): Answer["tie"] {
  const { subject, effectiveMs, knownMs } = question;
  if (!("tag" in subject)) return "number";
  if (hasKey) return "lookup-key";
  const [scheme, value] = subject.identifier;
  const published = authorization.standing(effectiveMs, knownMs)?.terms.identifier;
  if (authorization.operator === subject.tag && published?.[0] === scheme && published[1] === value)
    return "published";
  const isDisclosed = holder?.identifiers.some((it) => it[0] === scheme && matchesDisclosed(value, it));
  return isDisclosed ? "issuer-record" : null;
}
