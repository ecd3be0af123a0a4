/** The fields that no column of the file fills: required fields, constants and the derived reference. */
import { type ReactElement, type ReactNode, useState } from "react";
import { useFormat, useText } from "../text";
import { Button, Check, Checks, type Options, Select } from "../ui/fields";
import { Row, Section } from "../ui/layout";
import { Table } from "../ui/tables";
import { CodeSelect, ProposedBadge } from "./Choice";
import type { FieldWords } from "./fields";
import css from "./import.module.css";
import { columnsOf, type Rule } from "./mapping";
import { type FileColumn, isNamed, type Source } from "./sources";

interface Props {
  sources: Source[];
  columns: FileColumn[];
  words: FieldWords;
  /** Returns the button that opens a field's conversion. */
  conversionButton: (source: Source) => ReactElement;
  onChange: (field: string, rule: Rule | undefined) => void;
}

/** The fields that differ in every row, so that a constant cannot fill them. */
const UNIQUE_FIELDS = ["identifier", "number", "reference"];

export function OtherFields({ sources, columns, words, conversionButton, onChange }: Props): ReactElement {
  const t = useText("import", "common");
  const format = useFormat();
  // Fields that the user has added or edited here stay in the table, so that their inputs keep the focus.
  const [pinned, setPinned] = useState<string[]>([]);
  const pin = (field: string): void => setPinned([...new Set([...pinned, field])]);
  const isFromFile = (it: Source): boolean => it.columns.length > 0 && it.columns.length === columnsOf(it.rule).length;
  const isListed = (it: Source): boolean =>
    pinned.includes(it.field) || (!isFromFile(it) && (it.isRequired || !!it.rule));
  const listedSources = sources.filter(isListed);
  const addableSources = sources.filter((it) => !it.rule && !isListed(it));

  function title({ field, isRequired, drafted }: Source): ReactElement {
    const condition = drafted?.state === "conditional" ? drafted.condition : undefined;
    const labels = new Map(condition && words.choices(condition.field));
    const values = condition?.values.map((it) => labels.get(it) ?? it) ?? [];
    return (
      <>
        {words.title(field)} {isRequired && <small>({t("required")})</small>}
        {condition && (
          <small className={css.condition}>
            {t("requiredIf", { field: words.title(condition.field), values: format.list(values) })}
          </small>
        )}
      </>
    );
  }

  /** Lets the user choose the columns (`digest`) from which the node derives each record's reference. */
  function derivationControl(field: string, digest: string[]): ReactElement {
    const isUsed = (column: FileColumn): boolean => digest.some((it) => isNamed(column, it));
    const inOrder = (names: string[]): string[] => columns.map((it) => it.name).filter((it) => names.includes(it));
    return (
      <div className={css.wide}>
        <Checks
          label={t("derivedFrom")}
          options={columns.map((it) => [it.name, it.label])}
          value={columns.filter(isUsed).map((it) => it.name)}
          onChange={(it) => it.length > 0 && onChange(field, { digest: inOrder(it) })}
        />
        <small>{t("derivedHint")}</small>
      </div>
    );
  }

  function constantControl({ field, rule, isRequired, drafted }: Source): ReactNode {
    if (rule?.digest) return derivationControl(field, rule.digest);
    if (UNIQUE_FIELDS.includes(field) && !rule) {
      return ((drafted?.offers ?? []) as Rule[]).map((offer, index) => (
        <Button key={index} onClick={() => onChange(field, offer)}>
          {offer.column ? t("useColumn", { column: offer.column }) : t("derive")}
        </Button>
      ));
    }
    if (columnsOf(rule).length > 0) return false;
    const label = t("constantOf", { field: words.title(field) });
    const options = words.choices(field, drafted?.allowed);
    const value = rule?.value?.toString();
    function set(value: string | undefined): void {
      if (!drafted?.condition) pin(field);
      onChange(field, value === undefined ? undefined : { when: drafted?.when ?? undefined, ...rule, value });
    }
    if (field === "roles") {
      const roles = value ? value.split("+") : [];
      return (
        <div className={css.wide}>
          <Checks label={label} options={options} value={roles} onChange={(it) => set(it.join("+") || undefined)} />
        </div>
      );
    }
    if (options.length > 0) {
      // If the user only cleared a proposed value, the node would propose it again. The choice "leave empty" lets the
      // user reject the proposed value.
      const all: Options = isRequired ? options : [...options, ["", t("leaveEmpty")]];
      return <CodeSelect isClearable {...{ label, value }} options={all} onChange={set} />;
    }
    return (
      <>
        <input
          aria-label={label}
          autoComplete="off"
          value={value ?? ""}
          onChange={(it) => set(it.target.value || undefined)}
        />
        {field === "valid_until" && (
          <Check label={t("noEnd")} checked={value === ""} onChange={(it) => set(it ? "" : undefined)} />
        )}
      </>
    );
  }

  function columnSelect(source: Source): ReactElement {
    const { field, rule } = source;
    const missingColumn = columnsOf(rule).find((name) => !columns.some((it) => isNamed(it, name)));
    function choose(name: string): void {
      pin(field);
      const keptRule = columnsOf(rule).length > 0 ? rule : {};
      onChange(field, name ? { ...keptRule, columns: undefined, join: undefined, column: name } : undefined);
    }
    return (
      <select
        aria-label={t("sourceOf", { field: words.title(field) })}
        aria-invalid={missingColumn !== undefined}
        value={missingColumn ?? source.columns[0]?.name ?? ""}
        onChange={(it) => choose(it.target.value)}
      >
        <option value="">{t("noColumn")}</option>
        {missingColumn && <option value={missingColumn}>{t("notInFile", { column: missingColumn })}</option>}
        {columns.map((column) => (
          <option key={column.name} value={column.name}>
            {column.label}
          </option>
        ))}
      </select>
    );
  }

  const addFieldControl = addableSources.length > 0 && (
    <AddField options={addableSources.map((it) => [it.field, words.title(it.field)])} onAdd={pin} />
  );
  if (listedSources.length === 0) return <>{addFieldControl}</>;
  return (
    <Section title={t("otherFields")}>
      <div className={css.mapping}>
        <Table<Source>
          label={t("constant")}
          empty=""
          rows={listedSources}
          rowKey={(it) => it.field}
          columns={[
            { title: t("field"), cell: title },
            {
              title: t("constant"),
              cell: (source) => (
                <div className={css.choice}>
                  {source.rule?.digest && source.isProposed && <ProposedBadge />}
                  {constantControl(source)}
                  {source.rule?.value !== undefined && source.isProposed && <ProposedBadge />}
                  {source.rule?.value !== undefined && conversionButton(source)}
                </div>
              ),
            },
            { title: t("orColumn"), cell: columnSelect },
          ]}
        />
      </div>
      {addFieldControl}
    </Section>
  );
}

/**
 * Adds a field to the table. The user confirms with a button, because a closed drop-down list changes its value on
 * every arrow key press.
 */
function AddField({ options, onAdd }: { options: Options; onAdd: (field: string) => void }): ReactElement {
  const t = useText("import");
  const [field, setField] = useState("");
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
