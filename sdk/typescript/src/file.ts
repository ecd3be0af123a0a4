/** Recognizes the kind of a file, and verifies it. */
import { type Proven, verify } from "./bundle.js";
import { type Exported, verifyExported } from "./exported.js";
import { isListProof, type ListOptions, MAX_LIST_BYTES, type ProvenList, verifyList } from "./list.js";
import { unscanned } from "./qr.js";
import { BrokenScan, NeedsSeals, Refused } from "./refused.js";
import type { Trust } from "./trust.js";

/**
 * The size limit for all files except list proofs. The largest such file is an exported record. It contains a proof of
 * up to 4 MiB, and the document twice: as JSON and as a disclosure.
 */
export const MAX_MEGABYTES = 20;

/**
 * The pattern for each kind of file. It is matched against the first bytes, decoded as Latin-1. The first
 * match applies.
 */
const KINDS = [
  ["proof", /^..precinto\/(proof\/[123]|answer\/[12])(?!\d)|^\s*PRECINTO:/s],
  ["list", /^..precinto\/list\/[12](?!\d)/s],
  ["evidence", /^..precinto\/evidence\//s],
  ["trace", /^..precinto\/trace\//s],
  ["receipt", /^\xd2\x84/],
  ["note", /^(precinto\/[0-9a-f]{64}\/|c2sp\.org\/)/],
  ["audit", /^\s*\{\s*"format"\s*:\s*"precinto\/audit\//],
  ["other", /^..precinto\/[a-z-]+\/\d/s],
] as const;

export type FileKind = (typeof KINDS)[number][0] | "record" | "unknown";

/** The result for one file. `not-checked` says nothing about the file: it might be genuine. */
export type Checked = { kind: FileKind } & (
  | { result: "verified"; proven: Proven; exported?: Exported; list?: never }
  | { result: "verified"; list: ProvenList; proven?: never; exported?: never }
  | { result: "refused" | "other-network"; error: Refused }
  | {
      result: "not-checked";
      /** `scan` means that the scanned text of QR codes could not be decoded. */
      cause: "unsupported" | "unknown" | "large" | "unreadable" | "needs-seals" | "scan";
      error?: Error;
    }
);

/**
 * Verifies a proof, a list proof, an exported record or the scanned text of QR codes. Invalid content is
 * reported in the result, and never throws.
 *
 * @throws the reason of `options.signal` after an abort
 */
export async function checkFile(
  file: Blob & { name?: string },
  trust: Trust,
  options: ListOptions = {},
): Promise<Checked> {
  const readPrefix = async (length: number) => new Uint8Array(await file.slice(0, length).arrayBuffer());
  let kind: FileKind = "unknown";
  try {
    const start = await readPrefix(256);
    kind = KINDS.find(([, pattern]) => pattern.test(String.fromCharCode(...start)))?.[0] ?? "unknown";
    if (isListProof(start)) {
      const list = await verifyList(await readPrefix(MAX_LIST_BYTES + 1), trust, options);
      return { kind, result: "verified", list };
    }
    if (!["proof", "list", "unknown"].includes(kind))
      return { kind, result: "not-checked", cause: "unsupported" };
    if (file.size > MAX_MEGABYTES * 1e6) return { kind, result: "not-checked", cause: "large" };
    const bytes = await readPrefix(file.size);
    const text = kind === "unknown" ? new TextDecoder().decode(bytes) : "";
    if (/"format"\s*:\s*"precinto\/record\/1"/.test(text)) {
      kind = "record";
      return { kind, result: "verified", ...verifyExported(text, trust) };
    }
    // `unscanned` decodes the text of QR codes, and returns any other file unchanged.
    const proof = unscanned(bytes);
    if (isListProof(proof)) {
      kind = "list";
      const list = await verifyList(proof, trust, options).catch((error: unknown) => {
        throw error instanceof Refused && error.reason === "damaged" ? new BrokenScan() : error;
      });
      return { kind, result: "verified", list };
    }
    // An unrecognized `.precinto` file is treated as a damaged proof, unless its name starts with "._".
    // macOS uses that prefix for metadata files.
    if (kind === "unknown" && proof === bytes && !/^(?!\._).*\.precinto$/is.test(file.name ?? "")) {
      return { kind, result: "not-checked", cause: "unknown" };
    }
    kind = "proof";
    return { kind, result: "verified", proven: verify(proof, trust, options) };
  } catch (error) {
    options.signal?.throwIfAborted();
    if (error instanceof NeedsSeals) return { kind, result: "not-checked", cause: "needs-seals", error };
    if (error instanceof BrokenScan) return { kind, result: "not-checked", cause: "scan" };
    if (error instanceof Refused) {
      return { kind, result: error.reason === "other-network" ? error.reason : "refused", error };
    }
    if (error instanceof DOMException) return { kind, result: "not-checked", cause: "unreadable", error };
    throw error;
  }
}
