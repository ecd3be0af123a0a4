/** The label table with which the editor saves a scan. */
import type { Schemas } from "../../../api/client";
import { useSession } from "../../../api/session";
import { useDraft } from "../../../ui/state";
import { COMMON_OWNER } from "../library";
import { type Classes, classesOf, useClasses } from "./classes";
import type { DraftMark, LabelMeaning, EditorDraft } from "./draft";
import type { ScanData, Taxonomy } from "./record";

type LabelTable = Schemas["LabelTable"];

export interface TableChoice {
  /** The member's tables, the common tables, and the scan's current table. */
  availableTables: (Taxonomy & { owner?: string })[];
  /** The table that the stored scan uses. */
  current?: Taxonomy;
  chosen?: Taxonomy;
  choose: (name: string) => void;
  /** The label codes of the chosen table; absent if this node does not hold the table's file. */
  labels?: string[];
  classes: Classes;
  /** Creates a shape's label from a code of the chosen table. */
  createLabel: (code: string) => Label;
  /** Returns the old and the new meaning of a label if its code has a different meaning in the chosen table. */
  meaningChangeOf: (label: Label) => { before: LabelMeaning; now: LabelMeaning } | undefined;
  /** Returns the label's code, or an empty string if that code has a different meaning in the chosen table. */
  labelOf: (label: Label) => string;
}

/** A label's code (`label`), and the meaning that the code had when the user chose it (`sense`). */
export type Label = Pick<DraftMark, "label" | "sense">;

function meaningIn(table: Pick<LabelTable, "meanings" | "descriptions"> | undefined, code: string): LabelMeaning {
  const entry = (texts: Record<string, string> = {}): string | undefined =>
    Object.hasOwn(texts, code) ? texts[code] : undefined;
  return { meaning: entry(table?.meanings), description: entry(table?.descriptions) };
}

export const nameOf = (it: Taxonomy): string => `${it.table} ${it.version}`;

/**
 * Returns the default table, in its newest version. The candidates are the common tables, or the member's tables if
 * there are no common ones. With several candidates, there is no default.
 */
function defaultTable(tables: LabelTable[]): LabelTable | undefined {
  const common = tables.filter((it) => it.owner === COMMON_OWNER);
  const candidates = common.length > 0 ? common : tables;
  return new Set(candidates.map((it) => it.table)).size === 1 ? candidates[0] : undefined;
}

export function useTableChoice(scan: ScanData, tables: LabelTable[], draft: EditorDraft): TableChoice {
  const { member } = useSession();
  const storedClasses = useClasses(scan);
  // If the scan has no table yet, remember the user's choice as the default for other scans without a table. If the
  // scan already has a table, the choice applies only to this scan.
  const rememberedChoice = useDraft("label-table", { table: "" });
  const current = scan.labels?.table ?? scan.content?.taxonomy;
  const usableTables = tables.filter((it) => it.owner === member || it.owner === COMMON_OWNER);
  const isCurrentUsable = !current || usableTables.some((it) => nameOf(it) === nameOf(current));
  const availableTables = isCurrentUsable ? usableTables : [current, ...usableTables];
  const requestedName = current ? draft.table.value : rememberedChoice.value.table;
  const chosen = availableTables.find((it) => nameOf(it) === requestedName) ?? current ?? defaultTable(usableTables);
  const chosenTable = chosen && tables.find((it) => nameOf(it) === nameOf(chosen));
  const changesTable = current && chosen && nameOf(current) !== nameOf(chosen);
  const meaningChangeOf: TableChoice["meaningChangeOf"] = ({ label, sense }) => {
    const before = sense ?? meaningIn(changesTable ? scan.labels : undefined, label);
    const now = meaningIn(chosenTable, label);
    // A code that is missing from the table needs no check here, because the node refuses it.
    return before.meaning && now.meaning && before.meaning !== now.meaning ? { before, now } : undefined;
  };
  return {
    meaningChangeOf,
    createLabel: (label) => ({ label, sense: chosenTable && meaningIn(chosenTable, label) }),
    labelOf: (it) => (meaningChangeOf(it) ? "" : it.label),
    availableTables,
    current,
    chosen: chosen && { table: chosen.table, version: chosen.version },
    choose: current ? draft.table.onChange : rememberedChoice.bind("table").onChange,
    labels: chosen ? chosenTable?.labels : [],
    classes: chosenTable ? classesOf(chosenTable.labels, chosenTable.descriptions) : storedClasses,
  };
}
