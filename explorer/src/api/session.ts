/** The logged-in account and the network, which every page may need. */
import { useQuery } from "@tanstack/react-query";
import { createContext, useContext } from "react";
import { api, ok, type Schemas } from "./client";
import type { Governance } from "./governance";

export type Role = "admin" | "analyst" | "annotator" | "auditor" | "inspector" | "officer" | "supervisor";

export interface Session {
  account: Schemas["WhoAnswer"];
  /** Id of the member that runs this node. */
  member: string;
  /** Genesis hash of the channel. */
  genesis: string;
  members: Schemas["MemberAnswer"][];
  /** Members that have been removed from the channel. Old records still refer to them. */
  formerMembers: Governance["former_members"];
  /** Whether the account has one of these roles. */
  hasAnyRole: (...roles: Role[]) => boolean;
}

export const SessionContext = createContext<Session | null>(null);

export function useSession(): Session {
  const session = useContext(SessionContext);
  if (!session) throw new Error("useSession needs a logged-in account");
  return session;
}

/**
 * Returns a function that resolves a pseudonym to an account name. The name is undefined if this node lacks the
 * account, or if the user's role does not permit the lookup.
 */
export function usePerson(): (pseudonym: string | null | undefined) => string | undefined {
  const { data } = useQuery({
    queryKey: ["pseudonyms"],
    queryFn: () => ok(api.GET("/v1/pseudonyms")),
    staleTime: 60_000,
  });
  return (pseudonym) => data?.accounts.find((it) => it.pseudonym === pseudonym)?.name;
}
