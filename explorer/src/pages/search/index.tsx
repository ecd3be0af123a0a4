import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../../api/client";
import { useSession } from "../../api/session";
import { recordPath } from "../../records/paths";
import { Uncovered } from "../../records/Uncovered";
import { identifierText, OperatorLink, Standing } from "../../shared/operators";
import { useText } from "../../text";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { Page, Section } from "../../ui/layout";
import { Issuer, Member } from "../../ui/marks";
import { Outdated } from "../../ui/Outdated";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";

const search = (q: string) => ok(api.GET("/v1/search", { params: { query: { q } } }));
type Found = Awaited<ReturnType<typeof search>>;

export default function Search(): ReactElement {
  const t = useText("search");
  const { q = "" } = useFilters("q").value;
  const enabled = /^(\d|.{2,})$/s.test(q);
  const query = useQuery({
    queryKey: ["search", q],
    queryFn: () => search(q),
    enabled,
    gcTime: 0,
    meta: { list: true },
  });
  return (
    <Page key={q} title={t("title", { q })}>
      <Outdated list={["search", q]} />
      {enabled ? <Loaded query={query}>{(found) => <Results found={found} />}</Loaded> : <Empty>{t("short")}</Empty>}
    </Page>
  );
}

function Results({ found }: { found: Found }): ReactElement {
  const [t, o, c, session] = [useText("search"), useText("operators"), useText("common"), useSession()];
  const others: { kind: string; text: string; href?: string; member?: string; mark?: ReactElement }[] = [
    ...found.records.map(({ type, member, id, reference, sharing }) => ({
      kind: type,
      member,
      text: reference ?? id,
      href: recordPath(session, { type, member, id }),
      mark: <Uncovered sharing={sharing} />,
    })),
    ...found.documents.map((text) => ({ kind: "document", text, href: `/documents/${text}` })),
    ...found.transactions.map((text) => ({ kind: "transaction", text, href: `/ledger/transactions/${text}` })),
    ...found.blocks.map((height) => ({ kind: "block", text: String(height), href: `/ledger/blocks/${height}` })),
  ];
  return (
    <>
      {found.indexing && <Note tone="suspended">{t("indexing")}</Note>}
      {found.operators.length + others.length === 0 && !found.indexing && <Empty>{t("nothing")}</Empty>}
      {found.operators.length > 0 && (
        <Section title={t("operators")}>
          <Table
            label={o("authorizations")}
            rows={found.operators}
            empty=""
            columns={[
              { title: c("operator"), cell: (it) => <OperatorLink of={it} name={it.name} /> },
              { title: c("status"), cell: (it) => <Standing standing={it.standing} /> },
              { title: o("issuer"), cell: (it) => <Issuer id={it.member} /> },
              { title: o("number"), cell: (it) => <code>{it.number}</code> },
              { title: o("identifier"), cell: (it) => it.identifier && <code>{identifierText(it.identifier)}</code> },
            ]}
          />
        </Section>
      )}
      {others.length > 0 && (
        <Section title={t("others")}>
          <Table
            label={t("result")}
            rows={others}
            empty=""
            columns={[
              {
                title: t("result"),
                cell: (it) => (
                  <>
                    {it.href ? <Link href={it.href}>{it.text}</Link> : it.text}
                    {it.mark}
                  </>
                ),
              },
              { title: t("kind"), text: (it) => t.code("kind", it.kind) },
              { title: c("administration"), cell: (it) => it.member && <Member id={it.member} /> },
            ]}
          />
        </Section>
      )}
      {found.more && <Note>{t("more")}</Note>}
    </>
  );
}
