/** The ledger's data for the page of one authorization. */
import { api, ok, type Schemas } from "../../api/client";

export type Id = { member: string; number: string };

/** Reads the status, the eligibility and the history, so that the page never shows one without the others. */
export async function load(path: Id, day: string | undefined) {
  const { authorization, ...asOf } = await ok(
    api.GET("/v1/aeo/numbers/{member}/{number}", { params: { path, query: { effective: day } } }),
  );
  // The parameter `known` is the recorded time. Passing the same value makes all requests see the same ledger state.
  const known = String(asOf.time_ms);
  const {
    arrangements,
    withheld,
    suspended_or_revoked: lost,
  } = await ok(
    api.GET("/v1/aeo/numbers/{member}/{number}/eligibility", {
      params: { path, query: { date: String(asOf.effective_ms), known } },
    }),
  );
  const { versions, kept: unchangedPeriods = [] } = await ok(
    api.GET("/v1/aeo/numbers/{member}/{number}/versions", { params: { path, query: { known } } }),
  );
  const history: Schemas["HistoryEntry"][] = [];
  for (;;) {
    const { entries } = await ok(
      api.GET("/v1/aeo/numbers/{member}/{number}/history", {
        params: { path, query: { from: history.length, known } },
      }),
    );
    if (entries.length === 0)
      return { authorization, asOf, arrangements, withheld, lost, history, versions, unchangedPeriods, day };
    history.push(...entries);
  }
}

export type State = Awaited<ReturnType<typeof load>>;

/** Whether benefits are due under any arrangement with the issuer. */
export const isEligible = ({ arrangements }: State): boolean => arrangements.some((it) => it.due);
