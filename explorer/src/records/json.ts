/**
 * Reads and changes a JSON document by pointer (RFC 6901). Pointer escapes are not supported, because no field name in
 * the schema needs them.
 */

export type Json = string | number | boolean | null | Json[] | JsonObject;
export interface JsonObject {
  [name: string]: Json | undefined;
}

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === "object" && value !== null && !Array.isArray(value);

export const isIndex = (step: string): boolean => /^\d+$/.test(step);
/** Splits a pointer into its steps. Each step is a field name or a list index. */
export const steps = (pointer: string): string[] => pointer.split("/").slice(1);
/** The field names in a pointer, without the indexes of lists. */
export const names = (pointer: string): string[] => steps(pointer).filter((it) => !isIndex(it));
export const nameOf = (pointer: string): string => names(pointer).at(-1) ?? "";
export const parentOf = (pointer: string): string => pointer.slice(0, pointer.lastIndexOf("/"));
export const isWithin = (pointer: string, outer: string): boolean => `${pointer}/`.startsWith(`${outer}/`);

export function get(document: Json | undefined, pointer: string): Json | undefined {
  return steps(pointer).reduce<Json | undefined>(
    (parent, step) =>
      (Array.isArray(parent) ? parent[Number(step)] : isObject(parent) ? parent[step] : undefined) ?? undefined,
    document,
  );
}

export function textAt(document: Json | undefined, pointer: string): string {
  const value = get(document, pointer);
  return value === undefined || typeof value === "object" ? "" : String(value);
}

export function listAt(document: Json | undefined, pointer: string): Json[] {
  const value = get(document, pointer);
  return Array.isArray(value) ? value : [];
}

/** Returns a copy of the document with `value` set at `pointer`. Creates any missing parent objects. */
export function put(document: JsonObject, pointer: string, value: Json | undefined): JsonObject {
  function setIn(parent: Json | undefined, [step, ...rest]: string[]): Json | undefined {
    if (step === undefined) return value;
    if (Array.isArray(parent))
      return parent.map((it, index) => (index === Number(step) ? (setIn(it, rest) ?? "") : it));
    const fields = isObject(parent) ? parent : {};
    return { ...fields, [step]: setIn(fields[step], rest) };
  }
  return setIn(document, steps(pointer)) as JsonObject;
}

/** Whether two values are deeply equal. The order of object fields is ignored. */
export function isEqual(left: Json | undefined, right: Json | undefined): boolean {
  if (Array.isArray(left) && Array.isArray(right))
    return left.length === right.length && left.every((it, index) => isEqual(it, right[index]));
  if (!isObject(left) || !isObject(right)) return left === right;
  return Object.keys({ ...left, ...right }).every((name) => isEqual(left[name], right[name]));
}
