/** The filters of the list of control results. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { KEY_KINDS } from "../../records/conveyances";
import inputCss from "../../records/inputs.module.css";
import { ResultList } from "../../records/ResultList";
import { FINDINGS } from "../../records/results";
import { CATEGORIES } from "../../records/schema";
import { useWords } from "../../records/words";
import { SCHEMES, useSchemeOptions } from "../../shared/operators";
import { useCountries, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Button, Check, DayInput, type Options, Select, TextFilter } from "../../ui/fields";
import { Actions, FilterBar } from "../../ui/layout";
import { useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import css from "./controls.module.css";

/**
 * The filters on private fields. A match already discloses the field's value, so the matching rows also show their
 * private content.
 */
const PRIVATE_FILTERS = [
  "country",
  "departure",
  "destination",
  "origin",
  "place",
  "transport_mode",
  "drug",
  "concealment",
] as const;

const FILTERS = [
  ...PRIVATE_FILTERS,
  "text",
  "identifier",
  "operator",
  "hs",
  "member",
  "finding",
  "category",
  "from",
  "until",
  "withdrawn",
] as const;

/**
 * Prefixes the identifier that the user entered with its scheme, which is guessed from the identifier's format. The
 * default scheme is `ucr` (Unique Consignment Reference).
 */
function withScheme(input: string): string {
  if (/^(container|mrn|ucr|parcel|plate|vessel|seal|transport-document|name)[ :]/i.test(input)) return input;
  const value = input.replace(/[\s./-]/g, "").toUpperCase();
  const patterns = {
    container: /^[A-Z]{3}[UJZ]\d{7}$/,
    parcel: /^[A-Z]{2}\d{9}[A-Z]{2}$/,
    mrn: /^\d\d[A-Z]{2}\w{13}\d$/,
  };
  return `${Object.entries(patterns).find(([, pattern]) => pattern.test(value))?.[0] ?? "ucr"} ${value}`;
}

const hasScheme = (operator: string): boolean => new RegExp(`^\\s*(${SCHEMES.join("|")})[ :]`, "i").test(operator);

export function Results(): ReactElement {
  const t = useText("controls", "resultFields", "codes");
  const c = useText("common");
  const linkText = useText("resultLinks");
  const members = useMembers();
  const words = useWords();
  const countries = useCountries();
  const filters = useFilters(...FILTERS, "kind", "subjects");
  const schemes = useSchemeOptions();
  const { identifier, kind: chosenKind, operator, hs, withdrawn, subjects, ...otherFilters } = filters.value;
  // The kind of a plate or a similar value cannot be guessed from its format, so the user chooses it.
  const kind = KEY_KINDS.find((it) => it === chosenKind);
  // The list normally includes withdrawn results. A filter on findings hides them, so the option to include them is
  // offered only with such a filter.
  const hasFindingFilter = Boolean(
    otherFilters.finding ?? otherFilters.category ?? otherFilters.drug ?? otherFilters.concealment,
  );
  const query = {
    ...otherFilters,
    identifier: operator ?? (identifier && (kind ? `${kind} ${identifier}` : withScheme(identifier))),
    withdrawn: (hasFindingFilter && withdrawn === "true") || undefined,
    subjects: subjects === "true" || undefined,
    hs: hs?.replace(/[\s.]/g, ""),
  };
  const isFiltered = FILTERS.some((it) => it in filters.value);
  const hasPrivateFilter = PRIVATE_FILTERS.some((it) => it in filters.value);
  const select = (
    name: (typeof PRIVATE_FILTERS)[number],
    label: string,
    options: Options = countries,
  ): ReactElement => <Select label={label} blank={c("all")} options={options} {...filters.bind(name)} />;
  const codeSelect = (name: (typeof PRIVATE_FILTERS)[number], pointer: string): ReactElement =>
    select(name, words.label(pointer), words.options(pointer));
  const options = (prefix: string, values: readonly string[]): Options => values.map((it) => [it, t.code(prefix, it)]);

  return (
    <>
      <div role="search" aria-label={t("title")}>
        <FilterBar
          filters={{ ...filters.value, text: undefined, kind: undefined }}
          search={<TextFilter label={t("referenceOrWords")} {...filters.bind("text")} />}
          className={css.folded}
        >
          <div className={css.filters}>
            <Select
              label={linkText("searchBy")}
              blank={t("identifier")}
              options={linkText.options("key")}
              {...filters.bind("kind")}
            />
            <TextFilter
              label={!kind ? t("identifier") : linkText(kind === "vessel" ? "vesselValue" : `key.${kind}`)}
              {...filters.bind("identifier")}
            />
            <TextFilter label={linkText("operator")} placeholder="eori NL555000111" {...filters.bind("operator")} />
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
          {/* Open the group if one of its filters is set. Do not close it when the user clears the last one. */}
          <details
            className={inputCss.more}
            ref={(details) => void (details && hasPrivateFilter && (details.open = true))}
          >
            <summary>{t("seizureFilters")}</summary>
            <div>
              <div className={css.filters}>
                {select("country", t("onRoute"))}
                {select("departure", t("field.departure"))}
                {select("destination", t("field.destination"))}
                {select("origin", t("field.origin"))}
                <TextFilter label={t("field.place")} placeholder="UYMVD" {...filters.bind("place")} />
                {codeSelect("transport_mode", "/transport_mode")}
                {codeSelect("drug", "/irregularities/0/drug/type")}
                {codeSelect("concealment", "/irregularities/0/concealment")}
              </div>
            </div>
          </details>
          {!operator && !(kind && identifier) && !otherFilters.text && !hasPrivateFilter && (
            <Check
              label={linkText("withSubjects")}
              checked={subjects === "true"}
              onChange={(it) => filters.set({ subjects: it ? "true" : "" })}
            />
          )}
        </FilterBar>
      </div>
      {isFiltered && (
        <Actions>
          {hasFindingFilter && (
            <Check
              label={t("withWithdrawn")}
              checked={withdrawn === "true"}
              onChange={(it) => filters.set({ withdrawn: it ? "true" : "" })}
            />
          )}
          <Button kind="link" onClick={() => filters.set(Object.fromEntries(FILTERS.map((it) => [it, ""])))}>
            {c("clearFilters")}
          </Button>
        </Actions>
      )}
      {otherFilters.text && (
        <p>
          {t("textOmitsFirms")}{" "}
          <Link href={`/search?${new URLSearchParams({ q: otherFilters.text })}`}>
            {t("searchFirms", { value: otherFilters.text })}
          </Link>
        </p>
      )}
      {identifier && operator ? (
        <Note tone="ended">{linkText("notBoth")}</Note>
      ) : operator && !hasScheme(operator) ? (
        <Note tone="suspended">
          <p>{linkText("needsScheme", { value: operator })}</p>
          <Actions>
            {schemes.map(([code, name]) => (
              <Button key={code} kind="link" onClick={() => filters.set({ operator: `${code} ${operator}` })}>
                {name}
              </Button>
            ))}
          </Actions>
          <Link href={`/search?${new URLSearchParams({ q: operator })}`}>{linkText("searchAll")}</Link>
        </Note>
      ) : (
        <ResultList query={query} empty={t(isFiltered ? "noMatches" : "noResults")} />
      )}
      {operator && <small>{linkText("anyRole")}</small>}
    </>
  );
}
