/** Describes documents, their holders and the movements of carnet goods in human-readable text. */
import type { Proven } from "../bundle.js";
import { missingExits } from "../exits.js";
import {
  changeOf,
  documentAt,
  type DocumentStanding,
  documentStanding,
  type IssuedDocument,
  laterHolder,
} from "../issued.js";
import type { LogEntry, ProvenListing } from "../listing.js";
import type { Movement, Movements } from "../movements.js";
import {
  type Cell,
  cells,
  code,
  facts,
  joined,
  type Section,
  type Table,
  withoutValidTone,
} from "./model.js";
import type { Times } from "./operators.js";
import type { Words } from "./words.js";

export function documentStatus(words: Words, status: DocumentStanding | "no-document"): Cell {
  if (status === "no-document") return words.answer("noDocument", "ended", words.t("notYetRecorded"));
  const tone = status === "valid" ? "valid" : status === "issuer-unproven" ? "suspended" : "ended";
  return words.answer(`document.${status}`, tone);
}

/** Returns a notice for each title that passed to another key after the requested times. */
export function transferNotices(words: Words, { claims }: Proven, times: Times): string[] {
  const listings = claims.filter((it) => it.kind === "listing");
  return listings.flatMap((listing) =>
    (listing.documents?.found ?? []).flatMap((latest, index) => {
      const document = documentAt(listing.records[index]?.entries ?? [], times.effectiveMs, times.knownMs);
      return document ? transferTexts(words, document, latest) : [];
    }),
  );
}

function transferTexts(words: Words, document: IssuedDocument, latest: IssuedDocument): string[] {
  const holder = laterHolder(document, latest);
  return holder ? [words.t("laterHolder", { holder })] : [];
}

/**
 * Describes documents with their status at the requested times. If the proof lacks a document's history, shows its
 * status at the time of the proof instead.
 */
export function documents(
  words: Words,
  listing: ProvenListing,
  times: Times,
  proofTimeMs: bigint,
): Section[] {
  const { digest, found = [] } = listing.documents ?? {};
  if (found.length === 0) {
    const verdict = words.answer("noDocument", "ended", words.t("neverIssued"));
    return [{ title: joined([words.t("file.document"), digest]), verdict }];
  }
  return found.map((latest, index) => {
    const history = listing.records[index]?.entries;
    const document = history ? documentAt(history, times.effectiveMs, times.knownMs) : latest;
    const title = words.t("document", {
      kind: words.t(`kind.${latest.kind}`),
      member: words.member(latest.issuer),
    });
    const changes = history && { table: historyTable(words, history) };
    if (document === null) return { title, verdict: documentStatus(words, "no-document"), ...changes };
    const reason = latest.reason && `(${words.t(`revocation.${latest.reason}`)})`;
    const latestStatus = joined([words.t(`document.${latest.status}`), reason], " ");
    const laterChanges = [
      ...transferTexts(words, document, latest),
      ...(latest.status === document.status ? [] : [words.t("later", { status: latestStatus })]),
    ];
    const verdict = documentStatus(
      words,
      documentStanding(document, history ? times.effectiveMs : proofTimeMs),
    );
    // `document.title` is the ownership of a transferable document, not a heading.
    const holder = document.title?.holder;
    return {
      title,
      verdict: laterChanges.length > 0 ? withoutValidTone(verdict) : verdict,
      texts: laterChanges,
      facts: facts(
        [words.t("digest"), code(document.digest)],
        [words.t("issuedAt"), words.time(document.issuedMs)],
        [words.t("validity"), words.period(document.validFrom, document.validUntil)],
        [words.t(holder === latest.title?.holder ? "holder" : "formerHolder"), holder && code(holder)],
        [words.t("revocation"), document.reason && words.t(`revocation.${document.reason}`)],
        [words.t("replacedBy"), document.replacedBy && code(document.replacedBy)],
      ),
      ...changes,
    };
  });
}

/** Lists all changes in the proof, including those after the requested times. */
function historyTable(words: Words, history: LogEntry[]): Table {
  const changes = history.map((entry) => ({ ...changeOf(entry), timeMs: entry.timeMs }));
  const hasTitle = changes.some((it) => it.document.title);
  const rows = changes.map(({ action, document: { reason, title }, timeMs }) =>
    cells(
      {
        text: words.t(`change.${action}`),
        detail: action === "revoke" && reason ? words.t(`revocation.${reason}`) : "",
      },
      words.time(timeMs),
      ...(hasTitle ? [code(title?.holder ?? "")] : []),
    ),
  );
  return {
    columns: [words.t("change"), words.t("recorded"), ...(hasTitle ? [words.t("holder")] : [])],
    rows,
  };
}

export function movements(
  words: Words,
  proven: Proven,
  { digest, found }: Movements,
  knownMs: bigint,
): Section {
  const pieces = (goods: Movement["goods"]): string => words.list(goods.map((it) => words.t("pieces", it)));
  const rows = found
    .filter((it) => it.recordedMs <= knownMs)
    .map(({ cancelledMs, ...crossing }) =>
      cells(
        {
          text: `${crossing.number}. ${words.t(`movement.${crossing.movement}`)}, ${words.member(crossing.member)}`,
          detail:
            cancelledMs !== null && cancelledMs <= knownMs
              ? `${words.t("cancelledAt")} ${words.time(cancelledMs)}`
              : "",
        },
        crossing.late ? words.t("late", { day: words.day(crossing.day) }) : words.day(crossing.day),
        pieces(crossing.goods),
        crossing.voucher?.toString() ?? "",
      ),
    );
  return {
    title: words.t(rows.length > 0 ? "movements" : "noMovements"),
    texts: missingExits(proven, digest, knownMs).map(({ entry, member, goods }) =>
      words.t("missingExit", { member: words.member(member), number: entry, goods: pieces(goods) }),
    ),
    facts: facts([words.t("digest"), code(digest)]),
    table: { columns: [words.t("change"), words.t("date"), words.t("goods"), words.t("voucher")], rows },
  };
}
