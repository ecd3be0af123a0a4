import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../../api/client";
import { useSession } from "../../api/session";
import { READERS, recordPath } from "../../records/paths";
import { Corrected, State } from "../../records/State";
import { identifierText, OperatorLink, Standing, useFlawText } from "../../shared/operators";
import { useDecisionText } from "../../shared/withholdings";
import { useText } from "../../text";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { useListQuery } from "../../ui/history";
import { Page, Section } from "../../ui/layout";
import { Issuer, Member, Status } from "../../ui/marks";
import { Outdated } from "../../ui/Outdated";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import { ControlHits } from "./ControlHits";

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
          <Operators label={operatorsText("authorizations")} rows={results.operators} />
        </Section>
      )}
      {controlHits.length > 0 && <ControlHits hits={controlHits} />}
      {results.similar.length > 0 && (
        <Section title={t("similar")}>
          <Operators label={t("similarOperators")} rows={results.similar} />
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

/** The table of matching authorizations, with the valid ones first. */
function Operators({ label, rows }: { label: string; rows: SearchResults["operators"] }): ReactElement {
  const t = useText("operators", "common");
  const searchText = useText("search");
  const { member } = useSession();
  const decisionText = useDecisionText();
  return (
    <Table
      label={label}
      rows={rows.toSorted((one, other) => Number(other.standing === "valid") - Number(one.standing === "valid"))}
      empty=""
      columns={[
        { title: t("operator"), cell: (it) => <OperatorLink authorization={it} name={it.name} /> },
        {
          title: t("status"),
          cell: (row) => (
            <>
              {row.withheld && (
                <div>
                  <Status tone="ended">{t("notEligible")}</Status> {decisionText(row.withheld)}
                </div>
              )}
              {/* A search does not return the eligibility, so a partner's status is never green. */}
              <Standing standing={row.standing} isRefused={Boolean(row.withheld) || row.member !== member} />
              {row.member !== member && row.standing === "valid" && !row.withheld && (
                <div>
                  <small>{searchText("issuerOnly")}</small>
                </div>
              )}
            </>
          ),
        },
        { title: t("issuer"), cell: (it) => <Issuer id={it.member} /> },
        { title: t("number"), cell: (it) => <code>{it.number}</code> },
        { title: t("identifier"), cell: (it) => it.identifier && <code>{identifierText(it.identifier)}</code> },
      ]}
    />
  );
}
