/** Changes bundles so that only what they say is wrong. */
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

/** A file whose hash is right, so that what is wrong with its body has to be found. */
export function withBody(body: Uint8Array): Uint8Array {
  return encode(["precinto/proof/1", body, tagged("precinto/proof", body)]);
}

/** The same with one bit of the byte at `at` changed. */
export function changed(original: Uint8Array, at: number): Uint8Array {
  const copy = Uint8Array.from(original);
  copy[at] = (copy[at] as number) ^ (1 << (at % 8));
  return copy;
}

/** The same with `to` in the only place of `from`. */
export function replaced(original: Uint8Array, from: Uint8Array, to: Uint8Array): Uint8Array {
  const at = placeOf(original, from);
  return concat([original.subarray(0, at), to, original.subarray(at + from.length)]);
}

/** Where `part` is; it has to be there once. */
export function placeOf(whole: Uint8Array, part: Uint8Array): number {
  const places = [...whole.keys()].filter((at) => equal(whole.subarray(at, at + part.length), part));
  if (places.length !== 1) throw new Error(`${places.length} places instead of one`);
  return places[0] as number;
}

/** A body without seals and with three signatures, of which the first `count` are kept. */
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
