/** The verified claims of a proof, in words. They may be of another network, so nothing links to this node's pages. */
import {
  type Authorization,
  type Authorizations,
  describeKey,
  type IssuedDocument,
  type Proven,
  type ProvenTransaction,
  type RecordVersion,
  type TableHistory,
  type Trust,
} from "precinto";
import type { ReactElement, ReactNode } from "react";
import { usePredicate } from "../../shared/ledger";
import { identifierText, Standing } from "../../shared/operators";
import { DAY_MS, useFormat, useText } from "../../text";
import { Facts, Section } from "../../ui/layout";
import { Day, Hash, Issuer, Member, Status, Time, useMembers } from "../../ui/marks";
import { Table } from "../../ui/tables";
import css from "./audit.module.css";
import { Arrangement, Declarations } from "./Benefits";

export function Claim(props: {
  claim: Proven["claims"][number];
  timeMs: bigint;
  trust: Trust;
  /** Whether the proof is about a benefit, so that a valid authorization is not the result. */
  ofBenefit: boolean;
}): ReactNode {
  const { claim, timeMs, trust } = props;
  const [t, l] = [useText("audit"), useText("ledger")];
  if (claim.kind === "transaction") return <Transaction of={claim} />;
  // The result states removals above the claims.
  if (claim.formerMember) return null;
  if (claim.arrangement) return <Arrangement of={claim.arrangement} />;
  if (claim.aliases) return <Declarations of={claim.aliases} />;
  if (claim.authorizations) {
    const { found } = claim.authorizations;
    if (found.length === 0) return <NoAuthorization of={claim.authorizations} />;
    return found.map((it, at) => <Granted key={at} of={it} timeMs={timeMs} plain={props.ofBenefit} />);
  }
  const { versions, documents, table } = claim;
  if (versions?.length) return <Versions of={versions} />;
  if (documents?.found.length) return documents.found.map((it) => <Document key={it.digest} of={it} />);
  if (table) return <TableVersions of={table} />;
  const { contract, parts } = describeKey(claim.prefix, trust);
  return (
    <Section title={contract ? l.code("contract", contract) : t("otherEntries")}>
      <p>
        {t("entries", { count: claim.records.length })} {claim.records.length > 0 && t("noWords")}
      </p>
      <code className={css.value}>{parts.join(" / ")}</code>
    </Section>
  );
}

function Transaction({ of }: { of: ProvenTransaction }): ReactElement {
  const [l, c, format] = [useText("ledger"), useText("common"), useFormat()];
  const status = of.rejected === null ? "committed" : "rejected";
  const roles = of.onBehalf ? [of.onBehalf.role] : of.roles;
  return (
    <Section title={`${useMembers().name(of.member)} ${usePredicate()(of)}`}>
      <Facts
        items={[
          [
            l("outcome"),
            <>
              <Status tone={of.rejected === null ? "valid" : "ended"}>{l(`status.${status}`)}</Status>{" "}
              {of.rejected && <code>[{of.rejected}]</code>}
            </>,
          ],
          [c("recorded"), <Time at={Number(of.timeMs)} />],
          [l("by"), format.list(roles.map((it) => c.code("accountRole", it)))],
          [c("block"), format.number(Number(of.height))],
          [c("transaction"), <Hash value={of.transaction} />],
        ]}
      />
    </Section>
  );
}

function NoAuthorization({ of: { operator, member, number } }: { of: Authorizations }): ReactElement {
  const [t, o] = [useText("audit"), useText("operators")];
  return (
    <Section title={t("noAuthorization")}>
      <Facts
        items={[
          [t("tag"), operator && <Hash value={operator} />],
          [o("issuer"), member ? <Member id={member} /> : t("anyMember")],
          [o("number"), number],
        ]}
      />
    </Section>
  );
}

function Granted({ of, timeMs, plain }: { of: Authorization; timeMs: bigint; plain: boolean }): ReactNode {
  const [t, o, c] = [useText("audit"), useText("operators"), useText("common")];
  const present = of.standing(timeMs, timeMs);
  if (!present) return null;
  const { identifier, types, roles, validUntil, consent } = present.terms;
  type Entry = Authorization["history"][number];
  const gives = (it: Entry, terms: boolean): boolean => it.action === "certify" || (it.action === "amend") === terms;
  // A cancellation repeats the entry that continues, and so replaces the scheduled one.
  const repeats = (later: Entry, earlier: Entry): boolean =>
    later.effectiveMs === earlier.effectiveMs &&
    gives(earlier, later.action === "amend") &&
    (later.action === "amend"
      ? JSON.stringify([later.validFrom, later.terms]) === JSON.stringify([earlier.validFrom, earlier.terms])
      : later.status === earlier.status);
  function change(entry: Entry): string {
    const [at, action] = [of.history.indexOf(entry), o.code("action", entry.action)];
    const replaces = (it: Entry): boolean =>
      gives(it, entry.action === "amend") && it.effectiveMs <= entry.effectiveMs && !repeats(it, entry);
    if (at > 0 && of.history.slice(at + 1).some(replaces)) return `${action} (${t("overridden")})`;
    return of.history.slice(0, at).some((it) => repeats(entry, it)) ? `${action} (${t("repeats")})` : action;
  }
  return (
    <Section title={`${o("terms")} ${of.number}`}>
      <Facts
        items={[
          [c("status"), plain ? o.code("standing", present.standing) : <Standing standing={present.standing} />],
          [o("issuer"), <Issuer id={of.member} />],
          identifier
            ? [o("identifier"), identifierText({ scheme: identifier[0], value: identifier[1] })]
            : [t("tag"), <Hash value={of.operator} />],
          [o("types"), types.map((it) => o.code("type", it)).join(", ")],
          [o("roles"), roles.map((it) => o.code("role", it)).join(", ")],
          [o("consent"), c(consent ? "yes" : "no")],
          [o("validFrom"), <Day at={present.validFrom * DAY_MS} />],
          [o("validUntil"), validUntil === null ? c("noEnd") : <Day at={validUntil * DAY_MS} />],
        ]}
      />
      <Table
        label={c("history")}
        rows={of.history.toReversed()}
        empty=""
        columns={[
          { title: c("change"), text: change },
          { title: o("effective"), cell: (it) => <Day at={Number(it.effectiveMs)} /> },
          {
            title: c("reason"),
            text: (it) => [it.reason && o.code("class", it.reason), it.reference].filter(Boolean).join(", "),
          },
          { title: c("recorded"), cell: (it) => <Time at={Number(it.recordedMs)} /> },
        ]}
      />
    </Section>
  );
}

function Versions({ of }: { of: RecordVersion[] }): ReactElement {
  const [t, c] = [useText("audit"), useText("common")];
  const facts = (version: RecordVersion): string =>
    Object.entries(version.facts)
      .filter(([, value]) => String(value))
      .map(([name, value]) => `${name}: ${[value].flat().join(", ")}`)
      .join("; ");
  return (
    <Section title={t("versions")}>
      <Table
        label={c("version")}
        rows={of}
        empty=""
        columns={[
          { title: c("record"), cell: (it) => <Hash value={it.id} /> },
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          {
            title: c("version"),
            cell: (it) => (
              <>
                {it.number} {it.withdrawn && <Status tone="ended">{c("withdrawn")}</Status>}
              </>
            ),
          },
          { title: c("recorded"), cell: (it) => <Time at={Number(it.recordedMs)} /> },
          of.some(facts) && { title: t("publicFacts"), text: facts },
        ]}
      />
    </Section>
  );
}

function Document({ of }: { of: IssuedDocument }): ReactElement {
  const [t, o, c] = [useText("audit"), useText("operators"), useText("common")];
  return (
    <Section title={c("document")}>
      <Facts
        items={[
          [
            c("status"),
            of.status === "valid" && of.issuerLeft !== undefined ? (
              <Standing standing={of.issuerLeft === "unproven" ? "issuer-unproven" : "issuer-left"} />
            ) : (
              <Status tone={of.status === "valid" ? "neutral" : "ended"}>{t(`document.${of.status}`)}</Status>
            ),
          ],
          [c("administration"), <Issuer id={of.issuer} />],
          [o("validFrom"), <Day at={of.validFrom * DAY_MS} />],
          [o("validUntil"), of.validUntil === null ? c("noEnd") : <Day at={of.validUntil * DAY_MS} />],
          [t("digest"), <Hash value={of.digest} whole />],
        ]}
      />
    </Section>
  );
}

function TableVersions({ of }: { of: TableHistory }): ReactElement {
  const [t, c] = [useText("tables"), useText("common")];
  return (
    <Section title={t("tableTitle", { name: of.name })}>
      <Facts items={[[t("owner"), of.owner ? <Member id={of.owner} /> : t("common")]]} />
      <Table
        label={t("versions")}
        rows={of.versions.toReversed()}
        empty={t("noVersions")}
        columns={[
          {
            title: c("version"),
            cell: (it) => (
              <>
                {it.label} {it.withdrawn && <Status tone="ended">{t("withdrawn")}</Status>}
              </>
            ),
          },
          { title: t("effective"), cell: (it) => <Day at={it.effective * DAY_MS} /> },
          { title: c("recorded"), cell: (it) => <Time at={Number(it.publishedMs)} /> },
          { title: c("digest"), cell: (it) => <Hash value={it.digest} /> },
        ]}
      />
    </Section>
  );
}
