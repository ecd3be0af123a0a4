import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../../api/client";
import { useSession } from "../../api/session";
import { READERS, recordPath } from "../../records/paths";
import { Corrected, State } from "../../records/State";
import { useFlawText } from "../../shared/operators";
import { useText } from "../../text";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { useListQuery } from "../../ui/history";
import { Page, Section } from "../../ui/layout";
import { Member } from "../../ui/marks";
import { Outdated } from "../../ui/Outdated";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import { ControlHits } from "./ControlHits";
import { BranchAnswer, OperatorHits } from "./OperatorHits";

const search = (q: string) => ok(api.GET("/v1/search", { params: { query: { q, words: true } } }));
type SearchResults = Awaited<ReturnType<typeof search>>;

export default function Search(): ReactElement {
  const t = useText("search");
  const checkText = useText("listCheck");
  const { q = "" } = useFilters("q").value;
  // A search needs at least two characters, or a single digit, which can be the height of a block.
  const enabled = /^(\d|.{2,})$/s.test(q);
  const query = useQuery({
    ...useListQuery(["search", q]),
    queryFn: () => search(q),
    enabled,
  });
  return (
    <Page
      key={q}
      title={t("title", { q })}
      actions={<LinkButton href="/operators/check">{checkText("title")}</LinkButton>}
    >
      <Outdated list={["search", q]} />
      {enabled ? (
        <Loaded query={query}>{(results) => <Results results={results} q={q} />}</Loaded>
      ) : (
        <Empty>{t("short")}</Empty>
      )}
    </Page>
  );
}

function Results({ results, q }: { results: SearchResults; q: string }): ReactElement {
  const t = useText("search");
  const operatorsText = useText("operators");
  const c = useText("common");
  const session = useSession();
  const controlsText = useText("controls");
  const flawText = useFlawText();
  const controlHits = results.records.filter((it) => it.control);
  const isEmpty = (others: unknown[]): boolean => controlHits.length + others.length === 0;
  // `replaces_held` is set if the owner has corrected a record, but this node holds only an earlier version.
  const otherResults: { kind: string; text: string; href?: string; member?: string; mark?: ReactElement }[] = [
    ...results.records
      .filter((it) => !it.control)
      .map(({ type, member, id, reference, state, withdrawn, replaces_held }) => ({
        kind: type,
        member,
        text: reference ?? id,
        href: recordPath(session, { type, member, id }),
        mark:
          replaces_held && !withdrawn ? (
            <Corrected />
          ) : state === "current" ? undefined : (
            <State copy={{ state, withdrawn }} />
          ),
      })),
    ...results.documents.map((text) => ({ kind: "document", text, href: `/documents/${text}` })),
    ...results.transactions.map((text) => ({ kind: "transaction", text, href: `/ledger/transactions/${text}` })),
    ...results.blocks.map((height) => ({ kind: "block", text: String(height), href: `/ledger/blocks/${height}` })),
  ];
  return (
    <>
      {results.flaw && isEmpty(otherResults) && <Note tone="suspended">{flawText(results.flaw)}</Note>}
      {isEmpty([...results.operators, ...otherResults]) && !results.indexing && !results.more && (
        <Empty>
          {t(results.similar.length > 0 ? "onlySimilar" : "nothing")} {t("noProof")}
        </Empty>
      )}
      {results.operators.length > 0 && (
        <Section title={t("operators")}>
          {results.branch && <BranchAnswer answer={results.branch} />}
          <OperatorHits
            label={operatorsText("authorizations")}
            rows={results.operators}
            hidesAnswers={Boolean(results.branch)}
          />
        </Section>
      )}
      {controlHits.length > 0 && <ControlHits hits={controlHits} />}
      {results.similar.length > 0 && (
        <Section title={t("similar")}>
          <OperatorHits label={t("similarOperators")} rows={results.similar} />
          <Note tone="suspended">{t("similarHint")}</Note>
        </Section>
      )}
      {otherResults.length > 0 && (
        <Section title={t("others")}>
          <Table
            label={t("result")}
            rows={otherResults}
            empty=""
            columns={[
              {
                title: t("result"),
                cell: (row) => (
                  <>
                    {row.href ? <Link href={row.href}>{row.text}</Link> : row.text}
                    {row.mark}
                  </>
                ),
              },
              { title: t("kind"), text: (it) => t.code("kind", it.kind) },
              { title: c("administration"), cell: (it) => it.member && <Member id={it.member} /> },
            ]}
          />
        </Section>
      )}
      {results.indexing && <Note tone="suspended">{t("indexing")}</Note>}
      {results.unknown_identifiers && <Note tone="suspended">{controlsText("unknownIdentifiers")}</Note>}
      {results.more && <Note>{t("more")}</Note>}
      {results.more && session.hasAnyRole(...READERS) && (
        <p>
          <Link href={`/controls?${new URLSearchParams({ text: q })}`}>{t("inResults", { q })}</Link>
        </p>
      )}
    </>
  );
}
