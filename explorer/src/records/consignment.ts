/**
 * Finds the records that share a consignment identifier. It requests only outlines (summaries), which are not reported
 * to the owners as reads.
 */
import { api, ok, type Schemas } from "../api/client";
import { DAY_MS } from "../text";
import { allPages } from "../ui/tables";
import { type Json, textAt } from "./json";
import type { Result } from "./results";

/**
 * Two records with the same container number are related only if they are at most this many days apart, because
 * containers are reused.
 */
export const CONTAINER_DAYS = 30;

export interface Consignment {
  /** The type of the records to find. */
  type: "control-result" | "reference-data";
  /** The identifiers and the time of the page's record. An agreement may withhold any of them. */
  identifiers: Json[];
  at?: string;
}

/** A related record. `shared` describes what it has in common with the page's record. */
export type Row = Result & { shared: string };

/** A scan that is listed on a control result's page, or a control result that is listed on a scan's page. */
export type RelatedRecord = Pick<Result, "member" | "id" | "reference" | "happened" | "withdrawn"> & {
  fileName?: string | null;
  /** The identifier that this record shares with the page's record. */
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
export function searchableIdentifiers({ identifiers, at = "" }: Consignment): { scheme: string; value: string }[] {
  return identifiers
    .map((it) => ({ scheme: textAt(it, "/scheme"), value: textAt(it, "/value") }))
    .filter(({ scheme, value }) => scheme && value && (scheme !== "container" || Date.parse(at)));
}

/** Returns the outlines of a consignment's records, including withdrawn records. */
export async function findByConsignment(consignment: Consignment): Promise<Row[]> {
  const time = Date.parse(consignment.at ?? "");
  const rows = new Map<string, Row>();
  const timeWindow = { from: String(time - CONTAINER_DAYS * DAY_MS), until: String(time + CONTAINER_DAYS * DAY_MS) };
  for (const { scheme, value } of searchableIdentifiers(consignment)) {
    const query = { identifier: `${scheme} ${value}`, outline: true, ...(scheme === "container" && timeWindow) };
    const records = await allPages(async (cursor) => {
      const params = { path: { type: consignment.type }, query: { ...query, cursor } };
      const page = await ok(api.GET("/v1/records/{type}", { params }));
      return { rows: page.records, next: page.next };
    });
    for (const record of records) rows.set(`${record.member}/${record.id}`, { ...record, shared: value });
  }
  return [...rows.values()];
}
