/**
 * The import step that maps columns to fields. It shows the fields without a column, the translations of codes, and the
 * columns that need review. The other columns are collapsed.
 */
import { type ReactElement, type ReactNode, useState } from "react";
import { useText } from "../text";
import { useIsEnglish } from "../text/errors";
import { Button } from "../ui/fields";
import { Section, Stack } from "../ui/layout";
import { Table } from "../ui/tables";
import { errorsOf, useExplainedError } from "./causes";
import { ProposedBadge } from "./Choice";
import { Conversion } from "./Conversion";
import { useFieldWords } from "./fields";
import css from "./import.module.css";
import {
  columnsOf,
  hasSteps,
  type Mapping,
  type Rule,
  ruleOf,
  withColumns,
  withRule,
  withStatedUnits,
} from "./mapping";
import { OtherFields } from "./OtherFields";
import type { MappedKind, RowError } from "./reading";
import { type MappingState, type FileColumn, fileColumns, isNamed, type Source, sourcesOf } from "./sources";
import { Translations } from "./Translations";
import { Units } from "./Units";

interface Props extends MappingState {
  kind: MappedKind;
  /** A field whose errors are hidden as outdated, because the user has changed an import option that affects it. */
  outdatedField?: string;
  onChange: (mapping: Mapping) => void;
  /** Content to show below the proposed mappings. */
  children?: ReactNode;
}

/** The drop-down value that means "ignore this column". It cannot collide with a field name. */
const IGNORED = "-";
/** The maximum number of a column's values that the conversion dialog gets as examples. */
const MAX_KNOWN_VALUES = 50;

export function Columns({ kind, outdatedField, onChange, children, ...state }: Props): ReactElement {
  const t = useText("import", "common");
  const words = useFieldWords(kind);
  const explain = useExplainedError();
  const [editedField, setEditedField] = useState<string>();
  // The names of the columns that need review, or that needed it earlier.
  const [reviewNames, setReviewNames] = useState<string[]>([]);
  const { mapping, previewMapping, preview } = state;
  // A template has the fields' English names as headings. Other languages show the fields' titles instead.
  const isEnglish = useIsEnglish();
  const isFieldName = (heading: string): boolean => preview.fields.some((it) => it.name === heading);
  const columns = fileColumns(state).map((it) =>
    !isEnglish && isFieldName(it.label) ? { ...it, label: words.title(it.label) } : it,
  );
  // There is one `Source` for each field. It names the field, and the columns that supply the field's value.
  const sources = sourcesOf(state, columns);
  const titles = new Map(sources.map((it) => [it.field, words.title(it.field)]));
  const errors = errorsOf(preview);
  const sourcesUsing = (column: FileColumn): Source[] => sources.filter((it) => it.columns.includes(column));
  const errorsAt = (column?: FileColumn): RowError[] => errors.filter((it) => column && isNamed(column, it.field));
  const setRule = (field: string, rule: Rule | undefined): void => onChange(withRule(mapping, field, rule));

  /** Maps a column to another field, or removes its mapping. */
  function assign(column: FileColumn, previousSource: Source | undefined, choice: string): void {
    const ignore = (mapping.ignore ?? []).filter((it) => !isNamed(column, it));
    if (choice === IGNORED) ignore.push(column.name);
    let next: Mapping = { ...mapping, ignore: ignore.length > 0 ? ignore : undefined };
    if (previousSource?.rule) {
      const rest = columnsOf(previousSource.rule).filter((it) => !isNamed(column, it));
      next = withRule(next, previousSource.field, rest.length > 0 ? withColumns(previousSource.rule, rest) : undefined);
    }
    onChange(choice && choice !== IGNORED ? withRule(next, choice, { column: column.name }) : next);
  }

  function fieldSelect(column: FileColumn, source: Source | undefined, index: number): ReactElement {
    const hasSeveralFields = sourcesUsing(column).length > 1;
    // Disable a field that the user has mapped to another column. In a drop-down list, the arrow keys select every
    // entry on their way. Merely moving past the field would otherwise take it from the other column.
    const isTaken = (it: Source): boolean => it !== source && it.columns.length > 0 && !!ruleOf(mapping, it.field);
    const group = (label: string, isRequired: boolean): ReactElement => (
      <optgroup label={label}>
        {sources
          .filter((it) => it.isRequired === isRequired)
          .map((it) => (
            <option key={it.field} value={it.field} disabled={isTaken(it)}>
              {titles.get(it.field)}
            </option>
          ))}
      </optgroup>
    );
    return (
      <div key={index} className={css.choice}>
        <select
          aria-label={t("fieldOf", { column: index > 0 ? `${column.label} (${index + 1})` : column.label })}
          value={source?.field ?? (column.isIgnored ? IGNORED : "")}
          onChange={(it) => assign(column, source, it.target.value)}
        >
          {(!source || hasSeveralFields) && <option value="">{t("noColumn")}</option>}
          {!hasSeveralFields && <option value={IGNORED}>{t("notRead")}</option>}
          {group(t("requiredFields"), true)}
          {group(t("optionalFields"), false)}
        </select>
        {source?.isProposed && <ProposedBadge />}
        {source && conversionButton(source)}
      </div>
    );
  }

  /** Shows the first error of a column, until the user changes how the column or the file is read. */
  function firstError(column: FileColumn): ReactElement | undefined {
    const optionsKey = (it: Mapping): string => JSON.stringify({ ...it, fields: undefined, draft: undefined });
    const stepsKey = (rule?: Rule): string => JSON.stringify({ ...rule, column: undefined });
    const isCurrent = ({ field, rule }: Source): boolean =>
      field !== outdatedField && stepsKey(rule) === stepsKey(ruleOf(previewMapping, field));
    // `mapping` is the user's own mapping. `state.shown` is that mapping with the node's suggestions added.
    const isUnchanged = [mapping, state.shown ?? mapping].some((it) => optionsKey(it) === optionsKey(previewMapping));
    const columnErrors = isUnchanged && sourcesUsing(column).some(isCurrent) ? errorsAt(column) : [];
    const first = columnErrors[0] && explain(columnErrors[0]);
    return (
      first && (
        <p className={css.refusal}>
          {t("line")} {first.line}: {first.value && <q>{first.value}</q>} {first.explanation}{" "}
          {columnErrors.length > 1 && `(${t("moreErrors", { count: columnErrors.length - 1 })})`}
        </p>
      )
    );
  }

  function conversionButton({ field, rule }: Source): ReactElement {
    const text = t(rule?.value !== undefined ? "condition" : hasSteps(rule) ? "converted" : "convert");
    return (
      <Button kind="link" aria-label={`${text}: ${titles.get(field)}`} onClick={() => setEditedField(field)}>
        {hasSteps(rule) ? <strong>{text}</strong> : text}
      </Button>
    );
  }

  /** Returns the sample values of a field's first column, followed by the values in it that the node refused. */
  function knownValues({ columns: [column] }: Source): string[] {
    const refused = errorsAt(column).map((it) => it.value);
    return [...new Set([...(column?.samples ?? []), ...refused.filter(Boolean)])].slice(0, MAX_KNOWN_VALUES);
  }

  const editedSource = sources.find((it) => it.field === editedField);
  const sharedProps = { sources, words, mapping, onChange: setRule };
  const table = (label: string, rows: FileColumn[]): ReactElement => (
    <div className={css.mapping}>
      <Table<FileColumn>
        {...{ label, rows }}
        empty={t("noRows")}
        rowKey={(it) => it.name}
        columns={[
          { title: t("column"), cell: (it) => <b>{it.label}</b> },
          {
            title: t("firstValues"),
            cell: (column) => (
              <>
                <span className={css.samples}>{column.samples.join(" · ")}</span>
                {firstError(column)}
              </>
            ),
          },
          {
            title: t("field"),
            cell(it) {
              // An unmapped column still gets one drop-down list, for which `first` is undefined.
              const [first, ...others] = sourcesUsing(it);
              return [first, ...others].map((source, index) => fieldSelect(it, source, index));
            },
          },
        ]}
      />
    </div>
  );
  // A column stays in the upper table after its problem is resolved, so that no row moves while the user works.
  const needsReview = (column: FileColumn): boolean =>
    Boolean(sourcesUsing(column).some((it) => it.isProposed) || firstError(column));
  const newReviewNames = columns.filter((it) => !reviewNames.includes(it.name) && needsReview(it)).map((it) => it.name);
  if (newReviewNames.length > 0) setReviewNames([...reviewNames, ...newReviewNames]);
  const reviewColumns = columns.filter((it) => reviewNames.includes(it.name));
  const collapsedColumns = columns.filter((it) => !reviewColumns.includes(it));
  return (
    <Stack>
      <Units
        {...{ sources, words }}
        questions={(state.draft ?? preview).unit_questions}
        problems={[...(state.draft?.questions ?? []), ...errors]}
        onChange={(field, rule) => onChange(withStatedUnits(kind, withRule(mapping, field, rule)))}
      />
      <OtherFields {...sharedProps} columns={columns} conversionButton={conversionButton} />
      <Translations {...sharedProps} />
      {reviewColumns.length > 0 && (
        <Section title={t("columnsToCheck")}>{table(t("columnsToCheck"), reviewColumns)}</Section>
      )}
      {children}
      {collapsedColumns.length > 0 && (
        <details>
          <summary>{t("otherColumns", { count: collapsedColumns.length })}</summary>
          {table(t("step.columns"), collapsedColumns)}
        </details>
      )}
      {editedSource?.rule && (
        <Conversion
          title={words.title(editedSource.field)}
          rule={editedSource.rule}
          columns={columns.map((it) => [it.name, it.label])}
          values={knownValues(editedSource)}
          choices={words.choices(editedSource.field, editedSource.drafted?.allowed)}
          otherFields={sources
            .filter((it) => it.rule && it !== editedSource)
            .map((it) => [it.field, words.title(it.field)])}
          onChange={(rule) => setRule(editedSource.field, rule)}
          onClose={() => setEditedField(undefined)}
        />
      )}
    </Stack>
  );
}
