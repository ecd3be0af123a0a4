/**
 * Deterministic CBOR (RFC 8949 section 4.2.1), limited to the subset that the formats use.
 *
 * The caller states which type comes next, and the reader refuses anything else, so only the canonical form
 * is accepted. The reader never recurses on input, and never allocates for a length that the input
 * declares. Deep nesting and huge lengths therefore fail like any other invalid input.
 */
import { concat, startsWith, uint, utf8 } from "./bytes.js";
import { type Reason, Refused } from "./refused.js";

const UNSIGNED = 0;
const NEGATIVE = 1;
const BYTES = 2;
const TEXT = 3;
const ARRAY = 4;
const EMPTY_ARRAY = 0x80;
const EMPTY_MAP = 0xa0;
const FALSE = 0xf4;
const TRUE = 0xf5;
const NULL = 0xf6;

const MAJOR_TYPE_NAMES = ["a number", "a negative number", "a byte string", "a text string", "an array"];
/** The smallest values that need 1, 2, 4 and 8 bytes. */
const SMALLEST_BY_WIDTH = [24n, 0x100n, 0x1_0000n, 0x1_0000_0000n];

export class CborReader {
  readonly #bytes: Uint8Array;
  readonly #description: string;
  readonly #reason: Reason;
  #offset = 0;

  constructor(bytes: Uint8Array, what: string, reason: Reason) {
    this.#bytes = bytes;
    this.#description = what;
    this.#reason = reason;
  }

  /** Refuses the input, with the current offset in the error message. */
  fail(problem: string): never {
    throw new Refused(this.#reason, `${this.#description}, byte ${this.#offset}: ${problem}`);
  }

  #take(length: number): Uint8Array {
    if (length > this.#bytes.length - this.#offset) this.fail("unexpected end of data");
    this.#offset += length;
    return this.#bytes.subarray(this.#offset - length, this.#offset);
  }

  /** Reads the header of an item of type `major`, and returns the number in it: a value or a length. */
  #argument(major: number): bigint {
    const initialByte = this.#bytes[this.#offset];
    if (initialByte === undefined) this.fail("unexpected end of data");
    if (initialByte >> 5 !== major) this.fail(`${MAJOR_TYPE_NAMES[major]} is expected`);
    const additionalInfo = initialByte & 31;
    const smallest = SMALLEST_BY_WIDTH[additionalInfo - 24];
    if (additionalInfo >= 24 && smallest === undefined) this.fail("a definite length is expected");
    this.#offset += 1;
    if (smallest === undefined) return BigInt(additionalInfo);
    let value = 0n;
    for (const byte of this.#take(1 << (additionalInfo - 24))) value = (value << 8n) | BigInt(byte);
    if (value < smallest) this.fail("the shortest encoding is expected");
    return value;
  }

  #length(major: number): number {
    const length = this.#argument(major);
    // Each element takes at least one byte, so the length cannot exceed the remaining input.
    if (length > BigInt(this.#bytes.length - this.#offset)) this.fail("unexpected end of data");
    return Number(length);
  }

  /** Reads an unsigned integer of at most `max`. */
  u64(max = 0xffff_ffff_ffff_ffffn): bigint {
    const value = this.#argument(UNSIGNED);
    return value <= max ? value : this.fail(`a number of at most ${max} is expected`);
  }

  /** Reads an unsigned integer as a `number`. `max` must be a safe integer. */
  number(max = 0xffff_ffff): number {
    return Number(this.u64(BigInt(max)));
  }

  /** Reads an enumeration's index, and returns its name from `names`. */
  oneOf<T extends string>(names: readonly T[]): T {
    return names[this.number(names.length - 1)] as T;
  }

  /** Reads a byte string, and checks its `length` if specified. The result shares memory with the input. */
  bytes(length?: number): Uint8Array {
    const bytes = this.#take(this.#length(BYTES));
    if (length !== undefined && bytes.length !== length) this.fail(`${length} bytes are expected`);
    return bytes;
  }

  text(): string {
    const bytes = this.#take(this.#length(TEXT));
    try {
      return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    } catch {
      return this.fail("UTF-8 is expected");
    }
  }

  bool(): boolean {
    if (this.#consumeIf(FALSE)) return false;
    return this.#consumeIf(TRUE) || this.fail("true or false is expected");
  }

  /** Reads a null, or else calls `read`. */
  nullable<T>(read: () => T): T | null {
    return this.#consumeIf(NULL) ? null : read();
  }

  /**
   * Reads the optional field at `index` of an array with `length` elements. Returns null if the field is
   * null or the array ends before it.
   */
  optional<T>(index: number, length: number, read: () => T): T | null {
    if (index >= length) return null;
    const value = this.nullable(read);
    if (value === null && index === length - 1) this.fail("a trailing null must be omitted");
    return value;
  }

  #consumeIf(byte: number): boolean {
    const isMatch = this.#bytes[this.#offset] === byte;
    if (isMatch) this.#offset += 1;
    return isMatch;
  }

  /**
   * Reads the header of an array with `min` to `max` elements, and returns its length. The caller reads the
   * elements.
   */
  array(min: number, max = min): number {
    const length = this.#length(ARRAY);
    if (length < min || length > max) this.fail(`an array of ${min} to ${max} items is expected`);
    return length;
  }

  /** Reads an array of any length, and calls `read` for each element. */
  list<T>(read: () => T): T[] {
    const items: T[] = [];
    for (let remaining = this.#length(ARRAY); remaining > 0; remaining -= 1) items.push(read());
    return items;
  }

  /**
   * Reads an enum that is encoded as `[index, [fields]]`. `variants[index]` has the number of fields and
   * the function that reads them.
   */
  variant<T>(...variants: [fields: number, read: () => T][]): T {
    this.array(2);
    const [fields, read] = variants[this.number(variants.length - 1)] as [number, () => T];
    this.array(fields);
    return read();
  }

  /** Reads a string, a safe integer, a boolean, null, an empty array or an empty map. */
  scalar(): Scalar {
    const initialByte = this.#bytes[this.#offset] ?? this.fail("unexpected end of data");
    if (initialByte >> 5 === TEXT) return this.text();
    if (initialByte >> 5 === UNSIGNED) return this.number(Number.MAX_SAFE_INTEGER);
    if (initialByte >> 5 === NEGATIVE) {
      const value = -1n - this.#argument(NEGATIVE);
      return value >= -Number.MAX_SAFE_INTEGER ? Number(value) : this.fail("a smaller number is expected");
    }
    if (this.#consumeIf(EMPTY_ARRAY)) return [];
    if (this.#consumeIf(EMPTY_MAP)) return {};
    return this.nullable(() => this.bool());
  }

  /** Skips one item, including any nested items. */
  skip(): void {
    for (let remaining = 1; remaining > 0; remaining -= 1) {
      const major = (this.#bytes[this.#offset] ?? this.fail("unexpected end of data")) >> 5;
      if (major === ARRAY) remaining += this.#length(ARRAY);
      else if (major === BYTES) this.bytes();
      else this.scalar();
    }
  }

  /** Reads exactly these bytes, and refuses any others. */
  literal(bytes: Uint8Array, what: string): void {
    if (!startsWith(this.#bytes.subarray(this.#offset), bytes)) this.fail(`${what} is expected`);
    this.#offset += bytes.length;
  }

  /**
   * Calls `read`, and returns its value with the consumed bytes, which are the value's canonical encoding.
   */
  encoded<T>(read: () => T): [T, Uint8Array] {
    const start = this.#offset;
    const value = read();
    return [value, this.#bytes.subarray(start, this.#offset)];
  }

  /** Refuses the input if any bytes remain. */
  end(): void {
    if (this.#offset !== this.#bytes.length) this.fail("unexpected trailing bytes");
  }
}

/**
 * Reads all of `bytes` with `read`.
 *
 * @param what the name of the value in error messages, such as "the statement"
 * @param reason the reason of the refusal if the encoding is invalid
 */
export function decode<T>(
  bytes: Uint8Array,
  what: string,
  read: (reader: CborReader) => T,
  reason: Reason = "malformed",
): T {
  const reader = new CborReader(bytes, what, reason);
  const value = read(reader);
  reader.end();
  return value;
}

/** A value without children: a primitive, an empty array or an empty object. */
export type Scalar = string | number | boolean | null | readonly [] | Record<string, never>;

/** A value that `encode` accepts. A `number` must represent its integer exactly. */
export type Encodable = Scalar | bigint | Uint8Array | readonly Encodable[];

/** Encodes an array of items that are already encoded. */
export function arrayOf(items: Uint8Array[]): Uint8Array {
  return concat([encodeHeader(ARRAY, items.length), ...items]);
}

export function encode(value: Encodable): Uint8Array {
  if (value === null) return Uint8Array.of(NULL);
  if (typeof value === "boolean") return Uint8Array.of(value ? TRUE : FALSE);
  if (typeof value === "number") return encode(BigInt(value));
  if (typeof value === "bigint")
    return value < 0n ? encodeHeader(NEGATIVE, -1n - value) : encodeHeader(UNSIGNED, value);
  if (value instanceof Uint8Array) return concat([encodeHeader(BYTES, value.length), value]);
  if (Array.isArray(value)) return arrayOf(value.map(encode));
  if (typeof value !== "string") return Uint8Array.of(EMPTY_MAP);
  const bytes = utf8(value);
  return concat([encodeHeader(TEXT, bytes.length), bytes]);
}

export function encodeHeader(major: number, argument: bigint | number): Uint8Array {
  // 0 if the argument fits into the initial byte; 1 to 4 if it needs 1, 2, 4 or 8 further bytes.
  const widthRank = SMALLEST_BY_WIDTH.filter((smallest) => argument >= smallest).length;
  if (widthRank === 0) return Uint8Array.of((major << 5) | Number(argument));
  const width = (1 << (widthRank - 1)) as 1 | 2 | 4 | 8;
  return concat([Uint8Array.of((major << 5) | (23 + widthRank)), uint(argument, width)]);
}
