/** The `aeo` contract: an operator's recorded authorizations, and their status at any time. */
import { toHex } from "./bytes.js";
import { decode, type CborReader } from "./cbor.js";
import { hasLeft, type IssuerStanding, type Removal } from "./former.js";
import type { LogEntry, StateRecord } from "./listing.js";
import { Refused } from "./refused.js";
import { parseKey } from "./state.js";

export const DAY_MS = 86_400_000n;
/** The first key component of an authorization's history, and also of the `WITHHELD` and `JOINED` entries. */
const HISTORY = "h";
/**
 * The last key component of a party's withholdings: ["h", tag, party, "withheld"]. An authorization's history has a key
 * of the same shape, ["h", tag, issuer, number], so only the last component tells the two apart.
 */
const WITHHELD = "withheld";
/**
 * The last key component of a marker entry. The marker means that an alias links this operator to another operator
 * whose benefits are withheld.
 */
const JOINED = "joined";
export const TYPES = ["AEOC", "AEOS"] as const;
export const SUPPLY_CHAIN_ROLES = [
  "manufacturer",
  "importer",
  "exporter",
  "broker",
  "forwarder",
  "consolidator",
  "carrier",
  "rail-operator",
  "parcel-operator",
  "warehouse-keeper",
  "port-operator",
  "airport-operator",
  "terminal-operator",
  "bonded-premises",
  "industrial-park",
] as const;
const STATUSES = ["valid", "suspended", "revoked", "withdrawn", "annulled"] as const;
export const ACTIONS = ["certify", "amend", "suspend", "reinstate", "revoke", "withdraw", "annul"] as const;
const REASONS = [
  "holder-request",
  "criteria",
  "infringement",
  "criminal-procedure",
  "solvency",
  "security",
  "examination",
  "restructuring",
  "correction",
  "false-information",
] as const;

export type Status = (typeof STATUSES)[number];
export type Action = (typeof ACTIONS)[number];

/** The terms of an authorization, which the issuing member may amend. */
export interface Terms {
  /** AEOC: customs simplifications; AEOS: security and safety. */
  types: (typeof TYPES)[number][];
  roles: (typeof SUPPLY_CHAIN_ROLES)[number][];
  /** The last day of validity, in days since 1970-01-01; null if there is no end date. */
  validUntil: number | null;
  /** Whether the holder consents to benefits abroad. */
  consent: boolean;
  /** The operator's identifier; null unless the member publishes it. */
  identifier: [scheme: string, identifier: string] | null;
}

/** One entry of an authorization's history. */
export interface Transition {
  action: Action;
  effectiveMs: bigint;
  /** The time of the block that recorded it. */
  recordedMs: bigint;
  reason: (typeof REASONS)[number] | null;
  /** The member's own reference, such as the number of a case file or a decision. */
  reference: string;
  /** The transaction that recorded it. */
  transaction: string;
  /** The authorization's status and terms afterwards. */
  status: Status;
  terms: Terms;
  /**
   * The first day of the validity period with these terms, in days since 1970-01-01. Defaults to the first day of the
   * original grant.
   */
  validFrom?: number;
}

/** The status of an authorization, and the time since which it applies. */
export interface Standing {
  standing: Status | "not-yet-valid" | "expired" | IssuerStanding;
  sinceMs: bigint;
  terms: Terms;
  /** The time at which these terms took effect. */
  termsMs: bigint;
  /**
   * The first day of the period with these terms, in days since 1970-01-01. A renewal or a correction
   * changes it.
   */
  validFrom: number;
}

/**
 * A party's decision to withhold or restore an operator's benefits at that party's border. It does not
 * change the authorization's status, which only the issuer controls.
 */
export interface Withholding {
  /** Lookup tag of the operator's identifier, in hex. */
  operator: string;
  party: string;
  action: "withhold" | "lift";
  effectiveMs: bigint;
  recordedMs: bigint;
  reason: (typeof REASONS)[number];
  reference: string;
  /** The id of the control result that the party based its decision on, in hex. */
  result: string | null;
}

/**
 * The prefix of `reference` in automatic decisions. A withholding is automatically extended to linked operators, and
 * lifting it also lifts those extensions.
 */
const AUTOMATIC_PREFIX = "not-published/from/";

/**
 * Whether the party has exempted the authorization's holder from an automatically extended withholding. A supervisor
 * does this by lifting the extension manually. Only decisions recorded by `knownMs` count.
 */
export function isExempted(authorization: Authorization, party: string, knownMs: bigint): boolean {
  const log = (authorization.withholdings ?? []).filter(
    (it) => it.party === party && it.recordedMs <= knownMs,
  );
  return log.some((decision, index) => {
    const before = log[index - 1];
    const followsExtension = before?.action === "withhold" && before.reference.startsWith(AUTOMATIC_PREFIX);
    return (
      followsExtension && decision.action === "lift" && !decision.reference.startsWith(AUTOMATIC_PREFIX)
    );
  });
}

/**
 * Returns the party's decision that applies to an authorization. For each lookup tag, only the last decision that was
 * recorded by `knownMs` and effective by `effectiveMs` counts.
 *
 * The order of precedence is:
 *
 * 1. a withholding under the holder's own tag
 * 2. the first withholding in `withholdingLogs`
 * 3. the latest lifting
 *
 * @param withholdingLogs one list of decisions for each applicable lookup tag, sorted by tag
 */
export function decidingWithholding(
  authorization: Authorization,
  party: string,
  { effectiveMs, knownMs }: { effectiveMs: bigint; knownMs: bigint },
  withholdingLogs: Withholding[][],
): Withholding | undefined {
  const lastDecisions = [authorization.withholdings ?? [], ...withholdingLogs].map((log) =>
    log
      .filter((it) => it.party === party && it.recordedMs <= knownMs && it.effectiveMs <= effectiveMs)
      .at(-1),
  );
  const newestFirst = lastDecisions
    .filter((it) => it !== undefined)
    .sort((a, b) => Number(b.effectiveMs - a.effectiveMs));
  return lastDecisions.find((it) => it?.action === "withhold") ?? newestFirst[0];
}

export class Authorization {
  /** Set if the issuer has left the network, or if the proof does not show whether it has. */
  issuerLeft?: Removal;
  /** The decisions to withhold or restore the holder's benefits, if the same listing has any. */
  withholdings?: readonly Withholding[];

  constructor(
    /** Lookup tag of the operator's identifier, in hex. */
    readonly operator: string,
    /** The member that granted it. */
    readonly member: string,
    readonly number: string,
    /**
     * The first day as originally granted, in days since 1970-01-01. `standing` returns the first day after
     * renewals and corrections.
     */
    readonly validFrom: number,
    /** In the order of recording; never empty. */
    readonly history: readonly Transition[],
  ) {}

  /**
   * Returns the status at `effectiveMs`, according to the entries recorded by `knownMs`; null if there were
   * none. A bundle contains nothing that was recorded after its own time (`Proven.timeMs`).
   */
  standing(effectiveMs: bigint, knownMs: bigint): Standing | null {
    const result = this.#standingFromHistory(effectiveMs, knownMs);
    if (!result || !["valid", "not-yet-valid", "suspended"].includes(result.standing)) return result;
    if (this.issuerLeft === "unproven") return { ...result, standing: "issuer-unproven" };
    return hasLeft(this.issuerLeft, effectiveMs, knownMs)
      ? { ...result, standing: "issuer-left", sinceMs: this.issuerLeft }
      : result;
  }

  /** Returns the status from the history, without considering whether the issuer has left the network. */
  #standingFromHistory(effectiveMs: bigint, knownMs: bigint): Standing | null {
    const recordedEntries = this.history.filter(({ recordedMs }) => recordedMs <= knownMs);
    const grant = recordedEntries[0];
    if (grant === undefined) return null;
    const appliedNewestFirst = recordedEntries
      .filter((it) => it === grant || it.effectiveMs <= effectiveMs)
      .reverse();
    const statusChange = appliedNewestFirst.find(({ action }) => action !== "amend") ?? grant;
    const termsChange =
      appliedNewestFirst.find(({ action }) => action === "certify" || action === "amend") ?? grant;
    const { terms, effectiveMs: termsMs, validFrom = this.validFrom } = termsChange;
    const startMs = BigInt(validFrom) * DAY_MS;
    const endMs = terms.validUntil === null ? null : BigInt(terms.validUntil + 1) * DAY_MS;
    const result = (standing: Standing["standing"], sinceMs: bigint) => ({
      standing,
      sinceMs,
      terms,
      termsMs,
      validFrom,
    });

    if (statusChange.status !== "valid" && statusChange.status !== "suspended")
      return result(statusChange.status, statusChange.effectiveMs);
    if (endMs !== null && effectiveMs >= endMs) return result("expired", expiredSince(appliedNewestFirst));
    if (statusChange.status === "suspended") return result("suspended", statusChange.effectiveMs);
    const { recordedMs } = appliedNewestFirst[0] ?? grant;
    if (effectiveMs < startMs)
      return result("not-yet-valid", recordedMs < effectiveMs ? recordedMs : effectiveMs);
    return result(
      "valid",
      statusChange === grant || statusChange.effectiveMs < startMs ? startMs : statusChange.effectiveMs,
    );
  }
}

/**
 * Returns the time at which the authorization expired. An amended end date applies only from the
 * amendment's effective time.
 */
function expiredSince(newestFirst: Transition[]): bigint {
  // Start with a value that is later than any ledger time.
  let sinceMs = 2n ** 64n;
  for (const { action, effectiveMs, terms } of newestFirst) {
    const applies = action === "certify" || (action === "amend" && effectiveMs < sinceMs);
    if (!applies) continue;
    if (terms.validUntil === null) break;
    const endMs = BigInt(terms.validUntil + 1) * DAY_MS;
    if (action === "certify" || endMs > effectiveMs) return endMs < sinceMs ? endMs : sinceMs;
    // The amendment's end date had already passed when the amendment took effect. So the authorization was expired from
    // that moment, and the earlier terms decide whether it expired even before.
    sinceMs = effectiveMs;
  }
  return sinceMs;
}

/** All authorizations that match `operator`, `member` and `number`; a null field matches any value. */
export interface Authorizations {
  operator: string | null;
  member: string | null;
  number: string | null;
  found: Authorization[];
  /**
   * The decisions to withhold or restore benefits, if the listing has any. They are grouped by operator and party,
   * oldest first.
   */
  withholdings?: Withholding[];
  /** Set if an alias links a listed operator to an operator whose benefits are withheld. */
  joined?: true;
}

/**
 * Decodes the authorizations in a listing of the AEO contract, whose numeric id is `aeo`. Returns null if the
 * listing is of something else.
 */
export function authorizations(
  aeo: number,
  prefix: Uint8Array,
  records: StateRecord[],
): Authorizations | null {
  const key = parseKey(prefix);
  if (key?.contract !== aeo || key.components.length > 4) return null;
  const [kind, operator, member, number] = key.components;
  if (kind && text(kind) !== HISTORY) return null;
  const found = records.flatMap((record) => readAuthorization(record) ?? []);
  const withholdings = records.flatMap(readWithholdings);
  for (const authorization of found) {
    const operatorDecisions = withholdings.filter((it) => it.operator === authorization.operator);
    if (operatorDecisions.length > 0) authorization.withholdings = operatorDecisions;
  }
  return {
    operator: operator ? toHex(operator) : null,
    member: member ? text(member) : null,
    number: number ? text(number) : null,
    found,
    ...(withholdings.length > 0 && { withholdings }),
    ...(records.some(isJoinedMark) && { joined: true }),
  };
}

function text(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}

function isJoinedMark({ key }: StateRecord): boolean {
  const [kind, , , lastComponent] = parseKey(key)?.components ?? [];
  return !!kind && !!lastComponent && text(kind) === HISTORY && text(lastComponent) === JOINED;
}

function readAuthorization({ key, entries }: StateRecord): Authorization | null {
  const [kind, operator, member, number] = parseKey(key)?.components ?? [];
  if (!entries?.length || !kind || text(kind) !== HISTORY || !operator || !member || !number) return null;
  if ([WITHHELD, JOINED].includes(text(number))) return null;
  const history = entries.map(readTransition);
  const { validFrom } = history[0] as { validFrom: number };
  return new Authorization(toHex(operator), text(member), text(number), validFrom, history);
}

/** Decodes a party's withholding decisions on an operator. Returns an empty list for any other kind of state record. */
function readWithholdings({ key, entries }: StateRecord): Withholding[] {
  const [kind, tag, member, lastComponent, ...extraComponents] = parseKey(key)?.components ?? [];
  if (
    !kind ||
    text(kind) !== HISTORY ||
    !tag ||
    !member ||
    !lastComponent ||
    text(lastComponent) !== WITHHELD
  )
    return [];
  const decisions = (entries ?? []).map(readWithholding);
  const matchesKey = (it: Withholding): boolean => it.operator === toHex(tag) && it.party === text(member);
  if (decisions.length > 0 && extraComponents.length === 0 && decisions.every(matchesKey)) return decisions;
  throw new Refused("malformed", "a log of withholdings does not hold the decisions that its key names");
}

function readWithholding({ payload, timeMs }: LogEntry): Withholding {
  return decode(payload, "a withholding", (reader) => {
    reader.array(8);
    const decision: Withholding = {
      operator: toHex(reader.bytes(32)),
      party: reader.text(),
      action: reader.bool() ? "withhold" : "lift",
      effectiveMs: reader.u64(),
      reason: reader.oneOf(REASONS),
      reference: reader.text(),
      result: reader.nullable(() => toHex(reader.bytes(16))),
      recordedMs: timeMs,
    };
    skipPerson(reader);
    return decision;
  });
}

function readTransition({ payload, timeMs, transaction }: LogEntry): Transition & { validFrom: number } {
  return decode(payload, "an authorization's history", (reader) => {
    const fieldCount = reader.array(7, 8);
    const action = reader.oneOf(ACTIONS);
    const effectiveMs = reader.u64();
    const reason = reader.nullable(() => reader.oneOf(REASONS));
    const reference = reader.text();
    reader.nullable(() => skipPerson(reader)); // proposer
    skipPerson(reader);
    const state = readState(reader);
    // A transition that corrects the first day of validity has an eighth element, so older verifiers refuse it.
    const isCorrection = action === "amend" && reason === "correction";
    if (isCorrection !== (fieldCount === 8) || (isCorrection && reader.number() !== 1)) {
      throw new Refused("malformed", "an authorization's history has a transition of an unknown form");
    }
    return { action, effectiveMs, recordedMs: timeMs, reason, reference, transaction, ...state };
  });
}

function skipPerson(reader: CborReader): void {
  const fieldCount = reader.array(1, 2);
  reader.bytes(32); // key id
  reader.optional(1, fieldCount, () => reader.bytes(16)); // pseudonym
}

/** Reads the state of an authorization that is stored with each transition. */
export function readState(reader: CborReader): { validFrom: number; terms: Terms; status: Status } {
  reader.array(9);
  reader.bytes(32); // tag
  reader.text(); // member
  reader.text(); // number
  const validFrom = reader.number();
  const terms = readTerms(reader);
  const status = reader.oneOf(STATUSES);
  reader.u64(); // status effective
  reader.u64(); // status recorded
  reader.u64(); // terms effective
  return { validFrom, terms, status };
}

function readTerms(reader: CborReader): Terms {
  const fieldCount = reader.array(4, 6);
  const types = reader.list(() => reader.oneOf(TYPES));
  const roles = reader.list(() => reader.oneOf(SUPPLY_CHAIN_ROLES));
  const validUntil = reader.nullable(() => reader.number());
  const consent = reader.bool();
  const identifier = reader.optional(4, fieldCount, (): [string, string] => {
    reader.array(2);
    return [reader.text(), reader.text()];
  });
  reader.optional(5, fieldCount, () => reader.bytes(32)); // record
  return { types, roles, validUntil, consent, identifier };
}
