/** What the verified files of a set show about each other: corrections, withdrawals, ended documents and changed answers. */
import { inert } from "../src/describe/model.js";
import { fateOf, recordsOf, type ShownRecord } from "../src/describe/records.js";
import type { Authorization, RecordVersion, Trust, Words } from "../src/index.js";
import { authorizationsOf } from "../src/question.js";
import type { Item } from "./files.js";

const recordKey = ({ type, version }: ShownRecord): string => `${type} ${version.id} ${version.member}`;
const numberKey = (issuer: string, number: string): string => JSON.stringify([issuer, number]);

export function notesOf(items: Item[], trust: Trust, w: Words): Map<Item, string[]> {
  const verified = items.flatMap((item) => {
    const { checked } = item;
    if (checked.result !== "verified") return [];
    const { proven, exported, list } = checked;
    const records = proven ? recordsOf(proven, exported, trust) : [];
    const documents =
      proven?.claims.flatMap((it) => (it.kind === "listing" && it.documents?.found) || []) ?? [];
    return {
      item,
      file: inert(item.path),
      proven,
      list,
      records,
      documents,
      timeMs: (proven ?? list).timeMs,
    };
  });
  // The newest proof of each record and authorization comes last, and stays.
  verified.sort((a, b) => Number(a.timeMs - b.timeMs));
  const versions = new Map<string, { newest: RecordVersion; file: string }>();
  const histories = new Map<string, { newest: Authorization; file: string; timeMs: bigint }>();
  const ended = new Map<string, { status: string; file: string }>();
  for (const { file, proven, records, documents, timeMs } of verified) {
    for (const { digest, status } of documents) {
      if (status !== "valid") ended.set(digest, { status: w.t(`document.${status}`), file });
    }
    for (const it of records)
      versions.set(recordKey(it), { newest: it.versions.at(-1) ?? it.version, file });
    for (const newest of proven ? authorizationsOf(proven) : []) {
      histories.set(numberKey(newest.member, newest.number), { newest, file, timeMs });
    }
  }

  return new Map(
    verified.map(({ item, proven, list, records, documents, timeMs }) => {
      const notes = records.flatMap((it) => {
        const later = versions.get(recordKey(it));
        const fate = later && fateOf(it.version, later.newest);
        const isKnown = fate === fateOf(it.version, it.versions.at(-1) ?? it.version);
        return later && fate && !isKnown ? w.t(`note.${fate}`, { file: later.file }) : [];
      });
      // An end is final, so a proof that lacks the end is the older proof.
      for (const { digest, status } of documents) {
        const later = status === "valid" && ended.get(digest);
        if (later) notes.push(w.t("note.ended", later));
      }
      const { effectiveMs, knownMs } = list ?? proven?.question ?? { effectiveMs: timeMs, knownMs: timeMs };
      const answered = proven
        ? (proven.answer ? [proven.answer.authorization] : authorizationsOf(proven)).map(
            (it) =>
              it && {
                issuer: it.member,
                number: it.number,
                standing: it.standing(effectiveMs, knownMs)?.standing,
              },
          )
        : (list?.rows.map((it) => it.authorization) ?? []);
      for (const it of answered) {
        const later = it && histories.get(numberKey(it.issuer, it.number));
        const now =
          later && later.timeMs > timeMs && later.newest.standing(effectiveMs, later.timeMs)?.standing;
        if (!it || !later || !now || now === it.standing) continue;
        notes.push(
          w.t("note.changed", { file: later.file, number: it.number, status: w.t(`standing.${now}`) }),
        );
      }
      return [item, [...new Set(notes)]];
    }),
  );
}

/** What needs the reader's attention, the most urgent first. */
const FINDINGS = ["refused", "other-network", "not-checked", "overtaken"] as const;

/** Returns the files of each finding that occurs, and then the other files. Each group is sorted by path. */
export function grouped(
  items: Item[],
  notes: Map<Item, string[]>,
): { findings: [(typeof FINDINGS)[number], Item[]][]; others: Item[] } {
  const sorted = [...items].sort((a, b) => (a.path < b.path ? -1 : 1));
  const of = (finding: string): Item[] =>
    sorted.filter((it) => (notes.get(it)?.length ? "overtaken" : it.checked.result) === finding);
  return {
    findings: FINDINGS.flatMap((it) => (of(it).length > 0 ? [[it, of(it)]] : [])),
    others: of("verified"),
  };
}
