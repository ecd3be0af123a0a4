/** A three-way merge, which applies the user's edits of one version to a colleague's later version. */
import { isEqual, isObject, type Json, type JsonObject } from "./json";

type Value = Json | undefined;

/** Lists of codes whose order has no meaning. */
const SETS = ["/controls", "/measures"];
/** Objects whose fields only make sense together, such as an amount and its unit. */
const isAtomic = (value: JsonObject): boolean => ["amount", "scheme", "verdict"].some((name) => name in value);

/**
 * Whether each entry of `base` still has the same index in `list`. An edited entry is recognized by its `line` and
 * `type`.
 */
const isAligned = (base: Json[], list: Json[]): boolean =>
  base.every((entry, at) => {
    const now = list[at];
    if (isEqual(entry, now)) return true;
    const hasMoved = base.some((it) => isEqual(it, now)) || list.some((it) => isEqual(it, entry));
    return !hasMoved && isObject(entry) && isObject(now) && entry.line === now.line && entry.type === now.type;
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
  function at(pointer: string, base: Value, mine: Value, theirs: Value): Value {
    if (isEqual(mine, base)) return theirs;
    if (isEqual(theirs, base) || isEqual(theirs, mine)) return mine;
    if (isObject(mine) && isObject(theirs) && !isAtomic(mine)) {
      const before = isObject(base) ? base : {};
      const names = Object.keys({ ...theirs, ...mine });
      return Object.fromEntries(names.map((it) => [it, at(`${pointer}/${it}`, before[it], mine[it], theirs[it])]));
    }
    if (Array.isArray(mine) && Array.isArray(theirs)) {
      const before = Array.isArray(base) ? base : [];
      if (SETS.includes(pointer)) {
        const isKept = (it: Json): boolean => !before.includes(it) || (mine.includes(it) && theirs.includes(it));
        return [...new Set([...theirs, ...mine])].filter(isKept);
      }
      if (isAligned(before, mine) && isAligned(before, theirs)) {
        const edited = before.map((it, index) => at(`${pointer}/${index}`, it, mine[index], theirs[index]) ?? it);
        const added = theirs.slice(before.length);
        return [
          ...edited,
          ...added,
          ...mine.slice(before.length).filter((own) => !added.some((it) => isEqual(it, own))),
        ];
      }
    }
    clashes.push(pointer);
    return mine;
  }
  return { document: at("", base, mine, theirs) as JsonObject, clashes };
}
