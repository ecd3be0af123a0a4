/** One transaction: what it does, its outcome, and the proof of both. */
import { useQuery } from "@tanstack/react-query";
import type { Proven } from "precinto";
import type { ReactElement } from "react";
import { api, ApiError, ok, type Schemas } from "../../api/client";
import { usePerson } from "../../api/session";
import { Seal } from "../../proof/Seal";
import { BlockLink, Download, useCallText } from "../../shared/ledger";
import { useFormat, useText } from "../../text";
import { ErrorNote, Loaded, Note } from "../../ui/feedback";
import { Columns, Facts, Page, Section, Stack } from "../../ui/layout";
import { Hash, Member, useMembers, Verdict } from "../../ui/marks";
import { Events } from "./Events";

type TransactionDetails = Schemas["ShownTransaction"];

const PENDING_POLL_MS = 2_000;

export function Transaction({ id }: { id: string }): ReactElement {
  const c = useText("common");
  const members = useMembers();
  const describeCall = useCallText();
  const query = useQuery({
    queryKey: ["transaction", id],
    queryFn: () =>
      ok(
        api.GET("/v1/transactions/{id}", { params: { path: { id }, query: { events: true } } }),
      ) as Promise<TransactionDetails>,
    refetchInterval: ({ state }) => state.data?.status === "pending" && PENDING_POLL_MS,
  });
  const { member, call } = query.data ?? {};
  return (
    <Page title={member && call ? `${members.name(member)} ${describeCall(call)}` : c("transaction")}>
      <Loaded query={query}>
        {(transaction) =>
          transaction.height ? (
            <Columns margin={<Provenance transaction={transaction} height={transaction.height} />}>
              <TransactionVerdict transaction={transaction} />
              {transaction.status === "committed" && transaction.events && <Events events={transaction.events} />}
              <Details transaction={transaction} />
            </Columns>
          ) : (
            <>
              <TransactionVerdict transaction={transaction} />
              <Hash value={id} showInFull />
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

function TransactionVerdict({
  transaction: { status, time_ms, code, message },
}: {
  transaction: TransactionDetails;
}): ReactElement {
  const t = useText("ledger");
  const format = useFormat();
  if (status === "unknown" && code) return <ErrorNote error={new ApiError(code, message ?? "")} />;
  const tone = status === "committed" ? "valid" : ["rejected", "expired"].includes(status) ? "ended" : "neutral";
  return (
    <Stack>
      <Verdict tone={tone}>
        {t(`verdict.${status}` as "verdict.committed", { time: format.time(time_ms ?? 0) })}
      </Verdict>
      {code && (
        <Note tone="ended">
          <small>{t("rejection")}</small>
          <p lang="en">
            {message} <code>[{code}]</code>
          </p>
        </Note>
      )}
    </Stack>
  );
}

function Details({ transaction: { id, call, author, fuel } }: { transaction: TransactionDetails }): ReactElement {
  const t = useText("ledger", "common");
  const format = useFormat();
  return (
    <Section title={t("details")}>
      <Facts
        items={[
          [t("id"), <Hash value={id} />],
          [
            t("contract"),
            call && `${t.code("contract", call.contract)} · ${t("versionNo", { version: call.contract_version })}`,
          ],
          [t("method"), call && <code>{call.method}</code>],
          [t("key"), author && <Hash value={author} />],
          [t("endorsers"), call?.endorsers[0] && call.endorsers.map((it) => <Hash key={it} value={it} />)],
          [t("fuel"), fuel && format.number(fuel)],
        ]}
      />
    </Section>
  );
}

/** Whether the proof contains this transaction, with the same author, call and outcome as on the page. */
function proofMatchesPage({ claims }: Proven, transaction: TransactionDetails): boolean {
  const { call } = transaction;
  return claims.some(
    (claim) =>
      claim.kind === "transaction" &&
      claim.transaction === transaction.id &&
      claim.member === transaction.member &&
      (claim.rejected === null ? "committed" : "rejected") === transaction.status &&
      claim.rejected === (transaction.code ?? null) &&
      Number(claim.height) === transaction.height &&
      Number(claim.timeMs) === transaction.time_ms &&
      (!call ||
        (claim.contract === call.contract &&
          claim.method === call.method &&
          claim.onBehalf?.pseudonym === call.on_behalf?.pseudonym &&
          claim.onBehalf?.role === call.on_behalf?.role)),
  );
}

function Provenance({ transaction, height }: { transaction: TransactionDetails; height: number }): ReactElement {
  const t = useText("ledger");
  const c = useText("common");
  const person = usePerson();
  const path = { id: transaction.id };
  const actor = transaction.call?.on_behalf;
  const withholdingText = useText("withholding");
  // The field `grounds` says where a withholding's grounds are stored. If the field is absent, the grounds are on the
  // ledger, so the proof contains them.
  const proofDisclosesGrounds = transaction.events?.some((it) => it.withholding && !it.withholding.grounds);
  return (
    <>
      <Seal
        queryKey={[transaction.id]}
        name={`transaction-${transaction.id.slice(0, 8)}`}
        limits={t("proofLimits")}
        load={() => ok(api.GET("/v1/transactions/{id}/proof", { params: { path }, parseAs: "arrayBuffer" }))}
        matchesPage={(proven) => proofMatchesPage(proven, transaction)}
      />
      {proofDisclosesGrounds && <Note tone="suspended">{withholdingText("proofDiscloses")}</Note>}
      <Facts
        items={[
          [c("administration"), transaction.member && <Member id={transaction.member} />],
          [t("by"), actor && [person(actor.pseudonym), c.code("accountRole", actor.role)].filter(Boolean).join(", ")],
          [c("block"), <BlockLink height={height} />],
        ]}
      />
      {transaction.status === "committed" && (
        <Download
          label={t("receipt")}
          name={`transaction-${transaction.id.slice(0, 8)}.cose`}
          load={() => ok(api.GET("/v1/transactions/{id}/receipts", { params: { path }, parseAs: "arrayBuffer" }))}
        />
      )}
    </>
  );
}
