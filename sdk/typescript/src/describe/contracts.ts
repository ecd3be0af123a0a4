/** Describes the state of a contract that the verifier does not know. */
import { sha256, toHex } from "../bytes.js";
import { encode } from "../cbor.js";
import type { ContractState } from "../contracts.js";
import type { StateRecord } from "../listing.js";
import { toLine } from "../notation.js";
import { cells, clip, code, facts, joined, type Section } from "./model.js";
import type { Words } from "./words.js";

/**
 * Returns a short hash of the keys and values. The verdict includes this hash, so its text changes whenever a value
 * changes. The report on several files compares those texts to find the files that newer data has superseded.
 */
function fingerprintOf(records: StateRecord[]): string {
  const content = records.map(({ key, value, entries }) => [
    key,
    entries?.map((it) => it.payload) ?? [value],
  ]);
  return toHex(sha256(encode(content))).slice(0, 16);
}

export function contractState(words: Words, state: ContractState, records: StateRecord[]): Section {
  const values = {
    prefix: toLine(state.prefix),
    count: words.count(records.length),
    fingerprint: fingerprintOf(records),
  };
  const rows = state.entries.flatMap((entry) => {
    if ("value" in entry) return [cells(toLine(entry.key), toLine(entry.value))];
    return entry.log.map(({ value, timeMs, member }) =>
      cells(toLine(entry.key), {
        text: toLine(value),
        detail: joined([words.time(timeMs), words.member(member)]),
      }),
    );
  });
  return {
    title: words.t("state.title", { contract: clip(state.contract) }),
    verdict: {
      text: words.t(records.length > 0 ? "state.found" : "state.absent", values),
      tone: "neutral",
    },
    texts: [words.t("state.scope", values)],
    facts: facts(
      [words.t("version"), words.count(state.contractVersion)],
      [words.t("state.module"), code(state.codeHash)],
    ),
    ...(rows.length > 0 && { table: { columns: [words.t("key"), words.t("value")], rows } }),
  };
}
