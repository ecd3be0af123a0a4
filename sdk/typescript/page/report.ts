/**
 * The printable audit report on several files: the checker's name, the time, the network and the results.
 */
import { below } from "../src/describe/index.js";
import { rowTone } from "../src/describe/list.js";
import { sanitize, joined, withoutValidTone } from "../src/describe/model.js";
import { type Cell, describe, type Description, type Fact, type Trust, type Words } from "../src/index.js";
import type { ProvenHead } from "../src/list.js";
import { withComparison } from "./comparison.js";
import { cell, facts, limits, titledCell } from "./description.js";
import { element } from "./dom.js";
import type { Item } from "./files.js";
import { groupByResult, type Notes, notesOf } from "./notes.js";

/** `build.ts` inserts the package's version. */
declare const VERSION: string;

/** The colour of each result. "overtaken" means that newer data changes a verified file's answer. */
const TONES = {
  refused: "ended",
  "other-network": "suspended",
  "not-checked": "suspended",
  overtaken: "suspended",
} as const;
/** The classes in which the report counts answers, in the order of its headline. */
const ANSWER_CLASSES = ["no", "overtaken", "yes", "other"] as const;
const COLUMNS = ["file", "answer", "subject", "question", "report.verification"] as const;
const LIMITS = [
  "limit.question",
  "report.limit.tie",
  "report.limit.later",
  "limit.true",
  "report.limit.complete",
] as const;
/** The maximum number of flagged files listed in the summary. The table shows all flagged files, at its top. */
const MAX_NAMED_FILES = 20;
const ROWS_PER_BATCH = 100;

/** The name that the user entered for the report. It is retained when the language or the files change. */
let checkerName = "";

export interface Run {
  items: Item[];
  trust: Trust;
  checkedMs: bigint;
  /** The network's name, and the trust fingerprint. */
  network: Fact[];
}

/** Renders the report. `open` shows the full description of a file. */
export function report(
  words: Words,
  { items, trust, checkedMs, network }: Run,
  open: (item: Item) => void,
): HTMLElement {
  const notes = notesOf(items, trust, words);
  const { findings: groups, others: unflagged } = groupByResult(items, notes);
  const flagged = groups.flatMap(([, files]) => files);
  const verifiedCount = items.filter((it) => it.checked.result === "verified").length;
  const headlineParts = [
    words.t("report.verified", { count: words.count(verifiedCount), total: words.count(items.length) }),
    ...groups.map(([it, files]) => words.t(`report.${it}`, { count: words.count(files.length) })),
  ];
  const answers = items.flatMap((it) => answerClasses(words, it, trust, notes));
  const counts = ANSWER_CLASSES.flatMap((name) => {
    const count = answers.filter((it) => it === name).length;
    return count > 0 ? words.t(`report.answers.${name}`, { count: words.count(count) }) : [];
  });
  const headlines = answers.some((it) => it !== "other")
    ? [
        element("h2", words.t("report.answers", { counts: counts.join(", ") })),
        element("p.lead", headlineParts.join("; ")),
      ]
    : [element("h2", headlineParts.join("; "))];
  const flaggedItems = flagged.map((entry) => {
    const { result } = entry.checked;
    const reason = result === "verified" ? summary(words, entry, notes) : words.t(`result.${result}`);
    return element("li", element("strong", sanitize(entry.path)), ` – ${reason}`);
  });
  const print = Object.assign(element("button", words.t("report.print")), {
    onclick: () => window.print(),
  });
  return element(
    "section.report",
    element(
      `div.verdict.${answers.includes("no") ? "ended" : groups[0] ? TONES[groups[0][0]] : "neutral"}`,
      ...headlines,
      element(
        "ul",
        ...flaggedItems.slice(0, MAX_NAMED_FILES),
        ...(flaggedItems.length > MAX_NAMED_FILES ? [element("li", "…")] : []),
      ),
      element("p.hint", words.t("report.meaning")),
    ),
    checkerNameField(words),
    facts([
      [words.t("report.time"), { text: words.time(checkedMs) }],
      [words.t("report.program"), { text: `Precinto verify.html ${VERSION}` }],
      ...network,
    ]),
    element("p", print),
    table(words, rows(words, [...flagged, ...unflagged], trust, notes, open)),
    element(
      "section.limits",
      ...limits(
        words,
        LIMITS.map((it) => words.t(it)),
      ),
    ),
  );
}

/** Whether a file is a list of several entries. A list of one entry is a proof about one operator. */
const hasEntries = ({ checked }: Item): boolean =>
  checked.result === "verified" && (checked.list?.rows.length ?? 0) > 1;

/** Returns the answer to show. If `note` has a newer answer, that answer comes first. */
function currentAnswer(words: Words, own: Cell, note: string | null | undefined): Cell {
  if (!note) return own;
  // Only the newer answer is in capitals.
  const answer = own.text === own.text.toUpperCase() ? own.text.toLowerCase() : own.text;
  return words.answer(
    "overtaken",
    "suspended",
    `${note.replace(/\.$/, "")}. ${words.t("outdated", { answer })}`,
  );
}

/** Returns a file's description with the newer answers. Nothing in an overtaken file is green. */
export function withNewerAnswers(
  words: Words,
  item: Item,
  content: Description,
  notes: Notes,
): Description {
  const note = summary(words, item, notes);
  if (!note) return content;
  const verdict = currentAnswer(words, content.verdict, note);
  const sections = below(verdict, structuredClone(content.sections));
  const entryNotes = hasEntries(item) ? notes.get(item) : [];
  // The rows change in place, because a table's groups share them. Only an answer has a tone.
  for (const [index, cells] of sections.flatMap((it) => it.table?.rows ?? []).entries()) {
    for (const [column, own] of cells.entries()) {
      if (own.tone) cells[column] = currentAnswer(words, withoutValidTone(own), entryNotes?.[index]);
    }
  }
  return { ...content, verdict, sections };
}

/** Returns the class of each answer in a verified file. A list has one answer per entry. */
function answerClasses(
  words: Words,
  item: Item,
  trust: Trust,
  notes: Notes,
): (typeof ANSWER_CLASSES)[number][] {
  const { checked } = item;
  if (checked.result !== "verified") return [];
  const tones =
    checked.list && hasEntries(item)
      ? checked.list.rows.map(rowTone)
      : [describe(checked, trust, words).verdict.tone];
  return tones.map((tone, index) => {
    if (notes.get(item)?.[index]) return "overtaken";
    return tone === "valid" ? "yes" : tone === "ended" ? "no" : "other";
  });
}

/** Says how the newest data changes a file's answers; empty if it does not. */
function summary(words: Words, item: Item, notes: Notes): string {
  const changeNotes = notes.get(item)?.filter(Boolean) ?? [];
  return hasEntries(item) && changeNotes.length > 0
    ? words.t("note.entries", { count: words.count(changeNotes.length) })
    : joined(changeNotes, " ");
}

/** Yields a table row for each file. A list proof is followed by a row for each of its entries. */
function* rows(
  words: Words,
  items: Item[],
  trust: Trust,
  notes: Notes,
  open: (item: Item) => void,
): Generator<HTMLElement> {
  for (const item of items) {
    const content = withComparison(words, item, describe(item.checked, trust, words));
    yield row(words, item, content, summary(words, item, notes), open);
    const entries = hasEntries(item) ? (content.sections[0]?.table?.rows ?? []) : [];
    for (const [entryIndex, [entry, answer, subject, linkEvidence]] of entries.entries()) {
      const note = notes.get(item)?.[entryIndex];
      const cells = [entry, answer && currentAnswer(words, answer, note), subject, undefined, linkEvidence];
      yield element(
        "tbody",
        element("tr", ...cells.map((value) => titledCell("", ...cell(value ?? { text: "" })))),
      );
    }
  }
}

/** Builds the table in batches, so that the page stays responsive. Printing adds all remaining rows. */
function table(words: Words, remaining: Generator<HTMLElement>): HTMLElement {
  const tableElement = element(
    "table",
    element("thead", element("tr", ...COLUMNS.map((it) => element("th", words.t(it))))),
  );
  function appendRows(count = ROWS_PER_BATCH): void {
    for (let next = remaining.next(); !next.done; next = remaining.next()) {
      tableElement.append(next.value);
      if (--count === 0) return void setTimeout(() => tableElement.isConnected && appendRows());
    }
  }
  window.onbeforeprint = () => appendRows(Infinity);
  appendRows();
  return tableElement;
}

function checkerNameField(words: Words): HTMLElement {
  const printed = element("span.printed", checkerName);
  const input = Object.assign(document.createElement("input"), {
    type: "text",
    value: checkerName,
    maxLength: 200,
  });
  input.ariaLabel = words.t("report.by");
  input.oninput = () => (printed.textContent = checkerName = input.value);
  return element("dl", element("div", element("dt", words.t("report.by")), element("dd", input, printed)));
}

function signatures(words: Words, { signedBy, timeMs }: ProvenHead): string {
  const members = words.list(signedBy.map((it) => words.member(it.member)));
  return joined([`${words.t("signer")} ${members}`, words.time(timeMs)]);
}

function row(
  words: Words,
  item: Item,
  content: Description,
  note: string,
  open: (item: Item) => void,
): HTMLElement {
  const { path, digest, checked } = item;
  const name = Object.assign(element("button", sanitize(path)), { onclick: () => open(item) });
  const result = words.t(`result.${checked.result}`);
  const proof = checked.result === "verified" && (checked.proven ?? checked.list);
  const values: Cell[] = proof
    ? [
        currentAnswer(words, content.verdict, note),
        { text: content.subject },
        { text: content.question },
        { text: result },
      ]
    : [
        { text: result, tone: content.verdict.tone ?? "neutral" },
        { text: joined([content.verdict.detail, content.signed], " "), detail: content.problem },
      ];
  const cells = values.map((value, index) =>
    titledCell(proof || index === 0 ? words.t(COLUMNS[index + 1] ?? "file") : "", ...cell(value)),
  );
  if (!proof) cells.at(-1)?.setAttribute("colspan", "3");
  const kind = checked.kind === "list" && proof && !hasEntries(item) ? "proof" : checked.kind;
  const remarksCell = titledCell(
    "",
    ...content.notices.map((text) => element("div.notice", text)),
    element("div.hint", proof ? signatures(words, proof) : ""),
    element("code.hint", digest && `SHA-256 ${digest}`),
  );
  remarksCell.setAttribute("colspan", `${COLUMNS.length}`);
  return element(
    "tbody",
    element(
      "tr",
      titledCell(words.t("file"), name, element("div.hint", words.t(`file.${kind}`))),
      ...cells,
    ),
    element("tr", remarksCell),
  );
}
