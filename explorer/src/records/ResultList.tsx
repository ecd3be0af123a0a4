/**
 * The list of the control results that this node holds. The node reports reads to the results' owners in two cases: if
 * the query searches private fields, or if it sets `subjects` to get each result's goods, operators and route. Other
 * queries are not reported.
 */
import { skipToken, useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok, queries } from "../api/client";
import { useSession } from "../api/session";
import { useText } from "../text";
import { Note } from "../ui/feedback";
import { Day, Member, Status, useMembers } from "../ui/marks";
import { List } from "../ui/tables";
import { useOutlineWords } from "./outline";
import css from "./records.module.css";
import { factsOf, pathOf, type Result, toneOf, type } from "./results";
import { Corrected, isGone, useWithdrawnLabel } from "./State";
import { useSubjectColumns } from "./subjectColumns";
import { Uncovered } from "./Uncovered";
import { useWords } from "./words";

const PAGE_SIZE = 50;
/** The API's largest page size for outlines (summaries of records). */
const MAX_PAGE_SIZE = 1000;
/** The index of the first column that is empty without the private document. */
const GOODS_COLUMN = 6;

type Query = { identifier?: string; member?: string; text?: string; limit?: number; subjects?: boolean };

/** Returns the results whose reference is the searched text, except those that the search for words finds too. */
async function foundOnlyByReference({ text: reference, ...filters }: Query): Promise<Result[]> {
  async function find(text?: string): Promise<Result[]> {
    const params = { path: { type }, query: { ...filters, reference, text, outline: true } };
    return (await ok(api.GET("/v1/records/{type}", { params }))).records;
  }
  const results = reference ? await find() : [];
  const foundByWords = results.length > 0 ? (await find(reference)).map(pathOf) : [];
  return results.filter((it) => !foundByWords.includes(pathOf(it)));
}

export function ResultList({
  query,
  empty,
  narrow,
}: {
  query: Query;
  empty: string;
  /** Omits the columns for goods, operators and route, to save space. */
  narrow?: boolean;
}): ReactElement {
  const t = useText("controls", "resultFields", "codes");
  const c = useText("common");
  const { member } = useSession();
  const members = useMembers();
  const withdrawnLabel = useWithdrawnLabel();
  const subjectColumns = useSubjectColumns();
  const words = useWords();
  const outline = useOutlineWords();
  const finding = (result: Result): string =>
    result.withdrawn ? withdrawnLabel(result.withdrawn) : t.code("finding", factsOf(result).finding);
  // The categories of a withdrawn result no longer apply.
  const categories = (result: Result): string =>
    (result.withdrawn ? [] : factsOf(result).categories).map((code) => t.code("category", code)).join(", ");
  function missingDetails(result: Result): ReactElement | false {
    const isHidden = result.member !== member && !query.subjects && !result.withdrawn && !isGone(result);
    const title = words.chapterTitle(factsOf(result).chapter);
    return (
      !result.subject && (
        <>
          {title && (
            <small className={css.clipped} title={title}>
              {title}
            </small>
          )}
          <small>{t(isHidden ? "detailsHidden" : "detailsUnavailable")}</small>
        </>
      )
    );
  }
  // This query never fetches. It only subscribes to a flag that `load` below writes to the query cache.
  const unknownIdentifiersKey = ["check", "unknown-identifiers", query.identifier];
  const { data: hasUnknownIdentifiers } = useQuery<boolean>({ queryKey: unknownIdentifiersKey, queryFn: skipToken });
  return (
    <>
      {hasUnknownIdentifiers && <Note tone="suspended">{t("unknownIdentifiers")}</Note>}
      <List<Result>
        label={t("results")}
        queryKey={["controls", "list", query]}
        exportAs="control-results"
        empty={empty}
        span={narrow ? undefined : { from: GOODS_COLUMN, cell: missingDetails }}
        initialSort="-date"
        nodeSorts={["date"]}
        count={async () => {
          const params = {
            path: { type },
            query: { ...query, subjects: undefined, limit: 1, outline: true, total: true },
          };
          const { total } = await ok(api.GET("/v1/records/{type}", { params }));
          const { length } = await foundOnlyByReference({ ...query, subjects: undefined });
          return total ? { ...total, count: total.count + length } : { count: 0, exact: false };
        }}
        load={async (cursor, bulkPageSize, order) => {
          const oldest_first = order?.descending === false || undefined;
          // `List` passes a page size only when it reads all rows, to export or sort them.
          const limit = bulkPageSize ? MAX_PAGE_SIZE : (query.limit ?? PAGE_SIZE);
          const params = { path: { type }, query: { ...query, limit, cursor, outline: true, oldest_first } };
          const page = await ok(api.GET("/v1/records/{type}", { params }));
          queries.setQueryData(unknownIdentifiersKey, Boolean(page.unknown_identifiers));
          const byReference = cursor ? [] : await foundOnlyByReference(query);
          return { rows: [...byReference, ...page.records], next: page.next };
        }}
        columns={[
          {
            title: t("field.reference"),
            sort: "reference",
            text: (it) => it.reference ?? it.id,
            cell: (result) => (
              <Link className={css.reference} href={pathOf(result)}>
                {result.reference ?? `${result.id.slice(0, 8)}…`}
              </Link>
            ),
          },
          {
            title: c("date"),
            sort: "date",
            text: (it) => it.happened,
            cell: (it) => it.happened && <Day at={it.happened} />,
          },
          {
            title: c("administration"),
            sort: "administration",
            rank: (it) => members.name(it.member),
            text: (it) => it.member,
            cell: (result) => (
              <>
                <Member id={result.member} />
                <div className={css.wrapping}>
                  <Uncovered sharing={result.sharing} />
                </div>
              </>
            ),
          },
          {
            title: t("finding"),
            sort: "finding",
            text: finding,
            cell: (result) => (
              <div className={css.marks}>
                <Status tone={toneOf(result)}>{finding(result)}</Status>
                {result.replaces_held && <Corrected />}
              </div>
            ),
          },
          {
            title: t("category"),
            sort: "category",
            text: categories,
            cell: (result) => (
              <>
                {categories(result)}
                {result.subject && !result.withdrawn && (
                  <small className={css.line}>{outline.irregularities(result.subject)}</small>
                )}
              </>
            ),
          },
          {
            title: t("hsChapter"),
            sort: "chapter",
            text: (it) => (factsOf(it).chapter ? String(factsOf(it).chapter).padStart(2, "0") : undefined),
          },
          ...(narrow ? [] : subjectColumns),
        ]}
      />
    </>
  );
}
