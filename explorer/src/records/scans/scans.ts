/** The types and queries for scans. The sections `images` and `controls` both use them. */
import { api, ApiError, ok, type Schemas } from "../../api/client";
import type { RecordKind } from "../proposals";

export const type = "reference-data";
export const SCANS: RecordKind = { type, section: "library", authors: ["annotator", "officer"] };

export type StoredRecord = Schemas["RecordAnswer"];
type Facts = Extract<Schemas["FactsAnswer"], { modality: string }>;

export const factsOf = (record: StoredRecord): Facts => record.public.facts as Facts;

/** The API's largest page size for scans. */
const PAGE_SIZE = 100;

/** Returns a page of scans. Throws while the node builds its index, because scans would be missing. */
export async function fetchScans(query: object): Promise<{ rows: Schemas["ScanOutline"][]; next?: string | null }> {
  // The filter values can come from the URL, and the node validates them.
  const page = await ok(api.GET("/v1/library/scans", { params: { query: { limit: PAGE_SIZE, ...query } } }));
  if (page.indexing) throw new ApiError("index-incomplete", "", "", true);
  return { rows: page.scans, next: page.next };
}
