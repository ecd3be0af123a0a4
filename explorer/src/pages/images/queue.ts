/**
 * Lets an annotator work through the gallery's list, one scan after another. The list's filters are stored in the
 * `list` parameter of the scan's URL.
 */
import { useLocation, useSearchParams } from "wouter";
import { allPending } from "../../records/proposals";
import { fetchScans, type } from "../../records/scans/scans";
import { useText } from "../../text";
import { announce } from "../../ui/feedback";
import { allPages } from "../../ui/tables";
import { FILTERS, galleryPath, queryOf, scanPath, type Selection } from "./library";
import type { Task } from "./scan/draft";
import type { ScanData } from "./scan/record";

type Scan = { member: string; id: string };

/**
 * Returns the URL of a scan that is opened from a list. The parameter `list` starts with "?", so that it is not empty
 * even if the list has no filters.
 */
export const scanPathInList = (scan: Scan, selection: Selection, extraParams = {}): string =>
  `${scanPath(scan)}?${new URLSearchParams({ list: `?${new URLSearchParams(selection)}`, ...extraParams })}`;

/**
 * Returns the scans that follow the current scan in the list and belong to the same member. Skips each scan that has a
 * change awaiting approval.
 *
 * The cursor is built from the current scan, in the format of the node's `ScanKey`. A saved scan might no longer match
 * the filters, and then leaves the list. The cursor works in that case too.
 */
async function scansAfter({ member, id }: Scan, rank: number, filters: object): Promise<Scan[]> {
  const pendingIds = new Set((await allPending(type)).map((it) => it.id));
  return allPages(async (cursor = `${rank}.${id}.${member}`) => {
    const page = await fetchScans({ ...filters, member, cursor });
    const rows = page.rows.filter((it) => !pendingIds.has(it.id));
    return { rows, next: rows.length > 0 ? undefined : page.next };
  });
}

export interface Queue {
  /** The URL path of the list. */
  path: string;
  /**
   * Opens the next scan, or returns to the list if none is left. `hadConflict` says whether a colleague has just
   * worked on the same scan.
   */
  advance: (hadConflict: boolean, signal: AbortSignal) => Promise<void>;
}

/** Returns the list from which a scan was opened, if there is one. */
export function useQueue({ record, content, score }: ScanData, task: Task): Queue | undefined {
  const t = useText("images");
  const [params] = useSearchParams();
  const [, navigate] = useLocation();
  const list = params.get("list");
  if (!list || !content?.captured) return undefined;
  const filters = [...new URLSearchParams(list)].filter(([name]) => FILTERS.some((it) => it === name));
  const selection: Selection = Object.fromEntries(filters);
  const path = galleryPath(selection);
  const scoreRank = score ? Math.round(score.value * 1e6) + 1 : 0;
  const rank = selection.order === "score" ? scoreRank : Date.parse(content.captured);
  // Adjudicators skip the scans that they annotated themselves (`answered: false`). If the list has no review filter,
  // the queue takes the contested scans.
  const query = task === "adjudicate" ? { review: "contested", ...selection, answered: false } : queryOf(selection);
  return {
    path,
    async advance(hadConflict, signal) {
      const scans = await scansAfter(record, rank, query);
      // Two people who filter by the same review state move through the same scans, and would have a conflict at each
      // one. After a conflict, this user therefore skips half of the scans that were just loaded. Without a review
      // filter, no scan is skipped, because each person handles every scan.
      const skipCount = hadConflict && query.review ? Math.floor(scans.length / 2) : 0;
      const next = scans[skipCount];
      if (signal.aborted) return;
      if (skipCount > 0) announce(t("movedAhead", { count: skipCount }));
      if (next) navigate(scanPathInList(next, selection, { mode: task }));
      else navigate(path, { state: { ended: true } });
      scrollTo(0, 0);
    },
  };
}
