/** Proposals that await four-eyes approval. */
import { useQuery } from "@tanstack/react-query";
import { api, ok, type Schemas } from "../api/client";
import { type Role, useSession } from "../api/session";
import { allPages } from "../ui/tables";

/** A record type, with the explorer section that shows it. */
export interface RecordKind {
  type: string;
  /** The first element of the section's query keys. */
  section: string;
  /** The roles that can create records of this type. */
  authors: Role[];
}

/** Whether a proposal erases the record's replaced versions. Such a proposal does not withdraw the record. */
export const erasesReplaced = (proposal: Schemas["WaitingProposal"]): boolean =>
  proposal.withdrawal === "replaced-versions";

/** Fetches one page of the pending proposals for a record type. */
export const fetchPendingPage = (
  type: string,
  query: { cursor?: string; limit?: number },
): Promise<Schemas["WaitingAnswer"]> =>
  ok(api.GET("/v1/records/{type}/pending", { params: { path: { type }, query } }));

export const allPending = (type: string): Promise<Schemas["WaitingProposal"][]> =>
  allPages((cursor) =>
    fetchPendingPage(type, { cursor, limit: 100 }).then((page) => ({ rows: page.pending, next: page.next })),
  );

/**
 * Whether a pending proposal has this reference. If an author submits the same reference again, the node replaces the
 * author's earlier proposal. Forms call this function to avoid such an accidental replacement.
 */
export async function isProposed(type: string, reference: string): Promise<boolean> {
  return (await allPending(type)).some((proposal) => proposal.record?.reference === reference);
}

/**
 * Whether any proposal awaits approval. The API does not report whether the node requires four-eyes approval, so pages
 * use this to decide whether to show their tab for approvals.
 */
export function useHasProposals({ type, section, authors }: RecordKind): boolean {
  const { hasAnyRole } = useSession();
  const { data } = useQuery({
    queryKey: [section, "has-proposals"],
    queryFn: () =>
      fetchPendingPage(type, { limit: 1 }).then(
        // Proposals may also wait on a later page, or at the member's other nodes.
        (page) => page.pending.length > 0 || Boolean(page.next ?? page.other_nodes),
      ),
    enabled: hasAnyRole("supervisor", ...authors),
    staleTime: 60_000,
  });
  return data ?? false;
}
