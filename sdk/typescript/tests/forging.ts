/** Helpers that falsify a bundle's content while its file format stays valid. */
import { concat, equal, tagged } from "../src/bytes.js";
import { decode, encode } from "../src/cbor.js";

export function bodyOf(file: Uint8Array): Uint8Array {
  return decode(file, "the file", (reader) => {
    reader.array(3);
    reader.text();
    const body = reader.bytes();
    reader.bytes(32);
    return body;
  });
}

/**
 * Wraps a body in a file with the correct hash, so that the verifier must detect the defect in the body.
 */
export function withBody(body: Uint8Array): Uint8Array {
  return encode(["precinto/proof/1", body, tagged("precinto/proof", body)]);
}

/** Returns a copy in which one bit of the byte at `at` is flipped. */
export function changed(original: Uint8Array, at: number): Uint8Array {
  const copy = Uint8Array.from(original);
  copy[at] = (copy[at] as number) ^ (1 << (at % 8));
  return copy;
}

/** Returns a copy in which `to` replaces the only occurrence of `from`. */
export function replaced(original: Uint8Array, from: Uint8Array, to: Uint8Array): Uint8Array {
  const at = offsetOf(original, from);
  return concat([original.subarray(0, at), to, original.subarray(at + from.length)]);
}

/** Returns the offset of `part`, which must occur exactly once. */
export function offsetOf(whole: Uint8Array, part: Uint8Array): number {
  const places = [...whole.keys()].filter((at) => equal(whole.subarray(at, at + part.length), part));
  if (places.length !== 1) throw new Error(`${places.length} places instead of one`);
  return places[0] as number;
}

/** Keeps only the first `count` signatures of a body. The body must have three signatures and no seals. */
export function withSignatures(body: Uint8Array, count: number): Uint8Array {
  const start = 5;
  const length = 73;
  const kept = body.subarray(start, start + count * length);
  return concat([
    body.subarray(0, start - 1),
    Uint8Array.of(0x80 + count),
    kept,
    body.subarray(start + 3 * length),
  ]);
}
