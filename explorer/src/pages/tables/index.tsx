import type { ReactElement } from "react";
import { Link, Route, Switch } from "wouter";
import { api, ok, type Schemas } from "../../api/client";
import { Import, ImportLink } from "../../import";
import { useText } from "../../text";
import { NotFound, Page } from "../../ui/layout";
import { Time } from "../../ui/marks";
import { List } from "../../ui/tables";
import { Owner, ReferenceTable } from "./ReferenceTable";

export default function Tables(): ReactElement {
  return (
    <Switch>
      <Route path="/tables" component={Overview} />
      <Route path="/tables/import">
        <Import kind="table" />
      </Route>
      <Route path="/tables/:owner/:name">{({ owner, name }) => <ReferenceTable owner={owner} name={name} />}</Route>
      <Route component={NotFound} />
    </Switch>
  );
}

function Overview(): ReactElement {
  const t = useText("tables");
  return (
    <Page title={t("title")} lead={t("lead")} actions={<ImportLink kind="table" />}>
      <List<Schemas["TableView"]>
        label={t("title")}
        queryKey={["table-list"]}
        empty={t("none")}
        load={async (cursor) => {
          const page = await ok(api.GET("/v1/tables", { params: { query: { cursor } } }));
          return { rows: page.tables, next: page.next };
        }}
        columns={[
          { title: t("table"), cell: (it) => <Link href={`/tables/${it.owner}/${it.name}`}>{it.name}</Link> },
          { title: t("kind"), text: (it) => t.code("kind", it.kind) },
          { title: t("owner"), cell: (it) => <Owner id={it.owner} /> },
          { title: t("changed"), cell: (it) => <Time at={it.changed_ms} /> },
        ]}
      />
    </Page>
  );
}
