/** The time at which a transaction takes effect, if that is after its recording. */
import { api, ok, type Schemas } from "../../api/client";
import type { Listed } from "../../shared/ledger";

/** Returns the time that an event of the `aeo` contract states; 0 if it states none. */
function statedMs({ transition, pending, mra, topic, member }: Schemas["EventData"]): number {
  if (transition?.action === "certify") return Date.parse(transition.authorization.valid_from);
  if (topic === "aeo.mra-left") return mra?.departures.findLast((it) => it.member === member)?.effective_ms ?? 0;
  if (topic === "aeo.proposed") return pending?.effective_ms ?? 0;
  return mra ? Date.parse(mra.valid_from) : (transition?.effective_ms ?? 0);
}

async function statedTimes({ id, contract, method, subject, time_ms }: Listed): Promise<number[]> {
  if (contract === "aeo") {
    const params = { path: { id }, query: { events: true } };
    const { events } = (await ok(api.GET("/v1/transactions/{id}", { params }))) as Schemas["ShownTransaction"];
    return events?.map(statedMs) ?? [];
  }
  if (subject?.kind === "table" && method.startsWith("publish")) {
    // The first page has the versions that take effect last.
    const params = { path: { owner: subject.member ?? "common", name: subject.id } };
    const { versions } = await ok(api.GET("/v1/tables/{owner}/{name}/versions", { params }));
    return versions.filter((it) => it.published_ms === time_ms).map((it) => Date.parse(it.effective));
  }
  return [];
}

export const laterEffectMs = async (of: Listed): Promise<number | undefined> =>
  (await statedTimes(of)).find((it) => it > of.time_ms);
