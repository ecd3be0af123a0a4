/** Recognizes what the user has supplied, and verifies it. Nothing leaves the browser. */
import {
  AlteredRecord,
  type Difference,
  type Exported,
  fromQrText,
  type Proven,
  Refused,
  type Trust,
  verify,
  verifyExported,
} from "precinto";

/** A proof has at most 4 MiB. An exported record also holds its document twice. */
export const MAX_MEGABYTES = 20;

export type Checked =
  | { kind: "verified"; proven: Proven; exported?: Exported }
  | { kind: "altered"; differences: readonly Difference[] }
  | { kind: "refused"; error: Refused }
  | { kind: "large" | "unsupported" };

export async function check(file: Blob, trust: Trust): Promise<Checked> {
  if (file.size > MAX_MEGABYTES * 1e6) return { kind: "large" };
  const bytes = new Uint8Array(await file.arrayBuffer());
  const text = new TextDecoder().decode(bytes);
  if (/^..precinto\/(evidence|trace)\//s.test(text)) return { kind: "unsupported" };
  try {
    return text.trimStart().startsWith("{")
      ? { kind: "verified", ...verifyExported(text, trust) }
      : { kind: "verified", proven: verify(fromQrText(text) ?? bytes, trust) };
  } catch (error) {
    if (error instanceof AlteredRecord) return { kind: "altered", differences: error.differences };
    if (error instanceof Refused) return { kind: "refused", error };
    throw error;
  }
}
