/** The list of issued documents. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok, type Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { DayInput, Select, TextFilter } from "../../ui/fields";
import { FilterBar, Stack } from "../../ui/layout";
import { Day, Issuer, Time, useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { List } from "../../ui/tables";
import { DocumentStatus } from "./parts";

export function IssuedDocuments(): ReactElement {
  const t = useText("documents");
  const c = useText("common");
  const members = useMembers();
  const { member, hasAnyRole } = useSession();
  const filters = useFilters("issuer", "kind", "standing", "from", "until", "text");
  // Without search text, the list shows one issuer's documents, by default this member's. With search text, the list
  // covers all issuers unless the user chooses one.
  const { text, issuer = text ? undefined : member } = filters.value;
  const query = { ...filters.value, issuer };
  return (
    <Stack>
      <FilterBar
        filters={{ ...query, text: undefined }}
        search={
          hasAnyRole("officer", "supervisor", "analyst", "auditor") && (
            <TextFilter label={t("words")} {...filters.bind("text")} />
          )
        }
      >
        <Select
          label={t("issuer")}
          blank={text ? c("all") : false}
          options={members.filterOptions}
          {...filters.bind("issuer")}
          value={issuer ?? ""}
        />
        <Select label={t("kind")} blank={c("all")} options={t.options("kind")} {...filters.bind("kind")} />
        <Select label={c("status")} blank={c("all")} options={t.options("standing")} {...filters.bind("standing")} />
        <DayInput label={t("issuedFrom")} {...filters.bind("from")} />
        <DayInput label={t("issuedUntil")} {...filters.bind("until")} />
      </FilterBar>
      <List<Schemas["DocumentView"]>
        label={c("document")}
        queryKey={["issued-documents", query]}
        exportAs="documents"
        initialSort={text ? undefined : "recorded"}
        empty={t("none")}
        load={async (cursor, limit) => {
          const page = await ok(api.GET("/v1/documents", { params: { query: { ...query, cursor, limit } } }));
          return { rows: page.documents, next: page.next };
        }}
        columns={[
          {
            title: c("document"),
            sort: "kind",
            text: (it) => t.code("kind", it.kind),
            cell: (it) => <Link href={`/documents/${it.document}`}>{t.code("kind", it.kind)}</Link>,
          },
          {
            title: c("status"),
            sort: "status",
            text: (it) =>
              [t.code("standing", it.standing), members.departureText(it.issuer)].filter(Boolean).join(". "),
            cell: (it) => <DocumentStatus standing={it.standing} />,
          },
          {
            title: t("issuer"),
            sort: "issuer",
            rank: (it) => members.name(it.issuer),
            text: (it) => it.issuer,
            cell: (it) => <Issuer id={it.issuer} />,
          },
          {
            title: c("recorded"),
            sort: "recorded",
            rank: (it) => it.issued_ms,
            text: (it) => new Date(it.issued_ms).toISOString(),
            cell: (it) => <Time at={it.issued_ms} />,
          },
          {
            title: t("validUntil"),
            sort: "valid-until",
            text: (it) => it.valid_until,
            cell: (it) => (it.valid_until ? <Day at={it.valid_until} /> : c("noEnd")),
          },
          { title: c("digest"), text: (it) => it.document, exportOnly: true },
        ]}
      />
      {text && <small>{t("wordsNote")}</small>}
    </Stack>
  );
}
