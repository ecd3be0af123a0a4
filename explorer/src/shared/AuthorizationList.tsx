/** The authorizations that match the filters. */
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../api/client";
import { useText } from "../text";
import { Day, Issuer, useMembers } from "../ui/marks";
import { List } from "../ui/tables";
import { identifierText, OperatorLink, Standing } from "./operators";

type Filters = { member?: string; standing?: string; role?: string; ends_within_days?: number; effective?: string };

export function AuthorizationList({ filters, empty }: { filters: Filters; empty: string }): ReactElement {
  const [t, c, members] = [useText("operators"), useText("common"), useMembers()];
  const identifier = (it: Schemas["StandingAnswer"]): string => {
    const known = it.identifier ?? it.details?.identifiers[0];
    return known ? identifierText(known) : "";
  };
  return (
    <List<Schemas["StandingAnswer"]>
      label={t("authorizations")}
      queryKey={["authorizations", filters]}
      exportAs="authorizations"
      exportHint={t("namesReported")}
      empty={empty}
      load={async (cursor, limit) => {
        const page = await ok(
          api.GET("/v1/aeo/authorizations", {
            params: { query: { ...filters, names: true, changes: true, cursor, limit } },
          }),
        );
        return { rows: page.authorizations, next: page.next, changes_ms: page.changes_ms };
      }}
      columns={[
        {
          title: c("operator"),
          text: (it) => it.details?.name,
          cell: (it) => <OperatorLink of={it} name={it.details?.name} />,
        },
        {
          title: c("status"),
          text: (it) => [t.code("standing", it.standing), members.left(it.member)].filter(Boolean).join(". "),
          cell: (it) => <Standing standing={it.standing} />,
        },
        { title: t("issuer"), text: (it) => it.member, cell: (it) => <Issuer id={it.member} /> },
        { title: t("number"), text: (it) => it.number, cell: (it) => <code>{it.number}</code> },
        { title: t("identifier"), text: identifier, cell: (it) => <code>{identifier(it)}</code> },
        { title: t("types"), text: (it) => it.types.join(", ") },
        {
          title: t("validUntil"),
          text: (it) => it.valid_until,
          cell: (it) => (it.valid_until ? <Day at={it.valid_until} /> : c("noEnd")),
        },
      ]}
    />
  );
}
