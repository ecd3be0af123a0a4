/** The checklist of a member that has just joined. It disappears when every step is done. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useEffect, useState } from "react";
import { api, channel, ok } from "../../api/client";
import { type Role, useSession } from "../../api/session";
import { AGREEMENTS } from "../../shared/agreements";
import { ARRANGEMENTS } from "../../shared/arrangements";
import { useText } from "../../text";
import { Button, LinkButton } from "../../ui/fields";
import { Section } from "../../ui/layout";
import { Status } from "../../ui/marks";
import { Table } from "../../ui/tables";

const STEPS = [
  { name: "accounts", role: "admin", href: "/admin" },
  { name: "list", role: "officer", href: "/operators/import" },
  { name: "arrangement", role: "supervisor", href: "/operators/arrangements" },
  { name: "agreement", role: "supervisor", href: "/sharing/agreements" },
] as const satisfies { name: string; role: Role; href: string }[];

export function FirstSteps(): ReactElement | false {
  const { account, genesis, hasAnyRole } = useSession();
  const key = `first-steps:${genesis}:${account.name}`;
  const [isHidden, setHidden] = useState(() => localStorage.getItem(key) !== null);
  useEffect(() => {
    if (isHidden) localStorage.setItem(key, "hidden");
  }, [isHidden, key]);
  // Show the checklist only on the main channel. An additional channel may lack the contracts that these steps need.
  // `channel` is undefined on the main channel.
  return !isHidden && !channel && hasAnyRole(...STEPS.map((it) => it.role)) && <Steps onHide={setHidden} />;
}

/** The checklist. It hides itself permanently when all steps are done, so that the page stops querying their state. */
function Steps({ onHide }: { onHide: (isHidden: true) => void }): ReactElement | false {
  const t = useText("firstSteps");
  const c = useText("common");
  const { member, hasAnyRole } = useSession();
  const users = useQuery({
    queryKey: ["users", "first-steps"],
    queryFn: () => ok(api.GET("/v1/users")),
    enabled: hasAnyRole("admin"),
    gcTime: 0,
  }).data?.users.filter((it) => !it.disabled && (it.has_password || it.sso));
  const ownAuthorizations = useQuery({
    queryKey: ["aeo", "first-steps"],
    queryFn: () => ok(api.GET("/v1/aeo/authorizations", { params: { query: { member, limit: 1 } } })),
  }).data;
  const done = {
    accounts: users?.some(
      (user) => user.roles.includes("officer") && users.some((it) => it !== user && it.roles.includes("supervisor")),
    ),
    list: ownAuthorizations && ownAuthorizations.authorizations.length > 0,
    arrangement: useQuery(ARRANGEMENTS).data?.some((it) =>
      it.acceptances.some((acceptance) => acceptance.member === member),
    ),
    agreement: useQuery(AGREEMENTS).data?.some(
      (it) => it.terms.shares.length > 0 && it.parties.some((party) => party.member === member && party.signed_ms),
    ),
  };
  // Only an administrator can read the accounts.
  const steps = STEPS.filter((it) => it.name !== "accounts" || hasAnyRole("admin"));
  const isComplete = steps.every((it) => done[it.name]);
  useEffect(() => {
    if (isComplete) onHide(true);
  }, [isComplete, onHide]);
  if (isComplete || steps.some((it) => done[it.name] === undefined)) return false;
  return (
    <Section
      title={t("title")}
      actions={
        <Button kind="link" onClick={() => onHide(true)}>
          {t("hide")}
        </Button>
      }
    >
      <Table
        label={t("steps")}
        rows={steps}
        empty=""
        columns={[
          { title: t("step"), text: ({ name }) => t(name) },
          {
            title: c("status"),
            cell: ({ name }) => (
              <Status tone={done[name] ? "valid" : "neutral"}>{t(done[name] ? "done" : "open")}</Status>
            ),
          },
          {
            title: c("actions"),
            cell: ({ name, role, href }) =>
              !done[name] &&
              (hasAnyRole(role) ? (
                <LinkButton href={href}>{t(`do.${name}`)}</LinkButton>
              ) : (
                <small>{t("needsRole", { role: c.code("accountRole", role) })}</small>
              )),
          },
        ]}
      />
    </Section>
  );
}
