/**
 * Drafts of control results. A draft is a complete copy of the document, so a correction retains every field. Drafts
 * may have blank values.
 */
import { isObject, type Json, type JsonObject, listAt, put, textAt } from "./json";
import { merge } from "./merge";

/** The code of road transport (UN/ECE Recommendation 19). */
const ROAD = "3";
/** The result codes that require at least one irregularity. */
const IRREGULAR_RESULT_CODES = ["A4", "A5", "B1", "B3"];
/**
 * Maps a list's name to the field that is prefilled in a new entry. An entry that has only this field counts as blank.
 */
const PREFILLED_FIELDS: Record<string, string> = { identifiers: "scheme", lines: "line" };

/** Returns a blank entry for the list with this name. */
export function newEntry(name: string, existingEntries: Json[]): Json {
  if (name === "identifiers") return { scheme: "container" };
  if (name === "lines")
    return { line: Math.max(0, ...existingEntries.map((it) => Number(textAt(it, "/line")) || 0)) + 1 };
  return name === "via" || name === "seal_numbers" ? "" : {};
}

/** Adds a blank entry to the empty lists that an inspector usually fills in. */
export function withBlankEntries(document: JsonObject): JsonObject {
  const lists = [
    "identifiers",
    "operators",
    "lines",
    ...(document.transport_mode === ROAD ? ["vehicles"] : []),
    ...(IRREGULAR_RESULT_CODES.includes(textAt(document, "/result")) ? ["irregularities"] : []),
  ];
  const emptyLists = lists.filter((name) => listAt(document, `/${name}`).length === 0);
  return emptyLists.reduce((draft, name) => put(draft, `/${name}`, [newEntry(name, [])]), document);
}

/** Offers a blank vehicle after the user has chosen road transport, and removes it after any other choice. */
export function vehiclesFor(mode: string, vehicles: Json[] = []): Json[] {
  if (prune("vehicles", vehicles)) return vehicles;
  return mode === ROAD ? [newEntry("vehicles", [])] : [];
}

/** Trims the value of the field `name`, and removes its blank parts. Returns undefined if nothing remains. */
export function prune(name: string, value: Json | undefined): Json | undefined {
  if (typeof value === "string") {
    const text = value.trim();
    return name === "line" && /^\d+$/.test(text) ? Number(text) : text || undefined;
  }
  if (Array.isArray(value)) {
    const isBlank = (entry: Json): boolean =>
      isObject(entry) && Object.keys(entry).every((it) => it === PREFILLED_FIELDS[name]);
    const entries = value.map((it) => prune("", it)).filter((it): it is Json => it !== undefined && !isBlank(it));
    return entries.length > 0 ? entries : undefined;
  }
  if (!isObject(value)) return value;
  const fields = Object.entries(value)
    .map(([key, it]) => [key, prune(key, it)] as const)
    .filter(([, it]) => it !== undefined);
  return fields.length > 0 ? Object.fromEntries(fields) : undefined;
}

/**
 * Removes blank values from the document, because the node refuses them. An empty `controls` list is kept, because a
 * dismissal (a result without any control) still needs the field.
 */
export function withoutBlanks(draft: JsonObject): JsonObject {
  const document = prune("", draft) as JsonObject;
  return { ...document, controls: document.controls ?? [] };
}

/** The stored state of the entry form. */
export interface Edit {
  document: JsonObject;
  /** The version on which `document` is based, or 0 for a new result. `base` is the content of that version. */
  follows: number;
  base: JsonObject;
  /** The version that the user began to edit. */
  began: number;
  /** The JSON pointers of the conflicting fields, which both the user and a colleague have changed. */
  clashes: string[];
}

/** Rebases an edit: merges the user's changes into the newest version. */
export function rebaseEdit(edit: Edit, version: number, newest: JsonObject): Edit {
  if (version <= edit.follows) return edit;
  const merged = merge(withoutBlanks(edit.base), withoutBlanks(edit.document), withoutBlanks(newest));
  const clashes = [...new Set([...edit.clashes, ...merged.clashes])];
  return { ...edit, document: withBlankEntries(merged.document), follows: version, base: newest, clashes };
}

/** The browser's offset from UTC at a time, such as "-03:00". */
export function zoneAt(time: Date): string {
  const minutes = -Math.round(time.getTimezoneOffset());
  return (minutes < 0 ? "-" : "+") + new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16);
}

/** Formats a time as `YYYY-MM-DDTHH:MM` in the browser's time zone. */
export const localTime = (time: Date): string =>
  new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

/** Returns the current local time in RFC 3339 format, rounded down to the minute. */
export function now(): string {
  const time = new Date();
  return `${localTime(time)}:00${zoneAt(time)}`;
}
