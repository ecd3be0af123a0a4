/** The vectors of list proofs, and longer lists that are built from them. */
import { tagged, utf8 } from "../src/bytes.js";
import { arrayOf, decode, encode } from "../src/cbor.js";
import { readTrust } from "../src/index.js";
import { type Json, vectors } from "./vectors.js";

export const lists = vectors("list");
export const trustFile = utf8(JSON.stringify(lists.trust));
export const trust = readTrust(trustFile);
export const fileOf = ({ file }: Json): Uint8Array => Uint8Array.from(Buffer.from(file, "base64"));

export const withListBody = (body: Uint8Array): Uint8Array =>
  encode(["precinto/list/1", body, tagged("precinto/list", body)]);

export const listBody = (file: Uint8Array): Uint8Array =>
  decode(file, "the file", (reader) => {
    reader.array(3);
    reader.text();
    return [reader.bytes(), reader.bytes()][0] as Uint8Array;
  });

/** A list of `count` rows in parts of 500, which repeat the rows of the first part of `file`. */
export function repeated(file: Uint8Array, count: number): Uint8Array {
  return decode(listBody(file), "the list", (reader) => {
    const item = (): Uint8Array => reader.encoded(() => reader.skip())[1];
    reader.array(5);
    const question = [item(), item(), item(), item()];
    const [[rows, bundle]] = reader.list(() => {
      reader.array(2);
      return [reader.list(item), item()] as const;
    }) as [readonly [Uint8Array[], Uint8Array]];
    const parts: Uint8Array[] = [];
    for (let left = count; left > 0; left -= 500) {
      const part = Array.from(
        { length: Math.min(left, 500) },
        (_, at) => rows[at % rows.length] as Uint8Array,
      );
      parts.push(arrayOf([arrayOf(part), bundle]));
    }
    return withListBody(arrayOf([...question, arrayOf(parts)]));
  });
}
