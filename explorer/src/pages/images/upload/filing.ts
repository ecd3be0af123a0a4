/**
 * Uploads and records the scans of a batch, one scan per file. An image that is already in the library, or awaits
 * approval, is skipped.
 */
import { api, ApiError, requireFiled, ok } from "../../../api/client";
import { digestOf, upload } from "../../../api/files";
import { localTime } from "../../../records/draft";
import { isWithin } from "../../../records/json";
import { allPending } from "../../../records/proposals";
import { fetchScans, type } from "../../../records/scans/scans";
import { pagesOf } from "../../../ui/paging";
import { scanPath } from "../library";
import type { Content } from "../scan/record";
import { documentOf, type FormValues, MAX_FILE_GIB, REFERENCE_CHARACTERS, submitRecord } from "./document";
import type { Fault } from "./Faults";
import { readHeader } from "./header";

/** The metadata that all scans of a batch share. `/reference` is the prefix of their references. */
export type BatchMetadata = FormValues & {
  /** Whether each file's modification time is used as its capture time. */
  fileTimes: boolean;
  /** The number of bits that the scanner really uses in 16-bit files. */
  used: string;
};

/** A link to a scan or to a proposed scan. */
type ScanLink = { reference: string; href: string };

/**
 * The state of one file's upload. `known` means that the image is already in the library, and `knownProposed` that it
 * already awaits approval.
 */
export type State =
  | { kind: "waiting" }
  | { kind: "reading" | "uploading"; fractionDone: number }
  | ({ kind: "filed" | "proposed" | "known" | "knownProposed" } & ScanLink)
  | {
      kind: "failed";
      reason?: "empty" | "tooLarge" | "damaged" | "otherFormat" | "noDepth";
      faults?: Fault[];
      error?: Error;
    };

export interface Item {
  key: number;
  file: File;
  /** The reference that the user typed instead of the file's name. */
  customReference?: string;
  state: State;
}

const APPROVALS_PATH = "/images/approvals";
/** The search for a duplicate image reads at most this many pages of 100 scans. */
const MAX_SEARCHED_PAGES = 1_000;

/**
 * Returns the typed reference, or else builds one from the prefix and the file's name. The extension and accents are
 * removed, and characters that are not allowed become hyphens.
 */
export function referenceOf({ file, customReference }: Item, prefix: string): string {
  const name = file.name
    .replace(/(?<=.)\.[^.]*$/, "")
    .normalize("NFKD")
    .replace(/\p{M}/gu, "");
  const words = name.match(new RegExp(`[${REFERENCE_CHARACTERS}]+`, "g")) ?? [];
  return customReference ?? prefix + words.join("-");
}

/** Whether an error is in the metadata that all scans share. If so, every other file would fail too. */
export const isMetadataError = ({ pointer }: Fault, { fileTimes }: BatchMetadata): boolean =>
  !["/reference", "/images", ...(fileTimes ? ["/captured", "/entered"] : [])].some((it) => isWithin(pointer, it));

interface BatchOptions {
  metadata: BatchMetadata;
  member: string;
  pseudonym: string;
  signal: AbortSignal;
  /** The error message to use if the library is too large to search for duplicates. */
  libraryTooLargeMessage: string;
}

/** Prepares a batch upload. Returns a function that uploads one item and stores its record. */
export async function prepareBatchUpload({
  metadata,
  member,
  pseudonym,
  signal,
  libraryTooLargeMessage,
}: BatchOptions) {
  const proposals = (await allPending(type)).filter((it) => !it.withdrawal).map((it) => (it.record ?? {}) as Content);
  let coverIndex: Map<string, ScanLink> | undefined;

  /**
   * Reads the member's scans, keyed by the digest of their cover image. In a scan from a batch, the cover is the only
   * image.
   */
  async function readCovers(): Promise<Map<string, ScanLink>> {
    const scansByCover = new Map<string, ScanLink>();
    const limits = { maxPages: MAX_SEARCHED_PAGES, tooLong: libraryTooLargeMessage, signal };
    for await (const scans of pagesOf((cursor) => fetchScans({ member, cursor }), limits))
      for (const it of scans)
        if (it.cover) scansByCover.set(it.cover.sha256, { reference: it.reference ?? "", href: scanPath(it) });
    return scansByCover;
  }

  /** Checks whether the image or the reference is already in use. If so, returns the item's final state. */
  async function checkDuplicate(reference: string, sha256: string): Promise<State | undefined> {
    const hasImage = (it?: Content): boolean => Boolean(it?.images?.some((image) => image.sha256 === sha256));
    // `type` is the record type of scans, `reference-data`.
    const params = { path: { type }, query: { member, reference } };
    const [scan] = (await ok(api.GET("/v1/records/{type}", { params }))).records;
    if (scan && !scan.withdrawn && hasImage(scan.record as Content))
      return { kind: "known", reference, href: scanPath(scan) };
    // Reading all scans is slow. A scan can contain this image only if the node already stores a file with its digest,
    // so check that first.
    if (!coverIndex && (await isStored(sha256))) coverIndex = await readCovers();
    const duplicateScan = coverIndex?.get(sha256);
    const proposal = proposals.find(hasImage);
    if (duplicateScan) return { kind: "known", ...duplicateScan };
    if (proposal) return { kind: "knownProposed", reference: proposal.reference ?? "", href: APPROVALS_PATH };
    if (scan) return referenceConflict("exists", scanPath(scan));
    return proposals.some((it) => it.reference === reference)
      ? referenceConflict("proposed", APPROVALS_PATH)
      : undefined;
  }

  return async (item: Item, report: (state: State) => void): Promise<State> => {
    const { file } = item;
    const reference = referenceOf(item, metadata["/reference"]).trim();
    if (file.size === 0) return { kind: "failed", reason: "empty" };
    if (file.size > MAX_FILE_GIB * 2 ** 30) return { kind: "failed", reason: "tooLarge" };
    report({ kind: "reading", fractionDone: 0 });
    const header = await readHeader(file).catch(() => undefined);
    if (!header?.width) return { kind: "failed", reason: header ? "otherFormat" : "damaged" };
    if (header.bit_depth === "16" && !metadata.used) return { kind: "failed", reason: "noDepth" };
    const sha256 = await digestOf(file, signal, (fractionDone) => report({ kind: "reading", fractionDone }));
    const captured = metadata.fileTimes ? localTime(new Date(file.lastModified)) : metadata["/captured"];
    const entry = { ...metadata, "/reference": reference, "/captured": captured };
    const record = documentOf(
      entry,
      [{ ...header, file, sha256, view: "", scannerBitDepth: metadata.used }],
      pseudonym,
    );
    const { faults } = (await submitRecord(record, "check")) ?? {};
    if (faults?.length) return { kind: "failed", faults };
    const duplicateState = await checkDuplicate(reference, sha256);
    if (duplicateState) return duplicateState;

    report({ kind: "uploading", fractionDone: 0 });
    await upload(file, sha256, (sent) => report({ kind: "uploading", fractionDone: sent / file.size }), signal);
    signal.throwIfAborted();
    const result = await submitRecord(record);
    // After an error, check again: a colleague may have used the same reference during the upload.
    const conflict = result?.error && (await checkDuplicate(reference, sha256));
    if (conflict) return conflict;
    const { outcome, id } = requireFiled(result);
    if (outcome === "proposed" || !id) {
      proposals.push(record);
      return { kind: "proposed", reference, href: APPROVALS_PATH };
    }
    const link = { reference, href: scanPath({ member, id }) };
    coverIndex?.set(sha256, link);
    return { kind: outcome === "unchanged" ? "known" : "filed", ...link };
  };
}

const referenceConflict = (code: string, href: string): State => ({
  kind: "failed",
  faults: [{ pointer: "/reference", code, hint: "", href }],
});

async function isStored(sha256: string): Promise<boolean> {
  try {
    return (await ok(api.GET("/v1/files/{sha256}", { params: { path: { sha256 } } }))).complete;
  } catch (error) {
    if (error instanceof ApiError && error.code === "unknown-file") return false;
    throw error;
  }
}
