/** The account's watch list, and the changes of status that the account has not dismissed. */
import { api, ok, queries, type Schemas } from "../api/client";
import { refresh } from "../api/live";

export const WATCH_LIST = {
  queryKey: ["watch-list"],
  queryFn: async (): Promise<Set<string>> => new Set((await ok(api.GET("/v1/aeo/watch"))).operators),
};

export async function changeWatchList(body: Schemas["WatchForm"]): Promise<void> {
  const { operators } = await ok(api.POST("/v1/aeo/watch", { body }));
  await queries.cancelQueries({ queryKey: WATCH_LIST.queryKey });
  queries.setQueryData(WATCH_LIST.queryKey, new Set(operators));
  await refresh("status-changes");
}

/** With the limit 0, the query has only the counts, and reads no name. */
export const statusChanges = (limit: number) => ({
  queryKey: ["status-changes", limit],
  queryFn: (): Promise<Schemas["ChangesAnswer"]> => ok(api.GET("/v1/aeo/changes", { params: { query: { limit } } })),
  gcTime: 0,
});
