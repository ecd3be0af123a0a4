/**
 * The lists of vehicles, vessels, seal numbers, transport documents and named firms. Control results, scans and
 * declarations share them. The values stay as typed: only the node normalizes and validates them.
 */
import { prune } from "./draft";
import { isEqual, type Json, type JsonObject, listAt, steps, textAt } from "./json";

/** The lists that describe a consignment's transport. A scan has only these. */
export const TRANSPORT_LISTS = ["vehicles", "vessels", "seal_numbers", "transport_documents"] as const;
export const CONVEYANCE_LISTS = [...TRANSPORT_LISTS, "named_operators"] as const;

type ListName = (typeof CONVEYANCE_LISTS)[number];

/** The lists as a form holds them: a list may be empty, and may have blank entries. */
export type Conveyances = Partial<Record<ListName, Json[]>>;

/** Whether a pointer names one of the lists, or a field in one. */
export const isConveyance = (pointer: string): boolean => CONVEYANCE_LISTS.some((it) => it === steps(pointer)[0]);

/** Returns the document's lists that have entries. */
export function conveyancesOf(document: Json | undefined, lists: readonly ListName[] = CONVEYANCE_LISTS): Conveyances {
  const entries = lists.map((name) => [name, listAt(document, `/${name}`)] as const);
  return Object.fromEntries(entries.filter(([, list]) => list.length > 0));
}

/**
 * Returns the lists as fields of a document. A list with only blank entries is undefined, because the node refuses an
 * empty list.
 */
export const conveyanceFields = (lists: Conveyances): JsonObject =>
  Object.fromEntries(CONVEYANCE_LISTS.map((name) => [name, prune(name, lists[name])]));

/** Whether `lists` has values, and differs from the lists of the `stored` document. */
export function hasNewConveyances(lists: Conveyances, stored?: JsonObject): boolean {
  const fields = conveyanceFields(lists);
  return !isEqual(fields, {}) && !isEqual(fields, conveyanceFields(conveyancesOf(stored)));
}

/**
 * Returns the changes that remove the blank entries from a form. The pointers in the node's validation errors then
 * match the form's entries.
 */
export function withoutBlankEntries(lists: Conveyances): Conveyances {
  const fields = conveyanceFields(lists);
  const changes = CONVEYANCE_LISTS.map((name) => [name, listAt(fields, `/${name}`)] as const);
  return Object.fromEntries(changes.filter(([name, list]) => list.length < (lists[name]?.length ?? 0)));
}

/** The words that the node expects in front of a value in a search. */
export const KEY_KINDS = ["plate", "vessel", "seal", "transport-document", "name"] as const;
export type KeyKind = (typeof KEY_KINDS)[number];

/** A value by which the node finds records. */
export interface SearchKey {
  kind: KeyKind;
  value: string;
}

const KEY_FIELDS: [kind: KeyKind, list: ListName, field: string][] = [
  ["plate", "vehicles", "/plate"],
  ["vessel", "vessels", "/imo"],
  ["vessel", "vessels", "/name"],
  ["seal", "seal_numbers", ""],
  ["transport-document", "transport_documents", "/number"],
  ["name", "named_operators", "/name"],
];

/** Returns the values of a document by which the node finds other records. An agreement may withhold any of them. */
export function searchKeysOf(document: JsonObject | undefined): SearchKey[] {
  return KEY_FIELDS.flatMap(([kind, list, field]) => {
    const values = listAt(document, `/${list}`).map((it) => textAt(it, field));
    return [...new Set(values.filter(Boolean))].map((value) => ({ kind, value }));
  });
}
