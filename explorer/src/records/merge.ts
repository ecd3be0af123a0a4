/** A three-way merge. It applies the user's edits to a newer version that a colleague saved in the meantime. */
import { isEqual, isObject, type Json, type JsonObject } from "./json";

type Value = Json | undefined;

/** Lists of codes whose order has no meaning. */
const UNORDERED_LISTS = ["/controls", "/measures"];
/**
 * Whether an object must be merged as one value. Some fields only make sense together, such as an amount and its unit.
 */
const isAtomic = (value: JsonObject): boolean => ["amount", "scheme", "verdict"].some((name) => name in value);

/**
 * Whether each entry of `base` still has the same index in `list`. If the two entries at an index differ, they count as
 * one edited entry under two conditions: neither appears elsewhere in the other list, and their `line` and `type` are
 * equal.
 */
const isAligned = (base: Json[], list: Json[]): boolean =>
  base.every((entry, index) => {
    const currentEntry = list[index];
    if (isEqual(entry, currentEntry)) return true;
    const hasMoved = base.some((it) => isEqual(it, currentEntry)) || list.some((it) => isEqual(it, entry));
    return (
      !hasMoved &&
      isObject(entry) &&
      isObject(currentEntry) &&
      entry.line === currentEntry.line &&
      entry.type === currentEntry.type
    );
  });

/**
 * Returns the merged document, and the pointers of the conflicting fields. A conflicting field keeps the user's value.
 */
export function merge(
  base: JsonObject,
  mine: JsonObject,
  theirs: JsonObject,
): { document: JsonObject; clashes: string[] } {
  const clashes: string[] = [];
  function mergeAt(pointer: string, base: Value, mine: Value, theirs: Value): Value {
    if (isEqual(mine, base)) return theirs;
    if (isEqual(theirs, base) || isEqual(theirs, mine)) return mine;
    if (isObject(mine) && isObject(theirs) && !isAtomic(mine)) {
      const baseFields = isObject(base) ? base : {};
      const names = Object.keys({ ...theirs, ...mine });
      return Object.fromEntries(
        names.map((name) => [name, mergeAt(`${pointer}/${name}`, baseFields[name], mine[name], theirs[name])]),
      );
    }
    if (Array.isArray(mine) && Array.isArray(theirs)) {
      const baseEntries = Array.isArray(base) ? base : [];
      if (UNORDERED_LISTS.includes(pointer)) {
        // Keep a code that either side has added, and drop a code that either side has removed.
        const isKept = (it: Json): boolean => !baseEntries.includes(it) || (mine.includes(it) && theirs.includes(it));
        return [...new Set([...theirs, ...mine])].filter(isKept);
      }
      if (isAligned(baseEntries, mine) && isAligned(baseEntries, theirs)) {
        const mergedEntries = baseEntries.map(
          (it, index) => mergeAt(`${pointer}/${index}`, it, mine[index], theirs[index]) ?? it,
        );
        const theirAdditions = theirs.slice(baseEntries.length);
        return [
          ...mergedEntries,
          ...theirAdditions,
          ...mine.slice(baseEntries.length).filter((myEntry) => !theirAdditions.some((it) => isEqual(it, myEntry))),
        ];
      }
    }
    clashes.push(pointer);
    return mine;
  }
  return { document: mergeAt("", base, mine, theirs) as JsonObject, clashes };
}
