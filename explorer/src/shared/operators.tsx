/** Components and formatters for authorizations, shared by lists, search results and other sections. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { useSession } from "../api/session";
import { isoDay, useFormat, useText } from "../text";
import type { Options } from "../ui/fields";
import { Status, type Tone } from "../ui/marks";
import { type Draft, useDraft } from "../ui/state";
import { useScopeText } from "./coverage";
import { useDecisionText } from "./withholdings";

export const SCHEMES =
  "ar-cuit bo-nit br-cnpj cl-rut co-nit cr-cedula ec-ruc gt-nit mx-rfc pe-ruc py-ruc us-mid uy-rut eori tin aeo duns".split(
    " ",
  );

export function useSchemeOptions(): Options {
  const format = useFormat();
  return SCHEMES.map((it) => [it, format.scheme(it)]);
}

/** Returns this member's country and that country's tax identifier scheme. Each is empty if unknown. */
export function useHomeCountry(): { country: string; scheme: string } {
  const { member, members } = useSession();
  const country = members.find((it) => it.id === member)?.country ?? "";
  return { country, scheme: SCHEMES.find((it) => it.startsWith(`${country.toLowerCase()}-`)) ?? "" };
}

/** Remembers in this tab the identifiers of the last "Same firm", because the ledger may have only their tags. */
export const useLastSameFirm = (number: string): Draft<{ identifiers: Schemas["IdentifierAnswer"][] }> =>
  useDraft(`same-firm:${number}`, { identifiers: [] as Schemas["IdentifierAnswer"][] });

export type Authorization = Schemas["AuthorizationRow"];

/**
 * Returns the day on which a status began. For an authorization that is not yet valid, `since_ms` is the time at which
 * it was recorded. The function then returns an empty string, because a reader would mistake that day for the first day
 * of validity.
 */
export function sinceDay({ standing, since_ms }: { standing: string; since_ms: number }): string {
  return standing === "not-yet-valid" ? "" : isoDay(since_ms);
}

export function toneOf(standing: string): Tone {
  if (standing === "valid" || standing === "suspended") return standing;
  return standing === "not-yet-valid" ? "neutral" : "ended";
}

/**
 * Returns a function that formats the status for an export. If the issuer has left the network, the text also includes
 * the status that the issuer had set, such as a suspension.
 */
export function useStandingText(): (authorization: Authorization) => string {
  const t = useText("operators");
  return ({ standing, own_standing: issuerStatus }) =>
    t.code("standing", standing) +
    (issuerStatus ? `. ${t("ownStanding", { status: t.code("standing", issuerStatus) })}` : "");
}

/** Whether a valid authorization may be shown in green: it is this member's own, or is eligible at this border. */
export const mayBeGreen = (decision?: Schemas["DecisionAnswer"]): boolean =>
  Boolean(decision?.eligible) || decision?.reason === "own-authorization";

/**
 * An authorization's status badge. With `isRefused`, the operator is not known to get benefits, so even a valid
 * authorization is not shown in green.
 */
export function Standing({ standing, isRefused }: { standing: string; isRefused?: boolean }): ReactElement {
  return (
    <Status tone={isRefused && standing === "valid" ? "neutral" : toneOf(standing)}>
      {useText("operators").code("standing", standing)}
    </Status>
  );
}

/**
 * Shows whether an authorization is eligible for this member's MRA benefits. Eligibility does not apply to the member's
 * own authorizations.
 */
export function Eligible({ eligibility }: { eligibility: Schemas["DecisionAnswer"] }): ReactElement {
  const t = useText("listCheck", "operators", "common");
  const decisionText = useDecisionText();
  const scope = useScopeText()(eligibility.arrangements.filter((it) => it.due));
  const withholdingNotes = [eligibility.withheld ?? [], eligibility.withheld_by ?? []].flat().map((decision) => (
    <div key={decision.party}>
      <small>{decisionText(decision)}</small>
    </div>
  ));
  if (eligibility.reason === "own-authorization")
    return (
      <>
        <small>{t("own")}</small>
        {withholdingNotes}
      </>
    );
  return (
    <div title={eligibility.eligible ? undefined : t.code("reason", eligibility.reason)}>
      <Status tone={eligibility.eligible ? "valid" : "ended"}>{t(eligibility.eligible ? "yes" : "no")}</Status>{" "}
      <small>{scope}</small>
      {withholdingNotes}
    </div>
  );
}

/** Returns a function that explains why a text that looks like an identifier is invalid. */
export function useFlawText(): (flaw: Schemas["FlawAnswer"]) => string {
  const t = useText("listCheck");
  const format = useFormat();
  return ({ code, schemes, explanation }) => {
    const key = code === "damaged-identifier" && schemes.length === 0 ? "flaw.damaged-number" : `flaw.${code}`;
    return t.has(key) ? t(key as "flaw.empty", { schemes: schemes.map(format.scheme).join(", ") }) : explanation;
  };
}

export const operatorPath = (authorization: { member: string; number: string }): string =>
  `/operators/${encodeURIComponent(authorization.member)}/${encodeURIComponent(authorization.number)}`;

/** The operator's name as a link, or the authorization number if the name is not available. */
export function OperatorLink({
  authorization,
  name,
}: {
  authorization: { member: string; number: string };
  name?: string | null;
}): ReactElement {
  return <Link href={operatorPath(authorization)}>{name ?? authorization.number}</Link>;
}

/**
 * Formats an identifier without its country, such as "RUT 214033020011". Use it in exports and in tables that show the
 * issuer separately.
 */
export const identifierText = (identifier: { scheme: string; value: string }): string =>
  `${identifier.scheme.replace(/^..-/, "").toUpperCase()} ${identifier.value}`;

/**
 * Returns a function that describes past days on which an authorization keeps its old status. A change of the last day
 * of validity applies retroactively for at most 366 days. The days before that keep the status that they had.
 */
export function useUnchangedPeriodText(): (period: Schemas["KeptStatusAnswer"]) => string {
  const t = useText("operators");
  const format = useFormat();
  return ({ standing, from_ms, until_ms }) =>
    t("kept", { status: t.code("standing", standing), from: format.time(from_ms), until: format.time(until_ms) });
}
