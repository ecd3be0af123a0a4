/** The JSON notation of a contract's CBOR values and state keys. Any bytes convert to JSON and back. */
import { compare, concat, equal, fromHex, toHex, utf8 } from "./bytes.js";
import { arrayOf, encode, encodeHeader } from "./cbor.js";
import { Refused, unlessRefused } from "./refused.js";

export type Json = string | number | boolean | null | Json[] | { [name: string]: Json };

const MAX_DEPTH = 32;
/** The depth limit for JSON. One level of CBOR can take three levels of JSON, as in `{"$map": [[key, value]]}`. */
const MAX_JSON_DEPTH = 3 * (MAX_DEPTH + 1);
const MAX_ITEMS = 100_000;
const MAX_TEXT_BYTES = 8 * 1024 * 1024;
const MAJOR = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, tag: 6, simple: 7 };
const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

const MALFORMED = "the value is not one CBOR item in its shortest encoding";
const TOO_LARGE = `the value exceeds ${MAX_DEPTH} levels or ${MAX_ITEMS} items`;
const NUMBER_RULE =
  "a number must be an integer between -2^53 and 2^53, without a fraction or an exponent; " +
  'write a larger integer as {"$int": "DIGITS"}';

/** Converts any bytes to one line of JSON. Bytes that have no other notation become `{"$raw": HEX}`. */
export const cborToJson = (cbor: Uint8Array): string => toLine(toJsonValue(cbor));

/**
 * Converts JSON to CBOR. It takes text, because a parsed value has already lost repeated keys.
 *
 * @throws {Refused} if the text is not in the notation, or exceeds its limits
 */
export function jsonToCbor(text: string): Uint8Array {
  const value = parse(text);
  const [name, content] = special(value);
  if (name === "$raw") return bytesFromJson(content);
  const cbor = encodeValue(value);
  // Decode the result only to validate it. The decoder enforces the limits, and refuses repeated `$map` keys.
  new Decoder(cbor).whole();
  return cbor;
}

export function toJsonValue(cbor: Uint8Array): Json {
  const decoded = unlessRefused(() => ({ value: new Decoder(cbor).whole() }));
  return decoded ? decoded.value : { $raw: toHex(cbor) };
}

export function keyToJson(components: Uint8Array[]): Json[] {
  return components.map((component) => {
    const number = Number(bigEndian(component));
    if (component.length === 8 && Number.isSafeInteger(number)) return number;
    const hasControl = component.some((byte) => byte < 0x20 || byte === 0x7f);
    return (hasControl ? null : decodeText(component)) ?? { $bytes: toHex(component) };
  });
}

/** Formats a value. Escapes control and invisible characters, and repeated spaces, which a page would merge. */
export function toLine(value: Json): string {
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value).replace(/[\p{C}\p{Z}]+/gu, (it) =>
    it === " " ? it : it.replace(/./gs, escape),
  );
}

function refuse(problem: string): never {
  throw new Refused("malformed", problem);
}

const bigEndian = (bytes: Uint8Array): bigint => bytes.reduce((sum, it) => (sum << 8n) | BigInt(it), 0n);
const compareUtf8 = (a: string, b: string): number => compare(utf8(a), utf8(b));
const isSimple = (number: bigint): boolean => number < 24n || (number >= 32n && number < 256n);
const integerToJson = (number: bigint): Json =>
  Number.isSafeInteger(Number(number)) ? Number(number) : { $int: String(number) };

function decodeText(bytes: Uint8Array): string | null {
  try {
    return UTF8.decode(bytes);
  } catch {
    return null;
  }
}

/** Converts CBOR to the notation, and refuses bytes that need `$raw`. */
class Decoder {
  readonly #cbor: Uint8Array;
  #offset = 0;
  #itemCount = 0;

  constructor(cbor: Uint8Array) {
    this.#cbor = cbor;
  }

  whole(): Json {
    const value = this.#item(0);
    return this.#offset === this.#cbor.length ? value : refuse(MALFORMED);
  }

  #take(length: number): Uint8Array {
    this.#offset += length;
    if (this.#offset > this.#cbor.length) refuse(MALFORMED);
    return this.#cbor.subarray(this.#offset - length, this.#offset);
  }

  #item(depth: number): Json {
    this.#itemCount += 1;
    if (depth > MAX_DEPTH || this.#itemCount > MAX_ITEMS) refuse(TOO_LARGE);
    const start = this.#offset;
    const initial = this.#take(1)[0] as number;
    const major = initial >> 5;
    const following = this.#take([1, 2, 4, 8][(initial & 31) - 24] ?? 0);
    if (major === MAJOR.simple && following.length > 1) return { $float: toHex(following) };
    const argument = following.length > 0 ? bigEndian(following) : BigInt(initial & 31);
    if (!equal(encodeHeader(major, argument), this.#cbor.subarray(start, this.#offset))) refuse(MALFORMED);
    return this.#content(major, argument, depth + 1);
  }

  #content(major: number, argument: bigint, depth: number): Json {
    if (major === MAJOR.unsigned) return integerToJson(argument);
    if (major === MAJOR.negative) return integerToJson(-1n - argument);
    if (major === MAJOR.bytes) return { $bytes: toHex(this.#take(Number(argument))) };
    if (major === MAJOR.text) return decodeText(this.#take(Number(argument))) ?? refuse(MALFORMED);
    if (major === MAJOR.array) return this.#array(argument, depth);
    if (major === MAJOR.map) return this.#map(argument, depth);
    if (major === MAJOR.tag) return { $tag: [integerToJson(argument), this.#item(depth)] };
    const constant = [false, true, null][Number(argument) - 20];
    if (constant !== undefined) return constant;
    return isSimple(argument) ? { $simple: Number(argument) } : refuse(MALFORMED);
  }

  #array(length: bigint, depth: number): Json[] {
    const items: Json[] = [];
    while (items.length < length) items.push(this.#item(depth));
    return items;
  }

  #map(length: bigint, depth: number): Json {
    const pairs: [Json, Json][] = [];
    while (pairs.length < length) pairs.push([this.#item(depth), this.#item(depth)]);
    const keys = pairs.map(([key]) => key);
    if (new Set(keys.map((it) => JSON.stringify(it))).size < keys.length) refuse("a key is repeated");
    const isObject = keys.every(
      (key, index) =>
        typeof key === "string" &&
        !key.startsWith("$") &&
        compareUtf8(String(keys[index - 1] ?? ""), key) <= 0,
    );
    return isObject ? Object.fromEntries(pairs as [string, Json][]) : { $map: pairs };
  }
}

function parse(text: string): Json {
  if (utf8(text).length > MAX_TEXT_BYTES) refuse(`the JSON exceeds ${MAX_TEXT_BYTES} bytes`);
  let value: Json;
  try {
    value = JSON.parse(text) as Json;
  } catch {
    return refuse("the text is not JSON");
  }
  // `JSON.parse` rounds numbers and drops repeated keys, so inspect the text itself, with its strings removed. Each key
  // leaves one colon there. If there are more colons than parsed keys, a key was repeated.
  const syntax = text.replace(/\\./g, "").replace(/"[^"]*"/g, "");
  if (/\d[.eE]|-0/.test(syntax)) refuse(NUMBER_RULE);
  if (syntax.replace(/[^:]+/g, "").length !== countKeys(value, 0)) refuse("a key is repeated");
  return value;
}

/** Counts the keys of all objects, and refuses a value that is too deep. */
function countKeys(value: Json, depth: number): number {
  if (value === null || typeof value !== "object") return 0;
  if (depth > MAX_JSON_DEPTH) refuse(TOO_LARGE);
  const children = Object.values(value);
  const ownCount = Array.isArray(value) ? 0 : children.length;
  return children.reduce<number>((sum, it) => sum + countKeys(it, depth + 1), ownCount);
}

/** Returns the name and the content of an object whose key begins with `$`; two nulls for any other value. */
function special(value: Json): [name: string | null, content: Json] {
  const fields = value && typeof value === "object" && !Array.isArray(value) ? Object.entries(value) : [];
  const field = fields.find(([name]) => name.startsWith("$"));
  if (field && fields.length > 1)
    refuse("a key that begins with $ must be the only key of its object; use $map");
  return field ?? [null, null];
}

function encodeValue(value: Json): Uint8Array {
  const [name, content] = special(value);
  if (typeof value === "number" || name === "$int") return encode(integerFromJson(value, -(2n ** 64n)));
  if (name !== null) return encodeSpecial(name, content);
  if (typeof value === "string" && /\p{Cs}/u.test(value)) refuse("a text has an unpaired surrogate");
  if (value === null || typeof value !== "object") return encode(value);
  if (Array.isArray(value)) return arrayOf(value.map(encodeValue));
  return encodeMap(Object.entries(value).sort(([a], [b]) => compareUtf8(a, b)));
}

const isPair = (value: Json): value is [Json, Json] => Array.isArray(value) && value.length === 2;
const encodeMap = (pairs: [Json, Json][]): Uint8Array =>
  concat([encodeHeader(MAJOR.map, pairs.length), ...pairs.flatMap((pair) => pair.map(encodeValue))]);

function encodeSpecial(name: string, content: Json): Uint8Array {
  if (name === "$bytes") return encode(bytesFromJson(content));
  if (name === "$map" && Array.isArray(content) && content.every(isPair)) return encodeMap(content);
  if (name === "$tag" && isPair(content))
    return concat([encodeHeader(MAJOR.tag, integerFromJson(content[0])), encodeValue(content[1])]);
  if (name === "$simple" && isSimple(integerFromJson(content)))
    return encodeHeader(MAJOR.simple, integerFromJson(content));
  if (name === "$float") {
    const bits = bytesFromJson(content);
    if ([2, 4, 8].includes(bits.length)) return Uint8Array.of(0xf8 + Math.log2(bits.length), ...bits);
  }
  return refuse(`${toLine(name.slice(0, 80))} is unknown, misplaced or has invalid content`);
}

function integerFromJson(value: Json, minimum = 0n): bigint {
  if (typeof value === "number" && !Number.isSafeInteger(value)) refuse(NUMBER_RULE);
  const [name, content] = special(value);
  const digits = typeof value === "number" ? String(value) : name === "$int" && content;
  const number = typeof digits === "string" && /^(0|-?[1-9]\d{0,19})$/.test(digits) ? BigInt(digits) : null;
  if (number !== null && number >= minimum && number < 2n ** 64n) return number;
  return refuse(`expected an integer from ${minimum} to 2^64 - 1, or its {"$int": "DIGITS"}`);
}

function bytesFromJson(value: Json): Uint8Array {
  const bytes = typeof value === "string" ? fromHex(value, value.length >> 1) : null;
  return bytes ?? refuse("$bytes, $float and $raw must be pairs of hexadecimal digits");
}
