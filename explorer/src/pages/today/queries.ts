/**
 * The queries for items that may await a decision. A query whose key starts with a contract's name is refetched after
 * that contract's events.
 */
import { api, ok, type Schemas } from "../../api/client";
import { DAY_MS, isoDay } from "../../text";
import { allPages } from "../../ui/tables";

export const EXPIRY_WARNING_DAYS = 30;

/** The pending proposals on authorizations. The query omits the operators' names, which are private records. */
export const AEO_PROPOSALS = {
  queryKey: ["aeo", "today"],
  queryFn: (): Promise<Schemas["PendingAnswer"][]> =>
    allPages(async (cursor) => {
      const page = await ok(api.GET("/v1/aeo/pending", { params: { query: { cursor } } }));
      return { rows: page.pending, next: page.next };
    }),
};

export const hasEnded = ({ valid_until }: { valid_until?: string | null }): boolean =>
  Boolean(valid_until && valid_until < isoDay());

/** Returns the models that await activation. Image classifiers are excluded, because they are never activated. */
export async function loadCandidateModels(member: string): Promise<Schemas["RecordAnswer"][]> {
  const models = await allPages(async (cursor) => {
    // `external: true` includes external models; it does not exclude the others.
    const params = { path: { type: "model" }, query: { member, cursor, external: true } };
    const page = await ok(api.GET("/v1/records/{type}", { params }));
    return { rows: page.records, next: page.next };
  });
  return models.filter(
    ({ withdrawn, record, public: { facts } }) =>
      !withdrawn && !("classifier" in (record ?? {})) && "status" in facts && facts.status === "candidate",
  );
}

export type RecordProposal = Schemas["WaitingProposal"] & { type: string };

const TYPES_WITH_PROPOSALS = ["control-result", "aeo", "document", "reference-data", "reference-table"];

/**
 * The pending proposals of records. Only the first page of each type is read, because proposals include their
 * documents. Later proposals appear as earlier ones are decided.
 */
export const RECORD_PROPOSALS = {
  queryKey: ["record-proposals", "today"],
  gcTime: 0,
  async queryFn(): Promise<{ pending: RecordProposal[]; otherNodes: Schemas["ProposalsAtNode"][] }> {
    const requests = TYPES_WITH_PROPOSALS.map(async (type) => {
      const page = await ok(api.GET("/v1/records/{type}/pending", { params: { path: { type } } }));
      return { ...page, pending: page.pending.map((it) => ({ ...it, type })) };
    });
    const pages = await Promise.all(requests);
    return { pending: pages.flatMap((it) => it.pending), otherNodes: pages.flatMap((it) => it.other_nodes ?? []) };
  },
};

export const EXPIRING_KEYS = {
  queryKey: ["governance", "today"],
  async queryFn(): Promise<{ id: string; roles: string[]; validUntilMs: number }[]> {
    const { identities } = await ok(api.GET("/v1/identities"));
    return identities
      .map(({ id, roles, revoked, valid_until_ms }) => ({
        id,
        roles,
        // The value 0 makes the filter below drop a key that is revoked or has no expiry.
        validUntilMs: revoked ? 0 : (valid_until_ms ?? 0),
      }))
      .filter(
        ({ validUntilMs }) => validUntilMs > Date.now() && validUntilMs < Date.now() + EXPIRY_WARNING_DAYS * DAY_MS,
      );
  },
};
