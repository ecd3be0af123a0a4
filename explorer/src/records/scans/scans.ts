/** What the sections of images and of controls both know about scans. */
import { api, ApiError, ok, type Schemas } from "../../api/client";
import type { Subject } from "../proposals";

export const type = "reference-data";
export const SCANS: Subject = { type, section: "library", authors: ["annotator", "officer"] };

export type Stored = Schemas["RecordAnswer"];
type Facts = Extract<Schemas["FactsAnswer"], { modality: string }>;

export const factsOf = (record: Stored): Facts => record.public.facts as Facts;

/** The largest page of the library. */
const PAGE = 100;

/** Returns a page of the library, which must be complete: while the node builds its index, scans are missing. */
export async function scansOf(query: object): Promise<{ rows: Schemas["ScanOutline"][]; next?: string | null }> {
  // The node checks the values, which can come from the address.
  const page = await ok(api.GET("/v1/library/scans", { params: { query: { limit: PAGE, ...query } } }));
  if (page.indexing) throw new ApiError("index-incomplete", "", "", true);
  return { rows: page.scans, next: page.next };
}
