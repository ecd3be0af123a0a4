/** The eligibility that follows from a proof, and its inputs other than authorizations. */
import {
  type Aliases,
  type Benefit,
  type BenefitQuestion,
  benefits,
  type Eligibility,
  type ListedArrangement,
  type Proven,
} from "precinto";
import { type ReactElement, type ReactNode, useState } from "react";
import { DAY_MS, isoDay, useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { DayInput, Select } from "../../ui/fields";
import { Facts, Row, Section } from "../../ui/layout";
import { Day, Hash, Member, Status, Time, useMembers, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";

/** The decisions for a day, role and type, which the reader states because a proof does not contain its question. */
export function Decisions({ proven }: { proven: Proven }): ReactElement {
  const [t, o, c] = [useText("audit"), useText("operators"), useText("common")];
  const [[day, setDay], [role, setRole], [type, setType]] = [useState(""), useState(""), useState("")];
  const provenDay = isoDay(Number(proven.timeMs));
  const effectiveMs = day && day !== provenDay ? BigInt(Date.parse(day) + DAY_MS - 1) : undefined;
  const question = { effectiveMs, role: role || undefined, type: type || undefined } as BenefitQuestion;
  return (
    <>
      <p>{t("question")}</p>
      <Row>
        <DayInput label={o("asOf")} value={day || provenDay} onChange={setDay} />
        <Select label={o("role")} blank={c("all")} options={o.options("role")} value={role} onChange={setRole} />
        <Select label={o("types")} blank={c("all")} options={o.options("type")} value={type} onChange={setType} />
      </Row>
      {benefits(proven, question).map((it) => (
        <Decision key={it.mra + it.tag} of={it} />
      ))}
    </>
  );
}

function Decision({ of }: { of: Benefit }): ReactElement {
  const [t, o, c] = [useText("audit"), useText("operators"), useText("common")];
  const [format, members] = [useFormat(), useMembers()];
  const isDue = (it: Benefit | Eligibility): boolean => it.reason === "due";
  const parties = [...new Set(of.results.filter(isDue).map((it) => members.name(it.party)))];
  const scope = (it: Eligibility): string =>
    `${it.types.join(", ")}: ${it.roles.map((role) => o.code("role", role)).join(", ")}`;
  return (
    <Section title={t("benefits", { id: of.mra })}>
      {isDue(of) ? (
        <Verdict tone="valid" then={t("onlyScope")}>
          {t("eligibleAt", { members: format.list(parties) })}
        </Verdict>
      ) : (
        <Verdict tone="ended" then={o.code("reason", of.reason)}>
          {o("notEligibleVerdict")}
        </Verdict>
      )}
      <Facts items={[[t("tag"), <Hash value={of.tag} />]]} />
      {of.results.length > 0 && (
        <Table
          label={t("byParty")}
          rows={of.results}
          empty=""
          columns={[
            { title: t("benefitAt"), cell: (it) => <Member id={it.party} /> },
            {
              title: c("status"),
              cell: (it) => (
                <Status tone={isDue(it) ? "valid" : "ended"}>{o(isDue(it) ? "eligible" : "notEligible")}</Status>
              ),
            },
            { title: o("explanation"), text: (it) => (isDue(it) ? scope(it) : o.code("reason", it.reason)) },
            {
              title: o("issuer"),
              cell: (it) => (
                <>
                  <Member id={it.issuer} /> {it.number}
                </>
              ),
            },
          ]}
        />
      )}
      {!of.complete && <Note>{t("incomplete")}</Note>}
    </Section>
  );
}

export function Arrangement({ of: { id, found } }: { of: ListedArrangement }): ReactElement {
  const [t, o, c] = [useText("audit"), useText("operators"), useText("common")];
  const [format, members] = [useFormat(), useMembers()];
  const title = `${o("arrangement")} ${id}`;
  if (!found) return <Section title={title}>{o.code("reason", "unknown-mra")}</Section>;
  const later = found.activations.map(
    ({ a, b, from }) => `${format.list([a, b].map(members.name))}: ${format.day(from * DAY_MS)}`,
  );
  const parties = found.parties.map((member) => ({
    member,
    accepted: found.acceptances.find((it) => it.member === member),
    left: found.departures.find((it) => it.member === member),
  }));
  return (
    <Section title={title}>
      <Facts
        items={[
          [o("types"), found.types.map((it) => o.code("type", it)).join(", ")],
          [o("roles"), found.roles.map((it) => o.code("role", it)).join(", ")],
          [o("needsConsent"), c(found.needsConsent ? "yes" : "no")],
          [o("validFrom"), <Day at={found.validFrom * DAY_MS} />],
          [t("startsLater"), later.join("; ")],
          [o("validUntil"), found.validUntil === null ? c("noEnd") : <Day at={found.validUntil * DAY_MS} />],
          [t("digest"), found.text && <Hash value={found.text} />],
        ]}
      />
      <Table
        label={c("parties")}
        rows={parties}
        empty=""
        columns={[
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          {
            title: o("party.accepted"),
            cell: (it) => (it.accepted ? <Time at={Number(it.accepted.acceptedMs)} /> : o("party.awaited")),
          },
          found.departures.length > 0 && {
            title: t("departure"),
            cell: (it) => it.left && <Time at={Number(it.left.effectiveMs)} />,
          },
        ]}
      />
    </Section>
  );
}

export function Declarations({ of }: { of: Aliases }): ReactNode {
  const [t, o, c] = [useText("audit"), useText("operators"), useText("common")];
  const rows = of.found.flatMap((alias) => alias.periods.map((period) => ({ ...alias, ...period })));
  if (rows.length === 0) return null;
  return (
    <Section title={t("aliases")}>
      <Facts items={[[t("tag"), <Hash value={of.tag} />]]} />
      <Table
        label={t("aliasOf")}
        rows={rows}
        empty=""
        columns={[
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          { title: t("aliasOf"), cell: (it) => <Hash value={it.operator} /> },
          { title: o("validFrom"), cell: (it) => <Time at={Number(it.fromMs)} /> },
          {
            title: o("validUntil"),
            cell: (it) => (it.untilMs === null ? c("noEnd") : <Time at={Number(it.untilMs)} />),
          },
        ]}
      />
    </Section>
  );
}
