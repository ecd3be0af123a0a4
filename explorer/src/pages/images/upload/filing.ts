/**
 * Uploads and records the scans of a batch, one scan per file. An image that is already in the library, or awaits
 * approval, is skipped.
 */
import { api, ApiError, requireFiled, ok } from "../../../api/client";
import { digestOf, upload } from "../../../api/files";
import { localTime } from "../../../records/draft";
import { isWithin } from "../../../records/json";
import { allPending } from "../../../records/proposals";
import { scansOf, type } from "../../../records/scans/scans";
import { pagesOf } from "../../../ui/paging";
import { scanPath } from "../library";
import type { Content } from "../scan/record";
import { documentOf, type Entry, MAX_FILE_GIB, REFERENCE_CHARACTERS, send } from "./document";
import type { Fault } from "./Faults";
import { readHeader } from "./header";

/** The metadata that all scans of a batch share. `/reference` is the prefix of their references. */
export type BatchMetadata = Entry & { fileTimes: boolean; used: string };

/** A link to a scan or to a proposed scan. */
type ScanLink = { reference: string; href: string };

export type State =
  | { is: "waiting" }
  | { is: "reading" | "uploading"; share: number }
  | ({ is: "filed" | "proposed" | "known" | "knownProposed" } & ScanLink)
  | {
      is: "failed";
      why?: "empty" | "tooLarge" | "damaged" | "otherFormat" | "noDepth";
      faults?: Fault[];
      error?: Error;
    };

export interface Item {
  key: number;
  file: File;
  /** The reference that the user typed instead of the file's name. */
  typed?: string;
  state: State;
}

const APPROVALS = "/images/approvals";
/** The search for a duplicate image reads at most this many pages of 100 scans. */
const MAX_SEARCHED_PAGES = 1_000;

/**
 * Returns the typed reference, or else builds one from the prefix and the file's name. The extension and accents are
 * removed, and characters that are not allowed become hyphens.
 */
export function referenceOf({ file, typed }: Item, prefix: string): string {
  const name = file.name
    .replace(/(?<=.)\.[^.]*$/, "")
    .normalize("NFKD")
    .replace(/\p{M}/gu, "");
  const words = name.match(new RegExp(`[${REFERENCE_CHARACTERS}]+`, "g")) ?? [];
  return typed ?? prefix + words.join("-");
}

/** Whether an error is in the metadata that all scans share. If so, every other file would fail too. */
export const isCommon = ({ pointer }: Fault, { fileTimes }: BatchMetadata): boolean =>
  !["/reference", "/images", ...(fileTimes ? ["/captured", "/entered"] : [])].some((it) => isWithin(pointer, it));

interface Run {
  common: BatchMetadata;
  member: string;
  pseudonym: string;
  signal: AbortSignal;
  /** The error message to use if the library is too large to search for duplicates. */
  tooLarge: string;
}

/** Prepares a batch upload. Returns a function that uploads one item and stores its record. */
export async function startRun({ common, member, pseudonym, signal, tooLarge }: Run) {
  const proposals = (await allPending(type)).filter((it) => !it.withdrawal).map((it) => (it.record ?? {}) as Content);
  let covers: Map<string, ScanLink> | undefined;

  /**
   * Reads the member's scans, keyed by the digest of their cover image. In a scan from a batch, the cover is the only
   * image.
   */
  async function readCovers(): Promise<Map<string, ScanLink>> {
    const scansByCover = new Map<string, ScanLink>();
    const limits = { maxPages: MAX_SEARCHED_PAGES, tooLong: tooLarge, signal };
    for await (const scans of pagesOf((cursor) => scansOf({ member, cursor }), limits))
      for (const it of scans)
        if (it.cover) scansByCover.set(it.cover.sha256, { reference: it.reference ?? "", href: scanPath(it) });
    return scansByCover;
  }

  /** Checks whether the image or the reference is already in use. If so, returns the item's final state. */
  async function checkDuplicate(reference: string, sha256: string): Promise<State | undefined> {
    const hasImage = (it?: Content): boolean => Boolean(it?.images?.some((image) => image.sha256 === sha256));
    const params = { path: { type }, query: { member, reference } };
    const [scan] = (await ok(api.GET("/v1/records/{type}", { params }))).records;
    if (scan && !scan.withdrawn && hasImage(scan.record as Content))
      return { is: "known", reference, href: scanPath(scan) };
    // Search the library for the image only if the node already stores a file with this digest.
    if (!covers && (await isStored(sha256))) covers = await readCovers();
    const copy = covers?.get(sha256);
    const proposal = proposals.find(hasImage);
    if (copy) return { is: "known", ...copy };
    if (proposal) return { is: "knownProposed", reference: proposal.reference ?? "", href: APPROVALS };
    if (scan) return referenceConflict("exists", scanPath(scan));
    return proposals.some((it) => it.reference === reference) ? referenceConflict("proposed", APPROVALS) : undefined;
  }

  return async (item: Item, report: (state: State) => void): Promise<State> => {
    const { file } = item;
    const reference = referenceOf(item, common["/reference"]).trim();
    if (file.size === 0) return { is: "failed", why: "empty" };
    if (file.size > MAX_FILE_GIB * 2 ** 30) return { is: "failed", why: "tooLarge" };
    report({ is: "reading", share: 0 });
    const header = await readHeader(file).catch(() => undefined);
    if (!header?.width) return { is: "failed", why: header ? "otherFormat" : "damaged" };
    if (header.bit_depth === "16" && !common.used) return { is: "failed", why: "noDepth" };
    const sha256 = await digestOf(file, signal, (share) => report({ is: "reading", share }));
    const captured = common.fileTimes ? localTime(new Date(file.lastModified)) : common["/captured"];
    const entry = { ...common, "/reference": reference, "/captured": captured };
    const record = documentOf(entry, [{ ...header, file, sha256, view: "", used: common.used }], pseudonym);
    const { faults } = (await send(record, "check")) ?? {};
    if (faults?.length) return { is: "failed", faults };
    const duplicateState = await checkDuplicate(reference, sha256);
    if (duplicateState) return duplicateState;

    report({ is: "uploading", share: 0 });
    await upload(file, sha256, (sent) => report({ is: "uploading", share: sent / file.size }), signal);
    signal.throwIfAborted();
    const answer = await send(record);
    // After an error, check again: a colleague may have used the same reference during the upload.
    const conflict = answer?.error && (await checkDuplicate(reference, sha256));
    if (conflict) return conflict;
    const { outcome, id } = requireFiled(answer);
    if (outcome === "proposed" || !id) {
      proposals.push(record);
      return { is: "proposed", reference, href: APPROVALS };
    }
    const link = { reference, href: scanPath({ member, id }) };
    covers?.set(sha256, link);
    return { is: outcome === "unchanged" ? "known" : "filed", ...link };
  };
}

const referenceConflict = (code: string, href: string): State => ({
  is: "failed",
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
