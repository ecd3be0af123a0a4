/** Tables, and lists that follow the API's cursors. */
import { hashKey, type QueryKey, useInfiniteQuery } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { useText } from "../text";
import { Export } from "./Export";
import { Empty, Loaded } from "./feedback";
import { Button } from "./fields";
import type { Cell } from "./files";
import { Actions } from "./layout";
import { Outdated } from "./Outdated";
import { pagesOf, type Rows } from "./paging";
import css from "./ui.module.css";

export type { Rows };

export interface Column<T> {
  title: string;
  /** What the table shows; by default, `text`. */
  cell?: (row: T) => ReactNode;
  /** The value in an export. A column without it is not exported. */
  text?: (row: T) => Cell;
  numeric?: boolean;
}

/** A cell that takes the place of a row's columns from the index `from` on, in the rows for which it is not `false`. */
export interface Span<T> {
  from: number;
  cell: (row: T) => ReactElement | false;
}

interface TableProps<T> {
  /** The table's name for screen readers. */
  label: string;
  columns: (Column<T> | false)[];
  /** Shown instead of a table without rows. */
  empty: string;
  /** Identifies a row. Needed if rows have state and can move. */
  rowKey?: (row: T) => string;
}

export function Table<T>({
  label,
  columns,
  rows,
  empty,
  rowKey,
  span,
}: TableProps<T> & { rows: readonly T[]; span?: Span<T> }): ReactElement {
  if (rows.length === 0) return <Empty>{empty}</Empty>;
  const shown = columns.filter((it) => it !== false);
  return (
    <div className={css.scroll} role="group" aria-label={label} tabIndex={0}>
      <table className={css.table}>
        <caption className={css.hidden}>{label}</caption>
        <thead>
          <tr>
            {shown.map((it, at) => (
              <th key={at} scope="col" data-numeric={it.numeric}>
                {it.title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => {
            const wide = span?.cell(row);
            const cells = wide ? shown.slice(0, span?.from) : shown;
            return (
              <tr key={rowKey?.(row) ?? index}>
                {cells.map((it, at) => (
                  <td key={at} data-numeric={it.numeric}>
                    {(it.cell ?? it.text)?.(row)}
                  </td>
                ))}
                {wide && <td colSpan={shown.length - cells.length}>{wide}</td>}
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}

/** The API may return an empty page although more follow. One click skips at most this many. */
const MAX_EMPTY_PAGES = 20;

/** An export holds its rows in memory. A page may be short or empty, so the pages have a limit too. */
const EXPORT = { rows: 100_000, pages: 10_000, pageSize: 100 };

interface ListProps<T> extends TableProps<T> {
  /** Includes the filters. Start it with a contract's name only if the rows may change under the reader. */
  queryKey: QueryKey;
  /** `limit` is the page size of an export. */
  load: (cursor: string | undefined, limit?: number) => Promise<Rows<T>>;
  /** Name of the exported file, without its extension. The export reads all matching rows from the node. */
  exportAs?: string;
  /** Shown beside the export buttons. Needed if reading the rows is reported to their owners. */
  exportHint?: string;
}

export function List<T>({ queryKey, load, exportAs, exportHint, ...table }: ListProps<T>): ReactElement {
  const c = useText("common");
  const query = useInfiniteQuery({
    queryKey,
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (page: Rows<T>) => page.next,
    gcTime: 0,
    meta: { list: true },
    async queryFn({ pageParam }) {
      let page = await load(pageParam);
      for (let skipped = 0; page.rows.length === 0 && page.next && skipped < MAX_EMPTY_PAGES; skipped++)
        page = await load(page.next);
      return page;
    },
  });
  const rows = query.data?.pages.flatMap((page) => page.rows) ?? [];
  const canExport = exportAs && (rows.length > 0 || query.hasNextPage);
  async function cells(signal: AbortSignal, onProgress: (count: number) => void): Promise<Cell[][]> {
    const columns = table.columns.filter((it) => it !== false).filter((it) => it.text);
    const limits = { maxPages: EXPORT.pages, tooLong: c("exportTooSparse", EXPORT), signal };
    const all: Cell[][] = [];
    onProgress(0);
    for await (const page of pagesOf((cursor) => load(cursor, EXPORT.pageSize), limits)) {
      if (all.length + page.length > EXPORT.rows) throw new Error(c("exportTooLong", EXPORT));
      all.push(...page.map((row) => columns.map((it) => it.text?.(row))));
      onProgress(all.length);
    }
    return [columns.map((it) => it.title), ...all];
  }
  return (
    <div className={css.section}>
      <Outdated list={queryKey} />
      <Loaded query={query}>{() => (rows.length > 0 || !query.hasNextPage) && <Table {...table} rows={rows} />}</Loaded>
      <Actions>
        {query.hasNextPage && (
          <Button onClick={() => query.fetchNextPage({ cancelRefetch: false })}>
            {c(query.isFetchingNextPage ? "loading" : "more")}
          </Button>
        )}
        {/* A change of the filters cancels a running export. */}
        {canExport && <Export key={hashKey(queryKey)} label={c("exportAll")} name={exportAs} rows={cells} />}
      </Actions>
      {canExport && query.hasNextPage && <small>{[c("exportLimit", EXPORT), exportHint].join(" ")}</small>}
    </div>
  );
}

const MAX_PAGES = 100;

/** Reads a list that is short by nature to its end. */
export async function allPages<T>(load: (cursor: string | undefined) => Promise<Rows<T>>): Promise<T[]> {
  const tooLong = `The list has more than ${MAX_PAGES} pages. Use the command line.`;
  const all: T[] = [];
  for await (const rows of pagesOf(load, { maxPages: MAX_PAGES, tooLong })) all.push(...rows);
  return all;
}
