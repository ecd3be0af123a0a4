/** The sort order of a table. The URL stores it as `sort=name`, or as `sort=-name` if it is descending. */
import { useLanguage } from "../text";
import type { Cell } from "./files";
import { useFilters } from "./state";

export interface Order {
  /** The name of the column by which the table is sorted. */
  sort: string;
  descending: boolean;
}

export interface Sortable<T> {
  /** The column's name in the URL parameter `sort`. Setting it makes the column sortable. */
  sort?: string;
  /** The value by which the browser sorts; by default, `text`. */
  rank?: (row: T) => Cell;
  /** The value in an export. A column without it is not exported. */
  text?: (row: T) => Cell;
}

export interface Sorting<T> {
  order?: Order;
  /** Whether the order differs from the initial one. */
  isCustomOrder: boolean;
  /** Sorts by a column, or reverses the order if the table is sorted by that column. */
  toggle: (sort: string) => void;
  reset: () => void;
  /** Sorts in the browser. `rows` must be all matching rows. Empty values come last in both directions. */
  apply: (rows: readonly T[]) => readonly T[];
}

/** Returns a table's sort state. `initial` is the default order, in the format of the URL parameter. */
export function useSorting<T>(columns: (Sortable<T> | false)[], initial?: string): Sorting<T> {
  const filters = useFilters("sort");
  const { locale } = useLanguage();
  const columnOf = (text = "") => columns.find((it) => it && it.sort === text.replace(/^-/, "")) || undefined;
  // Ignore a `sort` parameter that matches none of these columns. It may belong to another table.
  const currentSort = columnOf(filters.value.sort) ? filters.value.sort : initial;
  const column = columnOf(currentSort);
  const order = column?.sort ? { sort: column.sort, descending: currentSort !== column.sort } : undefined;
  const setSort = (sort?: string): void => filters.set({ sort: sort === initial ? "" : sort });
  return {
    order,
    isCustomOrder: currentSort !== initial,
    toggle: (sort) => setSort(currentSort === sort ? `-${sort}` : sort),
    reset: () => setSort(initial),
    apply(rows) {
      const rank = column?.rank ?? column?.text;
      if (!rank) return rows;
      const { compare } = new Intl.Collator(locale, { numeric: true });
      const sign = order?.descending ? -1 : 1;
      const ranked = rows.map((row) => ({ row, value: rank(row) ?? "" }));
      ranked.sort(({ value: a }, { value: b }) => {
        if (a === "" || b === "") return Number(a === "") - Number(b === "");
        return sign * (typeof a === "number" && typeof b === "number" ? a - b : compare(String(a), String(b)));
      });
      return ranked.map((it) => it.row);
    },
  };
}
