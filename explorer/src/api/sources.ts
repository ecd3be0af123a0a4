/**
 * Defines which events make each query outdated. A query is identified by the first one or two elements of its key. An
 * unlisted query gets the safe default: any event marks it as outdated.
 */
import type { Query } from "@tanstack/react-query";
import type { Schemas } from "./client";

export type LedgerEvent = Schemas["EventData"];
type EventMatcher = (event: LedgerEvent, query: Query) => boolean;

export interface Source {
  concerns: EventMatcher;
  /**
   * Whether the query is refetched automatically. Do not set this for a list whose rows would move, or for a query that
   * reads many records.
   */
  follows?: boolean;
  /**
   * Matches the events that make the query start polling for a partner's record. Polling is needed because a record's
   * arrival emits no event. Set this only for a query that reads no private records.
   */
  awaits?: EventMatcher;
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
 * Matches the events that can change the account's notices. A new authorization causes no notice, and a record matters
 * only if it is among the shown results.
 */
const affectsNotices: EventMatcher = (event, query) => {
  const results = (query.state.data as Schemas["ChangesAnswer"] | undefined)?.results;
  if (event.withholding) return true;
  if (event.transition) return event.transition.action !== "certify";
  if (event.mra) return event.topic !== "aeo.mra-proposed";
  return results?.some((it) => it.id === event.record?.id) || eventsOf()(event, query) || affectsSharing(event);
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
  const others = (query.state.data as { rows: Schemas["RegisterRow"][] } | undefined)?.rows ?? [];
  if (event.withholding) return others.some((it) => it.operator === event.withholding?.operator);
  const changed = event.transition?.authorization;
  if (!changed) return Boolean(event.alias) || (others.length > 0 && (Boolean(event.mra) || eventsOf()(event, query)));
  const isShown = changed.member === shown.member && changed.number === shown.number;
  return !isShown && [shown, ...others].some((it) => it.operator === changed.operator);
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
  aeo: { concerns: eventsOf("aeo"), follows: true },
  agreements: { concerns: eventsOf("agreements"), follows: true },
  documents: { concerns: eventsOf("documents"), follows: true },
  governance: { concerns: eventsOf("governance"), follows: true },
  grants: { concerns: eventsOf(), follows: true },
  "reference-tables": { concerns: eventsOf("reference-tables"), follows: true },
  "tables/labels": { concerns: eventsOf("reference-tables"), follows: true },
  "control-results": { concerns: recordEventsOf("control-results"), follows: true },
  "reference-data": { concerns: recordEventsOf("reference-data"), follows: true },
  "controls/holders": { concerns: recordEventsOf("agreements"), follows: true },
  "library/holders": { concerns: recordEventsOf("agreements"), follows: true },
  "controls/versions": { concerns: recordEventsOf(), follows: true },
  candidates: { concerns: eventsOf("models"), follows: true },
  "model-health": { concerns: (event, query) => affectsSharing(event) || eventsOf()(event, query), follows: true },
  authorizations: { concerns: recordEventsOf("aeo", "aeo-details") },
  "list-check": { concerns: recordEventsOf("aeo", "aeo-details") },
  "status-changes": { concerns: affectsNotices, follows: true },
  "status-changes/0": { concerns: affectsNotices, follows: true, awaits: affectsFindings },
  "other-authorizations": { concerns: affectsOtherAuthorizations, follows: true },
  withholdings: { concerns: affectsWithholdings, follows: true },
  "details-record": { concerns: recordEventsOf() },
  cards: { concerns: eventsOf("models") },
  controls: { concerns: recordEventsOf("control-results") },
  details: { concerns: affectsDetails },
  "issued-documents": { concerns: recordEventsOf("documents", "document-details") },
  library: { concerns: recordEventsOf("reference-data") },
  mentions: { concerns: (event, query) => Boolean(event.record) || eventsOf("agreements")(event, query) },
  "table-list": { concerns: eventsOf("reference-tables") },
};

/**
 * The queries that events never make outdated: they poll, their results never change, or their data is not on the
 * ledger.
 */
const UNAFFECTED_BY_EVENTS = new Set([
  ...["connection", "exchange", "mappings", "nodes", "problems", "training", "webhooks"],
  ...["block", "check", "chosen-trust", "pixels", "preview", "proof", "table-preview", "transaction"],
  ...["channels", "pseudonyms", "record-proposals", "session", "sso", "trail", "trail-accounts", "users"],
  ...["certified-identifier", "link-search", "watch-list"],
  ...["controls/has-proposals", "library/has-proposals", "library/choices"],
]);

export function sourceOf({ queryKey: [first, second] }: Query): Source | undefined {
  const shortKey = String(first);
  const longKey = `${String(first)}/${String(second)}`;
  if (UNAFFECTED_BY_EVENTS.has(shortKey) || UNAFFECTED_BY_EVENTS.has(longKey)) return undefined;
  return SOURCES[longKey] ?? SOURCES[shortKey] ?? { concerns: anyEvent };
}

const DEADLINE = /^(changes|effective|expires|not_before|valid_from|\w*until)_ms$/;

/**
 * Searches a response for start and end times, and returns the earliest one at or after `since`. Returns `Infinity` if
 * there is none.
 */
export function nextDeadline(data: unknown, since: number): number {
  if (typeof data !== "object" || !data || ArrayBuffer.isView(data)) return Infinity;
  return Object.entries(data).reduce((first, [name, value]: [string, unknown]) => {
    // In an object that also has `known_ms`, `effective_ms` is the time of the query and not a deadline.
    const isUpcoming = typeof value === "number" && value >= since && DEADLINE.test(name);
    const isDeadline = isUpcoming && !(name === "effective_ms" && "known_ms" in data);
    return Math.min(first, isDeadline ? value : nextDeadline(value, since));
  }, Infinity);
}
