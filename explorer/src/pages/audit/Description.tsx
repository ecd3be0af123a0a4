/**
 * Displays the verifier's description of a file. The file may come from another network, so the description has no
 * links to this node's pages.
 */
import {
  type Asked,
  type Cell,
  type Checked,
  describe,
  type Description as FileDescription,
  type Fact,
  type Section as SectionData,
  type Table as TableData,
  type Trust,
  Words,
} from "precinto";
import { type ReactElement, useState } from "react";
import { Ring } from "../../proof/Ring";
import { useCallText } from "../../shared/ledger";
import { DAY_MS, isoDay, useText } from "../../text";
import { useLoadedLanguage } from "../../text/language";
import { Note } from "../../ui/feedback";
import { Button, DayInput, Select } from "../../ui/fields";
import { Actions, Facts, Row, Section, Stack } from "../../ui/layout";
import { Hash, Status, useMembers, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";
import css from "./audit.module.css";

const PAGE_SIZE = 100;

export function useWords(): Words {
  const { verifier } = useLoadedLanguage();
  const members = useMembers();
  const action = useCallText();
  return new Words(verifier, { member: (id) => members.find(id) && members.name(id), action });
}

export function Description(props: {
  name: string;
  checked: Checked;
  trust: Trust;
  onClose: () => void;
}): ReactElement {
  const { name, checked, trust, onClose } = props;
  const t = useText("audit");
  const words = useWords();
  const [query, setQuery] = useState<Asked>({});
  const content = describe(checked, trust, words, query);
  const proven = checked.result === "verified" && (checked.proven ?? checked.list);
  const members = proven ? [...new Set(proven.signers.signers.map(({ member }) => member))] : [];
  return (
    <>
      <Stack>
        <Verdict tone={content.verdict.tone ?? "neutral"} detail={content.verdict.detail}>
          {content.verdict.text}
        </Verdict>
        {content.notices.map((text) => (
          <Note key={text} tone="suspended">
            {text}
          </Note>
        ))}
        <small className={css.value}>
          {name}{" "}
          <Button kind="link" onClick={onClose}>
            {t("anotherFile")}
          </Button>
        </small>
        {proven && (
          <FactList
            facts={[
              [words.t("subject"), { text: content.subject }],
              [words.t("question"), { text: content.question }],
            ]}
          />
        )}
        <div className={css.signed} data-tone="neutral">
          {proven && <Ring arcs={members.map((id) => proven.signedBy.some(({ member }) => member === id))} size={56} />}
          <p>{content.signed}</p>
        </div>
        {content.problem && (
          <small lang="en" className={css.value}>
            {content.problem}
          </small>
        )}
        {hasAdjustableQuery(content) && <QueryForm description={content} query={query} onChange={setQuery} />}
      </Stack>
      {content.sections.map((section, index) => (
        <DescriptionSection key={index} section={section} />
      ))}
      {proven && (
        <Section title={words.t("limits")}>
          <ul>
            {content.limits.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
          <FactList facts={content.fingerprints} />
        </Section>
      )}
    </>
  );
}

function QueryForm(props: {
  description: FileDescription;
  query: Asked;
  onChange: (query: Asked) => void;
}): ReactElement {
  const words = useWords();
  const { description, query, onChange } = props;
  function set(name: keyof Asked, value: unknown): void {
    onChange(Object.fromEntries(Object.entries({ ...query, [name]: value }).filter(([, it]) => it)));
  }
  const dayInputs = (["effective", "known"] as const).map((name) => {
    const fileTimeMs = description.asks[`${name}Ms`];
    if (fileTimeMs === undefined) return null;
    // A chosen day means the end of that day. The file has its own default time (`fileTimeMs`). If the user chooses the
    // day of that time, the exact default time applies instead.
    const endOfDay = (day: string) => day && day !== isoDay(Number(fileTimeMs)) && BigInt(Date.parse(day) + DAY_MS - 1);
    const value = isoDay(Number(query[`${name}Ms`] ?? fileTimeMs));
    return (
      <DayInput key={name} label={words.t(name)} value={value} onChange={(day) => set(`${name}Ms`, endOfDay(day))} />
    );
  });
  return (
    <details className={css.ask}>
      <summary>{words.t("otherQuestion")}</summary>
      <Row>
        {dayInputs}
        {(description.asksScope ? (["type", "role"] as const) : []).map((name) => (
          <Select
            key={name}
            label={words.t(name)}
            blank={words.t("asInFile")}
            options={words.options(name)}
            value={query[name] ?? ""}
            onChange={(value) => set(name, value)}
          />
        ))}
      </Row>
    </details>
  );
}

function Value({ cell: { text, tone, detail, isCode }, whole }: { cell: Cell; whole?: boolean }): ReactElement {
  return (
    <div className={css.cell}>
      {isCode ? (
        <Hash value={text} showInFull={whole} />
      ) : tone ? (
        <Status tone={tone}>{text}</Status>
      ) : (
        <bdi>{text}</bdi>
      )}
      {detail && <small>{detail}</small>}
    </div>
  );
}

const FactList = ({ facts }: { facts: Fact[] }): ReactElement => (
  <Facts items={facts.map(([label, it]) => [label, it.text && <Value cell={it} whole />])} />
);

function DescriptionSection({
  section: { title, verdict, texts = [], facts, table },
}: {
  section: SectionData;
}): ReactElement {
  return (
    <Section title={title}>
      {verdict && <Value cell={verdict} />}
      {texts.map((text) => (
        <p key={text}>{text}</p>
      ))}
      {facts && <FactList facts={facts} />}
      {table && table.rows.length > 0 && <PagedTable label={title} table={table} />}
    </Section>
  );
}

function PagedTable({
  label,
  table: { columns, rows: allRows, groups = [] },
}: {
  label: string;
  table: TableData;
}): ReactElement {
  const words = useWords();
  const [{ group, start }, setView] = useState({ group: "", start: 0 });
  const rows = (group ? groups[Number(group)]?.rows : undefined) ?? allRows;
  const pageRows = rows.slice(start, start + PAGE_SIZE);
  const range = {
    from: words.count(start + 1),
    to: words.count(start + pageRows.length),
    total: words.count(rows.length),
  };
  return (
    <>
      {groups.length > 0 && (
        <Select
          label={words.t("list.show")}
          blank={`${words.t("list.all")} (${words.count(allRows.length)})`}
          options={groups.map((it, index) => [`${index}`, `${it.label} (${words.count(it.rows.length)})`])}
          value={group}
          onChange={(group) => setView({ group, start: 0 })}
        />
      )}
      {(allRows.length > PAGE_SIZE || start > 0) && rows.length > 0 && (
        <>
          <Actions>
            <Button disabled={start === 0} onClick={() => setView({ group, start: start - PAGE_SIZE })}>
              {words.t("list.previous")}
            </Button>
            <Button
              disabled={start + PAGE_SIZE >= rows.length}
              onClick={() => setView({ group, start: start + PAGE_SIZE })}
            >
              {words.t("list.next")}
            </Button>
          </Actions>
          <p role="status">{words.t("list.range", range)}</p>
        </>
      )}
      <Table
        label={`${columns[0]}: ${label}`}
        rows={pageRows}
        empty={words.t("list.empty")}
        columns={columns.map((title, index) => ({
          title,
          cell: (row: Cell[]) => row[index] && <Value cell={row[index]} />,
        }))}
      />
    </>
  );
}

/** Whether the user can ask the file about another time, or about another type and role. */
function hasAdjustableQuery({ asks: defaultTimes, asksScope: hasTypeAndRole }: FileDescription): boolean {
  return defaultTimes.effectiveMs !== undefined || hasTypeAndRole;
}
