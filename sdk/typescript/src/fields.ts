import { fromHex } from "./bytes.js";
import { Refused } from "./refused.js";

/**
 * Typed access to the fields of a JSON object in a trust file. A value of an unexpected type is refused,
 * and the error names its path.
 */
export class Fields {
  readonly #fields: Record<string, unknown>;
  readonly #path: string;

  /**
   * @param path the object's path, which precedes a field's name in error messages
   * @param allowedNames the allowed field names; null allows any name
   */
  constructor(value: unknown, path: string, allowedNames: readonly string[] | null) {
    this.#path = path;
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      throw new Refused("trust", `${path || "the trust file"}: an object is expected`);
    }
    this.#fields = value as Record<string, unknown>;
    const unknown = this.names().find((name) => allowedNames !== null && !allowedNames.includes(name));
    if (unknown !== undefined)
      this.#fail(unknown, `unknown field; the valid fields are ${allowedNames?.join(", ")}`);
  }

  #fail(name: string, problem: string): never {
    throw new Refused("trust", `${this.#path}${name}: ${problem}`);
  }

  names(): string[] {
    return Object.keys(this.#fields);
  }

  /** Whether the field is present and not null. */
  has(name: string): boolean {
    return (this.#fields[name] ?? null) !== null;
  }

  text(name: string): string {
    const value = this.#fields[name];
    return typeof value === "string" ? value : this.#fail(name, "a string is expected");
  }

  /** Reads a non-negative safe integer. */
  number(name: string): bigint {
    const value = this.#fields[name];
    if (Number.isSafeInteger(value) && (value as number) >= 0) return BigInt(value as number);
    return this.#fail(name, "a non-negative integer is expected");
  }

  /** Reads 32 bytes in hex. */
  hash(name: string): Uint8Array {
    return fromHex(this.#fields[name], 32) ?? this.#fail(name, "64 hexadecimal digits are expected");
  }

  base64(name: string): Uint8Array {
    const text = this.text(name);
    try {
      return Uint8Array.from(atob(text), (it) => it.charCodeAt(0));
    } catch {
      return this.#fail(name, "base64 is expected");
    }
  }

  /** Reads a list of objects, which may have only the fields in `allowedNames`. */
  objects(name: string, allowedNames: readonly string[]): Fields[] {
    return this.list(name).map(
      (it, index) => new Fields(it, `${this.#path}${name}[${index}].`, allowedNames),
    );
  }

  list(name: string): unknown[] {
    const value = this.#fields[name];
    return Array.isArray(value) ? value : this.#fail(name, "a list is expected");
  }

  fields(name: string, allowedNames: readonly string[] | null = null): Fields {
    return new Fields(this.#fields[name], `${this.#path}${name}.`, allowedNames);
  }
}
