/** Governance proposals as the API returns them, and the steps that a member can take. */
import { api, ok } from "../api/client";
import { useText } from "../text";
import type { Tone } from "../ui/marks";
import { allPages, type Rows } from "../ui/tables";

export const loadProposal = async (id: number) =>
  (await ok(api.GET("/v1/proposals/{id}", { params: { path: { id } } }))).proposal;

export type Proposal = Awaited<ReturnType<typeof loadProposal>>;
export type Change = Proposal["changes"][number];

export const PENDING_STATUSES = ["open", "accepted"] as const;
export const FINAL_STATUSES = ["enacted", "rejected", "expired", "failed", "withdrawn"] as const;
export type ProposalStatus = (typeof PENDING_STATUSES | typeof FINAL_STATUSES)[number];

/** The badge colour of each status. The tone "suspended" names only a colour, not a state of the proposal. */
const TONES: Record<string, Tone> = {
  accepted: "suspended",
  enacted: "valid",
  rejected: "ended",
  expired: "ended",
  failed: "ended",
  withdrawn: "ended",
};
export const toneOf = ({ status }: Proposal): Tone => TONES[status] ?? "neutral";

/**
 * Returns the status, or "cancelled" if another proposal cancelled this one. The API gives a cancelled proposal the
 * status `withdrawn` and a `failure`. A proposal that its proposer withdrew has no `failure`.
 */
export const outcomeOf = ({ status, failure }: Proposal): string =>
  status === "withdrawn" && failure ? "cancelled" : status;

export const proposalPath = (id: number): string => `/governance/proposals/${id}`;

export async function loadProposals(status: ProposalStatus | undefined, cursor?: string): Promise<Rows<Proposal>> {
  const query = { status, before: cursor ? Number(cursor) : undefined };
  const { proposals, next } = await ok(api.GET("/v1/proposals", { params: { query } }));
  return { rows: proposals, next: next?.toString() };
}

/**
 * The query for open and accepted proposals, newest first. Reading all pages is cheap, because each member can have
 * only a few such proposals.
 */
export const PENDING = {
  queryKey: ["governance", "pending"],
  async queryFn(): Promise<Proposal[]> {
    const lists = await Promise.all(PENDING_STATUSES.map((it) => allPages((cursor) => loadProposals(it, cursor))));
    // Remove duplicates: a proposal that is accepted between the two requests appears in both lists.
    return [...new Map(lists.flat().map((it) => [it.id, it])).values()].sort((a, b) => b.id - a.id);
  },
};

export const isPending = ({ status }: Proposal): boolean => PENDING_STATUSES.some((it) => it === status);

export const ballotOf = (proposal: Proposal, member: string): Proposal["ballots"][number] | undefined =>
  proposal.ballots.find((it) => it.member === member);

export const mayVote = (proposal: Proposal, member: string): boolean =>
  isPending(proposal) && proposal.electorate.includes(member) && !ballotOf(proposal, member);

/**
 * Whether the proposal is waiting for this member's ballot. A member can still vote on an accepted proposal, but does
 * not need to.
 */
export const needsBallot = (proposal: Proposal, member: string): boolean =>
  proposal.status === "open" && mayVote(proposal, member);

/**
 * Returns a function that describes a proposal's first change and counts the others. The API lists changes of members
 * and nodes first.
 */
export function useSummary(): (changes: Change[]) => string {
  const t = useText("governance");
  return ([first, ...otherChanges]) => {
    if (!first) return "";
    const { subject, before, after } = first;
    const key = `summary.${subject}`;
    const how = !before ? "add" : !after ? "remove" : "change";
    const name = subject !== "member" ? first.name : (after ?? before ?? first.name);
    const text = t.has(key) ? t(key as "summary.node", { how, name, after: after ?? "" }) : `${subject} ${name}`;
    return otherChanges.length > 0 ? t("andMore", { text, count: otherChanges.length }) : text;
  };
}
