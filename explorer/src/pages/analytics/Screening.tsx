/** Shows what the node knows against a declaration: findings, lookouts and withholdings. None changes the score. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { Errors, Rows } from "../../import/parts";
import { pathOf } from "../../records/results";
import { useCategoriesText, useControlDateText, useRolesText } from "../../shared/findings";
import { useLookoutText } from "../../shared/lookouts";
import { useText } from "../../text";
import { Section } from "../../ui/layout";
import { Status, useMembers } from "../../ui/marks";
import type { Column } from "../../ui/tables";
import css from "./analytics.module.css";
import { useMetricFormat } from "./card";
import { errorsOf, type ScreenedEntry } from "./requests";

type Screening = Schemas["Screening"];
type Finding = Schemas["MatchedFinding"];

/** One line about a declaration. If the line describes a finding, `link` precedes the text. */
interface Line {
  link?: { href: string; text: string };
  text: string;
}

export const plainText = (lines: Line[]): string =>
  lines.map(({ link, text }) => (link ? `${link.text} · ${text}` : text)).join(" | ");

/** Returns functions that describe a screening, for the page and for the export. */
export function useScreeningLines(): Record<"flags" | "related", (screening?: Screening | null) => Line[]> {
  const t = useText("screening");
  const members = useMembers();
  const categoriesText = useCategoriesText();
  const controlledText = useControlDateText();
  const rolesText = useRolesText();
  const lookoutText = useLookoutText();
  function describeFinding(finding: Finding): Line {
    const { member, matched, roles = [] } = finding;
    const firms = roles.map(({ declared, found }) =>
      t(found ? "bothRoles" : "declaredRole", { declared: rolesText([declared]), found: rolesText([found]) }),
    );
    // `matched` also repeats the declared roles.
    const parts = matched.filter((it) => !roles.some(({ declared }) => declared === it));
    const facts = [members.name(member), controlledText(finding)];
    const text = [...facts, ...firms, ...parts.map((it) => t.code("same", it))].join(" · ");
    return { link: { href: pathOf(finding), text: categoriesText(finding) }, text };
  }
  const describeFindings = (listed: Finding[], total: number): Line[] => [
    ...listed.map(describeFinding),
    ...(total > listed.length ? [{ text: t("moreFindings", { count: total - listed.length }) }] : []),
  ];
  function flags({ findings, total_findings, lookouts, withheld }: Screening): Line[] {
    const lookoutLines = lookouts.map((lookout) => {
      const roles = rolesText(lookout.matched.filter((it) => it !== lookout.scheme));
      return { text: t(roles ? "firmLookout" : "lookout", { roles, lookout: lookoutText(lookout) }) };
    });
    const withheldLines = withheld.map((it) => ({ text: t("withheld", { role: rolesText([it]) }) }));
    return [...describeFindings(findings, total_findings), ...lookoutLines, ...withheldLines];
  }
  return {
    flags: (it) => (it ? flags(it) : []),
    related: (it) => (it ? describeFindings(it.related, it.total_related) : []),
  };
}

function Lines({ lines }: { lines: Line[] }): ReactElement {
  return (
    <ul className={css.flags}>
      {lines.map(({ link, text }, index) => (
        <li key={index}>
          {link && <Link href={link.href}>{link.text}</Link>}
          {link && " · "}
          {text}
        </li>
      ))}
    </ul>
  );
}

function Related({ entry }: { entry: ScreenedEntry }): ReactElement | false {
  const t = useText("screening");
  const lines = useScreeningLines().related(entry.screening);
  return (
    lines.length > 0 && (
      <div>
        <b>{t("relatedLead")}</b>
        <Lines lines={lines} />
      </div>
    )
  );
}

/** The flags of a declaration, followed by its related findings. */
export function Flags({ entry }: { entry: ScreenedEntry }): ReactElement {
  return (
    <>
      <Lines lines={useScreeningLines().flags(entry.screening)} />
      <Related entry={entry} />
    </>
  );
}

/** The invalid values that did not prevent the score, and the related findings unless `Flags` shows them. */
export function Remarks({ entry }: { entry: ScreenedEntry }): ReactElement {
  const t = useText("screening");
  return (
    <>
      {!entry.screening?.flagged && <Related entry={entry} />}
      {entry.warnings?.length ? (
        <div>
          <b>{t("invalidValues")}</b>
          <Errors lines={[]} errors={errorsOf(entry, entry.warnings)} />
        </div>
      ) : null}
    </>
  );
}

/** Returns the column with a declaration's reference, its flag and its random draw. */
export function useReferenceColumn(): Column<ScreenedEntry> {
  const t = useText("screening", "analytics", "common");
  return {
    title: t("reference"),
    cell: ({ reference, screening, random }) => (
      <div className={css.marks}>
        <b className={css.reference}>{reference}</b>
        {screening?.flagged && <Status tone="ended">{t("flagged")}</Status>}
        {!screening && <Status tone="open">{t("notScreened")}</Status>}
        {random && <small>{t("drawn")}</small>}
      </div>
    ),
  };
}

/** Lists all flagged declarations apart from the ranking, in which a low score would hide them. */
export function FlaggedDeclarations({ rows }: { rows: ScreenedEntry[] }): ReactElement {
  const t = useText("screening", "analytics");
  const { score } = useMetricFormat();
  return (
    <Section title={t("flaggedTitle")}>
      <div className={css.scores}>
        <Rows<ScreenedEntry>
          label={t("flaggedTitle")}
          rows={rows}
          columns={[
            useReferenceColumn(),
            { title: t("score"), numeric: true, text: (it) => (typeof it.score === "number" ? score(it.score) : "–") },
            { title: t("flags"), cell: (it) => <Flags entry={it} /> },
          ]}
        />
      </div>
    </Section>
  );
}

/** Lists the valid declarations that have no score, because there is no model. */
export function UnscoredDeclarations({ rows }: { rows: ScreenedEntry[] }): ReactElement {
  const t = useText("screening");
  return (
    <Section title={t("unscoredTitle")}>
      <div className={css.scores}>
        <Rows<ScreenedEntry>
          label={t("unscoredTitle")}
          rows={rows}
          columns={[useReferenceColumn(), { title: t("remarks"), cell: (it) => <Remarks entry={it} /> }]}
        />
      </div>
    </Section>
  );
}
