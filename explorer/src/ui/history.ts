/** Back and Forward return to a page as the user left it: with its loaded rows, its scroll position and its focus. */
import { hashKey, type Query, type QueryKey } from "@tanstack/react-query";
import { useMemo } from "react";
import { queries } from "../api/client";
import { isCacheStale } from "../api/live";

/** The time for which a list's rows stay in memory after the user has left its page. */
const KEEP_MS = 1_800_000;
/** The maximum time to wait for a page to load far enough to restore its scroll position. */
const RESTORE_MS = 5_000;

interface Position {
  top: number;
  /** The target of the link that had the focus. */
  link?: string | null;
}

const currentAddress = (): string => location.pathname + location.search;
const positions = new Map<string, Position>();
let address = currentAddress();
let returning = false;
let frame = 0;

/** Whether the user came to the page with Back or Forward. */
export const isReturning = (): boolean => returning;

/**
 * Restores the scroll position on every animation frame until the page has loaded, because content higher up may arrive
 * late.
 */
function restore(position: Position, until: number): void {
  frame = requestAnimationFrame(() => {
    scrollTo(0, position.top);
    const isLoaded = Math.abs(scrollY - position.top) < 1 && !document.querySelector("[data-loading]");
    if (!isLoaded && Date.now() < until) return restore(position, until);
    const links = [...document.querySelectorAll<HTMLElement>("main a")];
    links.find((it) => it.getAttribute("href") === position.link)?.focus({ preventScroll: true });
  });
}

const stop = (): void => cancelAnimationFrame(frame);

/**
 * Saves the position on the old page, and restores the new page's position after Back or Forward. This runs before the
 * router's listeners, so the window still shows the old page.
 */
function onNavigate({ type }: Event): void {
  // A link to a fragment also causes `popstate`.
  if (type === "popstate" && currentAddress() === address) return;
  stop();
  positions.set(address, { top: scrollY, link: document.activeElement?.getAttribute("href") });
  address = currentAddress();
  returning = type === "popstate";
  if (returning) restore(positions.get(address) ?? { top: 0 }, Date.now() + RESTORE_MS);
}

history.scrollRestoration = "manual";
// `pushState` and `replaceState` are custom events that the router dispatches.
for (const type of ["popstate", "pushState", "replaceState"]) addEventListener(type, onNavigate);
for (const type of ["wheel", "pointerdown", "keydown"]) addEventListener(type, stop, { passive: true });

/**
 * Returns the query options of a list or a search. A normal visit always queries the node. Back and Forward show the
 * cached rows, and refetch them only if they may be out of date.
 */
export function useListQuery(queryKey: QueryKey) {
  const queryHash = hashKey(queryKey);
  // Remove the cached rows during rendering, not in an effect. Otherwise the first render would show the rows of an
  // earlier visit.
  useMemo(() => {
    if (!returning) queries.removeQueries({ type: "inactive", predicate: (it) => it.queryHash === queryHash });
  }, [queryHash]);
  return {
    queryKey,
    gcTime: KEEP_MS,
    meta: { list: true },
    staleTime: (query: unknown) => (isCacheStale(query as Query) ? 0 : Infinity),
  };
}
