/**
 * Defines which events make each query outdated. A query is identified by the first one or two elements of its key. An
 * unlisted query gets the safe default: any event marks it as outdated.
 */
import type { Query } from "@tanstack/react-query";
import type { Schemas } from "./client";

export type LedgerEvent = Schemas["EventData"];
type EventMatcher = (event: LedgerEvent, query: Query) => boolean;

/** The rules for keeping one kind of query up to date with the ledger's events. */
export interface Source {
  isAffectedBy: EventMatcher;
  /**
   * Whether the query is refetched automatically. Do not set this for a list whose rows would move, or for a query that
   * reads many records.
   */
  autoRefetch?: boolean;
  /**
   * Matches the events that make the query start polling for a partner's record. Polling is needed because a record's
   * arrival emits no event. Set this only for a query that reads no private records, because every such read is
   * reported to the record's owner.
   */
  startsPollingOn?: EventMatcher;
}

const anyEvent: EventMatcher = () => true;

/**
 * Matches the events of these contracts. Governance proposals match too, because removing a member ends its
 * arrangements and agreements.
 */
const eventsOf =
  (...contracts: string[]): EventMatcher =>
  ({ contract, topic }) =>
    contracts.includes(contract) || topic === "governance.proposal";

const isGovernanceProposal = eventsOf();

const affectsSharing = ({ contract, topic }: LedgerEvent): boolean =>
  contract === "agreements" && !/\.(proposed|initialled|(replaced-)?destroyed)$/.test(topic);

/**
 * Matches the events that affect private records: those of these contracts, and changes of sharing agreements. If the
 * query key contains a record's id, events about other records do not match.
 */
const recordEventsOf =
  (...contracts: string[]): EventMatcher =>
  (event, query) => {
    const id = query.queryKey.find((it) => typeof it === "string" && /^[0-9a-f]{32}$/.test(it));
    if (id && event.record) return id === event.record.id;
    return eventsOf(...contracts)(event, query) || affectsSharing(event);
  };

/**
 * Matches the events that can change an operator's visible name: changes of its record, its consent or the sharing
 * agreements.
 */
const affectsDetails: EventMatcher = (event, query) => {
  const shown = (query.state.data as Schemas["NumberAnswer"] | undefined)?.authorization;
  if (event.member !== (shown?.member ?? event.member)) return affectsSharing(event);
  if (event.record?.type === "aeo") return !shown?.details || shown.details.record === event.record.id;
  const changed = event.transition?.action === "amend" && event.transition.authorization;
  return changed ? changed.number === shown?.number && changed.consent !== shown.consent : affectsSharing(event);
};

/**
 * Matches the events that can change the account's notices. A new authorization causes no notice. An event about a
 * record matches only if that record is one of the control results in the loaded notices.
 */
const affectsNotices: EventMatcher = (event, query) => {
  const results = (query.state.data as Schemas["ChangesAnswer"] | undefined)?.results;
  if (event.withholding) return true;
  if (event.transition) return event.transition.action !== "certify";
  if (event.mra) return event.topic !== "aeo.mra-proposed";
  return (
    results?.some((it) => it.id === event.record?.id) || isGovernanceProposal(event, query) || affectsSharing(event)
  );
};

/**
 * Matches the events that can create a finding. A finding needs a control result, an agreement, and an identifier that
 * resolves to an authorization.
 */
const affectsFindings: EventMatcher = (event, query) =>
  event.transition?.action === "certify" ||
  Boolean(event.alias) ||
  recordEventsOf("control-results", "aeo-details")(event, query);

/**
 * Matches the events that affect an operator's other authorizations. The query key contains the shown authorization and
 * its operator. The query's result lists the other authorizations.
 */
const affectsOtherAuthorizations: EventMatcher = (event, query) => {
  const shown = query.queryKey[1] as { member: string; number: string; operator: string };
  const otherAuthorizations = (query.state.data as { rows: Schemas["RegisterRow"][] } | undefined)?.rows ?? [];
  if (event.withholding) return otherAuthorizations.some((it) => it.operator === event.withholding?.operator);
  const changed = event.transition?.authorization;
  if (!changed)
    return (
      Boolean(event.alias) ||
      (otherAuthorizations.length > 0 && (Boolean(event.mra) || isGovernanceProposal(event, query)))
    );
  const isShown = changed.member === shown.member && changed.number === shown.number;
  return !isShown && [shown, ...otherAuthorizations].some((it) => it.operator === changed.operator);
};

/**
 * Matches the events that affect a list of withholdings. The rows show the status of each operator's authorizations,
 * and a new authorization or alias can extend a withholding to another operator.
 */
const affectsWithholdings: EventMatcher = (event, query) => {
  const rows = (query.state.data as Schemas["WithholdingRow"][] | undefined) ?? [];
  const { party, operator, same_firm } = query.queryKey[1] as Record<string, string | undefined>;
  const { withholding: decision, transition } = event;
  if (same_firm && !transition) return eventsOf("aeo")(event, query);
  if (decision) return decision.party === party || decision.operator === operator || rows.some((it) => it.extends);
  if (!transition || transition.action === "certify") return rows.length > 0 && eventsOf("aeo")(event, query);
  return rows.some((it) => it.operator === transition.authorization.operator);
};

const SOURCES: Record<string, Source> = {
  aeo: { isAffectedBy: eventsOf("aeo"), autoRefetch: true },
  agreements: { isAffectedBy: eventsOf("agreements"), autoRefetch: true },
  documents: { isAffectedBy: eventsOf("documents"), autoRefetch: true },
  governance: { isAffectedBy: eventsOf("governance"), autoRefetch: true },
  grants: { isAffectedBy: isGovernanceProposal, autoRefetch: true },
  "reference-tables": { isAffectedBy: eventsOf("reference-tables"), autoRefetch: true },
  "tables/labels": { isAffectedBy: eventsOf("reference-tables"), autoRefetch: true },
  "control-results": { isAffectedBy: recordEventsOf("control-results"), autoRefetch: true },
  "reference-data": { isAffectedBy: recordEventsOf("reference-data"), autoRefetch: true },
  "controls/holders": { isAffectedBy: recordEventsOf("agreements"), autoRefetch: true },
  "library/holders": { isAffectedBy: recordEventsOf("agreements"), autoRefetch: true },
  "controls/versions": { isAffectedBy: recordEventsOf(), autoRefetch: true },
  candidates: { isAffectedBy: eventsOf("models"), autoRefetch: true },
  "model-health": {
    isAffectedBy: (event, query) => affectsSharing(event) || isGovernanceProposal(event, query),
    autoRefetch: true,
  },
  authorizations: { isAffectedBy: recordEventsOf("aeo", "aeo-details") },
  "list-check": { isAffectedBy: recordEventsOf("aeo", "aeo-details") },
  "status-changes": { isAffectedBy: affectsNotices, autoRefetch: true },
  // With the limit 0, the query returns only counts and arrangements. It reads no private records, so it may poll.
  "status-changes/0": { isAffectedBy: affectsNotices, autoRefetch: true, startsPollingOn: affectsFindings },
  "other-authorizations": { isAffectedBy: affectsOtherAuthorizations, autoRefetch: true },
  withholdings: { isAffectedBy: affectsWithholdings, autoRefetch: true },
  "details-record": { isAffectedBy: recordEventsOf() },
  cards: { isAffectedBy: eventsOf("models") },
  controls: { isAffectedBy: recordEventsOf("control-results") },
  details: { isAffectedBy: affectsDetails },
  "issued-documents": { isAffectedBy: recordEventsOf("documents", "document-details") },
  library: { isAffectedBy: recordEventsOf("reference-data") },
  mentions: { isAffectedBy: (event, query) => Boolean(event.record) || eventsOf("agreements")(event, query) },
  "table-list": { isAffectedBy: eventsOf("reference-tables") },
};

/**
 * The queries that events never make outdated. Each of them either polls, or has a result that never changes, or reads
 * data that is not on the ledger.
 */
const UNAFFECTED_BY_EVENTS = new Set([
  ...["connection", "exchange", "mappings", "nodes", "problems", "training", "webhooks"],
  ...["block", "check", "chosen-trust", "pixels", "preview", "proof", "table-preview", "transaction"],
  ...["channels", "pseudonyms", "record-proposals", "session", "sso", "trail", "trail-accounts", "users"],
  ...["certified-identifier", "link-search", "lookouts", "watch-list"],
  ...["controls/has-proposals", "library/has-proposals", "library/choices"],
]);

export function sourceOf({ queryKey: [first, second] }: Query): Source | undefined {
  const shortKey = String(first);
  const longKey = `${String(first)}/${String(second)}`;
  if (UNAFFECTED_BY_EVENTS.has(shortKey) || UNAFFECTED_BY_EVENTS.has(longKey)) return undefined;
  return SOURCES[longKey] ?? SOURCES[shortKey] ?? { isAffectedBy: anyEvent };
}

const DEADLINE_FIELD = /^(changes|effective|expires|not_before|valid_from|\w*until)_ms$/;

/**
 * Searches a response for start and end times, and returns the earliest one at or after `since`. Returns `Infinity` if
 * there is none.
 */
export function nextDeadline(data: unknown, since: number): number {
  if (typeof data !== "object" || !data || ArrayBuffer.isView(data)) return Infinity;
  return Object.entries(data).reduce((first, [name, value]: [string, unknown]) => {
    const isUpcoming = typeof value === "number" && value >= since && DEADLINE_FIELD.test(name);
    // In an object that also has `known_ms`, `effective_ms` is the time of the query and not a deadline.
    const isDeadline = isUpcoming && !(name === "effective_ms" && "known_ms" in data);
    return Math.min(first, isDeadline ? value : nextDeadline(value, since));
  }, Infinity);
}
