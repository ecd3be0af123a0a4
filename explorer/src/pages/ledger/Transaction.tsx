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

const PENDING_MS = 2_000;

export function Transaction({ id }: { id: string }): ReactElement {
  const c = useText("common");
  const members = useMembers();
  const predicate = useCallText();
  const query = useQuery({
    queryKey: ["transaction", id],
    queryFn: () =>
      ok(
        api.GET("/v1/transactions/{id}", { params: { path: { id }, query: { events: true } } }),
      ) as Promise<TransactionDetails>,
    refetchInterval: ({ state }) => state.data?.status === "pending" && PENDING_MS,
  });
  const { member, call } = query.data ?? {};
  return (
    <Page title={member && call ? `${members.name(member)} ${predicate(call)}` : c("transaction")}>
      <Loaded query={query}>
        {(shown) =>
          shown.height ? (
            <Columns margin={<Provenance of={shown} height={shown.height} />}>
              <TransactionVerdict of={shown} />
              {shown.status === "committed" && shown.events && <Events events={shown.events} />}
              <Details of={shown} />
            </Columns>
          ) : (
            <>
              <TransactionVerdict of={shown} />
              <Hash value={id} whole />
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

function TransactionVerdict({ of: { status, time_ms, code, message } }: { of: TransactionDetails }): ReactElement {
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

function Details({ of: { id, call, author, fuel } }: { of: TransactionDetails }): ReactElement {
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

/** Whether the proof has this transaction with the author, call and outcome that the page shows. */
function supports({ claims }: Proven, shown: TransactionDetails): boolean {
  const { call } = shown;
  return claims.some(
    (claim) =>
      claim.kind === "transaction" &&
      claim.transaction === shown.id &&
      claim.member === shown.member &&
      (claim.rejected === null ? "committed" : "rejected") === shown.status &&
      claim.rejected === (shown.code ?? null) &&
      Number(claim.height) === shown.height &&
      Number(claim.timeMs) === shown.time_ms &&
      (!call ||
        (claim.contract === call.contract &&
          claim.method === call.method &&
          claim.onBehalf?.pseudonym === call.on_behalf?.pseudonym &&
          claim.onBehalf?.role === call.on_behalf?.role)),
  );
}

function Provenance({ of, height }: { of: TransactionDetails; height: number }): ReactElement {
  const t = useText("ledger");
  const c = useText("common");
  const person = usePerson();
  const path = { id: of.id };
  const actor = of.call?.on_behalf;
  const withholding = useText("withholding");
  const hasGrounds = of.events?.some((it) => it.withholding && !it.withholding.grounds);
  return (
    <>
      <Seal
        queryKey={[of.id]}
        name={`transaction-${of.id.slice(0, 8)}`}
        limits={t("proofLimits")}
        load={() => ok(api.GET("/v1/transactions/{id}/proof", { params: { path }, parseAs: "arrayBuffer" }))}
        supports={(proven) => supports(proven, of)}
      />
      {hasGrounds && <Note tone="suspended">{withholding("proofDiscloses")}</Note>}
      <Facts
        items={[
          [c("administration"), of.member && <Member id={of.member} />],
          [t("by"), actor && [person(actor.pseudonym), c.code("accountRole", actor.role)].filter(Boolean).join(", ")],
          [c("block"), <BlockLink height={height} />],
        ]}
      />
      {of.status === "committed" && (
        <Download
          label={t("receipt")}
          name={`transaction-${of.id.slice(0, 8)}.cose`}
          load={() => ok(api.GET("/v1/transactions/{id}/receipts", { params: { path }, parseAs: "arrayBuffer" }))}
        />
      )}
    </>
  );
}
