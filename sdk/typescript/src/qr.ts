/** Proofs as the text of a QR code: a prefix, then Base45 (RFC 9285). */
import { readFile } from "./bundle.js";
import { isListProof } from "./list.js";
import { BrokenScan, Refused, unlessRefused } from "./refused.js";

const PREFIX = "PRECINTO:";
const ALPHABET = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ $%*+-./:";

export function toQrText(proof: Uint8Array): string {
  let text = PREFIX;
  for (let offset = 0; offset < proof.length; offset += 2) {
    const bytes = proof.subarray(offset, offset + 2);
    const value = bytes.reduce((sum, byte) => sum * 256 + byte, 0);
    for (let digit = 0; digit <= bytes.length; digit += 1)
      text += ALPHABET[Math.floor(value / 45 ** digit) % 45];
  }
  return text;
}

/** Cuts the text of a proof into the texts of several QR codes, each of at most `capacity` characters. */
export function toQrTexts(proof: Uint8Array, capacity: number): string[] {
  if (!(capacity >= 1)) throw new RangeError("the capacity of a QR code must be at least 1");
  const text = toQrText(proof);
  const parts = [] as string[];
  let start = 0;
  while (start < text.length) {
    let end = start + capacity;
    // Scanners trim whitespace, so no part may start or end with a space.
    while (end > start + 1 && text.slice(end - 1, end + 1).includes(" ")) end -= 1;
    parts.push(text.slice(start, end));
    start = end;
  }
  return parts;
}

/**
 * Returns the proof in a scanned text, or null if the text does not start with the prefix. Line breaks,
 * which separate the texts of several codes, are ignored.
 *
 * @throws {Refused} if the rest is not valid Base45
 */
export function fromQrText(scanned: string): Uint8Array | null {
  const text = scanned.trim().replace(/[\r\n]/g, "");
  if (!text.startsWith(PREFIX)) return null;
  const bytes: number[] = [];
  for (let offset = PREFIX.length; offset < text.length; offset += 3) {
    const digits = text
      .slice(offset, offset + 3)
      .split("")
      .map((it) => ALPHABET.indexOf(it));
    const value = digits.reduceRight((sum, digit) => sum * 45 + digit, 0);
    if (digits.length < 2 || digits.includes(-1) || value >= 256 ** (digits.length - 1)) {
      throw new Refused("damaged", `the scanned text is not valid Base45 at character ${offset + 1}`);
    }
    bytes.push(...(digits.length === 3 ? [value >> 8, value & 255] : [value]));
  }
  return Uint8Array.from(bytes);
}

/**
 * Decodes a file that contains the text of scanned QR codes. Any other file is returned unchanged.
 *
 * @throws {BrokenScan} if a code is missing, repeated, misread or out of order
 */
export function unscanned(file: Uint8Array): Uint8Array {
  const text = new TextDecoder().decode(file).trim();
  // Only the first code has the prefix. If that code is missing, scanned text is recognized by its
  // alphabet.
  if (!text.startsWith(PREFIX) && (text === "" || /[^0-9A-Z $%*+\-./:\r\n]/.test(text))) return file;
  const proof = unlessRefused(() => fromQrText(text));
  // `verifyList` detects a damaged list proof.
  if (proof !== null && isListProof(proof)) return proof;
  if (proof === null || unlessRefused(() => readFile(proof)) === null) throw new BrokenScan();
  return proof;
}
