/** Recognizes what the user has supplied, and verifies it. Nothing leaves the browser. */
import {
  AlteredRecord,
  type Difference,
  type Exported,
  isListProof,
  type ListOptions,
  MAX_LIST_BYTES,
  type Proven,
  type ProvenList,
  Refused,
  type Trust,
  unscanned,
  verify,
  verifyExported,
  verifyList,
} from "precinto";

/** A proof has at most 4 MiB. An exported record also holds its document twice. A list proof has its own limit. */
export const MAX_MEGABYTES = 20;

export type Checked =
  | { kind: "verified"; proven: Proven; exported?: Exported }
  | { kind: "list"; list: ProvenList }
  | { kind: "altered"; differences: readonly Difference[] }
  | { kind: "refused"; error: Refused }
  | { kind: "large" | "unsupported" };

export async function check(file: Blob, trust: Trust, options: ListOptions): Promise<Checked> {
  const first = async (length: number) => new Uint8Array(await file.slice(0, length).arrayBuffer());
  try {
    if (isListProof(await first(32))) {
      return { kind: "list", list: await verifyList(await first(MAX_LIST_BYTES + 1), trust, options) };
    }
    if (file.size > MAX_MEGABYTES * 1e6) return { kind: "large" };
    const bytes = await first(file.size);
    const text = new TextDecoder().decode(bytes);
    if (/^..precinto\/(evidence|trace)\//s.test(text)) return { kind: "unsupported" };
    return text.trimStart().startsWith("{")
      ? { kind: "verified", ...verifyExported(text, trust) }
      : { kind: "verified", proven: verify(unscanned(bytes), trust) };
  } catch (error) {
    if (error instanceof AlteredRecord) return { kind: "altered", differences: error.differences };
    if (error instanceof Refused) return { kind: "refused", error };
    throw error;
  }
}
