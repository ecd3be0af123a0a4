/** Describes transactions, private records, documents and reference tables in human-readable text. */
import { ACTIONS, DAY_MS } from "../aeo.js";
import type { Proven } from "../bundle.js";
import { equal } from "../bytes.js";
import { decode, type Scalar } from "../cbor.js";
import { RECORD_TYPES, type RecordType } from "../commitment.js";
import { type Difference, type Exported, listedVersions } from "../exported.js";
import { documentAt, type DocumentStanding, documentStanding } from "../issued.js";
import type { ProvenListing } from "../listing.js";
import type { Movements } from "../movements.js";
import type { RecordVersion } from "../notarized.js";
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
function numberOf({ contract, method, args }: ProvenTransaction): string | null {
  if (contract !== "aeo" || !ACTIONS.some((it) => it === method)) return null;
  return unlessRefused(() =>
    decode(args, "the arguments", (reader) => {
      const fields = reader.array(2, 16);
      reader.bytes(32);
      const number = reader.text();
      for (let at = 2; at < fields; at++) reader.skip();
      return clip(number);
    }),
  );
}

export function transaction(w: Words, proven: ProvenTransaction): Section {
  const roles = w.list(
    (proven.onBehalf ? [proven.onBehalf.role] : proven.roles).map((role) => w.t(`accountRole.${role}`)),
  );
  const member = w.member(proven.member);
  return {
    title: w.names.action
      ? `${member} ${w.names.action(proven)}`
      : joined([`${member}: ${proven.contract} / ${proven.method}`, numberOf(proven)]),
    verdict:
      proven.rejected === null
        ? w.answer("committed", "neutral")
        : w.answer("rejected", "ended", proven.rejected),
    facts: facts(
      [w.t("recorded"), w.time(proven.timeMs)],
      [w.t("block"), w.count(proven.height)],
      [w.t("signer"), proven.onBehalf ? w.t("onBehalf", { role: roles }) : roles],
      [w.t("transaction"), code(proven.transaction)],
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

/** Returns whether the newest version withdrew or corrected an earlier version; null if it did neither. */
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

function scalar(w: Words, value: Scalar | undefined): string {
  if (value === undefined) return w.t("absent");
  if (typeof value === "boolean") return w.t(value ? "yes" : "no");
  return typeof value === "object" ? "–" : String(value);
}

export function record(
  w: Words,
  { type, version, versions, fields }: ShownRecord,
  isComplete: boolean,
): Section[] {
  const laterChange = laterChangeOf(version, versions.at(-1) ?? version);
  const reference = fields?.get("/reference") ?? fields?.get("/number") ?? version.facts["number"];
  const name = `${w.t(`record.${type}`)} ${typeof reference === "string" ? clip(reference) : version.id}`;
  const publicFacts = (version: RecordVersion): string =>
    joined(
      Object.entries(version.facts).map(([name, value]) => `${value}` && `${name}: ${value}`),
      "; ",
    );
  const history = {
    columns: [w.t("version"), w.t("recorded"), w.t("publicFacts")],
    rows: versions.map((version) =>
      cells(
        {
          text: `${version.number}`,
          detail: version.withdrawn ? `${w.t("withdrawn")} (${version.withdrawn})` : "",
        },
        w.time(version.recordedMs),
        publicFacts(version),
      ),
    ),
  };
  const main = {
    title: joined([name, w.t("recordOf", { member: w.member(version.member), number: version.number })]),
    verdict: laterChange
      ? w.answer(laterChange, "ended", w.t(`fate.${laterChange}`))
      : w.answer("notarized", "neutral"),
    facts: facts([w.t("recorded"), w.time(version.recordedMs)], [w.t("record"), code(version.id)]),
  };
  if (!fields) return [{ ...main, table: history }];
  const rows = [...fields].map(([pointer, value]) => cells(fieldPath(pointer), scalar(w, value)));
  const texts = [w.t(isComplete ? "wholeRecord" : "someFields", { version: version.number })];
  return [
    { ...main, texts, table: { columns: [w.t("field"), w.t("value")], rows } },
    ...(versions.length > 0 ? [{ title: w.t("versions"), table: history }] : []),
  ];
}

export function differences(w: Words, all: readonly Difference[]): Section {
  const rows = all.map((it) => cells(fieldPath(it.pointer), scalar(w, it.found), scalar(w, it.notarized)));
  const columns = [w.t("field"), w.t("inFile"), w.t("notarized")];
  return { title: w.t("differences", { count: w.count(rows.length) }), table: { columns, rows } };
}

export function documentStatus(w: Words, status: DocumentStanding | "no-document"): Cell {
  if (status === "no-document") return w.answer("noDocument", "ended", w.t("notYetRecorded"));
  const tone = status === "valid" ? "valid" : status === "issuer-unproven" ? "suspended" : "ended";
  return w.answer(`document.${status}`, tone);
}

/**
 * Describes documents with their status at the requested times. If the proof lacks a document's history, shows its
 * status at the time of the proof instead.
 */
export function documents(w: Words, listing: ProvenListing, times: Times, provenMs: bigint): Section[] {
  const { digest, found = [] } = listing.documents ?? {};
  if (found.length === 0) {
    const verdict = w.answer("noDocument", "ended", w.t("neverIssued"));
    return [{ title: joined([w.t("file.document"), digest]), verdict }];
  }
  return found.map((latest, index) => {
    const history = listing.records[index]?.entries;
    const document = history ? documentAt(history, times.effectiveMs, times.knownMs) : latest;
    const title = w.t("document", { kind: w.t(`kind.${latest.kind}`), member: w.member(latest.issuer) });
    if (document === null) return { title, verdict: documentStatus(w, "no-document") };
    const reason = latest.reason && `(${w.t(`revocation.${latest.reason}`)})`;
    const latestStatus = joined([w.t(`document.${latest.status}`), reason], " ");
    return {
      title,
      verdict: documentStatus(w, documentStanding(document, history ? times.effectiveMs : provenMs)),
      texts: latest.status === document.status ? [] : [w.t("later", { status: latestStatus })],
      facts: facts(
        [w.t("digest"), code(document.digest)],
        [w.t("issuedAt"), w.time(document.issuedMs)],
        [w.t("validity"), w.period(document.validFrom, document.validUntil)],
        [w.t("holder"), document.title?.holder && code(document.title.holder)],
        [w.t("revocation"), document.reason && w.t(`revocation.${document.reason}`)],
        [w.t("replacedBy"), document.replacedBy && code(document.replacedBy)],
      ),
    };
  });
}

export function movements(w: Words, { digest, found }: Movements, knownMs: bigint): Section {
  const rows = found
    .filter((it) => it.recordedMs <= knownMs)
    .map(({ cancelledMs: ms, ...it }) =>
      cells(
        {
          text: `${it.number}. ${w.t(`movement.${it.movement}`)}, ${w.member(it.member)}`,
          detail: ms !== null && ms <= knownMs ? `${w.t("cancelledAt")} ${w.time(ms)}` : "",
        },
        it.late ? w.t("late", { day: w.day(it.day) }) : w.day(it.day),
        w.list(it.goods.map((goods) => w.t("pieces", goods))),
        it.voucher?.toString() ?? "",
      ),
    );
  return {
    title: w.t(rows.length > 0 ? "movements" : "noMovements"),
    facts: facts([w.t("digest"), code(digest)]),
    table: { columns: [w.t("change"), w.t("date"), w.t("goods"), w.t("voucher")], rows },
  };
}

export function tableName(w: Words, { owner, name }: { owner: string; name: string }): string {
  return w.t(owner ? "table" : "commonTable", { name: clip(name), member: w.member(owner) });
}

export function inForce(w: Words, version: TableVersion | null): Cell {
  return version ? w.answer("inForce", "valid", version.label) : w.answer("noVersion", "ended");
}

export function table(w: Words, history: TableHistory, { effectiveMs, knownMs }: Times): Section {
  const rows = history.versions.map(({ label, withdrawn, ...it }) =>
    cells(
      {
        text: label,
        detail: withdrawn
          ? `${w.t("withdrawn")}: ${w.time(withdrawn.recordedMs)} (${withdrawn.reason})`
          : "",
      },
      w.day(it.effective),
      w.time(it.publishedMs),
      code(it.digest),
    ),
  );
  return {
    title: tableName(w, history),
    verdict: inForce(w, versionInForce(history, Number(effectiveMs / DAY_MS), knownMs)),
    texts: [w.t(rows.length > 0 ? "allVersions" : "noVersions")],
    table: { columns: [w.t("version"), w.t("effectiveFrom"), w.t("publishedAt"), w.t("digest")], rows },
  };
}
