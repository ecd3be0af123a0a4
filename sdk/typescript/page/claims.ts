/** What a bundle claims, and proves, in plain words. */
import {
  type Authorization,
  type Disclosed,
  documentAt,
  type Documents,
  documentStanding,
  type Movements,
  type ProvenListing,
  type ProvenTransaction,
  type RecordVersion,
  type StateRecord,
  type TableHistory,
  toHex,
  type Transition,
} from "../src/index.js";
import { element, facts } from "./dom.js";
import { ACTIONS, day, list, standing, time, TYPES } from "./words.js";

/** The two times of a question: how things stood then, and as it was known when. */
export interface Times {
  effectiveMs: bigint;
  knownMs: bigint;
}

export function transaction(it: ProvenTransaction): HTMLElement {
  return element(
    "article",
    element("h3", `${it.member}: ${it.method}`),
    it.rejected === null
      ? element("p.standing.valid", "Committed")
      : element("p.standing.ended", "Rejected: nothing was changed"),
    facts(
      ["Recorded at", `${time(it.timeMs)}, in block ${it.height}`],
      ["Reason for rejection", it.rejected],
      ["Signed by", it.onBehalf ? `a node, on behalf of its ${it.onBehalf.role}` : list(it.roles)],
      ["Contract", it.contract],
      ["Transaction", element("code", it.transaction)],
    ),
  );
}

export function listing(
  { prefix, records, authorizations, versions, documents, movements, table }: ProvenListing,
  times: Times,
  provenMs: bigint,
): HTMLElement {
  if (versions?.length) return element("section", ...versions.map(version));
  if (documents !== null) return issued(documents, records, times, provenMs);
  if (movements !== null) return crossings(movements, times);
  if (table !== null) return tableVersions(table);
  if (authorizations === null) return other(prefix, records);
  const { operator, member, number, found } = authorizations;
  const scope = [
    `${number ? ` ${number}` : ""} issued by ${member ?? "any administration"} for `,
    ...(operator ? ["the operator with the tag ", element("code", operator)] : ["any operator"]),
  ];
  if (found.length === 0) {
    return element(
      "article",
      element("h3", "No authorization"),
      element("p.standing.ended", "No such authorization was ever recorded"),
      element("p", "The ledger has no authorization", ...scope, "."),
    );
  }
  return element(
    "section",
    element("p", "All authorizations", ...scope, " (complete list):"),
    ...found.map((it) => authorization(it, times)),
  );
}

/** What everybody may know of a record that its owner keeps. */
function version({ member, id, number, facts: known, recordedMs, withdrawn }: RecordVersion): HTMLElement {
  const named = Object.entries(known).map(([name, fact]): [string, string] => [
    name,
    Array.isArray(fact) ? list(fact) : `${fact}`,
  ]);
  return element(
    "article",
    element("h3", `Record of ${member}, version ${number}`),
    facts(["Recorded at", time(recordedMs)], ["Withdrawn", withdrawn], ...named, [
      "Record",
      element("code", id),
    ]),
  );
}

/** Documents, with their status at the requested times; without a history, at the time of the proof. */
function issued(
  { digest, found }: Documents,
  records: StateRecord[],
  times: Times,
  provenMs: bigint,
): HTMLElement {
  if (found.length === 0) {
    return element(
      "article",
      element("h3", "No document"),
      element("p.standing.ended", "No such document was ever issued"),
      facts(["SHA-256 of the file", digest && element("code", digest)]),
    );
  }
  const articles = found.map((last, index) => {
    const history = records[index]?.entries;
    const it = history ? documentAt(history, times.effectiveMs, times.knownMs) : last;
    if (it === null)
      return element("article", element("p.standing.ended", "The document was not yet recorded"));
    const status = documentStanding(it, history ? times.effectiveMs : provenMs);
    return element(
      "article",
      element("h3", `Document (${it.kind}), issued by ${it.issuer}`),
      element(
        `p.standing.${status === "valid" ? "valid" : "ended"}`,
        `Status: ${status.replaceAll("-", " ")}`,
      ),
      ...(last.status === it.status ? [] : [element("p.standing.ended", `Later ${last.status}`)]),
      facts(
        ["SHA-256 of the file", element("code", it.digest)],
        ["Issued at", time(it.issuedMs)],
        ["Valid from", day(it.validFrom)],
        ["Valid until", it.validUntil === null ? null : day(it.validUntil)],
        ["Holder", it.title?.holder ? element("code", it.title.holder) : null],
        ["Reason for revocation", it.reason],
        ["Replaced by", it.replacedBy && element("code", it.replacedBy)],
      ),
    );
  });
  return element("section", ...articles);
}

function crossings({ digest, found }: Movements, { knownMs }: Times): HTMLElement {
  const known = found.filter((it) => it.recordedMs <= knownMs);
  return element(
    "article",
    element("h3", known.length > 0 ? "Movements under the carnet" : "No movements under the carnet"),
    facts(["SHA-256 of the file", element("code", digest)]),
    ...known.flatMap((it) => [
      element("h4", `${it.number}. ${it.movement} at ${it.member}`),
      facts(
        [
          "Cancelled at",
          it.cancelledMs !== null && it.cancelledMs <= knownMs ? time(it.cancelledMs) : null,
        ],
        ["Date", `${day(it.day)}${it.late ? " (late: after the carnet’s last day)" : ""}`],
        ["Goods", list(it.goods.map(({ item, pieces }) => `${pieces} of item ${item}`))],
        ["Voucher", it.voucher?.toString() ?? null],
      ),
    ]),
  );
}

function tableVersions({ owner, name, versions }: TableHistory): HTMLElement {
  return element(
    "article",
    element("h3", owner ? `Table ${name} of ${owner}` : `Common table ${name}`),
    element("p", versions.length > 0 ? "All versions (complete list):" : "No version was ever published."),
    ...versions.flatMap((it) => [
      element("h4", it.label),
      facts(
        ["Effective from", day(it.effective)],
        ["Published at", time(it.publishedMs)],
        ["Withdrawn", it.withdrawn && `${time(it.withdrawn.recordedMs)} (${it.withdrawn.reason})`],
        ["SHA-256 of the file", element("code", it.digest)],
      ),
    ]),
  );
}

/** Fields that the owner of a record showed. */
export function disclosed({ version: { member, number }, disclosure }: Disclosed): HTMLElement {
  const fields = [...disclosure.fields].map(([pointer, value]): [string, string] => [
    pointer,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  return element(
    "article",
    element("h3", `Disclosed fields, version ${number}`),
    element("p", `${member} recorded these values in that version of the record:`),
    facts(...fields),
  );
}

function authorization(it: Authorization, { effectiveMs, knownMs }: Times): HTMLElement {
  const stood = it.standing(effectiveMs, knownMs);
  const { terms } = stood ?? (it.history[0] as Transition);
  const until = terms.validUntil === null ? ", with no end date" : ` to ${day(terms.validUntil)}`;
  const known = it.history.filter(({ recordedMs }) => recordedMs <= knownMs);
  return element(
    "article",
    element("h3", `${it.number}, issued by ${it.member}`),
    element(`p.standing.${stood?.standing === "valid" ? "valid" : "ended"}`, standing(stood)),
    facts(
      ["Operator", terms.identifier?.join(" ") ?? element("code", it.operator)],
      ["Validity", `from ${day(it.validFrom)}${until}`],
      ["Scope", `${list(terms.types.map((type) => TYPES[type]))}, as ${list(terms.roles)}`],
      ["Consent to benefits abroad", terms.consent ? "yes" : "no"],
    ),
    element("h4", "History"),
    facts(...known.map((change): [string, string] => [ACTIONS[change.action], transition(change)])),
  );
}

function transition({ effectiveMs, recordedMs, reason, reference }: Transition): string {
  const why = [reason, reference].filter(Boolean).join(", ");
  const recorded = recordedMs === effectiveMs ? "" : `, recorded ${time(recordedMs)}`;
  return `from ${time(effectiveMs)}${recorded}${why && ` (${why})`}`;
}

/** Records that this page has no words for. */
function other(prefix: Uint8Array, records: StateRecord[]): HTMLElement {
  const found = `The ledger has ${records.length} record(s) under the key `;
  return element(
    "article",
    element("h3", "Other records"),
    element("p", found, element("code", toHex(prefix)), "."),
    element(
      "p.hint",
      "If these records belong to a contract that was installed after your trust file or genesis was created, ",
      "request a current trust file from a member administration.",
    ),
  );
}
