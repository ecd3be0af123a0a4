/** Describes transactions, private records and reference tables in human-readable text. */
import { ACTIONS, DAY_MS } from "../aeo.js";
import type { Proven } from "../bundle.js";
import { equal } from "../bytes.js";
import { decode, type Scalar } from "../cbor.js";
import { RECORD_TYPES, type RecordType } from "../commitment.js";
import { type Difference, type Exported, listedVersions } from "../exported.js";
import type { RecordVersion } from "../notarized.js";
import { cborToJson } from "../notation.js";
import { unlessRefused } from "../refused.js";
import { type TableHistory, type TableVersion, versionInForce } from "../tables.js";
import type { ProvenTransaction } from "../transaction.js";
import type { Trust } from "../trust.js";
import { type Cell, cells, clip, code, facts, joined, type Section } from "./model.js";
import type { Times } from "./operators.js";
import type { Words } from "./words.js";

/**
 * Returns the number of the authorization that a transaction changes. The number is the second argument,
 * after the operator's tag.
 */
function authorizationNumberOf({ contract, method, args }: ProvenTransaction): string | null {
  if (contract !== "aeo" || !ACTIONS.some((it) => it === method)) return null;
  return unlessRefused(() =>
    decode(args, "the arguments", (reader) => {
      const fieldCount = reader.array(2, 16);
      reader.bytes(32);
      const number = reader.text();
      for (let index = 2; index < fieldCount; index++) reader.skip();
      return clip(number);
    }),
  );
}

export function transaction(words: Words, proven: ProvenTransaction): Section {
  const roles = words.list(
    (proven.onBehalf ? [proven.onBehalf.role] : proven.roles).map((role) => words.t(`accountRole.${role}`)),
  );
  const member = words.member(proven.member);
  return {
    title: words.names.action
      ? `${member} ${words.names.action(proven)}`
      : joined([`${member}: ${proven.contract} / ${proven.method}`, authorizationNumberOf(proven)]),
    verdict:
      proven.rejected === null
        ? words.answer("committed", "neutral")
        : words.answer("rejected", "ended", proven.rejected),
    facts: facts(
      [words.t("recorded"), words.time(proven.timeMs)],
      [words.t("block"), words.count(proven.height)],
      [words.t("signer"), proven.onBehalf ? words.t("onBehalf", { role: roles }) : roles],
      [words.t("transaction"), code(proven.transaction)],
      [words.t("arguments"), proven.rejected === null ? cborToJson(proven.args) : null],
    ),
  };
}

/** A private record that a proof is about. */
export interface ShownRecord {
  type: RecordType;
  /** The version whose fields the file discloses, or else the newest version. */
  version: RecordVersion;
  /** The versions that the proof lists, the newest last. */
  versions: RecordVersion[];
  fields: Map<string, Scalar> | null;
}

/** Returns the records that a proof lists. The record with disclosed fields comes first. */
export function recordsOf(proven: Proven, exported: Exported | undefined, trust: Trust): ShownRecord[] {
  const { disclosed } = proven;
  const content =
    exported ??
    (disclosed && { ...disclosed, ...disclosed.disclosure, type: disclosed.disclosure.recordType });
  const records = new Map<string, ShownRecord>();
  const key = (type: RecordType, it: RecordVersion): string => `${type} ${it.id} ${it.member}`;
  if (content) records.set(key(content.type, content.version), { ...content, versions: [] });
  for (const type of RECORD_TYPES) {
    for (const version of listedVersions(proven, type, trust).sort((a, b) => a.number - b.number)) {
      const record = records.get(key(type, version)) ?? { type, version, versions: [], fields: null };
      record.versions.push(version);
      records.set(key(type, version), record.fields ? record : { ...record, version });
    }
  }
  return [...records.values()];
}

/** Returns "withdrawn" if `newest` withdraws the record, "corrected" if its content differs from `version`, or null. */
export function laterChangeOf(
  version: RecordVersion,
  newest: RecordVersion,
): "withdrawn" | "corrected" | null {
  if (newest.withdrawn) return "withdrawn";
  return equal(newest.commitment, version.commitment) ? null : "corrected";
}

/** Formats a JSON pointer for display: `/goods/0/hs` becomes "goods › 1 › hs". */
export const fieldPath = (pointer: string): string =>
  pointer
    .split("/")
    .slice(1)
    .map((it) => (/^\d{1,5}$/.test(it) ? Number(it) + 1 : it.replaceAll("~1", "/").replaceAll("~0", "~")))
    .join(" › ");

function formatScalar(words: Words, value: Scalar | undefined): string {
  if (value === undefined) return words.t("absent");
  if (typeof value === "boolean") return words.t(value ? "yes" : "no");
  return typeof value === "object" ? "–" : String(value);
}

export function record(
  words: Words,
  { type, version, versions, fields }: ShownRecord,
  hasAllFields: boolean,
): Section[] {
  const laterChange = laterChangeOf(version, versions.at(-1) ?? version);
  const reference = fields?.get("/reference") ?? fields?.get("/number") ?? version.facts["number"];
  const name = `${words.t(`record.${type}`)} ${typeof reference === "string" ? clip(reference) : version.id}`;
  const publicFacts = (version: RecordVersion): string =>
    joined(
      Object.entries(version.facts).map(([name, value]) => `${value}` && `${name}: ${value}`),
      "; ",
    );
  const history = {
    columns: [words.t("version"), words.t("recorded"), words.t("publicFacts")],
    rows: versions.map((version) =>
      cells(
        {
          text: `${version.number}`,
          detail: version.withdrawn ? `${words.t("withdrawn")} (${version.withdrawn})` : "",
        },
        words.time(version.recordedMs),
        publicFacts(version),
      ),
    ),
  };
  const mainSection = {
    title: joined([
      name,
      words.t("recordOf", { member: words.member(version.member), number: version.number }),
    ]),
    verdict: laterChange
      ? words.answer(laterChange, "ended", words.t(`fate.${laterChange}`))
      : words.answer("notarized", "neutral"),
    facts: facts(
      [words.t("recorded"), words.time(version.recordedMs)],
      [words.t("record"), code(version.id)],
    ),
  };
  if (!fields) return [{ ...mainSection, table: history }];
  const rows = [...fields].map(([pointer, value]) => cells(fieldPath(pointer), formatScalar(words, value)));
  const texts = [words.t(hasAllFields ? "wholeRecord" : "someFields", { version: version.number })];
  return [
    { ...mainSection, texts, table: { columns: [words.t("field"), words.t("value")], rows } },
    ...(versions.length > 0 ? [{ title: words.t("versions"), table: history }] : []),
  ];
}

export function differences(words: Words, all: readonly Difference[]): Section {
  const rows = all.map((it) =>
    cells(fieldPath(it.pointer), formatScalar(words, it.found), formatScalar(words, it.notarized)),
  );
  const columns = [words.t("field"), words.t("inFile"), words.t("notarized")];
  return { title: words.t("differences", { count: words.count(rows.length) }), table: { columns, rows } };
}

export function tableName(words: Words, { owner, name }: { owner: string; name: string }): string {
  return words.t(owner ? "table" : "commonTable", { name: clip(name), member: words.member(owner) });
}

export function inForce(words: Words, version: TableVersion | null): Cell {
  return version ? words.answer("inForce", "valid", version.label) : words.answer("noVersion", "ended");
}

export function table(words: Words, history: TableHistory, { effectiveMs, knownMs }: Times): Section {
  const rows = history.versions.map(({ label, withdrawn, ...it }) =>
    cells(
      {
        text: label,
        detail: withdrawn
          ? `${words.t("withdrawn")}: ${words.time(withdrawn.recordedMs)} (${withdrawn.reason})`
          : "",
      },
      words.day(it.effective),
      words.time(it.publishedMs),
      code(it.digest),
    ),
  );
  return {
    title: tableName(words, history),
    verdict: inForce(words, versionInForce(history, Number(effectiveMs / DAY_MS), knownMs)),
    texts: [words.t(rows.length > 0 ? "allVersions" : "noVersions")],
    table: {
      columns: [words.t("version"), words.t("effectiveFrom"), words.t("publishedAt"), words.t("digest")],
      rows,
    },
  };
}
