/** The user's own shapes while they are edited, with undo. They stay in the tab's storage until they are saved. */
import { useState } from "react";
import { useSession } from "../../../api/session";
import { useDraft } from "../../../ui/state";
import type { Mark, ScanData } from "./record";

const MAX_UNDO = 200;

export interface Marks {
  all: Mark[];
  /** Whether the shapes differ from the saved ones. */
  changed: boolean;
  /** Consecutive changes with the same `step`, such as the keystrokes in one field, are undone together. */
  set: (marks: Mark[], step?: string) => void;
  update: (at: number, changes: Partial<Mark>, step?: string) => void;
  remove: (at: number) => void;
  undo?: () => void;
  redo?: () => void;
  selected?: number;
  select: (at: number | undefined) => void;
  /** The label table that the user chose for a record without one. The choice holds for the next scans too. */
  table: { value: string; onChange: (value: string) => void };
  clear: () => void;
}

export const markOf = ({ image, label, shape }: Mark): Mark => ({ image, label, shape });

export function useMarks({ record, annotations }: ScanData): Marks {
  const { pseudonym } = useSession().account;
  const saved = annotations.filter((it) => it.author === pseudonym).map(markOf);
  const draft = useDraft(`annotate:${record.id}`, { marks: saved });
  const choice = useDraft("label-table", { table: "" });
  const [{ past, future, step: last }, setHistory] = useState<{ past: Mark[][]; future: Mark[][]; step?: string }>({
    past: [],
    future: [],
  });
  const [selected, select] = useState<number>();
  const all = draft.value.marks;

  function set(marks: Mark[], step?: string): void {
    setHistory({ past: step && step === last ? past : [...past, all].slice(-MAX_UNDO), future: [], step });
    draft.set({ marks });
  }
  function restore(marks: Mark[], past: Mark[][], future: Mark[][]): void {
    setHistory({ past, future });
    draft.set({ marks });
    select(undefined);
  }
  const [before, after] = [past.at(-1), future.at(-1)];
  return {
    ...{ all, set, selected, select, clear: draft.clear },
    changed: JSON.stringify(all) !== JSON.stringify(saved),
    update: (at, changes, step) =>
      set(
        all.map((it, index) => (index === at ? { ...it, ...changes } : it)),
        step,
      ),
    remove(at) {
      set(all.toSpliced(at, 1));
      select(undefined);
    },
    undo: before && (() => restore(before, past.slice(0, -1), [...future, all])),
    redo: after && (() => restore(after, [...past, all], future.slice(0, -1))),
    table: choice.bind("table"),
  };
}
