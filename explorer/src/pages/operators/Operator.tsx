/** The page of one authorization: the operator's AEO status, and its eligibility for this member's MRA benefits. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useRef } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { OperatorResults } from "../../records/OperatorResults";
import { Approvals } from "../../shared/AuthorizationApprovals";
import { LostAuthorizations, useScopeText } from "../../shared/coverage";
import { toneOf, useUnchangedPeriodText } from "../../shared/operators";
import { useDecisionText } from "../../shared/withholdings";
import { isoDay, useFormat, useText } from "../../text";
import { Loaded, Note } from "../../ui/feedback";
import { Button, DayInput } from "../../ui/fields";
import { Actions, Columns, Facts, Page, Section, Stack } from "../../ui/layout";
import { Day, Recorded, Status, useMembers, Verdict } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import { Changes } from "./Changes";
import { BetterAuthorization, CompanyFacts, OtherAuthorizations, useDetails, useOtherAuthorizations } from "./Company";
import css from "./operators.module.css";
import { Provenance } from "./Provenance";
import { Schedule, useVersionText } from "./Schedule";
import { type Id, isEligible, load, type State } from "./state";
import { WatchToggle } from "./Watch";
import { FindingsAndWithholdings, Decisions } from "./Withholding";

export function Operator(path: Id): ReactElement {
  const t = useText("operators", "common");
  const format = useFormat();
  const { member, hasAnyRole } = useSession();
  const unchangedPeriodText = useUnchangedPeriodText();
  const seal = useRef<HTMLButtonElement>(null);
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
      <Page title={title} lead={[details ? path.number : t("noName"), ...identifiers].join(" · ")}>
        {day && (
          <Actions>
            <Button kind="link" onClick={() => filters.set({ on: "" })}>
              {t("backToToday")}
            </Button>
          </Actions>
        )}
        <Loaded query={query}>
          {(state) => (
            <Columns
              margin={<Provenance state={state} answer={<Answer state={state} omitsGrounds />} sealRef={seal} />}
            >
              <Stack>
                <Answer state={state}>
                  <BetterAuthorization
                    otherAuthorizations={otherAuthorizations}
                    isValid={state.authorization.standing === "valid"}
                    isEligible={isEligible(state)}
                  />
                </Answer>
                {state.authorization.issuer_left_ms && state.authorization.standing !== "issuer-left" && (
                  <Note tone="ended">{t("issuerLeft", { time: format.time(state.authorization.issuer_left_ms) })}</Note>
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
                {path.member === member && !state.day && (
                  <Changes
                    versions={state.versions}
                    authorization={state.authorization}
                    name={title}
                    details={details ? recordQuery.data : nameQuery.data && null}
                    otherAuthorizations={otherAuthorizations}
                  />
                )}
                <div className={css.tools}>
                  <DayInput
                    label={t("asOf")}
                    value={day ?? isoDay()}
                    onChange={(on) => filters.set({ on: on === isoDay() ? "" : on })}
                  />
                  <Actions>
                    <Button kind="link" aria-haspopup="dialog" onClick={() => seal.current?.click()}>
                      {t("giveProof")}
                    </Button>
                    <Button kind="link" onClick={() => print()}>
                      {t("print")}
                    </Button>
                    <WatchToggle operator={state.authorization.operator} />
                  </Actions>
                </div>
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

/** The answer at this border. For a partner's operator that is the eligibility, and the issuer's status follows it. */
function Answer({
  state,
  omitsGrounds,
  children,
}: {
  state: State;
  /** Whether to omit the private grounds of a withholding, which are not part of a proof's answer. */
  omitsGrounds?: boolean;
  children?: ReactNode;
}): ReactElement {
  const withholdingText = useText("withholding");
  const t = useText("operators");
  const format = useFormat();
  const members = useMembers();
  const { member } = useSession();
  const decisionText = useDecisionText();
  const scopeText = useScopeText();
  const { authorization, arrangements, withheld } = state;
  const { standing, since_ms, valid_from } = authorization;
  const status = t(`verdict.${standing}` as "verdict.valid", {
    issuer: members.name(authorization.member),
    day: format.day(standing === "not-yet-valid" ? valid_from : since_ms),
  });
  function refusal(): string | undefined {
    if (withheld && omitsGrounds) return withholdingText("byUsSince", { day: format.day(withheld.effective_ms) });
    if (withheld) return decisionText(withheld);
    // A status other than "valid" is its own explanation. If the arrangements' reasons differ, their table lists them.
    if (standing !== "valid" || isEligible(state)) return undefined;
    const [reason, otherReason] = new Set(arrangements.map((it) => it.reason));
    if (!reason) return t("noArrangement");
    return otherReason ? undefined : t.code("reason", reason);
  }
  const isOwn = authorization.member === member;
  const tone = isOwn ? toneOf(standing) : isEligible(state) ? "valid" : "ended";
  const detail = (
    <>
      {!isOwn && (
        <>
          <b className={css.refusal}>
            {isEligible(state) ? `${scopeText(arrangements.filter((it) => it.due))}.` : refusal()}
          </b>{" "}
          {status}
        </>
      )}
      <LostAuthorizations rows={state.lost} />
      {children}
    </>
  );
  return (
    <div className={css.answer} data-tone={tone}>
      <Verdict tone={tone} detail={detail}>
        {isOwn ? status : t(isEligible(state) ? "eligibleVerdict" : "notEligibleVerdict")}
      </Verdict>
      {state.day && <b>{t("otherDay", { day: format.day(state.asOf.effective_ms) })}</b>}
    </div>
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
