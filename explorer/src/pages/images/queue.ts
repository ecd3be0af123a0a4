/**
 * The gallery's list as an annotator's work queue. A scan's address holds the list's filters in the parameter `list`.
 */
import { useLocation, useSearchParams } from "wouter";
import { allPending } from "../../records/proposals";
import { scansOf, type } from "../../records/scans/scans";
import { useText } from "../../text";
import { announce } from "../../ui/feedback";
import { allPages } from "../../ui/tables";
import { FILTERS, galleryPath, queryOf, scanPath, type Selection } from "./library";
import type { Task } from "./scan/draft";

type Scan = { member: string; id: string };

/** The address of a scan that is opened from a list. The question mark keeps a list without filters in the address. */
export const listedPath = (scan: Scan, selection: Selection, more = {}): string =>
  `${scanPath(scan)}?${new URLSearchParams({ list: `?${new URLSearchParams(selection)}`, ...more })}`;

/**
 * Returns own scans that follow a scan in the list now, without those whose change awaits approval. The position is
 * the node's `ScanKey`, which also holds after a save has taken the scan out of the list.
 */
async function following({ member, id }: Scan, captured: string, filters: object): Promise<Scan[]> {
  const waiting = new Set((await allPending(type)).map((it) => it.id));
  return allPages(async (cursor = `${Date.parse(captured)}.${id}.${member}`) => {
    const page = await scansOf({ ...filters, member, cursor });
    const rows = page.rows.filter((it) => !waiting.has(it.id));
    return { rows, next: rows.length > 0 ? undefined : page.next };
  });
}

export interface Queue {
  /** The address of the list. */
  path: string;
  /** Opens the next scan, or the list at its end. `contended`: a colleague has just worked on the same scan. */
  advance: (contended: boolean, signal: AbortSignal) => Promise<void>;
}

/** Returns the list from which a scan was opened, if there is one. */
export function useQueue(scan: Scan, captured: string | undefined, task: Task): Queue | undefined {
  const t = useText("images");
  const [params] = useSearchParams();
  const [, navigate] = useLocation();
  const list = params.get("list");
  if (!list || !captured) return undefined;
  const filters = [...new URLSearchParams(list)].filter(([name]) => FILTERS.some((it) => it === name));
  const selection: Selection = Object.fromEntries(filters);
  const path = galleryPath(selection);
  // An adjudicator continues with scans that others have answered. In a list of all states, those are the contested
  // ones.
  const query = task === "adjudicate" ? { review: "contested", ...selection, answered: false } : queryOf(selection);
  return {
    path,
    async advance(contended, signal) {
      const scans = await following(scan, captured, query);
      // Two people who work off one review state would meet again at every scan. In other lists, each does all scans.
      const at = contended && query.review ? Math.floor(scans.length / 2) : 0;
      const next = scans[at];
      if (signal.aborted) return;
      if (at > 0) announce(t("movedAhead", { count: at }));
      if (next) navigate(listedPath(next, selection, { mode: task }));
      else navigate(path, { state: { ended: true } });
      scrollTo(0, 0);
    },
  };
}
