/** Lays out the description of one file. */
import type { Asked, Cell, Description, Fact, Section, Table, Words } from "../src/index.js";
import { element } from "./dom.js";

const PAGE_SIZE = 100;

export function cell({ text, tone, detail, isCode }: Cell): HTMLElement[] {
  const textElement = element(isCode ? "code" : tone ? `strong.${tone}` : "bdi", text);
  return detail ? [textElement, element("div.hint", detail)] : [textElement];
}

export function facts(all: Fact[]): HTMLElement {
  const rows = all.filter(([, value]) => value.text);
  return element(
    "dl",
    ...rows.map(([label, it]) => element("div", element("dt", label), element("dd", ...cell(it)))),
  );
}

/** A table cell. A phone shows each row as a card, with `title` in place of the table's headings. */
export function titledCell(title: string | undefined, ...content: (Node | string)[]): HTMLElement {
  const created = element("td", ...content);
  created.dataset["title"] = title;
  return created;
}

/** Renders the verifier library's error message, which is always in English. */
export function problem(words: Words, message: string): HTMLElement {
  return element(
    "p.hint",
    `${words.t("details")} `,
    Object.assign(element("span", `${message}.`), { lang: "en" }),
  );
}

export function limits(words: Words, texts: string[]): HTMLElement[] {
  const items = texts.map((it) => element("li", it));
  return texts.length > 0 ? [element("h3", words.t("limits")), element("ul", ...items)] : [];
}

/**
 * Renders the description of a file.
 *
 * @param fingerprints the fingerprints of the file and of the network
 */
export function description(
  words: Words,
  describe: (query: Asked) => Description,
  fingerprints: Fact[],
): HTMLElement {
  const content = describe({});
  const sections = element("div", ...content.sections.map((each) => section(words, each)));
  sections.ariaLive = "polite";
  const onQuery = (query: Asked): void =>
    sections.replaceChildren(...describe(query).sections.map((each) => section(words, each)));
  return element(
    "section",
    element(
      `div.verdict.${content.verdict.tone}`,
      element("h2", content.verdict.text),
      element("p.lead", content.verdict.detail ?? ""),
      facts([
        [words.t("subject"), { text: content.subject }],
        [words.t("question"), { text: content.question }],
      ]),
    ),
    ...content.notices.map((text) => element("p.notice", text)),
    element("p", content.signed),
    ...(content.problem ? [problem(words, content.problem)] : []),
    // Offer the form only if the reader can change the sections by choosing another time (`asks` holds the default
    // times), or another AEO type or role (`asksScope`).
    ...(content.asks.effectiveMs !== undefined || content.asksScope
      ? [queryForm(words, content, onQuery)]
      : []),
    sections,
    element("section.limits", ...limits(words, content.limits), facts(fingerprints)),
  );
}

function section(words: Words, content: Section): HTMLElement {
  return element(
    "article",
    element("h3", content.title),
    ...(content.verdict ? [element("div.standing", ...cell(content.verdict))] : []),
    ...(content.texts ?? []).map((text) => element("p", text)),
    facts(content.facts ?? []),
    ...(content.table?.rows.length ? table(words, content.table) : []),
  );
}

/** Renders a paginated table. */
function table(words: Words, { columns, rows: all, groups = [] }: Table): HTMLElement[] {
  const choices = [{ label: words.t("list.all"), rows: all }, ...groups];
  const options = choices.map((it) => new Option(`${it.label} (${words.count(it.rows.length)})`));
  const filter = element("select", ...options) as HTMLSelectElement;
  const button = (key: "list.previous" | "list.next") =>
    element("button", words.t(key)) as HTMLButtonElement;
  const previous = button("list.previous");
  const next = button("list.next");
  const range = element("p");
  const body = element("tbody");
  range.role = "status";

  function showPage(start: number): void {
    const rows = choices[filter.selectedIndex]?.rows ?? all;
    const pageRows = rows.slice(start, start + PAGE_SIZE);
    body.replaceChildren(
      ...pageRows.map((row) =>
        element("tr", ...row.map((it, index) => titledCell(columns[index], ...cell(it)))),
      ),
    );
    const values = {
      from: words.count(start + 1),
      to: words.count(start + pageRows.length),
      total: words.count(rows.length),
    };
    range.textContent = words.t(rows.length > 0 ? "list.range" : "list.empty", values);
    previous.disabled = start === 0;
    next.disabled = start + PAGE_SIZE >= rows.length;
    previous.onclick = () => showPage(start - PAGE_SIZE);
    next.onclick = () => showPage(start + PAGE_SIZE);
  }
  filter.onchange = () => showPage(0);
  showPage(0);
  return [
    ...(groups.length > 0 ? [element("label", words.t("list.show"), filter)] : []),
    ...(all.length > PAGE_SIZE ? [element("p.pager", previous, next), range] : []),
    element("table", element("thead", element("tr", ...columns.map((it) => element("th", it)))), body),
  ];
}

/** Renders the form in which the reader changes the times or the scope of the file's query. */
function queryForm(
  words: Words,
  { asks, asksScope }: Description,
  onQuery: (query: Asked) => void,
): HTMLElement {
  const query = new Map<keyof Asked, unknown>();
  function updateQuery(name: keyof Asked, value: unknown): void {
    if (value === null) query.delete(name);
    else query.set(name, value);
    onQuery(Object.fromEntries(query));
  }
  const times = (["effective", "known"] as const).flatMap((name) => {
    const fileTimeMs = asks[`${name}Ms`];
    if (fileTimeMs === undefined) return [];
    // The input has a precision of one minute. While it shows its initial minute, the query uses the file's exact time.
    const initialMinuteMs = Number(fileTimeMs - (fileTimeMs % 60_000n));
    const input = Object.assign(document.createElement("input"), { type: "datetime-local" });
    input.valueAsNumber = initialMinuteMs;
    input.onchange = () => {
      const ms = input.valueAsNumber;
      updateQuery(`${name}Ms`, Number.isNaN(ms) || ms === initialMinuteMs ? null : BigInt(ms));
    };
    return element("label", words.t(name), input);
  });
  const scope = (asksScope ? (["type", "role"] as const) : []).map((name) => {
    const options = words.options(name).map(([value, label]) => new Option(label, value));
    const select = element("select", new Option(words.t("asInFile"), ""), ...options) as HTMLSelectElement;
    select.onchange = () => updateQuery(name, select.value || null);
    return element("label", words.t(name), select);
  });
  return element("details", element("summary", words.t("otherQuestion")), ...times, ...scope);
}
