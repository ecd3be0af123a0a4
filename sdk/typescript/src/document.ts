/** Extracts a record's fields from its JSON document: each path, with the value as it is written. */
import { compare, utf8 } from "./bytes.js";
import type { Scalar } from "./cbor.js";
import { Refused } from "./refused.js";

export const MAX_FIELDS = 65_536;
const MAX_BYTES = 4 * 1024 * 1024;
const MAX_POINTER_BYTES = 512;
const MAX_DEPTH = 32;
const MAX_TEXT_BYTES = 65_535;
const MAX_PROBLEMS = 100;

const LONE_SURROGATE = /\p{Surrogate}/u;
const POINTER = /^(\/([^~/]|~[01])*)*$/;

/**
 * The reason why a document's field cannot be included in a commitment. `half-character` is a lone UTF-16
 * surrogate, `repeated` a duplicate key, and `no-pointer` a path that is not a valid JSON pointer.
 */
export type Unfit =
  | "not-json"
  | "half-character"
  | "decimal"
  | "large-integer"
  | "repeated"
  | "no-pointer"
  | "long-pointer"
  | "deep"
  | "long-text"
  | "many-fields"
  | "large";

/** The error for a document whose commitment cannot be computed. It lists the document's problems. */
export class RefusedDocument extends Refused {
  /** Each problem with its JSON pointer. The empty pointer means the whole document. */
  readonly problems: readonly [pointer: string, unfit: Unfit][];

  constructor(problems: [string, Unfit][]) {
    super(
      "malformed",
      problems.map(([pointer, unfit]) => `${JSON.stringify(pointer)}: ${unfit}`).join("\n"),
    );
    this.problems = problems;
  }
}

/** Returns the reason why a record cannot have this field; null if the field is allowed. */
export function fieldProblem(pointer: string, value: Scalar): Unfit | null {
  if (utf8(pointer).length > MAX_POINTER_BYTES) return "long-pointer";
  if (pointer.split("/").length - 1 > MAX_DEPTH) return "deep";
  if (!POINTER.test(pointer)) return "no-pointer";
  return typeof value === "string" && utf8(value).length > MAX_TEXT_BYTES ? "long-text" : null;
}

/**
 * Returns a JSON document's fields by JSON pointer, in the order of the commitment's leaves.
 *
 * @throws {RefusedDocument}
 */
export function readFields(document: string): Map<string, Scalar> {
  if (document.length > MAX_BYTES) throw new RefusedDocument([["", "large"]]);
  try {
    JSON.parse(document);
  } catch {
    throw new RefusedDocument([["", "not-json"]]);
  }
  const collector = new FieldCollector();
  for (const token of tokens(document)) collector.addToken(token);
  const fields = [...collector.fields].map(([pointer, value]) => ({ pointer, value, key: utf8(pointer) }));
  const size = fields.reduce(
    (sum, { key, value }) => sum + key.length + (typeof value === "string" ? utf8(value).length : 0),
    0,
  );
  if (fields.length > MAX_FIELDS) collector.addProblem("", "many-fields");
  else if (size > MAX_BYTES) collector.addProblem("", "large");
  if (collector.problems.length > 0) throw new RefusedDocument(collector.problems);
  return new Map(
    fields.sort((a, b) => compare(a.key, b.key)).map(({ pointer, value }) => [pointer, value]),
  );
}

/** Splits valid JSON into tokens, without commas and colons. */
function* tokens(json: string): Generator<string> {
  const isAt = (characters: string): boolean =>
    offset < json.length && characters.includes(json.charAt(offset));
  let offset = 0;
  while (offset < json.length) {
    const start = offset;
    offset += 1;
    if (json[start] === '"') {
      while (!isAt('"')) offset += isAt("\\") ? 2 : 1;
      offset += 1;
    } else if (" \t\n\r,:".includes(json.charAt(start))) {
      continue;
    } else if (!"{}[]".includes(json.charAt(start))) {
      while (offset < json.length && !isAt(" \t\n\r,:{}[]")) offset += 1;
    }
    yield json.slice(start, offset);
  }
}

/** A list or object that is not closed yet. */
interface OpenContainer {
  /** The container's JSON pointer; null if its content is skipped after an error. */
  pointer: string | null;
  /** The keys seen so far in an object; null for a list. */
  names: Set<string> | null;
  /** The key of an object's next value; null if that key has not been read yet. */
  name: string | null;
  /** The number of values seen so far. */
  length: number;
}

/** Collects a document's fields from its tokens. It uses no recursion, so deep nesting is safe. */
class FieldCollector {
  readonly fields = new Map<string, Scalar>();
  readonly problems: [string, Unfit][] = [];
  readonly #openContainers: OpenContainer[] = [];

  addProblem(pointer: string, unfit: Unfit): void {
    if (this.problems.length < MAX_PROBLEMS)
      this.problems.push([pointer.slice(0, MAX_POINTER_BYTES), unfit]);
  }

  addToken(token: string): void {
    if (token === "}" || token === "]") {
      const { pointer, length } = this.#openContainers.pop() as OpenContainer;
      if (length === 0 && pointer !== null) this.fields.set(pointer, token === "}" ? {} : []);
      return;
    }
    const container = this.#openContainers.at(-1);
    if (container?.names && container.name === null) {
      container.name = JSON.parse(token) as string;
      return;
    }
    const pointer = container === undefined ? "" : this.#nextPointer(container);
    if (token === "{" || token === "[") {
      this.#openContainers.push({
        pointer,
        names: token === "{" ? new Set() : null,
        name: null,
        length: 0,
      });
    } else if (pointer !== null) {
      this.#addScalar(pointer, token);
    }
  }

  /** Returns the pointer of a container's next value; null if the value is skipped because of an error. */
  #nextPointer(container: OpenContainer): string | null {
    const { pointer, names, name } = container;
    container.name = null;
    container.length += 1;
    if (pointer === null || this.fields.size > MAX_FIELDS) return null;
    if (name !== null && LONE_SURROGATE.test(name)) {
      this.addProblem(pointer, "half-character");
      return null;
    }
    const escaped = name?.replaceAll("~", "~0").replaceAll("/", "~1") ?? `${container.length - 1}`;
    const childPointer = `${pointer}/${escaped}`;
    const unfit = fieldProblem(childPointer, null) ?? (names?.has(escaped) ? "repeated" : null);
    names?.add(escaped);
    if (unfit !== null) this.addProblem(childPointer, unfit);
    return unfit === null ? childPointer : null;
  }

  #addScalar(pointer: string, token: string): void {
    const isNumber = /^[-0-9]/.test(token);
    // Adding 0 turns -0 into 0.
    const value = isNumber ? Number(token) + 0 : (JSON.parse(token) as Scalar);
    const unfit = (isNumber ? numberProblem(token) : textProblem(value)) ?? fieldProblem(pointer, value);
    if (unfit !== null) this.addProblem(pointer, unfit);
    else this.fields.set(pointer, value);
  }
}

function numberProblem(token: string): Unfit | null {
  if (/[.eE]/.test(token)) return "decimal";
  return Number.isSafeInteger(Number(token)) ? null : "large-integer";
}

function textProblem(value: Scalar): Unfit | null {
  return typeof value === "string" && LONE_SURROGATE.test(value) ? "half-character" : null;
}
