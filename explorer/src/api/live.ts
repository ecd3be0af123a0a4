/**
 * Keeps pages up to date. While the tab is visible, a single event stream receives the ledger's events.
 *
 * A query becomes outdated when an event affects it (see `sources.ts`). It also becomes outdated when the ledger's time
 * passes midnight, or passes a deadline in the query's result. The query is then refetched, or the `Outdated` component
 * shows a notice. Pages need no code for either case.
 */
import { hashKey, type Query, type QueryKey } from "@tanstack/react-query";
import { useSyncExternalStore } from "react";
import { DAY_MS } from "../text";
import { advanceHead, baseUrl, cutOffSince, type Head, head, queries } from "./client";
import { type LedgerEvent, nextDeadline, sourceOf } from "./sources";

declare module "@tanstack/react-query" {
  interface Register {
    queryMeta: {
      /** Whether the query is refetched automatically. Overrides `Source.autoRefetch`. */
      follows?: boolean;
      /** Whether the query is a list or a search, which shows its own `Outdated` notice. */
      list?: boolean;
    };
  }
}

/** Refetches are batched at this interval, so that a burst of events causes only one. */
const BATCH_MS = 500;
/** The interval between attempts to reopen the stream. A stream that is down for longer counts as interrupted. */
const REOPEN_MS = 3_000;
/**
 * The age at which a list counts as outdated. A row can enter a list without an event: a partner's record arrives late,
 * or a scheduled change takes effect.
 */
const MAX_LIST_AGE_MS = 600_000;
/** The delays between successive polls while a query waits for a partner's record to arrive. */
const POLL_DELAYS_MS = [2_000, 10_000, 60_000];
/** The minimum time between two polls, even if events keep arriving. */
const MIN_POLL_INTERVAL_MS = 10_000;

/** The data that shows whether a query is up to date. A head is the height and time of the newest known block. */
interface Freshness {
  /** The ledger's head when the last request started. */
  headAtLastRequest: Head;
  /** The ledger's head at the time when the currently shown result was requested. */
  headOfShownResult: Head;
  /**
   * `height` is the height of the last event that affects the query. `time_ms` is the ledger time at which the result
   * expires.
   */
  staleAfter: Head;
  /**
   * Set while the query waits for a record. `at` is the time of the next poll, by the browser's clock. `count` is the
   * number of polls since the last event.
   */
  poll?: { at: number; count: number };
  /** The time of the last poll, by the browser's clock. */
  lastPollMs?: number;
}

const cache = queries.getQueryCache();
const freshnessByQuery = new WeakMap<Query, Freshness>();
const listeners = new Set<() => void>();
let isStreamInterrupted = false;

function freshnessOf(query: Query): Freshness {
  const freshness = freshnessByQuery.get(query) ?? {
    headAtLastRequest: head,
    headOfShownResult: head,
    staleAfter: { height: 0, time_ms: Infinity },
  };
  freshnessByQuery.set(query, freshness);
  return freshness;
}

cache.subscribe((change) => {
  const query = change.query as Query;
  const freshness = freshnessOf(query);
  if (change.type !== "updated" || !sourceOf(query)) return;
  // Fetching the next page of a list does not refresh the earlier pages.
  if (change.action.type === "fetch" && !query.state.fetchMeta?.fetchMore) freshness.headAtLastRequest = head;
  if (change.action.type !== "success") return;
  const { time_ms } = (freshness.headOfShownResult = freshness.headAtLastRequest);
  const endOfDay = time_ms - (time_ms % DAY_MS) + DAY_MS - 1;
  const expiresMs = query.meta?.list ? time_ms + MAX_LIST_AGE_MS : Infinity;
  freshness.staleAfter.time_ms = Math.min(endOfDay, expiresMs, nextDeadline(query.state.data, time_ms));
});

// Render after every refetch, even if the result is unchanged. The pages that use these queries compare dates with
// today's date, so their content can change at midnight.
for (const key of ["aeo", "agreements"]) queries.setQueryDefaults([key], { notifyOnChangeProps: "all" });

function hasChanged(query: Query, since: "headAtLastRequest" | "headOfShownResult"): boolean {
  const { staleAfter, [since]: headAtRequest } = freshnessOf(query);
  const hasExpired = headAtRequest.time_ms <= staleAfter.time_ms && staleAfter.time_ms < head.time_ms;
  return query.state.fetchStatus === "idle" && (staleAfter.height > headAtRequest.height || hasExpired);
}

/**
 * Whether a query's cached result may be out of date. Unlike `isOutdated`, this also applies to a query that no page
 * shows.
 */
export const isCacheStale = (query: Query): boolean => hasChanged(query, "headOfShownResult");

const needsRefetch = (query: Query): boolean =>
  Boolean(query.meta?.follows ?? sourceOf(query)?.autoRefetch) && hasChanged(query, "headAtLastRequest");

function startPollingForRecord(freshness: Freshness): void {
  const nextPollMs = Math.max(
    Date.now() + (POLL_DELAYS_MS[0] ?? 0),
    (freshness.lastPollMs ?? 0) + MIN_POLL_INTERVAL_MS,
  );
  freshness.poll = { at: Math.min(nextPollMs, freshness.poll?.at ?? nextPollMs), count: 0 };
}

/** Refetches a query that is waiting for a record if its next poll is due, and schedules the following poll. */
function pollForRecord(query: Query): void {
  const freshness = freshnessOf(query);
  const now = Date.now();
  if (!freshness.poll || now < freshness.poll.at || query.state.fetchStatus !== "idle") return;
  const count = freshness.poll.count + 1;
  const delayMs = POLL_DELAYS_MS[count];
  freshness.poll = delayMs ? { at: now + delayMs, count } : undefined;
  freshness.lastPollMs = now;
  void queries.invalidateQueries({ queryKey: query.queryKey, exact: true });
}

/**
 * Whether a visible result is out of date and no refetch is due. This includes a query whose automatic refetch has
 * failed.
 */
const isOutdated = (query: Query): boolean =>
  query.isActive() && hasChanged(query, "headOfShownResult") && !needsRefetch(query);

/** Refetches the queries whose keys start with these contracts' names. */
export async function refresh(...contracts: string[]): Promise<void> {
  await queries.invalidateQueries({ predicate: ({ queryKey }) => contracts.includes(String(queryKey[0])) });
}

/** Reads the page's lists again, each from its first page. */
export const refreshLists = (): Promise<void> => queries.resetQueries({ predicate: (it) => Boolean(it.meta?.list) });

/**
 * Refetches the queries that may be out of date. The old results stay visible meanwhile, so that forms keep their
 * input.
 */
export const refreshPage = (): Promise<void> =>
  queries.invalidateQueries({ predicate: (it) => (isStreamInterrupted ? Boolean(sourceOf(it)) : isOutdated(it)) });

/** Subscribes to the ledger's events after block `height`. Returns a function that unsubscribes. */
export function follow(height: number): () => void {
  let from = String(height + 1);
  let lastOpenMs = Date.now();
  let stream: EventSource | undefined;

  function receive({ data, lastEventId }: MessageEvent<string>): void {
    from = lastEventId;
    const event = JSON.parse(data) as LedgerEvent;
    advanceHead(event);
    for (const query of cache.getAll()) {
      if (sourceOf(query)?.isAffectedBy(event, query)) freshnessOf(query).staleAfter.height = event.height;
      if (sourceOf(query)?.startsPollingOn?.(event, query)) startPollingForRecord(freshnessOf(query));
    }
  }
  function openOrCloseStream(): void {
    if (document.hidden) stream?.close();
    else if (!stream || stream.readyState === EventSource.CLOSED) {
      stream = new EventSource(`${baseUrl}/v1/events?from=${from}`);
      stream.onmessage = receive;
      stream.addEventListener("closed", resume);
    }
  }
  /**
   * Reopens the stream immediately. A node that is cut off ends the stream every 15 seconds, and the browser's own
   * reconnection delay would count as an interruption.
   */
  function resume({ data }: MessageEvent<string>): void {
    const closed = JSON.parse(data) as { code: string; resume: string };
    if (closed.code !== "cut-off") return;
    from = closed.resume;
    stream?.close();
    openOrCloseStream();
  }
  const reopenTimer = setInterval(openOrCloseStream, REOPEN_MS);
  const batchTimer = setInterval(() => {
    if (document.hidden || stream?.readyState === EventSource.OPEN) lastOpenMs = Date.now();
    isStreamInterrupted = Date.now() - lastOpenMs > REOPEN_MS;
    void queries.invalidateQueries({ predicate: needsRefetch });
    cache.getAll().forEach(pollForRecord);
    for (const listener of listeners) listener();
  }, BATCH_MS);
  document.addEventListener("visibilitychange", openOrCloseStream);
  openOrCloseStream();
  return () => {
    clearInterval(reopenTimer);
    clearInterval(batchTimer);
    document.removeEventListener("visibilitychange", openOrCloseStream);
    stream?.close();
  };
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Returns the time at which the node was cut off from the network; undefined while the node is connected. */
export const useCutOff = (): number | undefined => useSyncExternalStore(subscribe, () => cutOffSince);

/**
 * Returns the reason why `list` may be out of date, or false. Without `list`, checks the page's queries that are not
 * lists.
 */
export function useOutdated(list?: QueryKey): "interrupted" | "outdatedList" | "outdatedPage" | false {
  return useSyncExternalStore(subscribe, () => {
    const outdated = cache.getAll().filter(isOutdated);
    if (list) return outdated.some((it) => it.queryHash === hashKey(list)) && "outdatedList";
    return isStreamInterrupted ? "interrupted" : outdated.some((it) => !it.meta?.list) && "outdatedPage";
  });
}
