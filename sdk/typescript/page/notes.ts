/**
 * Finds the files that newer data has superseded ("overtaken"). Each file's query is evaluated again with
 * the newest signed data of all files.
 */
import { toHex } from "../src/bytes.js";
import { oneLine, sectionsOf } from "../src/describe/index.js";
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
const contentOf = ({ records }: ProvenListing): string =>
  records.map((it) => `${toHex(it.key)} ${it.value ? toHex(it.value) : it.entries?.length}`).join();

export function notesOf(items: Item[], trust: Trust, w: Words): Notes {
  const partsOf = ({ checked, parts = [] }: Item): NonNullable<Item["parts"]> =>
    checked.result !== "verified" ? [] : checked.proven ? [{ proven: checked.proven, rows: [] }] : parts;
  const bundles = items.flatMap((it) =>
    partsOf(it).map(({ proven }) => ({ proven, file: sanitize(it.path) })),
  );
  const newest = new NewestState(bundles, trust);
  const aeo = trust.contracts.get("aeo");

  function notes(item: Item): (string | null)[] {
    const { checked } = item;
    if (checked.result !== "verified") return [];
    const { list, exported } = checked;
    let index = 0;
    return partsOf(item).flatMap(({ proven: own, rows }) => {
      const known = new Set(["", ...listingsOf(own).map(contentOf)]);
      function note(before: string, prefixes: Uint8Array[], ask: (it: Proven) => string): string | null {
        const { proven, files } = newest.refreshed(own, prefixes);
        const answer = ask(proven);
        const newer = new Set([...files].filter(([it]) => !known.has(contentOf(it))).map((it) => it[1]));
        const values = { answer, files: w.list(newer) };
        return answer === before ? null : w.t(newer.size > 0 ? "note.changed" : "note.cutOff", values);
      }
      if (!list) {
        const ask = (it: Proven): string => answerLine(w, own, it, exported, trust);
        // A status proof has no listing of aliases if the identifier had none, but a newer file may have
        // some.
        const subject = own.question?.subject;
        const aliases = subject && "tag" in subject ? [operatorKey(trust, "i", subject.tag)] : [];
        return note(ask(own), [...listingsOf(own).map((it) => it.prefix), ...aliases], ask);
      }
      return rows.map((row) => {
        const tags = row.subjects.flatMap(({ tag }) => [
          operatorKey(trust, "h", tag),
          operatorKey(trust, "i", tag),
        ]);
        const ask = (it: Proven): string =>
          rowAnswer(w, rowDecider(it, { ...list, knownMs: it.timeMs }, aeo, false)(row));
        return note(rowAnswer(w, list.rows[index++] as ProvenRow), [...tags, stateKey(aeo ?? 0, "m")], ask);
      });
    });
  }
  return new Map(items.map((it) => [it, notes(it)]));
}

/** Evaluates the query of the proof `own` against the listings of `data`. */
function answerLine(
  w: Words,
  own: Proven,
  data: Proven,
  exported: Exported | undefined,
  trust: Trust,
): string {
  const { effectiveMs = own.timeMs, knownMs = own.timeMs, subject } = own.question ?? {};
  const times = { effectiveMs, knownMs: data === own ? knownMs : data.timeMs };
  if (subject) return oneLine(w, data, { subject, ...times });
  const now = recordsOf(data, exported, trust);
  const laterChanges = recordsOf(own, exported, trust).map(({ version }, at) => {
    return w.t(laterChangeOf(version, now[at]?.versions.at(-1) ?? version) ?? "notarized");
  });
  const claims = listingsOf(data).filter((it) => !it.versions);
  const sections = sectionsOf(w, { ...data, claims, disclosed: null }, undefined, trust, times).all;
  const reasons = benefits(data, times).flatMap((it) =>
    it.reason === "due" ? [] : w.t(`reason.${it.reason}`),
  );
  return joined([...laterChanges, ...sections.map((it) => it.verdict?.text), ...reasons], "; ");
}

/** The results that need the reader's attention, the most urgent first. */
const FINDINGS = ["refused", "other-network", "not-checked", "overtaken"] as const;

/**
 * Groups the files that need attention by result, and returns the other files separately. Each group is
 * sorted by path.
 */
export function grouped(
  items: Item[],
  notes: Notes,
): { findings: [(typeof FINDINGS)[number], Item[]][]; others: Item[] } {
  const sorted = [...items].sort((a, b) => (a.path < b.path ? -1 : 1));
  const of = (finding: string): Item[] =>
    sorted.filter((it) => (notes.get(it)?.some(Boolean) ? "overtaken" : it.checked.result) === finding);
  return {
    findings: FINDINGS.flatMap((it) => (of(it).length > 0 ? [[it, of(it)]] : [])),
    others: of("verified"),
  };
}
