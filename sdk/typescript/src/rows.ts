/**
 * Decides the result of each row in the proof of a list check. The proof consists of parts, each with some rows and the
 * bundle that proves them.
 */
import {
  type Authorization,
  decidingWithholding,
  type Standing,
  type Terms,
  type Withholding,
} from "./aeo.js";
import { arrangements } from "./arrangement.js";
import {
  acceptedMs,
  type BenefitReason,
  type Eligibility,
  evaluate,
  withholdingLogsFor,
  indexByLookupTag,
  aliasResolvesTo,
  REASONS,
} from "./benefit.js";
import type { Proven } from "./bundle.js";
import { compare, equal, utf8 } from "./bytes.js";
import {
  type Coverage,
  distinctSorted,
  isBranch,
  type Lost,
  type Recorded,
  reducedForBranch,
  suspendedOrRevoked,
} from "./coverage.js";
import { type Holder, holderOf, type Identifier, matchesDisclosed } from "./details.js";
import { matchesNumber, matchesIdentifier } from "./spelling.js";
import { stateKey } from "./state.js";

/** The query parameters with which a list was checked. No member signed these values. */
export interface ListQuestion {
  /** The member that would grant the benefits. */
  party: string;
  effectiveMs: bigint;
  knownMs: bigint;
  /** The required type and role. Null matches any value. */
  type: Terms["types"][number] | null;
  role: Terms["roles"][number] | null;
}

/** A row as the file claims it, before its result is decided. `ProvenRow` explains `entry` and `match`. */
export interface Row {
  entry: string;
  match: string;
  /** The lookup tags to which the node matched the entry, each with its identifier if the file has it. */
  subjects: { tag: string; identifier: Identifier | null }[];
  /** If set, restricts the row to this one authorization. */
  only: [issuer: string, number: string] | null;
}

/** "due" means eligible. "not-identified" and "unproven" mean neither eligible nor ineligible. */
export type RowReason =
  | BenefitReason
  | "not-identified"
  | "unproven"
  | "no-authorization"
  | "own-authorization"
  | "no-arrangement";

export interface ProvenRow {
  /** The officer's text. No member signed it: only `tie` connects it with the result. */
  entry: string;
  /** The node's claim about how the entry matched. It is not proven. */
  match: string;
  /** Whether the file proves the row's result, which can be "eligible" or "ineligible". */
  proven: boolean;
  reason: RowReason;
  /**
   * The authorization that decides the result. Its status takes into account whether the issuer has left the network.
   */
  authorization: { issuer: string; number: string; standing: Standing["standing"] } | null;
  /** The holder of `authorization`; null unless the file has the issuer's details. */
  holder: Holder | null;
  /** The kind of evidence that links the entry to `authorization`; null if the file has none. */
  tie: "number" | "lookup-key" | "published" | "issuer-record" | null;
  /**
   * The identifiers for which the result is proven. Without the lookup key, these can only be published or
   * disclosed identifiers.
   */
  identifiers: Identifier[];
  /** The party's decision, if the reason is "withheld". */
  withheld?: Withholding;
  /** If the reason is "due": the types and roles for which the row is eligible. */
  covers?: Coverage[];
  /** If the reason is "due": the operator's other authorizations that are suspended or revoked. */
  suspendedOrRevoked?: Lost[];
}

export const ROW_OUTCOMES = ["eligible", "untied", "ineligible", "unproven"] as const;

/**
 * Classifies a row. "untied" means that the authorization is eligible, but nothing proves that the entry refers to it.
 */
export function rowOutcome({ proven, reason, tie }: ProvenRow): (typeof ROW_OUTCOMES)[number] {
  if (!proven) return "unproven";
  if (reason !== "due") return "ineligible";
  return tie ? "eligible" : "untied";
}

interface Candidate extends Recorded {
  /** The result under each arrangement with the issuer. */
  results: Eligibility[];
  reason: RowReason;
}

/** Returns a reason's index in `REASONS`, where higher is closer to eligibility; -1 if it is not listed. */
const rank = (reason: RowReason): number => REASONS.indexOf(reason as BenefitReason);

/** Orders candidates so that the one closest to eligibility comes last. */
function compareCandidates(a: Candidate, b: Candidate): number {
  const sortKeys = ({ reason, status }: Candidate): number[] => [
    // `REASONS` lists first the reasons about the arrangement, then "unknown-operator", then the reasons about the
    // authorization itself. The first key compares the reasons of that last group, and treats all other reasons as
    // equal and lower. The second key prefers a valid authorization.
    rank(reason) > rank("unknown-operator") ? rank(reason) : -1,
    Number(status.standing === "valid"),
    rank(reason),
    status.validFrom,
  ];
  const keysOfB = sortKeys(b);
  return (
    sortKeys(a)
      .map((key, index) => key - (keysOfB[index] as number))
      .find((it) => it !== 0) ??
    (compare(utf8(a.authorization.member), utf8(b.authorization.member)) ||
      compare(utf8(a.authorization.number), utf8(b.authorization.number)))
  );
}

/**
 * Returns the function that decides the rows of one part.
 *
 * @param aeo the numeric id of the `aeo` contract, if the trust file has it
 * @param hasLookupKey whether the subjects' identifiers were checked with the lookup key
 */
export function rowDecider(
  { claims, removals, signers, holders }: Proven,
  { party, effectiveMs, knownMs, type, role }: ListQuestion,
  aeo: number | undefined,
  hasLookupKey: boolean,
): (row: Row) => ProvenRow {
  const listings = claims.filter((it) => it.kind === "listing");
  const inputs = indexByLookupTag(listings);
  const { histories, aliases } = inputs;
  // The key component "m" is the prefix of all arrangements.
  const prefix = aeo === undefined ? null : stateKey(aeo, "m");
  const arrangementListing = listings.find((it) => prefix && equal(it.prefix, prefix));
  const partyArrangements = arrangements(arrangementListing?.records ?? []).filter((it) =>
    it.parties.includes(party),
  );
  // The party's removal would end its arrangements. Its membership is unproven if it is not in the signer set, and no
  // listing shows whether it was removed.
  const isPartyUnproven =
    partyArrangements.length > 0 &&
    !signers.signers.some((it) => it.member === party) &&
    !listings.some((it) => it.formerMember?.member === party);
  const query = { effectiveMs, knownMs, removals, ...(type && { type }), ...(role && { role }) };
  const knownArrangements = partyArrangements.filter(
    (it) => acceptedMs(it, it.proposedBy, query) !== undefined,
  );

  /**
   * Returns the authorizations that a lookup tag resolves to for the party; null if the bundle lacks a
   * required listing.
   */
  function resolveTag(tag: string): Authorization[] | null {
    const declaredAliases = aliases.get(tag);
    const direct = histories.get(tag);
    if (!declaredAliases || !direct || declaredAliases.some((it) => !histories.has(it.operator)))
      return null;
    return direct.concat(
      declaredAliases.flatMap((alias) =>
        (histories.get(alias.operator) ?? []).filter((it) => aliasResolvesTo(alias, party, it, knownMs)),
      ),
    );
  }

  function candidateOf(recorded: Recorded, withholdingLogs: Withholding[][]): Candidate {
    const { authorization, status } = recorded;
    if (authorization.member === party) return { ...recorded, results: [], reason: "own-authorization" };
    const results = knownArrangements
      .filter((mra) => mra.parties.includes(authorization.member))
      .flatMap(
        (mra) =>
          evaluate(mra, [party, authorization.member], authorization, query, withholdingLogs, status) ?? [],
      );
    const reason = results
      .map((it): RowReason => it.reason)
      .reduce((best, it) => (rank(it) > rank(best) ? it : best), "no-arrangement");
    return { ...recorded, results, reason };
  }

  const recordedFor = (subjects: Row["subjects"]): Recorded[] =>
    subjects
      .flatMap((it) => resolveTag(it.tag) ?? [])
      .flatMap((authorization) => {
        const status = authorization.standing(effectiveMs, knownMs);
        return status ? [{ authorization, status }] : [];
      });

  return (row) => {
    const { entry, match, subjects, only } = row;
    const emptyResult = { entry, match, authorization: null, holder: null, tie: null, identifiers: [] };
    if (subjects.length === 0) return { ...emptyResult, proven: false, reason: "not-identified" };
    const resolvedBySubject = subjects.map((it) => resolveTag(it.tag));
    // Beside a branch, any other subject is the branch's head office.
    const branches = subjects.filter((it) => isBranch(it.identifier));
    const ownSubjects = branches.length > 0 ? branches : subjects;
    const headSubjects = subjects.filter((it) => !ownSubjects.includes(it));
    const own = recordedFor(ownSubjects);
    const head = recordedFor(headSubjects);
    const counts = ({ authorization: it }: Recorded): boolean =>
      !only || (it.member === only[0] && it.number === only[1]);
    const recorded = [...own, ...reducedForBranch(head, own)].filter(counts);
    const isOwn = (authorization: Authorization): boolean =>
      own.some((it) => it.authorization === authorization);
    function withholdingLogs(authorization: Authorization): Withholding[][] {
      const tags = (isOwn(authorization) ? ownSubjects : headSubjects).map((it) => it.tag);
      const found = (isOwn(authorization) ? own : head).filter(counts).map((it) => it.authorization);
      return withholdingLogsFor(inputs, authorization, { party, knownMs, tags }, found);
    }
    const candidates = recorded.map((it) => candidateOf(it, withholdingLogs(it.authorization)));
    const isIssuerUnproven = candidates.some((it) => it.authorization.issuerLeft === "unproven");
    if (!arrangementListing || resolvedBySubject.includes(null) || isIssuerUnproven || isPartyUnproven) {
      return { ...emptyResult, proven: false, reason: "unproven" };
    }
    const bestCandidate = candidates.sort(compareCandidates).at(-1);
    const decidingSubjects = !bestCandidate
      ? subjects
      : isOwn(bestCandidate.authorization)
        ? ownSubjects
        : headSubjects;
    const verifiedIdentifiers = hasLookupKey &&
      !only && { identifiers: decidingSubjects.map((it) => it.identifier).filter((it) => it !== null) };
    if (!bestCandidate)
      return { ...emptyResult, proven: true, reason: "no-authorization", ...verifiedIdentifiers };
    const { authorization, status, reason } = bestCandidate;
    const authorizationSummary = {
      issuer: authorization.member,
      number: authorization.number,
      standing: status.standing,
    };
    const holder = holderOf(holders, authorization);
    const evidence = tieOf({ ...row, subjects: decidingSubjects }, bestCandidate, holder, hasLookupKey);
    const fallbackIdentifiers = evidence.identifiers.length === 0 && verifiedIdentifiers;
    const withheld =
      reason === "withheld" &&
      decidingWithholding(authorization, party, query, withholdingLogs(authorization));
    const result = {
      entry,
      match,
      proven: true,
      reason,
      authorization: authorizationSummary,
      holder,
      ...evidence,
      ...fallbackIdentifiers,
    };
    if (reason === "due") {
      const covers = candidates.flatMap(({ authorization: { member: issuer, number }, results }) =>
        results
          .filter((it) => it.reason === "due")
          .map(({ types, roles }) => ({ issuer, number, types, roles })),
      );
      return {
        ...result,
        covers: distinctSorted(covers),
        suspendedOrRevoked: suspendedOrRevoked([...own, ...head]),
      };
    }
    return withheld ? { ...result, withheld } : result;
  };
}

/** Returns the kind of evidence that links a row's entry to the authorization, with the identifier that matched. */
function tieOf(
  { entry, subjects, only }: Row,
  { authorization, status }: Candidate,
  holder: Holder | null,
  hasLookupKey: boolean,
): Pick<ProvenRow, "tie" | "identifiers"> {
  if (only) return { tie: matchesNumber(entry, only[1]) ? "number" : null, identifiers: [] };
  const matchingSubjects = subjects.flatMap(({ tag, identifier }) =>
    identifier && matchesIdentifier(entry, ...identifier) ? [{ tag, identifier }] : [],
  );
  if (hasLookupKey && matchingSubjects.length === subjects.length)
    return { tie: "lookup-key", identifiers: [] };
  const [scheme, value] = status.terms.identifier ?? [];
  const published = matchingSubjects.find(
    ({ tag, identifier }) =>
      tag === authorization.operator && identifier[0] === scheme && identifier[1] === value,
  );
  if (published) return { tie: "published", identifiers: [published.identifier] };
  const disclosed = holder?.identifiers.find((it) => matchesDisclosed(entry, it));
  return disclosed ? { tie: "issuer-record", identifiers: [disclosed] } : { tie: null, identifiers: [] };
}
