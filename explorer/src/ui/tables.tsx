/** Tables, and lists that load their rows from the API page by page. */
import { hashKey, type QueryKey, useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useReducer, useState } from "react";
import { useText } from "../text";
import { Export } from "./Export";
import { Empty, ErrorNote, Loaded } from "./feedback";
import { Button } from "./fields";
import type { Cell } from "./files";
import { useListQuery } from "./history";
import { Actions } from "./layout";
import { Outdated } from "./Outdated";
import { pagesOf, type Rows } from "./paging";
import { type Order, type Sortable, type Sorting, useSorting } from "./sorting";
import css from "./ui.module.css";

export type { Rows };

export interface Column<T> extends Sortable<T> {
  title: string;
  /** Renders the cell. Without this function, the table shows `text`. */
  cell?: (row: T) => ReactNode;
  /** Aligns the column to the right. Columns of buttons use this too. */
  numeric?: boolean;
  /** Includes the column only in exports, and hides it on the page. */
  exportOnly?: boolean;
}

/**
 * A cell that spans all columns from the index `from` to the end. If `cell` returns `false`, the row has its normal
 * cells.
 */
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
  span?: Span<T>;
}

interface TableViewProps<T> extends TableProps<T> {
  rows: readonly T[];
  /** Turns the headings of sortable columns into buttons. `rows` must already be in this order. */
  sorting?: Pick<Sorting<T>, "order" | "toggle">;
  /** Shows the headings although the rows have not arrived. */
  pending?: boolean;
  /** Keeps the table layout on a phone. By default, a phone shows each row as a card. */
  grid?: boolean;
}

export function Table<T>(props: TableViewProps<T>): ReactElement {
  const { label, columns, rows, empty, rowKey, span, sorting, pending, grid } = props;
  if (rows.length === 0 && !pending) return <Empty>{empty}</Empty>;
  const visibleColumns = columns.filter((it) => it !== false).filter((it) => !it.exportOnly);
  return (
    <div className={css.scroll} role="group" aria-label={label} tabIndex={0}>
      <table className={css.table} data-cards={!grid || undefined}>
        <caption className={css.hidden}>{label}</caption>
        <thead>
          <tr>
            {visibleColumns.map((it, index) => (
              <Heading key={index} column={it} sorting={sorting} />
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => {
            const spanningCell = span?.cell(row);
            const cells = spanningCell ? visibleColumns.slice(0, span?.from) : visibleColumns;
            return (
              <tr key={rowKey?.(row) ?? index}>
                {cells.map((column, index) => (
                  <td key={index} data-numeric={column.numeric} data-label={column.title}>
                    {(column.cell ?? column.text)?.(row)}
                  </td>
                ))}
                {spanningCell && <td colSpan={visibleColumns.length - cells.length}>{spanningCell}</td>}
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}

function Heading<T>({ column, sorting }: { column: Column<T> } & Pick<TableViewProps<T>, "sorting">): ReactElement {
  const { title, sort, numeric } = column;
  const order = sorting?.order;
  const direction = order && order.sort === sort ? (order.descending ? "descending" : "ascending") : undefined;
  return (
    <th scope="col" data-numeric={numeric} aria-sort={direction}>
      {sorting && sort ? (
        <button type="button" className={css.sort} onClick={() => sorting.toggle(sort)}>
          {title}
          <svg viewBox="0 0 8 12" aria-hidden>
            {direction !== "descending" && <path d="M0 5l4-4 4 4z" />}
            {direction !== "ascending" && <path d="M0 7l4 4 4-4z" />}
          </svg>
        </button>
      ) : (
        title
      )}
    </th>
  );
}

/** The maximum number of empty pages that one load skips. The API can return an empty page before the end of a list. */
const MAX_EMPTY_PAGES = 20;

/**
 * Limits of an export. Rows are limited because they are held in memory. Pages are limited separately, because a page
 * may be short or empty.
 */
const EXPORT_LIMITS = { rows: 100_000, pages: 10_000, pageSize: 100 };

/** Limits of sorting in the browser: the maximum number of rows, and how many rows the More button adds. */
const SORT_LIMITS = { rows: 10_000, step: 50 };

/** Remembers how many rows each browser-sorted list shows, so that Back can restore them. */
const shownRowCounts = new WeakMap<object, number>();

/** The reason for reading all rows of a list. */
type Purpose = "count" | "sort" | "export";

/** A number of rows; a lower bound unless it is `exact`. */
interface Count {
  count: number;
  exact: boolean;
}

interface ListProps<T> extends TableProps<T> {
  /**
   * The query key, including the filters. If the key starts with a contract's name, the list is refetched
   * automatically. Use such a key only if it is acceptable for rows to change while the user reads them.
   */
  queryKey: QueryKey;
  /**
   * Loads one page. `limit`, the page size, is passed only when the whole list is being read. `order` is the initial
   * order, or an order by one of the `nodeSorts` columns.
   */
  load: (cursor: string | undefined, limit?: number, order?: Order, purpose?: Purpose) => Promise<Rows<T>>;
  /**
   * Requests the row count from the node. Without this function or a page's `total`, the browser counts the rows when
   * the user asks.
   */
  count?: () => Promise<Count>;
  /** The node's default order, such as `name` or `-recorded`. */
  initialSort?: string;
  /** The columns by which the node sorts; `true` for all. For another column, the browser reads and sorts all rows. */
  nodeSorts?: true | string[];
  /** Name of the exported file, without its extension. The export reads all matching rows from the node. */
  exportAs?: string;
  /**
   * A hint beside the export buttons. An export reads every row, so use the hint to warn the user if the node reports
   * each read to the row's owner.
   */
  exportHint?: string;
}

export function List<T>(props: ListProps<T>): ReactElement {
  const { queryKey, load, count, initialSort, nodeSorts = [], exportAs, exportHint, ...table } = props;
  const c = useText("common");
  const sorting = useSorting(table.columns, initialSort);
  const [hasSorted, setSorted] = useState(false);
  const sortsInBrowser = sorting.isCustomOrder && nodeSorts !== true && !nodeSorts.includes(sorting.order?.sort ?? "");
  const order = sortsInBrowser ? undefined : sorting.order;
  const key = [...queryKey, sortsInBrowser ? "all" : order];

  const tooSparse = c("exportTooSparse", EXPORT_LIMITS);
  const loadFor = (purpose: Purpose) => (cursor: string | undefined) =>
    load(cursor, EXPORT_LIMITS.pageSize, order, purpose);
  const query = useInfiniteQuery({
    ...useListQuery(key),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (page: Rows<T>) => page.next,
    async queryFn(context): Promise<Rows<T>> {
      if (sortsInBrowser) {
        const limits = {
          max: SORT_LIMITS.rows,
          tooLong: c("sortTooLong", SORT_LIMITS),
          tooSparse,
          signal: context.signal,
        };
        return { rows: await readAll(loadFor("sort"), limits) };
      }
      let page = await load(context.pageParam, undefined, order);
      for (let skipped = 0; page.rows.length === 0 && page.next && skipped < MAX_EMPTY_PAGES; skipped++)
        page = { total: page.total, ...(await load(page.next, undefined, order)) };
      return page;
    },
  });
  const [, forceRender] = useReducer((count: number) => count + 1, 0);
  const loadedRows = query.data?.pages.flatMap((page) => page.rows) ?? [];
  const limit = (query.data && shownRowCounts.get(query.data)) ?? SORT_LIMITS.step;
  const rows = sortsInBrowser ? sorting.apply(loadedRows).slice(0, limit) : loadedRows;
  const hasMore = query.hasNextPage || rows.length < loadedRows.length;
  const total = query.hasNextPage ? query.data?.pages[0]?.total : loadedRows.length;
  function showMore(): void {
    if (!sortsInBrowser) return void query.fetchNextPage({ cancelRefetch: false });
    if (query.data) shownRowCounts.set(query.data, limit + SORT_LIMITS.step);
    forceRender();
  }
  const canExport = exportAs && (rows.length > 0 || hasMore);
  // Keep the headings visible while the re-sorted rows load, so that the clicked sort button keeps the focus.
  const isSorting = !query.data && (hasSorted || sorting.isCustomOrder);
  function toggle(sort: string): void {
    setSorted(true);
    sorting.toggle(sort);
  }
  return (
    <div className={css.section}>
      <Outdated list={key} />
      {exportAs && (rows.length > 0 || isSorting) && (
        <Actions>
          {query.data && (
            <Total
              key={hashKey(key)}
              shown={rows.length}
              total={total}
              queryKey={[...key, "total"]}
              countsAutomatically={Boolean(count)}
              count={count ?? ((signal) => countAll(loadFor("count"), tooSparse, signal))}
            />
          )}
          {sorting.isCustomOrder && (
            <Button kind="link" onClick={sorting.reset}>
              <small>{c("resetSort")}</small>
            </Button>
          )}
        </Actions>
      )}
      {query.data && query.error && <ErrorNote error={query.error} retry={() => query.refetch()} />}
      {(isSorting || (query.data && (rows.length > 0 || !hasMore))) && (
        <Table {...table} rows={rows} sorting={{ ...sorting, toggle }} pending={isSorting} />
      )}
      {!query.data && <Loaded query={query}>{() => null}</Loaded>}
      <Actions>
        {hasMore && <Button onClick={showMore}>{c(query.isFetchingNextPage ? "loading" : "more")}</Button>}
        {/* A change of the filters or of the order cancels a running export. */}
        {canExport && (
          <ExportAll
            key={hashKey([key, sorting.order])}
            name={exportAs}
            load={loadFor("export")}
            columns={table.columns}
            sortRows={sortsInBrowser ? sorting.apply : undefined}
          />
        )}
      </Actions>
      {canExport && hasMore && <small>{[c("exportLimit", EXPORT_LIMITS), exportHint].join(" ")}</small>}
    </div>
  );
}

interface TotalProps {
  shown: number;
  /** The total, if the list already has it. */
  total?: number | null;
  queryKey: QueryKey;
  count: (signal: AbortSignal) => Promise<Count>;
  /** Whether counting starts without a click. */
  countsAutomatically: boolean;
}

/** The number of matching rows. While the total is unknown, the text states only how many rows are shown. */
function Total({ shown, total, queryKey, count, countsAutomatically }: TotalProps): ReactElement {
  const c = useText("common");
  const [isRequested, setRequested] = useState(countsAutomatically);
  const hasTotal = typeof total === "number";
  const query = useQuery({
    ...useListQuery(queryKey),
    queryFn: ({ signal }) => count(signal),
    enabled: isRequested && !hasTotal,
  });
  const rowCount = hasTotal ? { count: total, exact: true } : query.data;
  function text(): string {
    // Rows may have entered the list since they were counted.
    if (!rowCount || rowCount.count < shown) return c("firstRows", { shown });
    const counts = { shown, total: rowCount.count };
    return c(!rowCount.exact ? "leastRows" : rowCount.count === shown ? "allRows" : "someRows", counts);
  }
  return (
    <>
      <small role="status">{text()}</small>
      {!rowCount && (
        <Button
          kind="link"
          onClick={() => (isRequested ? query.refetch({ cancelRefetch: false }) : setRequested(true))}
        >
          <small>{c(query.isFetching ? "working" : query.error ? "countAgain" : "countRows")}</small>
        </Button>
      )}
    </>
  );
}

type Load<T> = (cursor: string | undefined) => Promise<Rows<T>>;

/**
 * Reads all matching rows. `tooLong` is the error message if there are more than `max` rows. `tooSparse` is the error
 * message if the rows are spread over too many pages.
 */
async function readAll<T>(
  load: Load<T>,
  limits: { max: number; tooLong: string; tooSparse: string; signal: AbortSignal },
  onProgress?: (count: number) => void,
): Promise<T[]> {
  const allRows: T[] = [];
  async function loadPage(cursor: string | undefined): Promise<Rows<T>> {
    const page = await load(cursor);
    if (Math.max(page.total ?? 0, allRows.length + page.rows.length) > limits.max) throw new Error(limits.tooLong);
    return page;
  }
  onProgress?.(0);
  for await (const rows of pagesOf(loadPage, {
    maxPages: EXPORT_LIMITS.pages,
    tooLong: limits.tooSparse,
    signal: limits.signal,
  })) {
    allRows.push(...rows);
    onProgress?.(allRows.length);
  }
  return allRows;
}

/** Counts rows by reading them, for a list that the node cannot count. */
async function countAll<T>(load: Load<T>, tooLong: string, signal: AbortSignal): Promise<Count> {
  let count = 0;
  for await (const rows of pagesOf(load, { maxPages: EXPORT_LIMITS.pages, tooLong, signal })) {
    count += rows.length;
    if (count > SORT_LIMITS.rows) return { count, exact: false };
  }
  return { count, exact: true };
}

interface ExportProps<T> {
  /** Name of the file, without its extension. */
  name: string;
  load: Load<T>;
  columns: (Column<T> | false)[];
  /** Sorts all rows. */
  sortRows?: (rows: T[]) => readonly T[];
}

/** The buttons that export all rows of a list, which they read from the node. */
export function ExportAll<T>({ name, load, columns, sortRows = (it) => it }: ExportProps<T>): ReactElement {
  const c = useText("common");
  async function cells(signal: AbortSignal, onProgress: (count: number) => void): Promise<Cell[][]> {
    const exportedColumns = columns.filter((it) => it !== false).filter((it) => it.text);
    const texts = { tooLong: c("exportTooLong", EXPORT_LIMITS), tooSparse: c("exportTooSparse", EXPORT_LIMITS) };
    const allRows = sortRows(await readAll(load, { max: EXPORT_LIMITS.rows, ...texts, signal }, onProgress));
    return [
      exportedColumns.map((it) => it.title),
      ...allRows.map((row) => exportedColumns.map((it) => it.text?.(row))),
    ];
  }
  return <Export label={c("exportAll")} name={name} rows={cells} />;
}

const MAX_PAGES = 100;

/** Reads all pages of a list that is expected to be short. */
export async function allPages<T>(load: Load<T>): Promise<T[]> {
  const tooLong = `The list has more than ${MAX_PAGES} pages. Use the command line.`;
  const allRows: T[] = [];
  for await (const rows of pagesOf(load, { maxPages: MAX_PAGES, tooLong })) allRows.push(...rows);
  return allRows;
}
