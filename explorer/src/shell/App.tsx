/** Chooses between the login page and the application, and asks for a new login when the session ends. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useEffect, useMemo, useState } from "react";
import { advanceHead, api, ApiError, ok, queries } from "../api/client";
import { GOVERNANCE } from "../api/governance";
import { follow } from "../api/live";
import { type Session, SessionContext } from "../api/session";
import { useText } from "../text";
import { Loaded, Toast } from "../ui/feedback";
import { Dialog } from "../ui/forms";
import { Frame } from "./Frame";
import { LoginPage, Login } from "./Login";

/** A session, with the ledger's position at the login. */
interface Start {
  session: Session;
  height: number;
  epoch: number;
}

async function loadSession(): Promise<Start | null> {
  try {
    const account = await ok(api.GET("/v1/session"));
    const [status, { members }] = await Promise.all([ok(api.GET("/v1/status")), ok(api.GET("/v1/members"))]);
    advanceHead(status);
    const hasAnyRole: Session["hasAnyRole"] = (...roles) => roles.some((role) => account.roles.includes(role));
    return {
      session: { account, members, formerMembers: [], hasAnyRole, member: status.member, genesis: status.channel },
      height: status.height,
      epoch: status.epoch,
    };
  } catch (error) {
    if (error instanceof ApiError && error.code === "unauthorized") return null;
    throw error;
  }
}

export function App(): ReactElement {
  const query = useQuery({ queryKey: ["session"], queryFn: loadSession, staleTime: Infinity });
  if (query.data) return <LoggedIn {...query.data} />;
  return (
    <LoginPage>
      <Loaded query={query}>{() => <Login onLogin={() => query.refetch()} />}</Loaded>
    </LoginPage>
  );
}

/** Keeps the session's list of members current, because a governance proposal can admit or remove a member. */
function useCurrentMembers(session: Session): Session {
  const members = useQuery({
    queryKey: ["governance", "members"],
    queryFn: async () => (await ok(api.GET("/v1/members"))).members,
    initialData: session.members,
    staleTime: Infinity,
  }).data;
  const former = useQuery(GOVERNANCE).data?.former_members;
  return useMemo(() => ({ ...session, members, formerMembers: former ?? [] }), [session, members, former]);
}

function LoggedIn({ session: sessionAtLogin, height, epoch }: Start): ReactElement {
  const t = useText("shell");
  const session = useCurrentMembers(sessionAtLogin);
  const [isExpired, setExpired] = useState(false);
  // Subscribe to the ledger's events after this block height.
  useEffect(() => follow(height), [height]);
  useEffect(() => {
    const expire = (): void => setExpired(true);
    addEventListener("precinto:unauthorized", expire);
    return () => removeEventListener("precinto:unauthorized", expire);
  }, []);
  function resume(name: string): void {
    // Reload if a different person has logged in, so that they cannot see the previous user's pages.
    if (name !== session.account.name) return location.reload();
    // A recovery ends every session, and the shown data may be from the blocks that it has discarded.
    void api.GET("/v1/status").then(({ data }) => data && data.epoch !== epoch && location.reload());
    setExpired(false);
    void queries.invalidateQueries({ predicate: ({ state }) => state.status === "error" });
  }
  return (
    <SessionContext value={session}>
      {/* The pages stay mounted, so that their input is kept. */}
      <div data-expired={isExpired || undefined}>
        <Frame />
      </div>
      {isExpired && (
        <Dialog title={t("expired")}>
          <p>{t(session.account.sso ? "expiredHintSso" : "expiredHint")}</p>
          <Login account={session.account.sso ? undefined : session.account.name} onLogin={resume} />
        </Dialog>
      )}
      <Toast />
    </SessionContext>
  );
}
