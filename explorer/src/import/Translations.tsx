/** The tables in which the user translates a column's values to the codes that its field accepts. */
import { type ReactElement, useState } from "react";
import { useText } from "../text";
import { Button } from "../ui/fields";
import { Actions, Section } from "../ui/layout";
import { Table } from "../ui/tables";
import { CodeSelect, ProposedBadge } from "./Choice";
import type { FieldWords } from "./fields";
import css from "./import.module.css";
import { type Mapping, type Rule, ruleOf } from "./mapping";
import type { DraftField } from "./reading";
import { isNamed, type Source, translationOf } from "./sources";

interface Props {
  words: FieldWords;
  /** The user's own mapping, without the rules that were suggested automatically. */
  mapping: Mapping;
  onChange: (field: string, rule: Rule) => void;
}

type Code = DraftField["codes"][number];

/**
 * The number of values to show at a time. A column has up to 1,000 values, and each may render a drop-down list of all
 * countries.
 */
const PAGE_VALUES = 20;

/**
 * Whether `drafted`, the node's proposal for a field, lists the values of the field's column. If the user has since
 * chosen a different column, it lists the values of the old one.
 */
export const hasDraftedCodes = ({ drafted, columns: [column] }: Source): boolean =>
  Boolean(column && drafted?.codes.length && isNamed(column, drafted.column ?? ""));

export function Translations({ sources, ...props }: Props & { sources: Source[] }): ReactElement | false {
  const t = useText("import");
  const codedSources = sources.filter(hasDraftedCodes);
  return (
    codedSources.length > 0 && (
      <Section title={t("translations")}>
        <div className={css.coded}>
          {codedSources.map((it) => (
            <Values key={`${it.field} ${it.drafted?.column}`} source={it} {...props} />
          ))}
        </div>
      </Section>
    )
  );
}

function Values({ source, words, mapping, onChange }: Props & { source: Source }): ReactElement {
  const t = useText("import");
  const { field, rule, drafted, columns } = source;
  const codes = drafted?.codes ?? [];
  const untranslated = codes.filter((it) => translationOf(source, it) === undefined);
  // The values that were initially untranslated stay at the top, so that no row moves while the user works.
  const [initiallyUntranslated] = useState(() => new Set(untranslated.map((it) => it.value)));
  const [rowLimit, setRowLimit] = useState(PAGE_VALUES);
  const sorted = codes.toSorted(
    (a, b) => Number(initiallyUntranslated.has(b.value)) - Number(initiallyUntranslated.has(a.value)),
  );
  const userCodes = ruleOf(mapping, field)?.codes ?? {};
  const choices = words.choices(field, drafted?.allowed);
  const title = [...new Set([columns[0]?.label, words.title(field)])].join(" → ");

  function translation(code: Code): ReactElement {
    const label = t("translationOf", { value: code.value });
    const value = translationOf(source, code);
    const set = (to = ""): void => onChange(field, { ...rule, codes: { ...userCodes, [code.value]: to } });
    const isProposed =
      Object.hasOwn(rule?.codes ?? {}, code.value) && (mapping.draft || !Object.hasOwn(userCodes, code.value));
    return (
      <div className={css.choice}>
        {choices.length > 0 ? (
          <CodeSelect label={label} options={[...choices, ["", t("leaveEmpty")]]} value={value} onChange={set} />
        ) : (
          <input aria-label={label} autoComplete="off" value={value ?? ""} onChange={(it) => set(it.target.value)} />
        )}
        {isProposed && <ProposedBadge />}
      </div>
    );
  }
  return (
    <div className={css.mapping}>
      <h3>{title}</h3>
      <Table<Code>
        label={title}
        empty=""
        rows={sorted.slice(0, rowLimit)}
        rowKey={(it) => it.value}
        columns={[
          { title: t("from"), text: (it) => it.value },
          { title: t("to"), cell: translation },
        ]}
      />
      {untranslated.length > 0 && <p className={css.refusal}>{t("untranslated", { count: untranslated.length })}</p>}
      {rowLimit < codes.length && (
        <Actions>
          <Button onClick={() => setRowLimit(rowLimit + PAGE_VALUES)}>
            {t("moreValues", { count: codes.length - rowLimit })}
          </Button>
        </Actions>
      )}
    </div>
  );
}
