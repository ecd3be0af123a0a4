/** The API tokens of all accounts. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useText } from "../../text";
import { announce, Loaded, Note } from "../../ui/feedback";
import { Button, Input, Select } from "../../ui/fields";
import { Dialog, discardDraftThen, Form, FormDialog } from "../../ui/forms";
import { Day, Status } from "../../ui/marks";
import { useDraft } from "../../ui/state";
import { Table } from "../../ui/tables";
import { NAME_CONSTRAINTS, reloadUsers, RolesField, SecretDialog, useRoleNames, USERS_QUERY } from "./parts";

type Token = Schemas["TokenAnswer"] & { user: Schemas["UserAnswer"] };

export function Tokens(): ReactElement {
  const t = useText("admin");
  const c = useText("common");
  const roleNames = useRoleNames();
  const [tokenToRevoke, setTokenToRevoke] = useState<Token>();
  const query = useQuery(USERS_QUERY);
  function statusCell({ expires_ms, user }: Token): ReactElement {
    if (expires_ms && expires_ms <= Date.now()) return <Status tone="ended">{t("token.expired")}</Status>;
    if (user.disabled) return <Status tone="suspended">{t("token.disabled")}</Status>;
    return <Status tone="valid">{t("token.valid")}</Status>;
  }
  async function revoke({ user, name }: Token): Promise<void> {
    await ok(api.DELETE("/v1/users/{name}/tokens/{token}", { params: { path: { name: user.name, token: name } } }));
    await reloadUsers();
    announce(t("saved"));
  }
  return (
    <>
      <Loaded query={query}>
        {(users) => (
          <Table<Token>
            label={t("tokens")}
            rows={users.flatMap((user) => user.tokens.map((token) => ({ ...token, user })))}
            rowKey={(it) => `${it.user.name}/${it.name}`}
            empty={t("noTokens")}
            columns={[
              { title: t("token"), cell: (it) => <b>{it.name}</b> },
              { title: c("account"), text: (it) => it.user.name },
              // A token's role applies only while its account has the role too.
              { title: t("roles"), text: (it) => roleNames(it.roles.filter((role) => it.user.roles.includes(role))) },
              { title: c("status"), cell: statusCell },
              { title: t("created"), cell: (it) => <Day at={it.created_ms} /> },
              { title: t("validUntil"), cell: (it) => (it.expires_ms ? <Day at={it.expires_ms} /> : t("noExpiry")) },
              {
                title: c("actions"),
                cell: (token) => (
                  <Button kind="link" onClick={() => setTokenToRevoke(token)}>
                    {c("revoke")}
                  </Button>
                ),
              },
            ]}
          />
        )}
      </Loaded>
      {tokenToRevoke && (
        <FormDialog
          title={`${c("revoke")}: ${tokenToRevoke.name}`}
          submit={c("revoke")}
          danger
          onSubmit={() => revoke(tokenToRevoke)}
          onClose={() => setTokenToRevoke(undefined)}
        >
          <p>{t("revokeEffect", { account: tokenToRevoke.user.name })}</p>
        </FormDialog>
      )}
    </>
  );
}

export function CreateToken({ onClose }: { onClose: () => void }): ReactElement {
  const t = useText("admin", "common");
  const allUsers = useQuery(USERS_QUERY).data ?? [];
  const eligibleUsers = allUsers.filter((it) => !it.disabled && !it.sso);
  const draft = useDraft("token", { account: "", name: "", roles: [] as string[], days: "365" });
  const [secret, setSecret] = useState<string>();
  const { account, name, days } = draft.value;
  const user = eligibleUsers.find((it) => it.name === account);
  const accountRoles = user?.roles;
  const roles = draft.value.roles.filter((it) => accountRoles?.includes(it));
  async function submit(): Promise<void> {
    const body = { name, roles, days: days ? Number(days) : undefined };
    setSecret((await ok(api.POST("/v1/users/{name}/tokens", { params: { path: { name: account } }, body }))).token);
    draft.clear();
    await reloadUsers();
  }
  if (secret)
    return <SecretDialog title={t("tokenCreated")} usageHint={t("tokenUse")} secret={secret} onClose={onClose} />;
  return (
    <Dialog title={t("createToken")} onClose={discardDraftThen(draft, onClose)}>
      <Form submit={t("createToken")} draft={draft} onSubmit={submit} onCancel={onClose}>
        <Input label={t("tokenName")} hint={t("nameHint")} {...NAME_CONSTRAINTS} {...draft.bind("name")} />
        <Select
          label={t("account")}
          hint={allUsers.some((it) => it.sso) ? t("ssoTokens") : undefined}
          options={eligibleUsers.map((it) => [it.name, it.name])}
          required
          {...draft.bind("account")}
        />
        {user?.unshared && <Note tone="suspended">{t("unsharedEffect")}</Note>}
        {accountRoles && <RolesField availableRoles={accountRoles} {...draft.bind("roles")} value={roles} />}
        <Input
          type="number"
          label={t("days")}
          hint={t("daysHint")}
          optional
          min={1}
          max={3650}
          {...draft.bind("days")}
        />
      </Form>
    </Dialog>
  );
}
