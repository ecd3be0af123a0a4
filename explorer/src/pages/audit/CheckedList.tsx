/** The rows of a verified list proof, a page at a time. */
import { type ProvenList, type ProvenRow, ROW_OUTCOMES, rowOutcome } from "precinto";
import { type ReactElement, useState } from "react";
import { identifierText } from "../../shared/operators";
import { useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Button, Select } from "../../ui/fields";
import { Actions, Facts, Section } from "../../ui/layout";
import { Member, Status, Time, useMembers } from "../../ui/marks";
import { Table } from "../../ui/tables";
import css from "./audit.module.css";

const PAGE = 100;
/** An entry is the officer's text, of any length. */
const LONGEST_ENTRY = 300;
const TONES = { eligible: "valid", untied: "neutral", ineligible: "ended", unproven: "neutral" } as const;

export function CheckedList({ list }: { list: ProvenList }): ReactElement {
  const [t, o, c] = [useText("audit"), useText("operators"), useText("common")];
  const [format, members] = [useFormat(), useMembers()];
  const [{ filter, start }, setView] = useState({ filter: "", start: 0 });
  const all = list.rows.map((row, at) => ({ ...row, position: at + 1, outcome: rowOutcome(row) }));
  const having = (outcome: string) => all.filter((it) => !outcome || it.outcome === outcome);
  const rows = having(filter);
  const shown = rows.slice(start, start + PAGE);
  const range = { from: start + 1, to: start + shown.length, total: rows.length };
  const explanation = ({ reason }: ProvenRow): string =>
    t.has(`list.reason.${reason}`) ? t.code("list.reason", reason) : o.code("reason", reason);
  const detail = (text: string | false): ReactElement => (
    <div>
      <small>{text}</small>
    </div>
  );
  return (
    <Section title={t("list.title")}>
      <p>{t("list.question")}</p>
      <Facts
        items={[
          [t("list.party"), <Member id={list.party} />],
          [t("list.effective"), <Time at={Number(list.effectiveMs)} />],
          [t("list.known"), <Time at={Number(list.knownMs)} />],
          [o("types"), list.type ? o.code("type", list.type) : t("list.any")],
          [o("role"), list.role ? o.code("role", list.role) : t("list.any")],
        ]}
      />
      {list.effectiveMs > list.timeMs && <Note>{t("list.future")}</Note>}
      <ul>
        {ROW_OUTCOMES.map((it) => (
          <li key={it}>
            <strong>{format.number(having(it).length)}</strong> · {t(`list.group.${it}`)}
          </li>
        ))}
      </ul>
      <Select
        label={t("list.show")}
        blank={`${t("list.all")} (${format.number(all.length)})`}
        options={t.options("list.group")}
        value={filter}
        onChange={(filter) => setView({ filter, start: 0 })}
      />
      {rows.length > 0 && (
        <Actions>
          <Button disabled={start === 0} onClick={() => setView({ filter, start: start - PAGE })}>
            {t("list.previous")}
          </Button>
          <Button disabled={range.to === range.total} onClick={() => setView({ filter, start: start + PAGE })}>
            {t("list.next")}
          </Button>
        </Actions>
      )}
      <p role="status">{rows.length > 0 && t("list.range", range)}</p>
      <Table
        label={t("list.title")}
        rows={shown}
        empty={t("list.empty")}
        columns={[
          { title: c("ordinal"), numeric: true, text: (it) => it.position },
          {
            title: t("list.entry"),
            cell: ({ entry }) => (
              <bdi className={css.entry}>
                {entry.length > LONGEST_ENTRY ? `${entry.slice(0, LONGEST_ENTRY)}…` : entry}
              </bdi>
            ),
          },
          {
            title: t("list.result"),
            cell: (it) => (
              <div className={css.outcome}>
                <Status tone={TONES[it.outcome]}>{t(`list.group.${it.outcome}`)}</Status>
                {detail(it.reason !== "due" && explanation(it))}
              </div>
            ),
          },
          {
            title: t("list.authorization"),
            cell: ({ authorization: of }) =>
              of && (
                <>
                  {of.number}
                  {detail(`${members.name(of.issuer)}, ${o.code("standing", of.standing)}`)}
                </>
              ),
          },
          {
            title: t("list.tie"),
            cell: ({ proven, tie, identifiers }) =>
              proven && (
                <>
                  {t.code("list.tie", tie ?? "none")}
                  {detail(identifiers.map(([scheme, value]) => identifierText({ scheme, value })).join(", "))}
                </>
              ),
          },
        ]}
      />
    </Section>
  );
}
