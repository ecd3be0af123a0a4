/** Queries and components that the administration pages share. */
import type { ReactElement } from "react";
import { api, ok, queries, type Schemas } from "../../api/client";
import { useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Button, Checks } from "../../ui/fields";
import { Dialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { Hash } from "../../ui/marks";

export const USERS_QUERY = {
  queryKey: ["users"],
  queryFn: async (): Promise<Schemas["UserAnswer"][]> => (await ok(api.GET("/v1/users"))).users,
};

/** Reloads the accounts, their pseudonyms and the current session. */
export function reloadUsers(): Promise<void> {
  return queries.invalidateQueries({
    predicate: ({ queryKey }) => ["users", "pseudonyms", "session"].includes(String(queryKey[0])),
  });
}

/**
 * Input constraints for the name of an account or a token. The name becomes part of a URL path, so it must not start
 * with a dot.
 */
export const NAME_CONSTRAINTS = { required: true, maxLength: 64, pattern: "[A-Za-z0-9_\\-][A-Za-z0-9._\\-]*" };

export function useRoleNames(): (roles: string[]) => string {
  const c = useText("common");
  return (roles) => roles.map((role) => c.code("accountRole", role)).join(", ");
}

const ROLES = ["officer", "inspector", "supervisor", "analyst", "annotator", "auditor", "admin"];

export function RolesField({
  availableRoles = ROLES,
  ...field
}: {
  availableRoles?: string[];
  value: string[];
  onChange: (roles: string[]) => void;
}): ReactElement {
  const t = useText("admin");
  const c = useText("common");
  return (
    <Checks
      label={t("roles")}
      options={availableRoles.map((it) => [it, c.code("accountRole", it)])}
      required
      {...field}
    />
  );
}

/** Shows a secret that the node returns only once. The user must press the button to close the dialog. */
export function SecretDialog(props: {
  title: string;
  usageHint: string;
  secret: string;
  onClose: () => void;
}): ReactElement {
  const t = useText("admin");
  return (
    <Dialog title={props.title}>
      <p>
        {t("secretOnce")} {props.usageHint}
      </p>
      <Note>
        <Hash value={props.secret} showInFull />
      </Note>
      <Actions>
        <Button kind="primary" onClick={props.onClose}>
          {t("secretStored")}
        </Button>
      </Actions>
    </Dialog>
  );
}
