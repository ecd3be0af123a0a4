import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";

export { bytesToHex as toHex, sha256, utf8ToBytes as utf8 };

/** Concatenates `parts`. It takes an array, because the number of arguments in a call is limited. */
export function concat(parts: readonly Uint8Array[]): Uint8Array {
  const result = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    result.set(part, offset);
    offset += part.length;
  }
  return result;
}

/** Decodes hexadecimal text; null if `text` is not hexadecimal or has the wrong length. */
export function fromHex(text: unknown, length: number): Uint8Array | null {
  return typeof text === "string" && text.length === 2 * length && /^[0-9a-f]*$/i.test(text)
    ? hexToBytes(text)
    : null;
}

export function toBase64(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes));
}

/** Encodes `value` as a big-endian integer of `width` bytes. The value must fit. */
export function uint(value: bigint | number, width: 1 | 2 | 4 | 8): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(value));
  return bytes.subarray(8 - width);
}

/** Compares bytes lexicographically, for sorting. A prefix sorts before the longer value. */
export function compare(a: Uint8Array, b: Uint8Array): number {
  const commonLength = Math.min(a.length, b.length);
  for (let offset = 0; offset < commonLength; offset += 1) {
    const difference = (a[offset] ?? 0) - (b[offset] ?? 0);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

export function equal(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compare(a, b) === 0;
}

export function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  return equal(bytes.subarray(0, prefix.length), prefix);
}

/** Computes the ledger's SHA-256 hash with a domain separation tag (docs/assurance/FORMATS.md). */
export function tagged(tag: string, ...parts: Uint8Array[]): Uint8Array {
  return sha256(concat([uint(tag.length, 1), utf8ToBytes(tag), ...parts]));
}
