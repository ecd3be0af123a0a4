/** The rows of a checked list, a page at a time. */
import { type ProvenList, type ProvenRow, ROW_OUTCOMES, rowOutcome } from "../src/index.js";
import { element, facts } from "./dom.js";
import { count, member, t, time } from "./words.js";

const PAGE = 100;
/** An entry is the officer's text, of any length. */
const LONGEST_ENTRY = 300;
const TONES = { eligible: ".valid", untied: "", ineligible: ".ended", unproven: "" };

export function checkedList(list: ProvenList): HTMLElement {
  const { party, effectiveMs, knownMs, timeMs, type, role } = list;
  const all = list.rows.map((row, at) => ({ row, number: at + 1, outcome: rowOutcome(row) }));
  const having = (outcome: string): typeof all => all.filter((it) => !outcome || it.outcome === outcome);
  const filter = element(
    "select",
    new Option(`${t("list.all")} (${count(all.length)})`, ""),
    ...ROW_OUTCOMES.map((it) => new Option(t(`list.group.${it}`), it)),
  ) as HTMLSelectElement;
  const button = (key: "list.previous" | "list.next") => element("button", t(key)) as HTMLButtonElement;
  const [previous, next] = [button("list.previous"), button("list.next")];
  const [range, body] = [element("span"), element("tbody")];
  range.role = "status";

  function show(start: number): void {
    const rows = having(filter.value);
    const shown = rows.slice(start, start + PAGE);
    body.replaceChildren(...shown.map((it) => tableRow(it.row, it.number)));
    const values = { from: count(start + 1), to: count(start + shown.length), total: count(rows.length) };
    range.textContent = rows.length > 0 ? t("list.range", values) : t("list.empty");
    [previous.disabled, next.disabled] = [start === 0, start + PAGE >= rows.length];
    [previous.onclick, next.onclick] = [() => show(start - PAGE), () => show(start + PAGE)];
  }
  filter.onchange = () => show(0);
  show(0);

  const titles = (["entry", "result", "authorization", "tie"] as const).map((it) =>
    element("th", t(`list.${it}`)),
  );
  return element(
    "article",
    element("h3", t("list.title")),
    element("p", t("list.question")),
    facts(
      [t("list.party"), member(party)],
      [t("list.effective"), time(effectiveMs)],
      [t("list.known"), time(knownMs)],
      [t("types"), t(type ? `type.${type}` : "list.any")],
      [t("role"), t(role ? `role.${role}` : "list.any")],
    ),
    ...(effectiveMs > timeMs ? [element("p", t("list.future"))] : []),
    element(
      "ul",
      ...ROW_OUTCOMES.map((it) =>
        element("li", element("strong", count(having(it).length)), " · ", t(`list.group.${it}`)),
      ),
    ),
    element("label", t("list.show"), filter),
    element("p.pager", previous, next, range),
    element("table", element("thead", element("tr", ...titles)), body),
  );
}

function explanation({ reason }: ProvenRow): string {
  switch (reason) {
    case "due":
      return "";
    case "not-identified":
    case "unproven":
    case "no-authorization":
    case "own-authorization":
    case "no-arrangement":
      return t(`list.reason.${reason}`);
    default:
      return t(`reason.${reason}`);
  }
}

function tableRow(row: ProvenRow, number: number): HTMLElement {
  const { entry, proven, authorization: of, tie, identifiers } = row;
  const outcome = rowOutcome(row);
  const cell = (title: "entry" | "result" | "authorization" | "tie", ...content: (Node | string)[]) => {
    const made = element("td", ...content);
    // A phone shows each row as a card, without the table's headings.
    made.dataset["title"] = t(`list.${title}`);
    return made;
  };
  const hint = (text: string): HTMLElement => element("div.hint", text);
  const text = entry.length > LONGEST_ENTRY ? `${entry.slice(0, LONGEST_ENTRY)}…` : entry;
  const link = t(tie === "number" || tie === "published" ? `list.tie.${tie}` : "list.tie.none");
  return element(
    "tr",
    cell("entry", element("span.hint", `${number}. `), element("bdi", text)),
    cell("result", element(`strong${TONES[outcome]}`, t(`list.group.${outcome}`)), hint(explanation(row))),
    cell(
      "authorization",
      ...(of ? [of.number, hint(`${member(of.issuer)}, ${t(`standing.${of.standing}`)}`)] : []),
    ),
    cell("tie", ...(proven ? [link, hint(identifiers.flat().join(" "))] : [])),
  );
}
