/** What the verified files of a set show about each other: corrections, withdrawals and changed answers. */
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
    return { item, file: inert(item.path), proven, list, records, timeMs: (proven ?? list).timeMs };
  });
  // The newest proof of each record and authorization comes last, and stays.
  verified.sort((a, b) => Number(a.timeMs - b.timeMs));
  const versions = new Map<string, { newest: RecordVersion; file: string }>();
  const histories = new Map<string, { newest: Authorization; file: string; timeMs: bigint }>();
  for (const { file, proven, records, timeMs } of verified) {
    for (const it of records)
      versions.set(recordKey(it), { newest: it.versions.at(-1) ?? it.version, file });
    for (const newest of proven ? authorizationsOf(proven) : []) {
      histories.set(numberKey(newest.member, newest.number), { newest, file, timeMs });
    }
  }

  return new Map(
    verified.map(({ item, proven, list, records, timeMs }) => {
      const notes = records.flatMap((it) => {
        const later = versions.get(recordKey(it));
        const fate = later && fateOf(it.version, later.newest);
        const isKnown = fate === fateOf(it.version, it.versions.at(-1) ?? it.version);
        return later && fate && !isKnown ? w.t(`note.${fate}`, { file: later.file }) : [];
      });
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
