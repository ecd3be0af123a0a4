/**
 * Finds the records that share a consignment identifier, a plate or a similar value. It requests only outlines
 * (summaries). The node reports the matches of a plate or a similar value to their owners as reads.
 */
import { api, ApiError, ok, type Schemas } from "../api/client";
import { DAY_MS, useText } from "../text";
import { allPages } from "../ui/tables";
import { type KeyKind, type SearchKey, searchKeysOf } from "./conveyances";
import { type Json, type JsonObject, listAt, textAt } from "./json";
import type { Result } from "./results";

/**
 * Two records with the same container number are related only if they are at most this many days apart, because
 * containers are reused.
 */
export const CONTAINER_DAYS = 30;

/** The periods within which the other values relate two records. They equal the periods of the node's screening. */
const KEY_DAYS: Record<KeyKind, number> = { plate: 90, vessel: 30, seal: 30, "transport-document": 90, name: 90 };

/** The number of recent records to list for each of these values. One vessel can be in thousands of records. */
const RECORDS_PER_KEY = 10;

export interface Consignment {
  /** The type of the records to find. */
  type: "control-result" | "reference-data";
  /** The identifiers and the time of the page's record. An agreement may withhold any of them. */
  identifiers: Json[];
  at: string;
  /** The record's plates and similar values. `label` describes a value to the user. */
  keys: (SearchKey & { label: string })[];
}

/** Returns the search for the records of `type` that are related to a document. `at` is the document's time. */
export function useConsignment(type: Consignment["type"], document: JsonObject | undefined, at: string): Consignment {
  const t = useText("resultLinks");
  // These searches need the time, and a scan names no firms.
  const keys = searchKeysOf(Date.parse(at) ? document : undefined)
    .filter((it) => type === "control-result" || it.kind !== "name")
    .map((it) => ({ ...it, label: `${t(`key.${it.kind}`)} ${it.value}` }));
  return { type, identifiers: listAt(document, "/identifiers"), at, keys };
}

/** A related record. `shared` describes what it has in common with the page's record. */
export type Row = Result & { shared: string };

/** A scan that is listed on a control result's page, or a control result that is listed on a scan's page. */
export type RelatedRecord = Pick<Result, "member" | "id" | "reference" | "happened" | "withdrawn"> & {
  fileName?: string | null;
  /** The values that this record shares with the page's record. */
  shared?: string;
  /** Whether the scan has an explicit link to the control result. */
  isLinked?: boolean;
};

export function scanToRelatedRecord({
  member,
  id,
  reference,
  captured,
  file_name,
}: Schemas["ScanOutline"]): RelatedRecord {
  return { member, id, reference, happened: captured, fileName: file_name };
}

/**
 * Returns the identifiers that have both a scheme and a value. A container number also needs the record's time, because
 * the search for it is limited to `CONTAINER_DAYS` before and after that time.
 */
export function searchableIdentifiers({ identifiers, at }: Consignment): { scheme: string; value: string }[] {
  return identifiers
    .map((it) => ({ scheme: textAt(it, "/scheme"), value: textAt(it, "/value") }))
    .filter(({ scheme, value }) => scheme && value && (scheme !== "container" || Date.parse(at)));
}

function windowAround(at: string, days: number): { from: string; until: string } {
  return { from: String(Date.parse(at) - days * DAY_MS), until: String(Date.parse(at) + days * DAY_MS) };
}

/** Returns the outlines of the newest records that have this value. */
async function findByKey({ type, at }: Consignment, { kind, value }: SearchKey): Promise<Result[]> {
  // Request one more, because the list may include the page's own record.
  const limit = RECORDS_PER_KEY + 1;
  const query = { identifier: `${kind} ${value}`, outline: true, limit, ...windowAround(at, KEY_DAYS[kind]) };
  try {
    return (await ok(api.GET("/v1/records/{type}", { params: { path: { type }, query } }))).records;
  } catch (error) {
    // The node does not validate a partner's partial copy, so it may refuse a value of that copy in a search.
    if (error instanceof ApiError && error.fieldError.field === "identifier") return [];
    throw error;
  }
}

/** Returns the outlines of a consignment's records, including withdrawn records. */
export async function findByConsignment(consignment: Consignment): Promise<Row[]> {
  const rows = new Map<string, Row>();
  function add(records: Result[], shared: string): void {
    for (const record of records) {
      const key = `${record.member}/${record.id}`;
      rows.set(key, { ...record, shared: [rows.get(key)?.shared, shared].filter(Boolean).join("; ") });
    }
  }
  const timeWindow = windowAround(consignment.at, CONTAINER_DAYS);
  for (const { scheme, value } of searchableIdentifiers(consignment)) {
    const query = { identifier: `${scheme} ${value}`, outline: true, ...(scheme === "container" && timeWindow) };
    const records = await allPages(async (cursor) => {
      const params = { path: { type: consignment.type }, query: { ...query, cursor } };
      const page = await ok(api.GET("/v1/records/{type}", { params }));
      return { rows: page.records, next: page.next };
    });
    add(records, value);
  }
  for (const key of consignment.keys) add(await findByKey(consignment, key), key.label);
  return [...rows.values()];
}

/** Returns the explanation of how plates and similar values relate records; empty if the record has none. */
export function useKeysHint({ keys }: Consignment): string {
  const t = useText("resultLinks");
  const values = { short: KEY_DAYS.vessel, long: KEY_DAYS.plate, count: RECORDS_PER_KEY };
  return keys.length > 0 ? t("keysHint", values) : "";
}
