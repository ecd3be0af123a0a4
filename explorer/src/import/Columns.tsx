/** The source of each field: a column or a constant. */
import { type ReactElement, useState } from "react";
import { useText } from "../text";
import { Button, type Options, Select } from "../ui/fields";
import { Row } from "../ui/layout";
import { Table } from "../ui/tables";
import { errorsOf, useCause } from "./causes";
import { CodeInput, Conversion } from "./Conversion";
import { useFieldWords } from "./fields";
import css from "./import.module.css";
import {
  columnNames,
  columnsOf,
  fieldKey,
  fold,
  hasSteps,
  type Mapping,
  type Rule,
  ruleOf,
  withColumns,
  withRule,
} from "./mapping";
import type { MappedKind, Reading } from "./reading";

interface Props {
  kind: MappedKind;
  reading: Reading;
  /** The mapping with which the node made the reading. */
  readWith: Mapping;
  /** A field whose errors no longer apply, because an option outside the mapping has changed. */
  outdated?: string;
  mapping: Mapping;
  onChange: (mapping: Mapping) => void;
}

/** Values of the choice of a source. A column is `=` and its heading, so that no heading is taken for another choice. */
const [AUTOMATIC, CONSTANT] = ["", "constant"];
const MAX_UNTRANSLATED = 50;

export function Columns({ kind, reading, readWith, outdated, mapping, onChange }: Props): ReactElement {
  const [t, words] = [useText("import", "common"), useFieldWords(kind)];
  const [added, setAdded] = useState<string[]>([]);
  const [converting, setConverting] = useState<string>();
  const [cause, errors] = [useCause(), errorsOf(reading)];
  const named = columnNames(reading.columns);
  const headings = named.map(([name]) => name);
  const inFile = (heading: string): string | undefined =>
    headings.find((it) => it === heading) ??
    headings.find((_, at) => heading === `#${at + 1}`) ??
    headings.find((it) => fold(it) === fold(heading));

  // A list has few fields, and shows all. A record has many, and shows those that are needed or used.
  const isShown = ({ name, required, column }: Reading["fields"][number]): boolean =>
    Boolean(kind === "authorizations" || required || column || ruleOf(mapping, name) || added.includes(name));
  const known = new Set(reading.fields.map((it) => fieldKey(it.name)));
  const others = Object.keys(mapping.fields ?? {}).filter((it) => !known.has(fieldKey(it)));
  const listed = reading.fields.filter(isShown).toSorted((a, b) => Number(b.required) - Number(a.required));
  const names = listed.map((it) => it.name).filter((it) => !added.includes(it));
  const shown = [...names, ...others.filter((it) => !added.includes(it)), ...added];
  const hidden = reading.fields.filter((it) => !isShown(it)).map((it) => [it.name, words.title(it.name)] as const);

  const described = (field: string): Reading["fields"][number] | undefined =>
    reading.fields.find((it) => it.name === field);
  /** Returns the column that the node matched to the field by its heading. */
  function matched(field: string): string | undefined {
    const column = ruleOf(readWith, field) ? undefined : described(field)?.column;
    return column && !mapping.ignore?.some((it) => fold(it) === fold(column)) ? column : undefined;
  }
  function columnOf(field: string): string | undefined {
    const rule = ruleOf(mapping, field);
    const first = rule && columnsOf(rule)[0];
    return rule ? first && (inFile(first) ?? first) : matched(field);
  }
  const samples = (field: string): string[] => reading.columns[headings.indexOf(columnOf(field) ?? "")]?.samples ?? [];
  const set = (field: string, rule: Rule | undefined): void => onChange(withRule(mapping, field, rule));

  /** Returns the samples, and the values that the node refused. */
  function values(field: string): string[] {
    const column = columnOf(field);
    const refused = errors.filter((it) => it.field === column).map((it) => it.value);
    return [...new Set([...samples(field), ...refused.filter(Boolean)])].slice(0, MAX_UNTRANSLATED);
  }

  /** Shows the first error of the field's column, until the user changes how the field or the file is read. */
  function refusal(field: string): ReactElement | undefined {
    const inputs = (it: Mapping): string => JSON.stringify([ruleOf(it, field), { ...it, fields: undefined }]);
    const found =
      field !== outdated && inputs(mapping) === inputs(readWith)
        ? errors.filter((it) => it.field === columnOf(field))
        : [];
    const [first] = found;
    return (
      first && (
        <p className={css.refusal}>
          {t("line")} {first.line}: {first.value && <q>{first.value}</q>}{" "}
          {cause(first) ?? <span lang="en">{first.reason}</span>}{" "}
          {found.length > 1 && `(${t("moreErrors", { count: found.length - 1 })})`}
        </p>
      )
    );
  }

  function source(field: string): ReactElement {
    const [rule, column, automatic] = [ruleOf(mapping, field), columnOf(field), matched(field)];
    function choose(choice: string): void {
      if (choice === AUTOMATIC) set(field, undefined);
      else if (choice === CONSTANT) set(field, { value: "", when: rule?.when });
      else set(field, withColumns(rule ?? {}, [choice.slice(1)]));
    }
    const isMissing = rule && column && !inFile(column);
    return (
      <select
        aria-label={t("sourceOf", { field: words.title(field) })}
        aria-invalid={Boolean(isMissing)}
        value={!rule ? AUTOMATIC : column ? `=${column}` : CONSTANT}
        onChange={(it) => choose(it.target.value)}
      >
        <option value={AUTOMATIC}>{automatic ? t("matched", { column: automatic }) : t("noColumn")}</option>
        <option value={CONSTANT}>{t("constant")}</option>
        <optgroup label={t("fileColumns")}>
          {isMissing && <option value={`=${column}`}>{t("notInFile", { column })}</option>}
          {named.map(([it, label]) => (
            <option key={it} value={`=${it}`}>
              {label}
            </option>
          ))}
        </optgroup>
      </select>
    );
  }

  function content(field: string): ReactElement {
    const rule = ruleOf(mapping, field);
    if (rule?.columns) return <span className={css.samples}>{rule.columns.join(" + ")}</span>;
    if (!rule || rule.column) return <span className={css.samples}>{samples(field).join(" · ")}</span>;
    return (
      <CodeInput
        label={t("constantOf", { field: words.title(field) })}
        choices={words.choices(field)}
        value={String(rule.value ?? "")}
        onChange={(value) => set(field, { ...rule, value })}
      />
    );
  }

  function conversion(field: string): ReactElement | false {
    const rule = ruleOf(mapping, field);
    const text = t(hasSteps(rule) ? "converted" : "convert");
    return (
      Boolean(rule ?? matched(field)) && (
        <Button kind="link" aria-label={`${text}: ${words.title(field)}`} onClick={() => setConverting(field)}>
          {hasSteps(rule) ? <strong>{text}</strong> : text}
        </Button>
      )
    );
  }

  return (
    <div className={css.mapping}>
      <Table<string>
        label={t("step.columns")}
        empty={t("noRows")}
        rows={shown}
        rowKey={fieldKey}
        columns={[
          {
            title: t("field"),
            cell: (it) => (
              <>
                {words.title(it)} {described(it)?.required && <small>({t("required")})</small>}
                <code>{it}</code>
              </>
            ),
          },
          { title: t("source"), cell: source },
          {
            title: t("values"),
            cell: (it) => (
              <>
                {content(it)}
                {refusal(it)}
              </>
            ),
          },
          { title: t("conversion"), cell: conversion },
        ]}
      />
      {hidden.length > 0 && <AddField options={hidden} onAdd={(it) => setAdded([...added, it])} />}
      {converting && (
        <Conversion
          title={words.title(converting)}
          rule={ruleOf(mapping, converting) ?? { column: matched(converting) }}
          columns={named}
          values={values(converting)}
          choices={words.choices(converting)}
          others={shown.filter((it) => it !== converting).map((it) => [it, words.title(it)])}
          onChange={(rule) => set(converting, rule)}
          onClose={() => setConverting(undefined)}
        />
      )}
    </div>
  );
}

/** Has a button, because the arrow keys change the value of a closed list at each press. */
function AddField({ options, onAdd }: { options: Options; onAdd: (field: string) => void }): ReactElement {
  const [t, [field, setField]] = [useText("import"), useState("")];
  function add(): void {
    if (field) onAdd(field);
    setField("");
  }
  return (
    <Row>
      <Select label={t("otherField")} options={options} value={field} onChange={setField} />
      <Button onClick={add}>{t("addField")}</Button>
    </Row>
  );
}
