/** The member's accounts. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { announce, Loaded, Note } from "../../ui/feedback";
import { Button, Check, Input } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Status } from "../../ui/marks";
import { useDraft } from "../../ui/state";
import { Table } from "../../ui/tables";
import css from "./admin.module.css";
import { NAME_CONSTRAINTS, reloadUsers, RolesField, useRoleNames, USERS_QUERY } from "./parts";

type User = Schemas["UserAnswer"];
type Action = "roles" | "password" | "disable" | "enable" | "erase" | "share";

/**
 * Whether an account is not yet shared with the member's other nodes, and can be. The account `admin` cannot be shared,
 * because each node has its own.
 */
const isShareable = (user: User): boolean => Boolean(user.unshared) && user.name !== "admin";

export function Accounts(): ReactElement {
  const t = useText("admin");
  const commonText = useText("common");
  const roleNames = useRoleNames();
  const { account } = useSession();
  const [dialog, setDialog] = useState<{ user: User; action: Action }>();
  const query = useQuery(USERS_QUERY);
  // Administrators cannot disable their own account here. They change their own password in the account dialog.
  function actions(user: User): Action[] {
    if (user.name === account.name) return user.sso ? [] : ["roles"];
    const access: Action[] = user.disabled ? ["enable", "erase"] : ["disable"];
    return user.sso ? access : ["roles", "password", ...access];
  }
  return (
    <>
      <Loaded query={query}>
        {(rows) => (
          <Table
            label={t("accounts")}
            rows={rows}
            rowKey={(it) => it.name}
            empty=""
            columns={[
              {
                title: commonText("account"),
                cell: (user) => (
                  <>
                    <b>{user.name}</b>{" "}
                    <small>
                      {user.name === account.name && t("you")}{" "}
                      {user.sso ? t("sso") : !user.has_password && t("tokensOnly")} {user.unshared && t("unshared")}
                    </small>
                  </>
                ),
              },
              { title: t("roles"), text: (it) => roleNames(it.roles) },
              {
                title: commonText("status"),
                cell: (it) => (
                  <Status tone={it.disabled ? "suspended" : "valid"}>{t(it.disabled ? "disabled" : "enabled")}</Status>
                ),
              },
              {
                title: commonText("actions"),
                cell: (user) => (
                  <div className={css.links}>
                    {actions(user)
                      .concat(isShareable(user) ? ["share"] : [])
                      .map((action, index) => (
                        <Button key={index} kind="link" onClick={() => setDialog({ user, action })}>
                          {t(`do.${action}`)}
                        </Button>
                      ))}
                  </div>
                ),
              },
            ]}
          />
        )}
      </Loaded>
      {query.data?.some((it) => it.sso) && <Note>{t("ssoAccounts")}</Note>}
      {dialog && <ChangeAccount {...dialog} onClose={() => setDialog(undefined)} />}
    </>
  );
}

/** A new password, typed twice and never stored in a draft. `read` throws if the two differ. */
function useNewPassword(): { fields: ReactElement; read: () => string } {
  const t = useText("admin", "common");
  const [password, setPassword] = useState("");
  const [repeated, setRepeated] = useState("");
  const passwordProps = { type: "password", required: true, autoComplete: "new-password" };
  return {
    fields: (
      <>
        <Input
          {...passwordProps}
          label={t("newPassword")}
          hint={t("passwordHint")}
          minLength={12}
          value={password}
          onChange={setPassword}
        />
        <Input {...passwordProps} label={t("repeatPassword")} value={repeated} onChange={setRepeated} />
      </>
    ),
    read() {
      if (password !== repeated) throw new Error(t("passwordsDiffer"));
      return password;
    },
  };
}

export function CreateAccount({ onClose }: { onClose: () => void }): ReactElement {
  const t = useText("admin");
  const password = useNewPassword();
  const draft = useDraft("account", { name: "", roles: [] as string[], application: false });
  const { name, roles, application } = draft.value;
  async function submit(): Promise<void> {
    await ok(api.POST("/v1/users", { body: { name, roles, password: application ? undefined : password.read() } }));
    await reloadUsers();
    draft.clear();
    announce(t("saved"));
  }
  return (
    <FormDialog
      title={t("createAccount")}
      submit={t("createAccount")}
      draft={draft}
      onSubmit={submit}
      onClose={onClose}
    >
      <Input label={t("accountName")} hint={t("nameHint")} {...NAME_CONSTRAINTS} {...draft.bind("name")} />
      <RolesField {...draft.bind("roles")} />
      <Check label={t("forApplication")} checked={application} onChange={(it) => draft.set({ application: it })} />
      {!application && password.fields}
    </FormDialog>
  );
}

function ChangeAccount({ user, action, onClose }: { user: User; action: Action; onClose: () => void }): ReactElement {
  const t = useText("admin");
  const password = useNewPassword();
  // This form stores no draft, because a stale draft would silently restore roles that were removed meanwhile.
  const [roles, setRoles] = useState(user.roles);
  async function submit(): Promise<void> {
    const params = { path: { name: user.name } };
    if (action === "roles") await ok(api.PUT("/v1/users/{name}/roles", { params, body: { roles } }));
    else if (action === "password")
      await ok(api.PUT("/v1/users/{name}/password", { params, body: { password: password.read() } }));
    else if (action === "erase")
      await ok(api.POST("/v1/users/{name}/disable", { params: { ...params, query: { erase: true } } }));
    else await ok(api.POST(`/v1/users/{name}/${action}`, { params }));
    await reloadUsers();
    announce(t("saved"));
  }
  const label = t(`do.${action}`);
  const reachesAllNodes = action === "share" || action === "erase";
  return (
    <FormDialog
      title={`${label}: ${user.name}`}
      submit={label}
      danger={action === "erase"}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{t.code(user.sso && !reachesAllNodes ? "ssoEffect" : "effect", action)}</p>
      {user.unshared && !reachesAllNodes && <Note tone="suspended">{t("unsharedEffect")}</Note>}
      {action === "roles" && <RolesField value={roles} onChange={setRoles} />}
      {action === "password" && password.fields}
    </FormDialog>
  );
}
