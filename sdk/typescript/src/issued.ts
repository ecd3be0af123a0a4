/**
 * The `documents` contract: certificates, carnets and titles that members issue. Each is identified by the
 * digest of its file.
 */
import { toHex } from "./bytes.js";
import { decode, type CborReader } from "./cbor.js";
import { hasLeft, type IssuerStanding, type Removal } from "./former.js";
import type { LogEntry, StateRecord } from "./listing.js";
import { parseKey } from "./state.js";

const DAY_MS = 86_400_000n;
/** The first key components: "d" for a document, and "h" for its history. */
const KEY_KINDS = ["d", "h"];
export const DOCUMENT_KINDS = [
  "certificate-of-origin",
  "ata-carnet",
  "phytosanitary",
  "bill-of-lading",
  "other",
] as const;
const STATUSES = ["valid", "revoked", "replaced", "surrendered"] as const;
const ACTIONS = ["issue", "revoke", "replace", "transfer", "surrender"] as const;
const REASONS = ["error", "request", "fraud", "lost", "order"] as const;

/** A document as last recorded. Digests, ids and keys are in hex. */
export interface IssuedDocument {
  /** SHA-256 of the file. */
  digest: string;
  kind: (typeof DOCUMENT_KINDS)[number];
  issuer: string;
  /** First and last day, in days since 1970-01-01. */
  validFrom: number;
  validUntil: number | null;
  /** The recorded status, which ignores the days of validity: see `documentStanding`. */
  status: (typeof STATUSES)[number];
  /**
   * The ownership of a transferable document; otherwise null. `holder` is a public key, or null after the
   * surrender. `number` counts the transfers.
   */
  title: { holder: string | null; number: number; sinceMs: bigint } | null;
  /** The transaction that issued the document. */
  transaction: string;
  issuedMs: bigint;
  /** Reason for the revocation. */
  reason: (typeof REASONS)[number] | null;
  replaces: string | null;
  replacedBy: string | null;
  /** Set if the issuer has left the network, or if the proof does not show whether it has. */
  issuerLeft?: Removal;
}

export type DocumentStanding = IssuedDocument["status"] | "not-yet-valid" | "expired" | IssuerStanding;

/** All documents, or the one with `digest`. An empty `found` proves that no member issued that file. */
export interface Documents {
  digest: string | null;
  found: IssuedDocument[];
}

/**
 * Returns a document's status at `timeMs`. For a time before the document's last change, first call `documentAt` with
 * that time and pass its result.
 */
export function documentStanding(document: IssuedDocument, timeMs: bigint): DocumentStanding {
  const { status, validFrom, validUntil, issuerLeft } = document;
  if (status !== "valid") return status;
  if (validUntil !== null && timeMs >= BigInt(validUntil + 1) * DAY_MS) return "expired";
  if (issuerLeft === "unproven") return "issuer-unproven";
  if (hasLeft(issuerLeft, timeMs)) return "issuer-left";
  return timeMs < BigInt(validFrom) * DAY_MS ? "not-yet-valid" : "valid";
}

/**
 * Returns a document as it was at `effectiveMs`; null if it was not recorded by `knownMs`.
 *
 * An entry of the history applies from the time of its recording, with two exceptions. The first entry also applies
 * before it was recorded. A revocation for error or fraud applies at all times, because the document was never valid.
 *
 * @throws {Refused} if an entry is not a change of a document
 */
export function documentAt(
  history: LogEntry[],
  effectiveMs: bigint,
  knownMs: bigint,
): IssuedDocument | null {
  const recordedEntries = history.filter((it) => it.timeMs <= knownMs);
  const issuerLeft = history[0]?.issuerLeft;
  const removal = issuerLeft === "unproven" || hasLeft(issuerLeft, knownMs) ? { issuerLeft } : {};
  const read = (entry?: LogEntry): IssuedDocument | null =>
    entry ? { ...changeOf(entry).document, ...removal } : null;
  const last = read(recordedEntries.at(-1));
  const inEffect = read(
    recordedEntries.filter((it) => it.timeMs <= effectiveMs).at(-1) ?? recordedEntries[0],
  );
  const isVoid = last?.reason === "error" || last?.reason === "fraud";
  return isVoid && inEffect ? { ...last, title: inEffect.title } : inEffect;
}

/**
 * Reads the documents of a listing; null if the listing is of something else.
 *
 * @throws {Refused} if an entry is not a document
 */
export function documents(
  contract: number | undefined,
  prefix: Uint8Array,
  records: StateRecord[],
): Documents | null {
  const key = parseKey(prefix);
  if (key === null || key.contract !== contract) return null;
  const [kind, digest, ...extraComponents] = key.components;
  // Ignore prefixes longer than a document's key. Nothing is stored there, so an empty listing would not prove that the
  // document is absent.
  if (!KEY_KINDS.includes(new TextDecoder().decode(kind)) || extraComponents.length > 0) return null;
  const found = records.map(({ value, entries }) =>
    value === null ? changeOf(entries?.at(-1)).document : decode(value, "a document", readDocument),
  );
  return { digest: digest ? toHex(digest) : null, found };
}

/**
 * Reads an entry of a document's history.
 *
 * @throws {Refused} if the entry is not a change of a document
 */
export function changeOf(entry?: LogEntry): { action: (typeof ACTIONS)[number]; document: IssuedDocument } {
  return decode(entry?.payload ?? new Uint8Array(), "a document's history", (reader) => {
    reader.array(2);
    return { action: reader.oneOf(ACTIONS), document: readDocument(reader) };
  });
}

/** Returns the holder of `latest`, a later state of the document, if that is another key; otherwise null. */
export function laterHolder(document: IssuedDocument, latest: IssuedDocument): string | null {
  const holder = latest.title?.holder ?? null;
  return holder === document.title?.holder ? null : holder;
}

function readDocument(reader: CborReader): IssuedDocument {
  const fieldCount = reader.array(9, 12);
  const readHash = (): string => toHex(reader.bytes(32));
  return {
    digest: readHash(),
    kind: reader.oneOf(DOCUMENT_KINDS),
    issuer: reader.text(),
    validFrom: reader.number(),
    validUntil: reader.nullable(() => reader.number()),
    status: reader.oneOf(STATUSES),
    title: reader.nullable(() => {
      reader.array(3);
      const holder = readHash();
      return {
        holder: /^0+$/.test(holder) ? null : holder,
        number: reader.number(),
        sinceMs: reader.u64(),
      };
    }),
    transaction: readHash(),
    issuedMs: reader.u64(),
    reason: reader.optional(9, fieldCount, () => reader.oneOf(REASONS)),
    replaces: reader.optional(10, fieldCount, readHash),
    replacedBy: reader.optional(11, fieldCount, readHash),
  };
}
