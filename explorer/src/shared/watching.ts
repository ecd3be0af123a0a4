/** The account's watch list, and the changes and findings that the account has not dismissed. */
import type { Query } from "@tanstack/react-query";
import { api, ok, queries, type Schemas } from "../api/client";
import { refresh } from "../api/live";

export const WATCH_LIST = {
  queryKey: ["watch-list"],
  queryFn: async (): Promise<Set<string>> => new Set((await ok(api.GET("/v1/aeo/watch"))).operators),
};

/** The firms that are watched by their identifier. */
export const WATCHED_FIRMS = {
  queryKey: ["watch-list", "firms"],
  queryFn: async (): Promise<Schemas["WatchedFirm"][]> => (await ok(api.GET("/v1/aeo/watch"))).firms ?? [],
};

export async function changeWatchList(body: Schemas["WatchForm"]): Promise<void> {
  const { operators, firms = [] } = await ok(api.POST("/v1/aeo/watch", { body }));
  await queries.cancelQueries({ queryKey: WATCH_LIST.queryKey });
  queries.setQueryData(WATCH_LIST.queryKey, new Set(operators));
  queries.setQueryData(WATCHED_FIRMS.queryKey, firms);
  await refresh("status-changes");
}

export type Notices = Schemas["ChangesAnswer"];

/** Returns the query for the account's notices. Each returned name and finding is reported to its owner as a read. */
export const statusChanges = (limit: number) => ({
  queryKey: ["status-changes", limit],
  queryFn: (): Promise<Notices> => ok(api.GET("/v1/aeo/changes", { params: { query: { limit, grouped: true } } })),
  gcTime: 0,
});

export const RETRY_POLL_MS = 2_000;
/**
 * The polling interval for late records. A record can arrive long after its event if its owner's node was unreachable.
 */
const LATE_RECORD_POLL_MS = 300_000;

/**
 * The query for the number of notices of each kind, and for the notices about arrangements. With the limit 0, the node
 * returns no names or findings, so polling this query causes no access reports.
 */
export const NOTICE_COUNTS = {
  ...statusChanges(0),
  refetchInterval({ state: { data } }: Query<Notices, Error, Notices, (string | number)[]>): number {
    // `total_results` is absent while the node cannot list findings, so retry soon. Retry less often if the node is cut
    // off from the quorum, because the node must first catch up with the ledger.
    return data && data.total_results === undefined ? RETRY_POLL_MS * (data.cut_off ? 15 : 1) : LATE_RECORD_POLL_MS;
  },
};

/** Returns the total number of notices of all kinds. */
export const countNotices = ({
  total,
  groups = [],
  arrangements = [],
  agreements = [],
  total_results,
  total_withholdings,
  total_extensions = 0,
  total_namesakes = 0,
  total_own_findings = 0,
}: Notices): number =>
  total +
  groups.length +
  arrangements.length +
  agreements.length +
  (total_results ?? 0) +
  (total_withholdings ?? 0) +
  total_extensions +
  total_namesakes +
  total_own_findings;
