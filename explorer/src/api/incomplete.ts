/**
 * Tracks what may be missing from a result: the records of the members that the header `Precinto-Incomplete` names, and
 * another node's decisions, which the header `Precinto-May-Lack` reports.
 */
import type { Middleware } from "openapi-fetch";

type Listener = (owners: string[], lacksDecisions: boolean) => void;

const MAX_MARKS = 1_000;

/**
 * One mark for each response that may be incomplete. A mark is kept after the user leaves its page, because the page
 * may show the cached response again when the user returns.
 */
let marks: { page: string; url: string; owners: string[]; lacksDecisions: boolean }[] = [];
const requestPages = new WeakMap<Request, string>();
const listeners = new Set<Listener>();

export const trackIncomplete: Middleware = {
  onRequest({ request }) {
    requestPages.set(request, location.pathname);
  },
  onResponse({ request, response }) {
    const page = requestPages.get(request) ?? location.pathname;
    const owners = response.headers.get("Precinto-Incomplete")?.split(/, */) ?? [];
    const lacksDecisions = response.headers.get("Precinto-May-Lack")?.split(/, */).includes("decisions") ?? false;
    // A successful GET replaces the earlier response from its URL, so the old mark is removed. A POST removes no mark,
    // because two POSTs to one URL may return parts of the same result.
    if (response.ok && request.method === "GET")
      marks = marks.filter((it) => it.page !== page || it.url !== request.url);
    if (owners.length > 0 || lacksDecisions)
      marks = [...marks, { page, url: request.url, owners, lacksDecisions }].slice(-MAX_MARKS);
    for (const listener of listeners) listener(owners, lacksDecisions);
  },
};

/** Calls `listener` with what each response may lack. Returns a function that ends the subscription. */
export function onIncomplete(listener: Listener): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Returns the members whose records may be missing from the current page. */
export function incompleteOwners(): string[] {
  return [...new Set(marks.filter((it) => it.page === location.pathname).flatMap((it) => it.owners))].sort();
}

/** Whether the current page may lack decisions that were made at another node of the member. */
export function mayLackDecisions(): boolean {
  return marks.some((it) => it.page === location.pathname && it.lacksDecisions);
}
