/** Helpers that display a checked row. The table, the review queue and the export share them. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { irregularitiesPath } from "../../../records/paths";
import { useScopeText, useStatusText } from "../../../shared/coverage";
import { useRolesText } from "../../../shared/findings";
import { type Lookout, useLookoutText } from "../../../shared/lookouts";
import { type Authorization, OperatorLink, useFlawText } from "../../../shared/operators";
import { useRefusalText } from "../../../shared/withholdings";
import { useFormat, useText } from "../../../text";
import { Status } from "../../../ui/marks";
import css from "./check.module.css";
import { type CheckResult, PARTS, type Row, subjectOf } from "./checking";

/**
 * The length at which a cell's text is truncated, because a cell can contain megabytes. The node refuses an entry of
 * more than 600 characters, so an entry that the node has checked is shown in full.
 */
const MAX_SHOWN_LENGTH = 601;

export const shortened = (text: string): string =>
  text.length > MAX_SHOWN_LENGTH ? `${text.slice(0, MAX_SHOWN_LENGTH)}…` : text;

/** Returns the checked values of a row, the name first. */
export const valuesOf = (parts: Row["parts"]): string[] =>
  [...new Set(["name", ...PARTS] as const)].flatMap((it) => shortened(parts[it] ?? "") || []);

export const isWithheldCandidate = (row: Row, candidate: Authorization): boolean =>
  Boolean(row.withheld_candidates?.includes(candidate.operator));

export function Values({ row }: { row: Row }): ReactElement {
  const [first, ...others] = valuesOf(row.parts);
  return (
    <>
      <bdi>{first}</bdi>
      {others.length > 0 && <small>{others.join(" · ")}</small>}
    </>
  );
}

export function Company({ authorization }: { authorization: Authorization }): ReactElement {
  return (
    <>
      <OperatorLink authorization={authorization} name={authorization.name} />
      {authorization.name && <code className={css.number}>{authorization.number}</code>}
    </>
  );
}

/**
 * The number of serious findings on a row's firm, container or plate. A row whose findings were not counted must
 * look different from a row with zero findings.
 */
export function Findings({
  row,
  notPermittedText,
  isIncomplete,
}: {
  row: Row;
  notPermittedText?: string;
  isIncomplete: boolean;
}): ReactElement {
  const t = useText("listCheck");
  const watchText = useText("watch");
  const format = useFormat();
  const { findings, finding_roles, read_as, authorization } = row;
  const role = useRolesText()(finding_roles);
  if (typeof findings !== "number") return <small>{t("notCounted")}</small>;
  if (findings === 0 && isIncomplete) return <small>{t("noneOfReceived")}</small>;
  if (findings === 0) return notPermittedText ? <small>{t("noneOfPermitted")}</small> : <>{format.number(0)}</>;
  const identifiers = [read_as, authorization?.identifier].flatMap((it) => (it ? `${it.scheme} ${it.value}` : []));
  const operator = [...new Set(identifiers)].join(",");
  const text = t("findingCount", { count: findings });
  const subject = subjectOf(row);
  const href = subject
    ? `/controls?${new URLSearchParams({ kind: subject.kind, identifier: subject.value, finding: "discrepancy" })}`
    : operator && irregularitiesPath(operator);
  return (
    <div className={css.entry}>
      <Status tone="ended">{href ? <Link href={href}>{text}</Link> : text}</Status>
      {role && <small>{watchText("inConsignment", { role })}</small>}
    </div>
  );
}

export function Lookouts({ lookouts }: { lookouts: Lookout[] }): ReactElement[] {
  const t = useText("lookouts");
  const lookoutText = useLookoutText();
  return lookouts.map((lookout) => (
    <div key={lookout.id} className={css.entry}>
      <Status tone="ended">{t("one")}</Status>
      <small>{lookoutText(lookout)}</small>
    </div>
  ));
}

/** Returns a function that says why a row is eligible or not. */
export function useReasonText({ names, unnamed }: CheckResult): (row: Row) => string {
  const t = useText("listCheck", "operators");
  const flawText = useFlawText();
  const refusalText = useRefusalText();
  const scopeText = useScopeText();
  const statusText = useStatusText();
  return (row) => {
    const { reason, withheld, flaw, arrangements, read_as, isRejected, authorization } = row;
    const subject = subjectOf(row);
    if (subject) return t("containerChecked", { container: subject.value });
    if (isRejected && !authorization) return t("rejected");
    const ids = arrangements.flatMap((it) => (it.due ? it.mra : [])).join(", ");
    if (reason === "due") return `${scopeText(row.covers ?? [])}. ${t("due", { ids })}`;
    if (reason === "not-found" && row.head_office_only)
      return [t("headOfficeOnly"), ...row.head_office_only.map(statusText)].join(" ");
    if (reason !== "not-found") return flaw ? flawText(flaw) : refusalText({ reason, withheld });
    // `read_as` is the identifier that the node recognized in the entry. If there is none, the entry may be a name. A
    // search by name can miss the operator if some or all of the operators' names are unavailable at this node.
    const mayLackName = !read_as && !flaw && (!names || unnamed > 0);
    return [t(mayLackName ? "notFoundByName" : "notFound"), flaw && flawText(flaw)].filter(Boolean).join(" ");
  };
}

/** Returns a function that describes the evidence for a row's match. */
export function useEvidenceText(): (row: Row) => string {
  const t = useText("listCheck");
  const format = useFormat();
  return ({ evidence = [], match, parts, acceptedParts, isRemembered, confirmed, unreadable_country }) => {
    if (acceptedParts) return t(isRemembered ? "remembered" : "byOfficer");
    if (confirmed)
      return t("confirmedBy", { account: confirmed.confirmed_by, time: format.time(confirmed.confirmed_ms) });
    if (evidence.length === 0) return t.code("match", match);
    if (evidence.join() === "name") return t("nameOnly");
    const skipped = Object.keys(parts).length > 1 && parts.name && !evidence.includes("name") ? [t("nameSkipped")] : [];
    if (unreadable_country) skipped.push(t("countrySkipped"));
    return [...evidence.map((it) => t.code("part", it)), ...skipped].join(" · ");
  };
}
