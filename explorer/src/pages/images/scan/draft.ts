/** The user's unsaved work in the editor, which is kept in the tab's storage. Changes to shapes can be undone. */
import { useState } from "react";
import { useSession } from "../../../api/session";
import { useDraft } from "../../../ui/state";
import { initialAdjudication } from "./decision";
import type { Mark, ScanData } from "./record";

const MAX_UNDO_STEPS = 200;

/** The user's task. An annotator saves their own shapes; an adjudicator saves the scan's final shapes. */
export type Task = "annotate" | "adjudicate";

/**
 * The meaning of a label code in one table. The node treats two labels as one class if their codes and meanings are
 * equal.
 */
export interface LabelMeaning {
  meaning?: string;
  description?: string;
}

/** A shape in the editor. */
export interface DraftMark extends Mark {
  /** The id of the annotation from which an adjudicator took the shape. */
  source?: string;
  /** The label's meaning at the time when the user chose it; absent for a label that comes from the stored scan. */
  sense?: LabelMeaning;
}

export interface Marks {
  all: DraftMark[];
  /** Whether the shapes differ from those with which the editor starts. */
  changed: boolean;
  /**
   * Replaces all shapes. Consecutive changes with the same `step`, such as the keystrokes in one field, are undone
   * together.
   */
  set: (marks: DraftMark[], step?: string) => void;
  update: (markIndex: number, changes: Partial<DraftMark>, step?: string) => void;
  remove: (markIndex: number) => void;
  undo?: () => void;
  redo?: () => void;
  /** The index of the selected shape in `all`. */
  selected?: number;
  select: (markIndex: number | undefined) => void;
}

interface Binding<T> {
  value: T;
  onChange: (value: T) => void;
}

export interface EditorDraft {
  marks: Marks;
  /** The label table that the user has chosen for the scan; empty if the scan keeps its current table. */
  table: Binding<string>;
  /** The keys of the objects on which the adjudicator has decided. */
  decided: Binding<string[]>;
  reason: Binding<string>;
  /** Whether the draft has unsaved changes. */
  changed: boolean;
  clear: () => void;
}

export const markOf = ({ image, label, shape }: Mark): Mark => ({ image, label, shape });

export function useEditorDraft(scan: ScanData, task: Task): EditorDraft {
  const { pseudonym } = useSession().account;
  const ownMarks: DraftMark[] = scan.annotations.filter((it) => it.author === pseudonym).map(markOf);
  const start = task === "adjudicate" ? initialAdjudication(scan) : { marks: ownMarks, decided: [] };
  const initial = { ...start, table: "", reason: "" };
  // The last argument makes the draft store `decided` as soon as the user changes anything. Otherwise `decided` would
  // follow the newest version of the scan, while the edited shapes would not. An object that a colleague adds later
  // could then count as decided, although the draft has no shape for it.
  const draft = useDraft(`${task}:${scan.record.id}`, initial, "decided");
  return {
    marks: useMarks(draft.bind("marks"), start.marks),
    table: draft.bind("table"),
    decided: draft.bind("decided"),
    reason: draft.bind("reason"),
    changed: JSON.stringify(draft.value) !== JSON.stringify(initial),
    clear: draft.clear,
  };
}

export function useMarks({ value: all, onChange }: Binding<DraftMark[]>, start: DraftMark[]): Marks {
  const [history, setHistory] = useState<{ past: DraftMark[][]; future: DraftMark[][]; step?: string }>({
    past: [],
    future: [],
  });
  const [selected, select] = useState<number>();
  const { past, future } = history;

  function set(marks: DraftMark[], step?: string): void {
    setHistory({
      past: step && step === history.step ? past : [...past, all].slice(-MAX_UNDO_STEPS),
      future: [],
      step,
    });
    onChange(marks);
  }
  function restore(marks: DraftMark[], past: DraftMark[][], future: DraftMark[][]): void {
    setHistory({ past, future });
    onChange(marks);
    select(undefined);
  }
  const undoMarks = past.at(-1);
  const redoMarks = future.at(-1);
  return {
    ...{ all, set, selected, select },
    changed: JSON.stringify(all.map(markOf)) !== JSON.stringify(start.map(markOf)),
    update: (markIndex, changes, step) =>
      set(
        all.map((it, index) => (index === markIndex ? { ...it, ...changes } : it)),
        step,
      ),
    remove(markIndex) {
      set(all.toSpliced(markIndex, 1));
      select(undefined);
    },
    undo: undoMarks && (() => restore(undoMarks, past.slice(0, -1), [...future, all])),
    redo: redoMarks && (() => restore(redoMarks, [...past, all], future.slice(0, -1))),
  };
}
