/**
 * One page of the gallery of scans. Listing scans is not reported to their owners, but loading a preview is reported as
 * a read.
 */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useEffect } from "react";
import { Link } from "wouter";
import { api, ok, type Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { SCANS, fetchScans } from "../../records/scans/scans";
import { useFormat, useText } from "../../text";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { type Options, Select, TextFilter } from "../../ui/fields";
import { isReturning, useListQuery } from "../../ui/history";
import { Actions, FilterBar, Stack } from "../../ui/layout";
import { Member, Status, useMembers } from "../../ui/marks";
import { Outdated } from "../../ui/Outdated";
import { useFilters } from "../../ui/state";
import { ExportAll } from "../../ui/tables";
import css from "./images.module.css";
import {
  COMMON_OWNER,
  FILTERS,
  galleryPath,
  loadReport,
  queryOf,
  scanPath,
  SCORE_FORMAT,
  type Selection,
  toneOf,
  useLabelTables,
  pollWhileIndexing,
} from "./library";
import { Preview } from "./Preview";
import { scanPathInList } from "./queue";

const PAGE_SIZE = 50;
const PREVIEW_WIDTH = 320;
const WORK_LISTS = ["open_finding", "unmarked_threat"] as const;

export function Gallery(): ReactElement {
  const t = useText("images", "common");
  const { hasAnyRole } = useSession();
  const filters = useFilters(...FILTERS, "cursor");
  const { cursor, ...selection } = filters.value;
  const queryKey = ["library", "scans", filters.value];
  const query = useQuery({
    ...useListQuery(queryKey),
    // The filter values come from the URL unchecked. The cast is safe, because the node validates them.
    queryFn: () =>
      ok(
        api.GET("/v1/library/scans", {
          params: { query: { ...(queryOf(selection) as object), cursor, limit: PAGE_SIZE } },
        }),
      ),
    refetchInterval: pollWhileIndexing,
  });
  useEffect(() => void (isReturning() || scrollTo(0, 0)), [cursor]);
  const isFiltered = Object.keys(selection).length > 0;
  return (
    <Stack>
      {/* `ended` is set when the user returns here after working on the last scan of the list. */}
      {(history.state as { ended?: boolean } | null)?.ended && (
        <div role="status">
          <Note tone="valid">
            <p>
              <strong>{t("endOfList")}</strong> {Boolean(query.data?.total) && t("stillListed")}
            </p>
          </Note>
        </div>
      )}
      {WORK_LISTS.map((it) => !selection[it] && <WorkList key={it} filter={it} />)}
      <Filters selection={selection} onChange={(changed) => filters.set({ ...changed, cursor: "" })} />
      <Actions>
        <p role="status">
          <strong>{query.data && t("scanCount", { count: query.data.total })}</strong>
        </p>
        {"answered" in queryOf(selection) && hasAnyRole(...SCANS.authors) && <p>{t("ownOmitted")}</p>}
        <small>{t("viewsReported")}</small>
        {isFiltered && <Link href="/images">{t("clearFilters")}</Link>}
      </Actions>
      <Outdated list={queryKey} />
      <Loaded query={query}>
        {({ scans, indexing }) => (
          <>
            {indexing && <Note tone="suspended">{t("indexing")}</Note>}
            {scans.length === 0 && !indexing && <Empty>{t(isFiltered || cursor ? "noMatches" : "noScans")}</Empty>}
            {scans.length > 0 && (
              <ul className={css.table} aria-label={t("scans")} data-light-table>
                {scans.map((it) => (
                  <Tile key={scanPath(it)} scan={it} selection={selection} />
                ))}
              </ul>
            )}
          </>
        )}
      </Loaded>
      <PagingLinks selection={selection} cursor={cursor} next={query.data?.next} />
      {Boolean(query.data?.total) && <ExportScans key={galleryPath(selection)} selection={selection} />}
    </Stack>
  );
}

/** Leads to the member's own scans that may show a threat that the annotators missed. */
function WorkList({ filter }: { filter: (typeof WORK_LISTS)[number] }): ReactElement | null {
  const t = useText("images");
  const { member } = useSession();
  const query = { member, [filter]: true, limit: 1 };
  const { data } = useQuery({
    queryKey: ["library", "work-list", filter],
    queryFn: () => ok(api.GET("/v1/library/scans", { params: { query } })),
    refetchInterval: pollWhileIndexing,
  });
  if (!data?.total) return null;
  return (
    <Note tone="suspended">
      <Link href={galleryPath({ member, [filter]: "true" })}>{t(`workList.${filter}`, { count: data.total })}</Link>
    </Note>
  );
}

/**
 * Returns a scan's threat categories. If there are none, returns the value that the threat filter uses: `none` for a
 * clean scan, and `unknown` otherwise.
 */
const threatsOf = ({ threats, clean }: Schemas["ScanOutline"]): string[] =>
  threats.length > 0 ? threats : [clean ? "none" : "unknown"];

/** Exports the metadata of the listed scans, without their images. */
function ExportScans({ selection }: { selection: Selection }): ReactElement {
  const t = useText("images", "codes");
  const c = useText("common");
  return (
    <Actions>
      <ExportAll<Schemas["ScanOutline"]>
        name="scans"
        load={(cursor) => fetchScans({ ...queryOf(selection), cursor })}
        columns={[
          { title: c("reference"), text: (it) => it.reference },
          { title: t("fileName"), text: (it) => it.file_name },
          { title: c("date"), text: (it) => it.captured },
          { title: c("administration"), text: (it) => it.member },
          {
            title: c("threats"),
            text: (it) =>
              threatsOf(it)
                .map((code) => t.code("category", code))
                .join(", "),
          },
          { title: t("openFinding"), text: (it) => c(it.open_finding ? "yes" : "no") },
          { title: c("labels"), text: (it) => it.labels.join(", ") },
          { title: t("scanner"), text: (it) => it.scanner },
          { title: t("nature"), text: (it) => t.code("nature", it.nature) },
          { title: t("review"), text: (it) => t.code("review", it.review) },
          { title: c("images"), text: (it) => it.images },
          { title: c("id"), text: (it) => it.id },
        ]}
      />
    </Actions>
  );
}

function Filters({
  selection,
  onChange,
}: {
  selection: Selection;
  onChange: (changed: Selection) => void;
}): ReactElement {
  const t = useText("images", "codes");
  const c = useText("common");
  const members = useMembers();
  const { data: report } = useQuery({
    queryKey: ["library", "choices"],
    queryFn: loadReport,
    refetchInterval: pollWhileIndexing,
  });
  const { member } = useSession();
  const tables = useLabelTables().data?.tables.filter((it) => it.owner === member || it.owner === COMMON_OWNER) ?? [];
  // In a `Map`, a later entry replaces an earlier one. The tables are reversed so that the first table's description of
  // a label wins. The library report comes last, so its descriptions replace those of the tables. The report also adds
  // other labels, such as those of a partner's table.
  const descriptions = new Map([
    ...tables.toReversed().flatMap((it) => it.labels.map((code) => [code, it.descriptions[code]] as const)),
    ...(report?.labels ?? []).map((it) => [it.label, it.description] as const),
  ]);
  const labels: Options = [...descriptions.keys()]
    .sort()
    .map((it) => [it, [it, descriptions.get(it)].filter(Boolean).join(": ")]);
  const optionsFrom = (names: string[] = []): Options =>
    [...new Set(names)]
      .filter(Boolean)
      .sort()
      .map((it) => [it, it]);
  const yesOrNo: Options = [
    ["true", c("yes")],
    ["false", c("no")],
  ];
  function select(name: keyof Selection, label: string, options: Options, blank = c("all")): ReactElement {
    const value = selection[name] ?? "";
    // A filter value from the URL applies even if it is not among the options, so add an option for it.
    const allOptions = !value || options.some(([it]) => it === value) ? options : [...options, [value, value] as const];
    return (
      <Select
        label={label}
        blank={blank}
        options={allOptions}
        value={value}
        onChange={(it) => onChange({ [name]: it })}
      />
    );
  }
  return (
    <div role="search" aria-label={t("title")}>
      <FilterBar
        filters={{ ...selection, reference: undefined }}
        search={
          <TextFilter
            label={t("search")}
            value={selection.reference ?? ""}
            onChange={(reference) => onChange({ reference })}
          />
        }
        className={css.grid}
      >
        {select("member", c("administration"), members.filterOptions)}
        {select("threat", c("threat"), t.options("category"))}
        {select("label", c("label"), labels)}
        {select("scanner", t("scanner"), optionsFrom(report?.scanners.map((it) => it.name)))}
        {select("nature", t("nature"), t.options("nature"))}
        {select("review", t("review"), t.options("review"))}
        <TextFilter
          label={t("hsCode")}
          value={selection.hs ?? ""}
          onChange={(hs) => onChange({ hs: hs.replace(/[.\s]/g, "") })}
        />
        {select("open_finding", t("openFinding"), yesOrNo)}
        {select("unmarked_threat", t("unmarkedThreat"), yesOrNo)}
        {select("order", t("order"), [["score", t("highestScore")]], t("newestCapture"))}
      </FilterBar>
    </div>
  );
}

function Tile({ scan, selection }: { scan: Schemas["ScanOutline"]; selection: Selection }): ReactElement {
  const t = useText("images", "codes");
  const format = useFormat();
  const { member, id, cover, threats, images, captured } = scan;
  const details = [
    t.code("nature", scan.nature),
    captured && format.day(captured),
    images > 1 && t("viewCount", { count: images }),
    selection.order === "score" &&
      (scan.score ? `${t("score")} ${format.number(scan.score.value, SCORE_FORMAT)}` : t("noScore")),
  ];
  return (
    <li>
      <Link href={scanPathInList(scan, selection)}>
        {cover ? (
          <Preview key={cover.sha256} member={member} id={id} image={cover} width={PREVIEW_WIDTH} />
        ) : (
          <span className={css.preview}>{t("noPreview")}</span>
        )}
        {scan.reference ?? `${id.slice(0, 8)}…`}
      </Link>
      {scan.file_name && <small className={css.fileName}>{scan.file_name}</small>}
      <p>
        {threats.length > 0 ? (
          <strong>{threats.map((it) => t.code("category", it)).join(", ")}</strong>
        ) : (
          t(scan.clean ? "category.none" : "threatUnknown")
        )}
        <Status tone={toneOf(scan.review)}>{t.code("review", scan.review)}</Status>
      </p>
      {scan.open_finding && (
        <p>
          <Status tone="suspended">{t("openFinding")}</Status>
        </p>
      )}
      <p>
        <Member id={member} />
        <small>{details.filter(Boolean).join(" · ")}</small>
      </p>
    </li>
  );
}

/**
 * The paging links. The API's cursors only go forward, so each browser history entry stores the URLs of the earlier
 * pages.
 */
function PagingLinks({
  selection,
  cursor,
  next,
}: {
  selection: Selection;
  cursor?: string;
  next?: string | null;
}): ReactElement {
  const t = useText("images");
  const earlierPages = (history.state as { before?: string[] } | null)?.before ?? [];
  const path = (cursor?: string): string => galleryPath({ ...selection, ...(cursor && { cursor }) });
  const previous = earlierPages.at(-1);
  return (
    <Actions>
      {cursor && <Link href={path()}>{t("firstPage")}</Link>}
      {previous && (
        <Link href={previous} state={{ before: earlierPages.slice(0, -1) }}>
          {t("previousPage")}
        </Link>
      )}
      {next && (
        <Link href={path(next)} state={{ before: [...earlierPages, path(cursor)] }}>
          {t("nextPage")}
        </Link>
      )}
    </Actions>
  );
}
