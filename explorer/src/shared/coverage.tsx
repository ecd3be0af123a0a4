/** The types and roles that a yes covers, and the authorizations that must be named beside it. */
import type { ReactElement } from "react";
import type { Schemas } from "../api/client";
import { useFormat, useText } from "../text";
import { Status } from "../ui/marks";
import css from "./coverage.module.css";

type Scope = Pick<Schemas["EligibilityCoverage"], "types" | "roles">;
type Lost = Scope & { number: string; standing: string };

/** Returns a function that names the types and roles of each distinct scope. */
export function useScopeText(): (scopes: Scope[]) => string {
  const t = useText("operators");
  const format = useFormat();
  const describe = ({ types, roles }: Scope): string =>
    t("typesAs", {
      types: format.list(types.map((it) => t.code("type", it))),
      roles: format.list(roles.map((it) => t.code("role", it))),
    });
  return (scopes) => [...new Set(scopes.map(describe))].join("; ");
}

/** Returns a function that names an authorization with its terms and its status. */
export function useStatusText(): (authorization: Lost) => string {
  const t = useText("operators");
  const scopeText = useScopeText();
  return (it) =>
    t("otherStatus", { status: t.code("standing", it.standing), number: it.number, scope: scopeText([it]) });
}

/** Names each authorization of an eligible operator that is suspended or revoked. */
export function LostAuthorizations({ rows = [] }: { rows?: Lost[] }): ReactElement[] {
  const statusText = useStatusText();
  return rows.map((it, index) => (
    <span key={index} className={css.lost}>
      <Status tone="suspended">{statusText(it)}</Status>
    </span>
  ));
}
