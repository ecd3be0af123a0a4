/** The authorizations that match the filters. */
import { type ReactElement, useState } from "react";
import { api, ApiError, ok, type Schemas } from "../api/client";
import type { operations } from "../api/schema";
import { useSession } from "../api/session";
import { useText } from "../text";
import { Note } from "../ui/feedback";
import { Day, Issuer, useMembers } from "../ui/marks";
import { List } from "../ui/tables";
import { useScopeText } from "./coverage";
import { Eligible, identifierText, mayBeGreen, OperatorLink, sinceDay, Standing, useStandingText } from "./operators";
import { useRefusalText } from "./withholdings";

type Query = NonNullable<operations["list_register"]["parameters"]["query"]>;
type Row = Schemas["RegisterRow"];

/** The API's largest page size for the register of authorizations. */
const MAX_PAGE_SIZE = 1000;

interface Props {
  filters: Pick<Query, "member" | "standing" | "role" | "ends_within_days" | "effective" | "watched">;
  empty: string;
  sort?: Query["sort"];
  /** Renders a final column of actions, which replaces the columns for the types and the end of validity. */
  action?: (row: Row) => ReactElement;
}

export function AuthorizationList({ filters, empty, sort = "name", action }: Props): ReactElement {
  const t = useText("operators", "company", "common");
  const members = useMembers();
  const { member } = useSession();
  const refusalText = useRefusalText();
  const scopeText = useScopeText();
  const standingText = useStandingText();
  const [isIndexing, setIndexing] = useState(false);
  const listsOwnAuthorizations = filters.member === member;
  return (
    <>
      {isIndexing && <Note tone="suspended">{t("namesPending")}</Note>}
      <List<Row>
        label={t("authorizations")}
        queryKey={["authorizations", filters]}
        nodeSorts
        initialSort={sort}
        rowKey={(row) => `${row.member}/${row.number}`}
        exportAs="authorizations"
        exportHint={t("namesReported")}
        empty={empty}
        load={async (cursor, forExport, order) => {
          const query = { ...filters, ...(order as Query), cursor, limit: forExport && MAX_PAGE_SIZE };
          const { authorizations, ...page } = await ok(api.GET("/v1/aeo/register", { params: { query } }));
          // Refuse an export while the node builds its index, because names would be missing without any warning.
          if (forExport && page.indexing) throw new ApiError("index-incomplete", "", "", true);
          if (!forExport) setIndexing(page.indexing);
          return { rows: authorizations, next: page.next, total: page.total, changes_ms: page.changes_ms };
        }}
        columns={[
          {
            title: t("operator"),
            sort: "name",
            text: (row) => row.name,
            cell: (row) => <OperatorLink authorization={row} name={row.name} />,
          },
          {
            title: t("status"),
            sort: "standing",
            text: (row) => [standingText(row), members.departureText(row.member)].filter(Boolean).join(". "),
            cell: (row) => <Standing standing={row.standing} isRefused={!mayBeGreen(row)} />,
          },
          {
            title: t("since"),
            sort: "since",
            text: sinceDay,
            cell: (row) => sinceDay(row) && <Day at={row.since_ms} />,
          },
          !listsOwnAuthorizations && {
            title: t("eligible"),
            text: (row) =>
              row.eligible
                ? `${t("yes")}. ${scopeText(row.arrangements.filter((it) => it.due))}`
                : `${t("no")}. ${refusalText(row)}`,
            cell: (row) => <Eligible eligibility={row} />,
          },
          { title: t("issuer"), sort: "member", text: (row) => row.member, cell: (row) => <Issuer id={row.member} /> },
          { title: t("number"), sort: "number", text: (row) => row.number, cell: (row) => <code>{row.number}</code> },
          {
            title: t("identifier"),
            text: (row) => row.identifier && identifierText(row.identifier),
            cell: (row) => row.identifier && <code>{identifierText(row.identifier)}</code>,
          },
          !action && { title: t("types"), text: (row) => row.types.join(", ") },
          !action && {
            title: t("validUntil"),
            sort: "valid-until",
            text: (row) => row.valid_until,
            cell: (row) => (row.valid_until ? <Day at={row.valid_until} /> : t("noEnd")),
          },
          action !== undefined && { title: t("actions"), cell: action },
        ]}
      />
    </>
  );
}
