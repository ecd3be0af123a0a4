/** The label table with which the editor saves a scan. */
import type { Schemas } from "../../../api/client";
import { useSession } from "../../../api/session";
import { useDraft } from "../../../ui/state";
import { COMMON } from "../library";
import { type Classes, classesOf, useClasses } from "./classes";
import type { Work } from "./draft";
import type { ScanData, Taxonomy } from "./record";

type LabelTable = Schemas["LabelTable"];

export interface TableChoice {
  /** The own and common tables, and the one that the scan has. */
  offered: (Taxonomy & { owner?: string })[];
  /** The table that the scan has. */
  current?: Taxonomy;
  chosen?: Taxonomy;
  choose: (name: string) => void;
  /** The codes of the chosen table; absent if the node lacks its file. */
  labels?: string[];
  classes: Classes;
}

export const nameOf = (it: Taxonomy): string => `${it.table} ${it.version}`;

/** Returns the newest version of the only common table or, without a common one, of the only own table. */
function defaultOf(tables: LabelTable[]): LabelTable | undefined {
  const common = tables.filter((it) => it.owner === COMMON);
  const candidates = common.length > 0 ? common : tables;
  return new Set(candidates.map((it) => it.table)).size === 1 ? candidates[0] : undefined;
}

export function useTableChoice(scan: ScanData, tables: LabelTable[], work: Work): TableChoice {
  const { member } = useSession();
  const stored = useClasses(scan);
  // The choice for a scan without a table holds for the next such scans too. A move concerns one scan.
  const usual = useDraft("label-table", { table: "" });
  const current = scan.labels?.table ?? scan.content?.taxonomy;
  const usable = tables.filter((it) => it.owner === member || it.owner === COMMON);
  const isListed = !current || usable.some((it) => nameOf(it) === nameOf(current));
  const offered = isListed ? usable : [current, ...usable];
  const wanted = current ? work.table.value : usual.value.table;
  const chosen = offered.find((it) => nameOf(it) === wanted) ?? current ?? defaultOf(usable);
  const held = chosen && tables.find((it) => nameOf(it) === nameOf(chosen));
  return {
    offered,
    current,
    chosen: chosen && { table: chosen.table, version: chosen.version },
    choose: current ? work.table.onChange : usual.bind("table").onChange,
    labels: chosen ? held?.labels : [],
    classes: held ? classesOf(held.labels, held.descriptions) : stored,
  };
}
