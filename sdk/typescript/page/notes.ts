/**
 * Finds the files that newer data has superseded ("overtaken"). Each file's query is evaluated again with
 * the newest signed data of all files.
 */
import { toHex } from "../src/bytes.js";
import { oneLineAnswer, sectionsOf } from "../src/describe/index.js";
import { rowAnswer } from "../src/describe/list.js";
import { sanitize, joined } from "../src/describe/model.js";
import { laterChangeOf, recordsOf } from "../src/describe/records.js";
import {
  benefits,
  type Exported,
  type Proven,
  type ProvenListing,
  type ProvenRow,
  type Trust,
  type Words,
} from "../src/index.js";
import { rowDecider } from "../src/rows.js";
import { stateKey } from "../src/state.js";
import type { Item } from "./files.js";
import { listingsOf, NewestState, operatorKey } from "./newest.js";

/**
 * The notes of each file: one for its query, or one for each entry of its list. A note describes the
 * changed result, and is null if the result is unchanged.
 */
export type Notes = Map<Item, (string | null)[]>;

/** Returns a comparison key for a listing. A record log is append-only, so its length is enough. */
const comparisonKey = ({ records }: ProvenListing): string =>
  records.map((it) => `${toHex(it.key)} ${it.value ? toHex(it.value) : it.entries?.length}`).join();

/** Returns the notes of the files in `wanted`, according to the data of all `items`. */
export function notesOf(items: Item[], trust: Trust, words: Words, wanted = items): Notes {
  const partsOf = ({ checked, parts = [] }: Item): NonNullable<Item["parts"]> =>
    checked.result !== "verified" ? [] : checked.proven ? [{ proven: checked.proven, rows: [] }] : parts;
  const bundles = items.flatMap((it) =>
    partsOf(it).map(({ proven }) => ({ proven, file: sanitize(it.path) })),
  );
  const newest = new NewestState(bundles, trust);
  const aeo = trust.contracts.get("aeo");

  function notesOfFile(item: Item): (string | null)[] {
    const { checked } = item;
    if (checked.result !== "verified") return [];
    const { list, exported } = checked;
    let index = 0;
    return partsOf(item).flatMap(({ proven: original, rows }) => {
      const originalContents = new Set(["", ...listingsOf(original).map(comparisonKey)]);
      function noteIfChanged(
        originalAnswer: string,
        prefixes: Uint8Array[],
        evaluate: (it: Proven) => string,
      ): string | null {
        const { proven, files } = newest.withNewestRecords(original, prefixes);
        const answer = evaluate(proven);
        const newerFiles = new Set(
          [...files].filter(([it]) => !originalContents.has(comparisonKey(it))).map((it) => it[1]),
        );
        const values = { answer, files: words.list(newerFiles) };
        return answer === originalAnswer
          ? null
          : words.t(newerFiles.size > 0 ? "note.changed" : "note.cutOff", values);
      }
      if (!list) {
        const evaluate = (it: Proven): string => answerLine(words, original, it, exported, trust);
        // Always include the prefix of the identifier's aliases. A status proof omits it if there were no aliases, but
        // a newer file may list some.
        const subject = original.question?.subject;
        const aliases = subject && "tag" in subject ? [operatorKey(trust, "i", subject.tag)] : [];
        return noteIfChanged(
          evaluate(original),
          [...listingsOf(original).map((it) => it.prefix), ...aliases],
          evaluate,
        );
      }
      return rows.map((row) => {
        // A row depends on histories ("h"), aliases ("i") and arrangements ("m").
        const operatorPrefixes = row.subjects.flatMap(({ tag }) => [
          operatorKey(trust, "h", tag),
          operatorKey(trust, "i", tag),
        ]);
        const evaluate = (it: Proven): string =>
          rowAnswer(words, rowDecider(it, { ...list, knownMs: it.timeMs }, aeo, false)(row));
        return noteIfChanged(
          rowAnswer(words, list.rows[index++] as ProvenRow),
          [...operatorPrefixes, stateKey(aeo ?? 0, "m")],
          evaluate,
        );
      });
    });
  }
  return new Map(wanted.map((it) => [it, notesOfFile(it)]));
}

/** Evaluates the query stored in `original` against the listings in `data`. */
function answerLine(
  words: Words,
  original: Proven,
  data: Proven,
  exported: Exported | undefined,
  trust: Trust,
): string {
  const { effectiveMs = original.timeMs, knownMs = original.timeMs, subject } = original.question ?? {};
  const times = { effectiveMs, knownMs: data === original ? knownMs : data.timeMs };
  if (subject) return oneLineAnswer(words, data, { subject, ...times });
  const newestRecords = recordsOf(data, exported, trust);
  const recordStates = recordsOf(original, exported, trust).map(({ version }, index) => {
    return words.t(laterChangeOf(version, newestRecords[index]?.versions.at(-1) ?? version) ?? "notarized");
  });
  const claims = listingsOf(data).filter((it) => !it.versions);
  const sections = sectionsOf(words, { ...data, claims, disclosed: null }, undefined, trust, times).all;
  const reasons = benefits(data, times).flatMap((it) =>
    it.reason === "due" ? [] : words.t(`reason.${it.reason}`),
  );
  return joined([...recordStates, ...sections.map((it) => it.verdict?.text), ...reasons], "; ");
}

/** The results that need the reader's attention, the most urgent first. */
const FLAGGED_RESULTS = ["refused", "other-network", "not-checked", "overtaken"] as const;

/**
 * Groups the files that need attention by result (`findings`), and returns the other files separately.
 * Each group is sorted by path.
 */
export function groupByResult(
  items: Item[],
  notes: Notes,
): { findings: [(typeof FLAGGED_RESULTS)[number], Item[]][]; others: Item[] } {
  const sorted = [...items].sort((a, b) => (a.path < b.path ? -1 : 1));
  const itemsWithResult = (wanted: string): Item[] =>
    sorted.filter((it) => (notes.get(it)?.some(Boolean) ? "overtaken" : it.checked.result) === wanted);
  return {
    findings: FLAGGED_RESULTS.flatMap((it) =>
      itemsWithResult(it).length > 0 ? [[it, itemsWithResult(it)]] : [],
    ),
    others: itemsWithResult("verified"),
  };
}
