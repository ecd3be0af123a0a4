/** Mutual recognition arrangements (MRAs) as the API returns them. */
import { api, ok, type Schemas } from "../api/client";
import { allPages } from "../ui/tables";

export type Mra = Schemas["MraAnswer"];
export type Step = "accept" | "leave";

/** The step that a member can take next; undefined if it is not a party or has left. */
export function nextStep(mra: Mra, member: string): Step | undefined {
  if (!mra.parties.includes(member) || mra.departures.some((it) => it.member === member)) return undefined;
  return mra.acceptances.some((it) => it.member === member) ? "leave" : "accept";
}

export const ARRANGEMENTS = {
  queryKey: ["aeo", "mras"],
  queryFn: (): Promise<Mra[]> =>
    allPages(async (cursor) => {
      const page = await ok(api.GET("/v1/aeo/mras", { params: { query: { cursor } } }));
      return { rows: page.mras, next: page.next };
    }),
};
