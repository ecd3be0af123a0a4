/** Proofs as the text of a QR code: a prefix, then Base45 (RFC 9285). */
import { Refused } from "./refused.js";

const PREFIX = "PRECINTO:";
const ALPHABET = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ $%*+-./:";

export function toQrText(proof: Uint8Array): string {
  let text = PREFIX;
  for (let at = 0; at < proof.length; at += 2) {
    const bytes = proof.subarray(at, at + 2);
    const value = bytes.reduce((sum, byte) => sum * 256 + byte, 0);
    for (let digit = 0; digit <= bytes.length; digit += 1)
      text += ALPHABET[Math.floor(value / 45 ** digit) % 45];
  }
  return text;
}

/**
 * Returns the proof in a scanned text, or null if the text does not start with the prefix.
 *
 * @throws {Refused} if the rest is not valid Base45
 */
export function fromQrText(scanned: string): Uint8Array | null {
  const text = scanned.trim();
  if (!text.startsWith(PREFIX)) return null;
  const bytes: number[] = [];
  for (let at = PREFIX.length; at < text.length; at += 3) {
    const digits = text
      .slice(at, at + 3)
      .split("")
      .map((it) => ALPHABET.indexOf(it));
    const value = digits.reduceRight((sum, digit) => sum * 45 + digit, 0);
    if (digits.length < 2 || digits.includes(-1) || value >= 256 ** (digits.length - 1)) {
      throw new Refused("damaged", `the scanned text is not valid Base45 at character ${at + 1}`);
    }
    bytes.push(...(digits.length === 3 ? [value >> 8, value & 255] : [value]));
  }
  return Uint8Array.from(bytes);
}
