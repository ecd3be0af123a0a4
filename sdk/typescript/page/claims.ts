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
import { day, list, member, period, scope, t, time } from "./words.js";

/** The two times of a question: how things stood then, and as it was known when. */
export interface Times {
  effectiveMs: bigint;
  knownMs: bigint;
}

export function transaction(it: ProvenTransaction): HTMLElement {
  return element(
    "article",
    element("h3", `${member(it.member)}: ${it.method}`),
    it.rejected === null
      ? element("p.standing.valid", t("committed"))
      : element("p.standing.ended", t("rejected")),
    facts(
      [t("recorded"), time(it.timeMs)],
      [t("block"), `${it.height}`],
      [t("rejection"), it.rejected],
      [
        t("signer"),
        it.onBehalf
          ? t("onBehalf", { role: t(`accountRole.${it.onBehalf.role}`) })
          : list(it.roles.map((role) => t(`accountRole.${role}`))),
      ],
      [t("contract"), it.contract],
      [t("transaction"), element("code", it.transaction)],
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
  const { operator, member: issuer, number, found } = authorizations;
  const subject = facts(
    operator ? [t("tag"), element("code", operator)] : [t("operator"), t("anyOperator")],
    [t("issuer"), issuer ? member(issuer) : t("anyMember")],
    [t("number"), number],
  );
  if (found.length === 0) {
    return element(
      "article",
      element("h3", t("noAuthorization")),
      element("p.standing.ended", t("neverAuthorized")),
      subject,
    );
  }
  return element(
    "section",
    element("p", t("allAuthorizations")),
    subject,
    ...found.map((it) => authorization(it, times)),
  );
}

/** What everybody may know of a record that its owner keeps. */
function version({
  member: owner,
  id,
  number,
  facts: known,
  recordedMs,
  withdrawn,
}: RecordVersion): HTMLElement {
  const named = Object.entries(known).map(([name, fact]): [string, string] => [
    name,
    Array.isArray(fact) ? list(fact) : `${fact}`,
  ]);
  return element(
    "article",
    element("h3", t("recordOf", { member: member(owner), number })),
    facts([t("recorded"), time(recordedMs)], [t("withdrawn"), withdrawn], ...named, [
      t("record"),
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
      element("h3", t("noDocument")),
      element("p.standing.ended", t("neverIssued")),
      facts([t("digest"), digest && element("code", digest)]),
    );
  }
  const articles = found.map((last, index) => {
    const history = records[index]?.entries;
    const it = history ? documentAt(history, times.effectiveMs, times.knownMs) : last;
    if (it === null) return element("article", element("p.standing.ended", t("notYetRecorded")));
    const status = documentStanding(it, history ? times.effectiveMs : provenMs);
    return element(
      "article",
      element("h3", t("document", { kind: t(`kind.${it.kind}`), member: member(it.issuer) })),
      element(`p.standing.${status === "valid" ? "valid" : "ended"}`, t(`document.${status}`)),
      ...(last.status === it.status
        ? []
        : [element("p.standing.ended", t("later", { status: t(`document.${last.status}`) }))]),
      facts(
        [t("digest"), element("code", it.digest)],
        [t("issuedAt"), time(it.issuedMs)],
        [t("validity"), period(it.validFrom, it.validUntil)],
        [t("holder"), it.title?.holder ? element("code", it.title.holder) : null],
        [t("revocation"), it.reason && t(`revocation.${it.reason}`)],
        [t("replacedBy"), it.replacedBy && element("code", it.replacedBy)],
      ),
    );
  });
  return element("section", ...articles);
}

function crossings({ digest, found }: Movements, { knownMs }: Times): HTMLElement {
  const known = found.filter((it) => it.recordedMs <= knownMs);
  return element(
    "article",
    element("h3", known.length > 0 ? t("movements") : t("noMovements")),
    facts([t("digest"), element("code", digest)]),
    ...known.flatMap((it) => [
      element("h4", `${it.number}. ${t(`movement.${it.movement}`)}, ${member(it.member)}`),
      facts(
        [
          t("cancelledAt"),
          it.cancelledMs !== null && it.cancelledMs <= knownMs ? time(it.cancelledMs) : null,
        ],
        [t("date"), it.late ? t("late", { day: day(it.day) }) : day(it.day)],
        [t("goods"), list(it.goods.map((goods) => t("pieces", goods)))],
        [t("voucher"), it.voucher?.toString() ?? null],
      ),
    ]),
  );
}

function tableVersions({ owner, name, versions }: TableHistory): HTMLElement {
  return element(
    "article",
    element("h3", owner ? t("table", { name, member: member(owner) }) : t("commonTable", { name })),
    element("p", versions.length > 0 ? t("allVersions") : t("noVersions")),
    ...versions.flatMap((it) => [
      element("h4", it.label),
      facts(
        [t("effectiveFrom"), day(it.effective)],
        [t("publishedAt"), time(it.publishedMs)],
        [t("withdrawn"), it.withdrawn && `${time(it.withdrawn.recordedMs)} (${it.withdrawn.reason})`],
        [t("digest"), element("code", it.digest)],
      ),
    ]),
  );
}

/** Fields that the owner of a record showed. */
export function disclosed({ version: { member: owner, number }, disclosure }: Disclosed): HTMLElement {
  const fields = [...disclosure.fields].map(([pointer, value]): [string, string] => [
    pointer,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  return element(
    "article",
    element("h3", t("disclosed", { number })),
    element("p", t("disclosedBy", { member: member(owner) })),
    facts(...fields),
  );
}

function authorization(it: Authorization, { effectiveMs, knownMs }: Times): HTMLElement {
  const stood = it.standing(effectiveMs, knownMs);
  const { terms } = stood ?? (it.history[0] as Transition);
  const status = stood
    ? t(`stood.${stood.standing}`, { time: time(stood.sinceMs) })
    : t("stood.unrecorded");
  const known = it.history.filter(({ recordedMs }) => recordedMs <= knownMs);
  return element(
    "article",
    element("h3", t("authorization", { number: it.number, member: member(it.member) })),
    element(`p.standing.${stood?.standing === "valid" ? "valid" : "ended"}`, status),
    facts(
      [t("operator"), terms.identifier?.join(" ") ?? element("code", it.operator)],
      [t("validity"), period(stood?.validFrom ?? it.validFrom, terms.validUntil)],
      [t("scope"), scope(terms)],
      [t("consent"), terms.consent ? t("yes") : t("no")],
    ),
    element("h4", t("history")),
    facts(...known.map((change): [string, string] => [t(`action.${change.action}`), transition(change)])),
  );
}

function transition({ effectiveMs, recordedMs, reason, reference }: Transition): string {
  const why = [reason && t(`class.${reason}`), reference].filter(Boolean).join(", ");
  const times = { time: time(effectiveMs), recorded: time(recordedMs) };
  return `${t(recordedMs === effectiveMs ? "since" : "recordedLater", times)}${why && ` (${why})`}`;
}

/** Records that this page has no words for. */
function other(prefix: Uint8Array, records: StateRecord[]): HTMLElement {
  return element(
    "article",
    element("h3", t("otherRecords")),
    facts([t("key"), element("code", toHex(prefix))], [t("recordCount"), `${records.length}`]),
    element("p.hint", t("unknownContract")),
  );
}
