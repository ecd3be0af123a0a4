/** Reads and changes a JSON document by pointer (RFC 6901). No field name of the schema needs escaping. */

export type Json = string | number | boolean | null | Json[] | JsonObject;
export interface JsonObject {
  [name: string]: Json | undefined;
}

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === "object" && value !== null && !Array.isArray(value);

export const isIndex = (step: string): boolean => /^\d+$/.test(step);
export const steps = (pointer: string): string[] => pointer.split("/").slice(1);
/** The field names in a pointer, without the indexes of lists. */
export const names = (pointer: string): string[] => steps(pointer).filter((it) => !isIndex(it));
export const nameOf = (pointer: string): string => names(pointer).at(-1) ?? "";
export const parentOf = (pointer: string): string => pointer.slice(0, pointer.lastIndexOf("/"));
export const isWithin = (pointer: string, outer: string): boolean => `${pointer}/`.startsWith(`${outer}/`);

export function get(document: Json | undefined, pointer: string): Json | undefined {
  return steps(pointer).reduce<Json | undefined>(
    (at, step) => (Array.isArray(at) ? at[Number(step)] : isObject(at) ? at[step] : undefined) ?? undefined,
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

/** Returns a copy with the value at the pointer. Missing objects on the way are created. */
export function put(document: JsonObject, pointer: string, value: Json | undefined): JsonObject {
  function into(at: Json | undefined, [step, ...rest]: string[]): Json | undefined {
    if (step === undefined) return value;
    if (Array.isArray(at)) return at.map((it, index) => (index === Number(step) ? (into(it, rest) ?? "") : it));
    const fields = isObject(at) ? at : {};
    return { ...fields, [step]: into(fields[step], rest) };
  }
  return into(document, steps(pointer)) as JsonObject;
}

/** Whether two values are equal, in any order of their fields. */
export function isEqual(one: Json | undefined, other: Json | undefined): boolean {
  if (Array.isArray(one) && Array.isArray(other))
    return one.length === other.length && one.every((it, at) => isEqual(it, other[at]));
  if (!isObject(one) || !isObject(other)) return one === other;
  return Object.keys({ ...one, ...other }).every((name) => isEqual(one[name], other[name]));
}
