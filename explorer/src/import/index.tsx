/** The entry points of the imports. Their pages are loaded on first use. */
import { lazy, type ReactElement } from "react";
import { ApiError } from "../api/client";
import { type Role, useSession } from "../api/session";
import { useText } from "../text";
import { ErrorNote } from "../ui/feedback";
import { LinkButton } from "../ui/fields";
import { Page } from "../ui/layout";

const RowImport = lazy(() => import("./RowImport"));
const TableImport = lazy(() => import("./TableImport"));

type Kind = "authorizations" | "control-result" | "table";

const IMPORTS: Record<Kind, { section: string; roles: Role[] }> = {
  authorizations: { section: "/operators", roles: ["officer"] },
  "control-result": { section: "/controls", roles: ["inspector", "officer"] },
  table: { section: "/tables", roles: ["officer", "supervisor"] },
};

export function ImportLink({ kind }: { kind: Kind }): ReactElement | false {
  const t = useText("import");
  const { hasAnyRole } = useSession();
  const { section, roles } = IMPORTS[kind];
  return hasAnyRole(...roles) && <LinkButton href={`${section}/import`}>{t(`title.${kind}`)}</LinkButton>;
}

/** The page at `/import` of a section. */
export function Import({ kind }: { kind: Kind }): ReactElement {
  const t = useText("import");
  const { hasAnyRole, member } = useSession();
  const { section, roles } = IMPORTS[kind];
  if (!hasAnyRole(...roles)) {
    return (
      <Page title={t(`title.${kind}`)}>
        <ErrorNote error={new ApiError("role-required")} />
      </Page>
    );
  }
  return kind === "table" ? <TableImport /> : <RowImport kind={kind} listPath={`${section}?member=${member}`} />;
}
