/** The page of one authorization: the operator's AEO status, and its eligibility for this member's MRA benefits. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import type { Proven } from "precinto";
import { type ReactElement, useState } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { usePerson, useSession } from "../../api/session";
import { Seal } from "../../proof/Seal";
import { OperatorResults } from "../../records/OperatorResults";
import { Approvals } from "../../shared/AuthorizationApprovals";
import { Download } from "../../shared/ledger";
import { toneOf, useUnchangedPeriodText } from "../../shared/operators";
import { listProof, useDecisionText } from "../../shared/withholdings";
import { DAY_MS, isoDay, useFormat, useText } from "../../text";
import { Loaded, Note } from "../../ui/feedback";
import { Button, DayInput } from "../../ui/fields";
import { Actions, Columns, Facts, Page, Section, Stack, TechnicalDetails } from "../../ui/layout";
import { Day, Member, Recorded, Status, Time, TransactionId, useMembers, Verdict } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import { Changes } from "./Changes";
import {
  BetterAuthorization,
  CompanyFacts,
  type OtherAuthorization,
  OtherAuthorizations,
  useDetails,
  useOtherAuthorizations,
} from "./Company";
import css from "./operators.module.css";
import { Schedule, useVersionText } from "./Schedule";
import { WatchToggle } from "./Watch";
import { FindingsAndWithholdings, Decisions } from "./Withholding";

type Id = { member: string; number: string };

/** Reads the status, the eligibility and the history, so that the page never shows one without the others. */
async function load(path: Id, day: string | undefined) {
  const { authorization, ...asOf } = await ok(
    api.GET("/v1/aeo/numbers/{member}/{number}", { params: { path, query: { effective: day } } }),
  );
  // The parameter `known` is the recorded time. Passing the same value makes all requests see the same ledger state.
  const known = String(asOf.time_ms);
  const { arrangements, withheld } = await ok(
    api.GET("/v1/aeo/numbers/{member}/{number}/eligibility", {
      params: { path, query: { date: String(asOf.effective_ms), known } },
    }),
  );
  const { versions, kept: unchangedPeriods = [] } = await ok(
    api.GET("/v1/aeo/numbers/{member}/{number}/versions", { params: { path, query: { known } } }),
  );
  const history: Schemas["HistoryEntry"][] = [];
  for (;;) {
    const { entries } = await ok(
      api.GET("/v1/aeo/numbers/{member}/{number}/history", {
        params: { path, query: { from: history.length, known } },
      }),
    );
    if (entries.length === 0)
      return { authorization, asOf, arrangements, withheld, history, versions, unchangedPeriods, day };
    history.push(...entries);
  }
}

type State = Awaited<ReturnType<typeof load>>;

export function Operator(path: Id): ReactElement {
  const t = useText("operators", "common");
  const format = useFormat();
  const { member, hasAnyRole } = useSession();
  const unchangedPeriodText = useUnchangedPeriodText();
  const filters = useFilters("on");
  const day = filters.value.on;
  const query = useQuery({
    queryKey: ["aeo", path, day],
    queryFn: () => load(path, day),
    placeholderData: keepPreviousData,
    gcTime: 0,
  });
  // The name is a private record, and each read is reported to its owner: read it once, not after every event.
  const nameQuery = useQuery({
    queryKey: ["details", path],
    queryFn: () => ok(api.GET("/v1/aeo/numbers/{member}/{number}", { params: { path, query: { names: true } } })),
  });
  const details = nameQuery.data?.authorization.details;
  const publishedIdentifier = query.data?.authorization.identifier;
  const identifiers = (details?.identifiers ?? (publishedIdentifier ? [publishedIdentifier] : [])).map(
    format.identifier,
  );
  const recordQuery = useDetails(path.member, details?.record);
  const otherQuery = useOtherAuthorizations(query.data?.authorization, query.data?.day);
  const otherAuthorizations = otherQuery.data?.rows ?? [];
  // Prefer the name in the record. After a correction, the node's name index is updated later than the record.
  const title = recordQuery.data?.document.names?.[0]?.name ?? details?.name ?? path.number;
  return (
    <div className={day && css.otherDay}>
      <Page
        title={title}
        lead={[details ? path.number : t("noName"), ...identifiers].join(" · ")}
        actions={
          <>
            {query.data && <WatchToggle operator={query.data.authorization.operator} />}
            {query.data && <EligibilityProof state={query.data} />}
            <Button onClick={() => print()}>{t("print")}</Button>
          </>
        }
      >
        {day && (
          <Actions>
            <Button kind="link" onClick={() => filters.set({ on: "" })}>
              {t("backToToday")}
            </Button>
          </Actions>
        )}
        <Loaded query={query}>
          {(state) => (
            <Columns margin={<Provenance state={state} />}>
              <Stack>
                <OperatorVerdict state={state} otherAuthorizations={otherAuthorizations} />
                {state.day && (
                  <Note tone="suspended">{t("otherDay", { day: format.day(state.asOf.effective_ms) })}</Note>
                )}
                <FindingsAndWithholdings
                  authorization={state.authorization}
                  name={title}
                  isToday={!state.day}
                  withheld={state.withheld}
                  hasArrangement={state.arrangements.length > 0}
                />
                {state.unchangedPeriods.map((period) => (
                  <Note key={period.from_ms} tone="suspended">
                    {unchangedPeriodText(period)}
                  </Note>
                ))}
                {!state.day && !state.authorization.issuer_left_ms && (
                  <Schedule
                    versions={state.versions}
                    cancellableNumber={path.member === member && hasAnyRole("officer") ? path.number : undefined}
                  />
                )}
                <div className={css.day}>
                  <DayInput
                    label={t("asOf")}
                    value={day ?? isoDay()}
                    onChange={(on) => filters.set({ on: on === isoDay() ? "" : on })}
                  />
                </div>
                {path.member === member && !state.day && (
                  <Changes
                    versions={state.versions}
                    authorization={state.authorization}
                    name={title}
                    details={details ? recordQuery.data : nameQuery.data && null}
                    otherAuthorizations={otherAuthorizations}
                  />
                )}
              </Stack>
              {path.member === member ? <Approvals number={path.number} /> : <Eligibility state={state} />}
              <OtherAuthorizations query={otherQuery} />
              <Terms authorization={state.authorization} />
              <CompanyFacts query={recordQuery} member={path.member} id={details?.record} />
              {nameQuery.data && (
                <OperatorResults
                  number={path.number}
                  identifiers={[
                    ...(details?.identifiers ?? []),
                    publishedIdentifier,
                    ...otherAuthorizations.map((it) => it.identifier),
                  ]}
                />
              )}
              <History state={state} />
            </Columns>
          )}
        </Loaded>
      </Page>
    </div>
  );
}

/**
 * A button that downloads a proof of eligibility. The page's own proof (see `Seal`) does not cover eligibility or
 * withholdings. The proof for a checked list of operators covers both. The button therefore requests the proof for a
 * list that contains only this operator.
 */
function EligibilityProof({ state: { authorization, asOf } }: { state: State }): ReactElement {
  const t = useText("operators");
  const members = useMembers();
  const { member, number } = authorization;
  const rows = [{ number, country: members.find(member)?.country }];
  const body = { rows, date: String(asOf.effective_ms), known: String(asOf.time_ms) };
  const withholdingText = useText("withholding");
  const [disclosesGrounds, setDisclosesGrounds] = useState(false);
  async function load(): Promise<ArrayBuffer> {
    const proof = await listProof(body);
    setDisclosesGrounds(proof.disclosesGrounds);
    return proof.file;
  }
  return (
    <>
      <Download
        outlined
        label={t("eligibilityProof")}
        name={`${member}-${number}-${isoDay(asOf.effective_ms)}.precinto`}
        load={load}
      />
      {disclosesGrounds && (
        <div role="alert" className={css.belowActions}>
          <Note tone="suspended">{withholdingText("proofDiscloses")}</Note>
        </div>
      )}
    </>
  );
}

function OperatorVerdict({
  state: { authorization, arrangements, withheld },
  otherAuthorizations,
}: {
  state: State;
  otherAuthorizations: OtherAuthorization[];
}): ReactElement {
  const t = useText("operators");
  const format = useFormat();
  const members = useMembers();
  const { member } = useSession();
  const c = useText("common");
  const decisionText = useDecisionText();
  const { standing, since_ms, valid_from, issuer_left_ms } = authorization;
  const values = {
    issuer: members.name(authorization.member),
    day: format.day(standing === "not-yet-valid" ? valid_from : since_ms),
  };
  // `due` means that the operator is eligible for the arrangement's benefits.
  const isEligible = arrangements.some((it) => it.due);
  // A valid authorization without benefits is not shown in green, which would suggest eligibility.
  const isRefused = standing === "valid" && authorization.member !== member && !isEligible;
  const benefits = (
    <>
      {authorization.member !== member && t(isEligible ? "eligibleVerdict" : "notEligibleVerdict")}
      {withheld && ` ${decisionText(withheld)}`}
      <BetterAuthorization
        otherAuthorizations={otherAuthorizations}
        isValid={standing === "valid"}
        isEligible={isEligible}
      />
    </>
  );
  return (
    <>
      {" "}
      <Verdict tone={isRefused ? "neutral" : toneOf(standing)} detail={benefits}>
        {t(`verdict.${standing}` as "verdict.valid", values)}
      </Verdict>
      {issuer_left_ms && standing !== "issuer-left" && (
        <Note tone="ended">{c("issuerLeft", { time: format.time(issuer_left_ms) })}</Note>
      )}
    </>
  );
}

function Eligibility({ state }: { state: State }): ReactElement {
  const t = useText("operators");
  const c = useText("common");
  return (
    <Section title={t("eligibility")}>
      <Table
        label={t("arrangements")}
        rows={state.arrangements}
        empty={t("noArrangement")}
        columns={[
          { title: t("arrangement"), cell: (it) => <code>{it.mra}</code> },
          {
            title: c("status"),
            cell: (it) => <Status tone={it.due ? "valid" : "ended"}>{t(it.due ? "eligible" : "notEligible")}</Status>,
          },
          {
            title: t("explanation"),
            text: (it) =>
              it.due
                ? `${it.types.join(", ")}: ${it.roles.map((role) => t.code("role", role)).join(", ")}`
                : t.code("reason", it.reason),
          },
        ]}
      />
    </Section>
  );
}

function Terms({ authorization }: { authorization: Schemas["StandingAnswer"] }): ReactElement {
  const t = useText("operators");
  const c = useText("common");
  return (
    <Section title={t("terms")}>
      <Facts
        items={[
          [t("types"), authorization.types.map((it) => t.code("type", it)).join(", ")],
          [t("roles"), authorization.roles.map((it) => t.code("role", it)).join(", ")],
          [t("validFrom"), <Day at={authorization.valid_from} />],
          [t("validUntil"), authorization.valid_until ? <Day at={authorization.valid_until} /> : c("noEnd")],
          [t("consent"), c(authorization.consent ? "yes" : "no")],
        ]}
      />
    </Section>
  );
}

function History({ state: { authorization, history, versions } }: { state: State }): ReactElement {
  const t = useText("operators");
  const c = useText("common");
  const versionText = useVersionText();
  const entries = history.flatMap((it, index) => (versions[index] ? [{ ...it, ...versions[index] }] : []));
  const showsPhase = (phase: string): boolean => phase === "scheduled" || phase === "replaced";
  return (
    <Section title={c("history")}>
      <Table
        label={c("change")}
        rows={entries.toReversed()}
        empty=""
        columns={[
          {
            title: c("change"),
            text: (it) => versionText(it) + (showsPhase(it.phase) ? ` (${t.code("phase", it.phase)})` : ""),
          },
          { title: t("effective"), cell: (it) => it.phase !== "cancellation" && <Day at={it.effective_ms} /> },
          {
            title: c("reason"),
            text: (it) => [it.class && t.code("class", it.class), it.reference].filter(Boolean).join(", "),
          },
          { title: c("recorded"), cell: (it) => <Recorded {...it} /> },
        ]}
      />
      <Decisions operator={authorization.operator} />
    </Section>
  );
}

/** Whether the proof contains the same history as the page, and yields the same status and terms. */
function proofMatchesPage({ claims }: Proven, { authorization: shown, asOf, history }: State): boolean {
  const provenAuthorizations = claims.flatMap(
    (claim) => (claim.kind === "listing" && claim.authorizations?.found) || [],
  );
  const match = provenAuthorizations.find((it) => it.member === shown.member && it.number === shown.number);
  const proven = match?.standing(BigInt(asOf.effective_ms), BigInt(asOf.time_ms));
  if (!match || !proven) return false;
  if (String(match.issuerLeft ?? "") !== String(shown.issuer_left_ms ?? "")) return false;
  const { types, roles, validUntil, identifier } = proven.terms;
  const day = (days: number | null): string | undefined => (days === null ? undefined : isoDay(days * DAY_MS));
  const inProof = [
    [proven.standing, Number(proven.sinceMs), day(proven.validFrom), day(validUntil), types, roles, identifier?.[1]],
    match.history.map((it) => [it.transaction, it.action, Number(it.effectiveMs), it.reason, it.reference]),
  ];
  const onPage = [
    [
      shown.standing,
      shown.since_ms,
      shown.valid_from,
      shown.valid_until,
      shown.types,
      shown.roles,
      shown.identifier?.value,
    ],
    history.map((it) => [it.transaction, it.action, it.effective_ms, it.class, it.reference]),
  ];
  return proven.terms.consent === shown.consent && JSON.stringify(inProof) === JSON.stringify(onPage);
}

function Provenance({ state }: { state: State }): ReactElement {
  const t = useText("operators");
  const c = useText("common");
  const person = usePerson();
  const members = useMembers();
  const { member, number, standing, issuer_left_ms } = state.authorization;
  const lastEntry = state.history.at(-1);
  const times = { effective: String(state.asOf.effective_ms), known: String(state.asOf.time_ms) };
  const load = (includesName: boolean): Promise<unknown> =>
    ok(
      api.GET("/v1/aeo/numbers/{member}/{number}/proof", {
        params: { path: { member, number }, query: { ...times, names: includesName } },
        parseAs: "arrayBuffer",
      }),
    );
  return (
    <>
      <Seal
        queryKey={[member, number, lastEntry?.transaction, isoDay(state.asOf.effective_ms), standing, issuer_left_ms]}
        name={`${member}-${number}`}
        limits={t("proofLimits")}
        covers={t("proofCovers")}
        effectiveMs={state.asOf.effective_ms}
        load={() => load(false)}
        loadWithOperatorName={() => load(true)}
        matchesPage={(proven) => proofMatchesPage(proven, state)}
      />
      <Facts
        items={[
          [
            t("issuer"),
            <>
              <Member id={member} />
              <br />
              {members.find(member)?.name}
            </>,
          ],
          [
            t("lastChange"),
            lastEntry && (
              <>
                {state.versions.at(-1)?.phase === "cancellation"
                  ? t("cancellation")
                  : t.code("action", lastEntry.action)}
                , <Time at={lastEntry.recorded_ms} />
              </>
            ),
          ],
          [c("proposedBy"), person(lastEntry?.proposed_by?.pseudonym)],
          [t("by"), person(lastEntry?.by.pseudonym)],
        ]}
      />
      {lastEntry && <TechnicalDetails items={[[c("transaction"), <TransactionId id={lastEntry.transaction} />]]} />}
    </>
  );
}
