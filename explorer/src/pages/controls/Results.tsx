/** The list of the control results that this node holds. It reads outlines, so no read is reported to the owners. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../../api/client";
import { useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Button, DayInput, type Options, Select, TextFilter } from "../../ui/fields";
import { Actions } from "../../ui/layout";
import { Day, Member, Status, useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { List } from "../../ui/tables";
import { SCHEMES } from "../operators/parts";
import { Uncovered } from "../records/Uncovered";
import css from "./controls.module.css";
import { factsOf, FINDINGS, pathOf, type Result, toneOf, type } from "./records";
import { CATEGORIES } from "./schema";
import { useWords } from "./words";

const FILTERS = ["text", "identifier", "operator", "hs", "member", "finding", "category", "from", "until"] as const;
const PAGE = 50;
/** The largest page of outlines. */
const MAX_PAGE = 1000;

/** Adds the scheme that an identifier's shape implies. */
function withScheme(typed: string): string {
  if (/^(container|mrn|ucr|parcel)[ :]/i.test(typed)) return typed;
  const value = typed.replace(/[\s./-]/g, "").toUpperCase();
  const shapes = {
    container: /^[A-Z]{3}[UJZ]\d{7}$/,
    parcel: /^[A-Z]{2}\d{9}[A-Z]{2}$/,
    mrn: /^\d\d[A-Z]{2}\w{13}\d$/,
  };
  return `${Object.entries(shapes).find(([, shape]) => shape.test(value))?.[0] ?? "ucr"} ${value}`;
}

const hasScheme = (operator: string): boolean => new RegExp(`^\\s*(${SCHEMES.join("|")})[ :]`, "i").test(operator);

export function Results(): ReactElement {
  const [t, c, l, members] = [
    useText("controls", "resultFields", "codes"),
    useText("common"),
    useText("resultLinks"),
    useMembers(),
  ];
  const filters = useFilters(...FILTERS);
  const { identifier, operator, hs, ...others } = filters.value;
  const query = {
    ...others,
    identifier: operator ?? (identifier && withScheme(identifier)),
    hs: hs?.replace(/[\s.]/g, ""),
  };
  const filtered = Object.keys(filters.value).length > 0;
  const options = (prefix: string, values: readonly string[]): Options => values.map((it) => [it, t.code(prefix, it)]);

  return (
    <>
      <div className={css.filters} role="search" aria-label={t("title")}>
        <TextFilter label={t("words")} {...filters.bind("text")} />
        <TextFilter label={t("identifier")} {...filters.bind("identifier")} />
        <TextFilter label={l("operator")} placeholder="eori NL555000111" {...filters.bind("operator")} />
        <TextFilter label={t("field.hs")} {...filters.bind("hs")} />
        <Select
          label={c("administration")}
          blank={c("all")}
          options={members.filterOptions}
          {...filters.bind("member")}
        />
        <Select
          label={t("finding")}
          blank={c("all")}
          options={options("finding", FINDINGS)}
          {...filters.bind("finding")}
        />
        <Select
          label={t("category")}
          blank={c("all")}
          options={options("category", CATEGORIES)}
          {...filters.bind("category")}
        />
        <DayInput label={t("from")} {...filters.bind("from")} />
        <DayInput label={t("until")} {...filters.bind("until")} />
      </div>
      {filtered && (
        <Actions>
          <Button kind="link" onClick={() => filters.set(Object.fromEntries(FILTERS.map((it) => [it, ""])))}>
            {c("clearFilters")}
          </Button>
        </Actions>
      )}
      {identifier && operator ? (
        <Note tone="ended">{l("notBoth")}</Note>
      ) : operator && !hasScheme(operator) ? (
        <Note tone="suspended">
          <p>{l("needsScheme", { value: operator, schemes: SCHEMES.join(", ") })}</p>
          <Link href={`/search?${new URLSearchParams({ q: operator })}`}>{l("searchAll")}</Link>
        </Note>
      ) : (
        <ResultList query={query} empty={t(filtered ? "noMatches" : "noResults")} />
      )}
      {operator && <small>{l("anyRole")}</small>}
    </>
  );
}

export function ResultList({
  query,
  empty,
  narrow,
}: {
  query: { identifier?: string; limit?: number };
  empty: string;
  /** Whether the list has room only for the number of a chapter. */
  narrow?: boolean;
}): ReactElement {
  const [t, c, words] = [useText("controls", "resultFields", "codes"), useText("common"), useWords()];
  const finding = (it: Result): string => (it.withdrawn ? c("withdrawn") : t.code("finding", factsOf(it).finding));
  const categories = (it: Result): string =>
    factsOf(it)
      .categories.map((code) => t.code("category", code))
      .join(", ");
  return (
    <List<Result>
      label={t("results")}
      queryKey={["controls", "list", query]}
      exportAs="control-results"
      empty={empty}
      load={async (cursor, forExport) => {
        const limit = forExport ? MAX_PAGE : (query.limit ?? PAGE);
        const params = { path: { type }, query: { ...query, limit, cursor, outline: true } };
        const page = await ok(api.GET("/v1/records/{type}", { params }));
        return { rows: page.records, next: page.next };
      }}
      columns={[
        {
          title: t("field.reference"),
          text: (it) => it.reference ?? it.id,
          cell: (it) => (
            <Link className={css.reference} href={pathOf(it)}>
              {it.reference ?? `${it.id.slice(0, 8)}…`}
            </Link>
          ),
        },
        { title: c("date"), text: (it) => it.happened, cell: (it) => it.happened && <Day at={it.happened} /> },
        {
          title: c("administration"),
          text: (it) => it.member,
          cell: (it) => (
            <>
              <Member id={it.member} />
              <Uncovered sharing={it.sharing} />
            </>
          ),
        },
        { title: t("finding"), text: finding, cell: (it) => <Status tone={toneOf(it)}>{finding(it)}</Status> },
        { title: t("category"), text: categories },
        {
          title: t("hsChapter"),
          text: (it) => (factsOf(it).chapter ? String(factsOf(it).chapter).padStart(2, "0") : undefined),
          cell: (it) =>
            factsOf(it).chapter > 0 &&
            (narrow ? factsOf(it).chapter : <span className={css.clipped}>{words.chapter(factsOf(it).chapter)}</span>),
        },
      ]}
    />
  );
}
