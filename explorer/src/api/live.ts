/**
 * Keeps pages current. One event stream follows the ledger while the tab is visible.
 *
 * A query whose key starts with a contract's name is refetched after that contract's events; one that starts with
 * `ledger` after any event. Lists use other keys, so that rows do not move under the reader: see `useChanges`.
 */
import { useEffect, useState } from "react";
import { baseUrl, queries } from "./client";

/** A burst of events causes one refetch in this period. */
const BATCH_MS = 500;
const REOPEN_MS = 3_000;

const listeners = new Set<(contract: string) => void>();

/** Refetches the queries that depend on these contracts. */
export async function refresh(...contracts: string[]): Promise<void> {
  await queries.invalidateQueries({
    predicate: ({ queryKey }) => [...contracts, "ledger"].includes(String(queryKey[0])),
  });
}

/** Follows the events after `height` until the returned function is called. */
export function follow(height: number): () => void {
  let [from, seen] = [String(height + 1), ""];
  let stream: EventSource | undefined;
  const changed = new Set<string>();

  function receive({ data, lastEventId }: MessageEvent<string>): void {
    // `from` is inclusive, so a reopened stream repeats one event.
    if (lastEventId === seen) return;
    from = seen = lastEventId;
    const { contract } = JSON.parse(data) as { contract: string };
    for (const listener of listeners) listener(contract);
    changed.add(contract);
  }
  function adjust(): void {
    if (document.hidden) stream?.close();
    else if (!stream || stream.readyState === EventSource.CLOSED) {
      stream = new EventSource(`${baseUrl}/v1/events?from=${from}`);
      stream.onmessage = receive;
    }
  }
  const reopening = setInterval(adjust, REOPEN_MS);
  const batching = setInterval(() => {
    if (changed.size > 0) void refresh(...changed);
    changed.clear();
  }, BATCH_MS);
  document.addEventListener("visibilitychange", adjust);
  adjust();
  return () => {
    clearInterval(reopening);
    clearInterval(batching);
    document.removeEventListener("visibilitychange", adjust);
    stream?.close();
  };
}

/** Counts the events of a contract (`ledger`: of all) since the component appeared or the count was reset. */
export function useChanges(contract: string | undefined): [count: number, reset: () => void] {
  const [count, setCount] = useState(0);
  useEffect(() => {
    const listener = (changed: string): void => {
      if (contract === changed || contract === "ledger") setCount((before) => before + 1);
    };
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }, [contract]);
  return [count, () => setCount(0)];
}
