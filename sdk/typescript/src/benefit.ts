/** Eligibility for the benefits of an arrangement, decided from a verified proof. */
import {
  type Authorization,
  DAY_MS,
  decidingWithholding,
  isExempted,
  type Standing,
  type Terms,
  type Withholding,
} from "./aeo.js";
import type { Alias, Arrangement } from "./arrangement.js";
import type { Proven } from "./bundle.js";
import { hasLeft } from "./former.js";
import type { ProvenListing } from "./listing.js";

/** The possible reasons for a decision. The later a reason appears, the closer the operator is to being eligible. */
export const REASONS = [
  "unknown-mra",
  "member-not-party",
  "partner-not-party",
  "mra-not-accepted",
  "mra-not-yet-in-force",
  "mra-ended",
  "type-not-recognized",
  "role-not-recognized",
  "unknown-operator",
  "annulled",
  "revoked",
  "withdrawn",
  "expired",
  "not-yet-valid",
  "type-not-held",
  "role-not-held",
  "no-consent",
  "suspended",
  "withheld",
  "due",
] as const;

/** "due" means eligible; every other reason says why the operator is not. */
export type BenefitReason = (typeof REASONS)[number];

/** A query about eligibility. An absent field matches any value. */
export interface BenefitQuestion {
  /** Id of the arrangement. */
  mra?: string;
  /** Lookup tag of the operator's identifier, in hex. */
  tag?: string;
  /** The member that would grant the benefit. */
  party?: string;
  /** The member that authorized the operator. */
  issuer?: string;
  type?: Terms["types"][number];
  role?: Terms["roles"][number];
  /** The time that the query is about. Default: `knownMs`. */
  effectiveMs?: bigint;
  /** Only data recorded by this time counts. Default: the time of the proof. */
  knownMs?: bigint;
}

/**
 * Whether one authorization is eligible for one party's benefits. Every combination of `types` and `roles` is eligible.
 */
export interface Eligibility extends Pick<Terms, "types" | "roles"> {
  party: string;
  issuer: string;
  /** Null if the identifier leads to no authorization of this issuer. */
  number: string | null;
  reason: BenefitReason;
  sinceMs: bigint | null;
}

/** The decision about one identifier under one arrangement. */
export interface Benefit {
  mra: string;
  tag: string;
  /** The reason of the result that comes closest to eligibility. */
  reason: BenefitReason;
  /** Whether the proof contains all data for the decision. If not, an omitted authorization might be eligible. */
  complete: boolean;
  results: Eligibility[];
}

type ResolvedQuery = BenefitQuestion & { effectiveMs: bigint; knownMs: bigint } & Pick<Proven, "removals">;
type Times = Pick<ResolvedQuery, "effectiveMs" | "knownMs">;
type Inputs = ReturnType<typeof indexByLookupTag>;
type PartyAndIssuer = [party: string, issuer: string];
type Outcome = [reason: BenefitReason, sinceMs: bigint | null];

const latest = (...times: bigint[]): bigint => times.reduce((a, b) => (a > b ? a : b));
const earliest = (...times: bigint[]): bigint => times.reduce((a, b) => (a < b ? a : b));
const unique = <T>(items: T[]): T[] => [...new Set(items)];
const specifiedOrAll = <T>(query: T | undefined, all: T[]): T[] => (query === undefined ? all : [query]);
const closestToEligible = <T extends { reason: BenefitReason }>(items: T[]): T | undefined =>
  [...items].sort((a, b) => REASONS.indexOf(b.reason) - REASONS.indexOf(a.reason))[0];

/**
 * Decides eligibility for each arrangement and identifier in a proof that matches `question`. Returns an
 * empty list if none matches. Results that depend on an unproven membership are omitted.
 */
export function benefits({ claims, timeMs, removals }: Proven, question: BenefitQuestion = {}): Benefit[] {
  const knownMs = question.knownMs ?? timeMs;
  const query = { ...question, removals, knownMs, effectiveMs: question.effectiveMs ?? knownMs };
  const listings = claims.filter((it) => it.kind === "listing");
  const inputs = indexByLookupTag(listings);
  const { histories, aliases } = inputs;
  const isLinkedToWithheld = listings.some((it) => it.authorizations?.joined);
  if (query.tag !== undefined && !histories.has(query.tag)) return [];
  const tags = specifiedOrAll(query.tag, [...(aliases.size > 0 ? aliases : histories).keys()]);
  return listings.flatMap(({ arrangement }) => {
    if (!arrangement || (query.mra ?? arrangement.id) !== arrangement.id) return [];
    const { id, found: mra } = arrangement;
    return tags.map((tag): Benefit => {
      if (!mra || acceptedMs(mra, mra.proposedBy, query) === undefined) {
        return { mra: id, tag, reason: "unknown-mra", complete: true, results: [] };
      }
      const declaredAliases = aliases.get(tag) ?? [];
      const aliasTargets = declaredAliases
        .filter((it) => mra.parties.includes(it.member))
        .map((it) => it.operator);
      const hasAllListings = aliases.has(tag) && [tag, ...aliasTargets].every((it) => histories.has(it));
      // If an alias links to an operator whose benefits are withheld, an incomplete proof cannot show eligibility: an
      // omitted listing might contain the withholding.
      const mayBeEligible = hasAllListings || !isLinkedToWithheld;
      const candidates = decide(mra, query, inputs, tag).filter(
        (it) => it.reason !== "due" || mayBeEligible,
      );
      const unprovenParties = mra.parties.filter((it) => removals.get(it) === "unproven");
      // Keep a result if the membership of party and issuer is proven. Also keep it if the arrangement is not in force
      // between them (the reasons up to "mra-ended"), because their membership then makes no difference.
      const results = candidates.filter(
        (it) =>
          REASONS.indexOf(it.reason) <= REASONS.indexOf("mra-ended") ||
          (!unprovenParties.includes(it.party) && !unprovenParties.includes(it.issuer)),
      );
      const complete = hasAllListings && results.length === candidates.length;
      return {
        mra: id,
        tag,
        reason: closestToEligible(results)?.reason ?? "unknown-operator",
        complete,
        results,
      };
    });
  });
}

/**
 * Indexes listings by lookup tag. A listing is used only if it covers one whole tag: all histories and withholdings of
 * an operator, or all aliases of an identifier. A listing of only one issuer's authorizations is ignored.
 */
export function indexByLookupTag(listings: ProvenListing[]): {
  histories: Map<string, Authorization[]>;
  aliases: Map<string, Alias[]>;
  withholdings: Map<string, Withholding[]>;
} {
  const histories = new Map<string, Authorization[]>();
  const aliases = new Map<string, Alias[]>();
  const withholdings = new Map<string, Withholding[]>();
  for (const { authorizations: listed, aliases: declaredAliases } of listings) {
    if (listed?.operator && listed.member === null) {
      histories.set(listed.operator, listed.found);
      withholdings.set(listed.operator, listed.withholdings ?? []);
    }
    if (declaredAliases) aliases.set(declaredAliases.tag, declaredAliases.found);
  }
  return { histories, aliases, withholdings };
}

/**
 * Returns the authorizations that a lookup tag resolves to, directly or through the aliases that apply to
 * `party`. If `party` is null, the aliases of any member apply.
 */
function resolveTag(
  { histories, aliases }: Inputs,
  tag: string,
  party: string | null,
  { effectiveMs, knownMs }: Times,
): Authorization[] {
  const declaredAliases = aliases.get(tag) ?? [];
  return unique([tag, ...declaredAliases.map((it) => it.operator)])
    .sort()
    .flatMap((it) => histories.get(it) ?? [])
    .filter(
      (it) =>
        it.operator === tag || declaredAliases.some((alias) => aliasResolvesTo(alias, party, it, knownMs)),
    )
    .filter((it) => it.standing(effectiveMs, knownMs));
}

/**
 * Returns the withholding decisions that apply to an authorization: one list per lookup tag, sorted by tag.
 *
 * `resolved` are the authorizations that the queried `tags` resolve to. Decisions on their holders are included, so
 * that an operator cannot avoid a withholding through an alias. Those decisions are left out if a supervisor has
 * exempted the holder of `authorization` (see `isExempted`).
 */
export function withholdingLogsFor(
  { withholdings }: Inputs,
  authorization: Authorization,
  { party, knownMs, tags }: { party: string; knownMs: bigint; tags: string[] },
  resolved: Authorization[],
): Withholding[][] {
  const linkedTags = isExempted(authorization, party, knownMs) ? [] : resolved.map((it) => it.operator);
  return unique([...tags, ...linkedTags])
    .sort()
    .map((it) => withholdings.get(it) ?? []);
}

/** Returns the withholding decisions that apply to an authorization in a query about one benefit. */
export function withholdingLogsForBenefit(
  inputs: Inputs,
  authorization: Authorization,
  { tag, party }: { tag: string; party: string },
  times: Times,
): Withholding[][] {
  const issued = resolveTag(inputs, tag, party, times).filter((it) => it.member === authorization.member);
  return withholdingLogsFor(inputs, authorization, { party, knownMs: times.knownMs, tags: [tag] }, issued);
}

/** Whether an alias resolves to the `target` authorization for `party`. A null `party` means any member. */
export function aliasResolvesTo(
  alias: Alias,
  party: string | null,
  target: Authorization,
  knownMs: bigint,
): boolean {
  const period = alias.periods.find(
    (it) => it.fromMs <= knownMs && (it.untilMs === null || knownMs < it.untilMs),
  );
  if (!period || alias.operator !== target.operator) return false;
  // An alias in the mode "receiver" applies only to lookups by the member that declared it. In any other mode, it
  // applies to the lookups of every party, but leads only to authorizations that the declaring member issued.
  return alias.member === (period.mode === "receiver" ? (party ?? alias.member) : target.member);
}

/** Returns the time at which a member accepted the arrangement; undefined if it had not by `knownMs`. */
export function acceptedMs(
  mra: Arrangement,
  member: string,
  { knownMs }: ResolvedQuery,
): bigint | undefined {
  return mra.acceptances.find((it) => it.member === member && it.acceptedMs <= knownMs)?.acceptedMs;
}

function decide(mra: Arrangement, query: ResolvedQuery, inputs: Inputs, tag: string): Eligibility[] {
  const resolvedIssuers = unique(resolveTag(inputs, tag, null, query).map((it) => it.member)).sort();
  const issuers = specifiedOrAll(query.issuer, resolvedIssuers.length > 0 ? resolvedIssuers : mra.parties);
  const namesBothMembers = query.party !== undefined && query.issuer !== undefined;
  return specifiedOrAll(query.party, mra.parties).flatMap((party) =>
    issuers
      .filter((issuer) => namesBothMembers || issuer !== party)
      .flatMap((issuer) => {
        const issued = resolveTag(inputs, tag, party, query).filter((it) => it.member === issuer);
        return (issued.length > 0 ? issued : [null]).flatMap((it) => {
          const withholdingLogs = it ? withholdingLogsForBenefit(inputs, it, { tag, party }, query) : [];
          return evaluate(mra, [party, issuer], it, query, withholdingLogs) ?? [];
        });
      }),
  );
}

/** Decides whether an issuer's authorization, or the lack of one, gives benefits at a party under one arrangement. */
export function evaluate(
  mra: Arrangement,
  pair: PartyAndIssuer,
  authorization: Authorization | null,
  query: ResolvedQuery,
  withholdingLogs: Withholding[][],
  status = authorization?.standing(query.effectiveMs, query.knownMs) ?? null,
): Eligibility | undefined {
  const { types, roles } = status?.terms ?? mra;
  const startOrRefusal = arrangementStart(mra, pair, query);
  const decision = authorization
    ? decidingWithholding(authorization, pair[0], query, withholdingLogs)
    : undefined;
  const answers = specifiedOrAll(query.type, types).flatMap((type) =>
    specifiedOrAll(query.role, roles).map((role) => {
      const outcome =
        typeof startOrRefusal === "bigint"
          ? checkTerms(mra, startOrRefusal, status, type, role)
          : startOrRefusal;
      const [reason, sinceMs] = afterWithholding(outcome, decision);
      return { reason, sinceMs, type, role };
    }),
  );
  const best = closestToEligible(answers);
  const eligibleAnswers = answers.filter((it) => it.reason === "due");
  return (
    best && {
      party: pair[0],
      issuer: pair[1],
      number: authorization?.number ?? null,
      reason: best.reason,
      sinceMs: sinceFor(query, best, status),
      types: unique(eligibleAnswers.map((it) => it.type)),
      roles: unique(eligibleAnswers.map((it) => it.role)),
    }
  );
}

/**
 * Returns the time since which a result has applied.
 *
 * If the query omits the type or role, the value is taken from the authorization's terms. If the arrangement does not
 * recognize that value, the refusal starts no earlier than those terms, because the operator might have been eligible
 * under earlier terms.
 */
function sinceFor(
  query: ResolvedQuery,
  { reason, sinceMs }: Pick<Eligibility, "reason" | "sinceMs">,
  status: Standing | null,
): bigint | null {
  const dependsOnTerms =
    (reason === "type-not-recognized" && query.type === undefined) ||
    (reason === "role-not-recognized" && query.role === undefined);
  if (!dependsOnTerms || status === null) return sinceMs;
  return status.termsMs <= query.effectiveMs ? latest(sinceMs ?? 0n, status.termsMs) : null;
}

/** Applies the party's withholding decision to an outcome. Only an eligible outcome is affected. */
function afterWithholding([reason, sinceMs]: Outcome, decision: Withholding | undefined): Outcome {
  if (reason !== "due" || !decision) return [reason, sinceMs];
  const { action, effectiveMs } = decision;
  return action === "withhold" ? ["withheld", effectiveMs] : ["due", latest(sinceMs ?? 0n, effectiveMs)];
}

/** Returns the start time of the arrangement between two members, or the reason why it is not in force. */
function arrangementStart(mra: Arrangement, pair: PartyAndIssuer, query: ResolvedQuery): bigint | Outcome {
  if (!mra.parties.includes(pair[0])) return ["member-not-party", null];
  if (!mra.parties.includes(pair[1])) return ["partner-not-party", null];
  const accepted = pair.flatMap((it) => acceptedMs(mra, it, query) ?? []);
  if (accepted.length < 2) return ["mra-not-accepted", null];
  const activation = mra.activations.find(({ a, b }) => pair.includes(a) && pair.includes(b));
  const startMs = BigInt(activation?.from ?? mra.validFrom) * DAY_MS;
  if (query.effectiveMs < startMs) return ["mra-not-yet-in-force", null];
  const departureTimes = mra.departures
    .filter((it) => pair.includes(it.member) && it.recordedMs <= query.knownMs)
    .map((it) => it.effectiveMs);
  const ends =
    mra.validUntil === null ? departureTimes : [...departureTimes, BigInt(mra.validUntil + 1) * DAY_MS];
  const removalTimes = pair
    .map((it) => query.removals.get(it))
    .filter((it) => hasLeft(it, query.effectiveMs, query.knownMs));
  if (ends.some((it) => it <= query.effectiveMs)) return ["mra-ended", earliest(...ends, ...removalTimes)];
  // If one member left before the other accepted, the two were never bound at the same time.
  if (departureTimes.some((it) => it <= latest(...accepted))) return ["mra-not-accepted", null];
  return removalTimes.length > 0 ? ["mra-ended", earliest(...removalTimes)] : startMs;
}

function checkTerms(
  mra: Arrangement,
  startMs: bigint,
  status: Standing | null,
  type: Terms["types"][number],
  role: Terms["roles"][number],
): Outcome {
  if (!mra.types.includes(type)) return ["type-not-recognized", startMs];
  if (!mra.roles.includes(role)) return ["role-not-recognized", startMs];
  if (status === null) return ["unknown-operator", null];
  const { standing, sinceMs, terms, termsMs } = status;
  // This result never reaches a caller: a member's removal ends the arrangement first, and `benefits` omits
  // the results of unproven issuers.
  if (standing === "issuer-left" || standing === "issuer-unproven") return ["unknown-operator", null];
  if (standing === "not-yet-valid") return [standing, null];
  if (standing !== "valid" && standing !== "suspended") return [standing, sinceMs];
  if (!terms.types.includes(type)) return ["type-not-held", termsMs];
  if (!terms.roles.includes(role)) return ["role-not-held", termsMs];
  if (mra.needsConsent && !terms.consent) return ["no-consent", termsMs];
  return standing === "suspended" ? [standing, sinceMs] : ["due", latest(startMs, sinceMs, termsMs)];
}
