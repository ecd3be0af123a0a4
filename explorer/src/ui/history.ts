/** Back and Forward return to a page as the user left it: with its loaded rows, its scroll position and its focus. */
import { hashKey, type Query, type QueryKey } from "@tanstack/react-query";
import { useMemo } from "react";
import { queries } from "../api/client";
import { isCacheStale } from "../api/live";

/** The time for which a list's rows stay in memory after the user has left its page. */
const ROW_RETENTION_MS = 1_800_000;
/** The maximum time to wait for a page to load far enough to restore its scroll position. */
const RESTORE_TIMEOUT_MS = 5_000;

interface Position {
  top: number;
  /** The target of the link that had the focus. */
  link?: string | null;
}

const currentAddress = (): string => location.pathname + location.search;
const positions = new Map<string, Position>();
let shownAddress = currentAddress();
let isBackOrForward = false;
let animationFrameId = 0;

/** Whether the user came to the page with Back or Forward. */
export const isReturning = (): boolean => isBackOrForward;

/**
 * Restores the scroll position on every animation frame until the page has loaded, because content higher up may arrive
 * late.
 */
function restore(position: Position, deadlineMs: number): void {
  animationFrameId = requestAnimationFrame(() => {
    scrollTo(0, position.top);
    const isLoaded = Math.abs(scrollY - position.top) < 1 && !document.querySelector("[data-loading]");
    if (!isLoaded && Date.now() < deadlineMs) return restore(position, deadlineMs);
    const links = [...document.querySelectorAll<HTMLElement>("main a")];
    links.find((it) => it.getAttribute("href") === position.link)?.focus({ preventScroll: true });
  });
}

const stopRestoring = (): void => cancelAnimationFrame(animationFrameId);

/**
 * Saves the position on the old page, and restores the new page's position after Back or Forward. This runs before the
 * router's listeners, so the window still shows the old page.
 */
function onNavigate({ type }: Event): void {
  // A link to a fragment also causes `popstate`.
  if (type === "popstate" && currentAddress() === shownAddress) return;
  stopRestoring();
  positions.set(shownAddress, { top: scrollY, link: document.activeElement?.getAttribute("href") });
  shownAddress = currentAddress();
  isBackOrForward = type === "popstate";
  if (isBackOrForward) restore(positions.get(shownAddress) ?? { top: 0 }, Date.now() + RESTORE_TIMEOUT_MS);
}

history.scrollRestoration = "manual";
// `pushState` and `replaceState` are custom events that the router dispatches.
for (const type of ["popstate", "pushState", "replaceState"]) addEventListener(type, onNavigate);
for (const type of ["wheel", "pointerdown", "keydown"]) addEventListener(type, stopRestoring, { passive: true });

/**
 * Returns the query options of a list or a search. A normal visit always queries the node. Back and Forward show the
 * cached rows, and refetch them only if they may be out of date.
 */
export function useListQuery(queryKey: QueryKey) {
  const queryHash = hashKey(queryKey);
  // Remove the cached rows during rendering, not in an effect. Otherwise the first render would show the rows of an
  // earlier visit.
  useMemo(() => {
    if (!isBackOrForward) queries.removeQueries({ type: "inactive", predicate: (it) => it.queryHash === queryHash });
  }, [queryHash]);
  return {
    queryKey,
    gcTime: ROW_RETENTION_MS,
    meta: { list: true },
    staleTime: (query: unknown) => (isCacheStale(query as Query) ? 0 : Infinity),
  };
}
