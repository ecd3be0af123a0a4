/** Requests the summary of control results, without making a large node count all of its years. */
import { api, ok, type Schemas } from "../api/client";

/** Without a chosen first month, a summary covers this many months before the current one. */
const RECENT_MONTHS = 12;
/** If those months have fewer results, the summary covers all months instead. */
const MIN_RECENT_RESULTS = 10_000;

export const INDEXING_POLL_MS = 1_000;

interface Query {
  member?: string;
  from?: string;
  until?: string;
  hit_rates?: boolean;
}

/** `limitedFrom` is the first month, if the summary omits older months although the user did not ask for that. */
export type Summary = Schemas["ControlSummary"] & { limitedFrom?: string };

const request = (query: Query): Promise<Summary> =>
  ok(api.GET("/v1/records/control-result/summary", { params: { query } }));

/** `months` is the page's filter, which is `all` after the user has asked for all months. */
export async function loadSummary({ months, ...query }: Query & { months?: string }): Promise<Summary> {
  if (months === "all" || query.from || query.until) return request(query);
  const now = new Date();
  const from = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - RECENT_MONTHS)).toISOString().slice(0, 7);
  const recent = await request({ from, hit_rates: false });
  const count = recent.rows.reduce((sum, it) => sum + it.count, 0);
  if (count < MIN_RECENT_RESULTS && !recent.indexing) return request(query);
  const summary = await request({ ...query, from });
  // The number of recent results decides the months, so the summary is not final until that number is.
  return { ...summary, indexing: summary.indexing || recent.indexing, limitedFrom: from };
}
