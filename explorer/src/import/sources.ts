/** The source of each field's value, as shown in the import step that maps columns to fields. */
import { columnNames, columnsOf, fieldKey, type Mapping, type Rule, ruleOf, sameColumn, withRule } from "./mapping";
import { draftField, isProposed } from "./proposals";
import type { Draft, DraftField, FilePreview } from "./reading";

export interface FileColumn {
  /** The name that a mapping uses. */
  name: string;
  label: string;
  heading: string;
  position: number;
  samples: string[];
  isIgnored: boolean;
}

export interface Source {
  field: string;
  /**
   * The field's rule in the mapping. If the mapping has none but a column's heading matches the field, this is a rule
   * that reads that column.
   */
  rule?: Rule;
  /** The columns that the rule reads, except any that are missing from the file. */
  columns: FileColumn[];
  isRequired: boolean;
  /** Whether the rule comes from the node's suggestion rather than from the user. */
  isProposed: boolean;
  /** The field's entry in the draft, which is the mapping that the node proposes. */
  drafted?: DraftField;
}

export interface MappingState {
  preview: FilePreview;
  /** The mapping with which the node parsed the file. */
  previewMapping: Mapping;
  draft?: Draft;
  /** The user's own mapping. */
  mapping: Mapping;
  /** The user's mapping plus the rules that the node suggests; by default, `mapping`. */
  shown?: Mapping;
}

/** Whether a column name in a mapping refers to this column. */
export const isNamed = (column: Pick<FileColumn, "name" | "position">, name: string): boolean =>
  name === `#${column.position}` || sameColumn(name, column.name);

export function fileColumns({ preview, draft, mapping }: MappingState): FileColumn[] {
  const names = columnNames(preview.columns);
  const all = preview.columns.map(({ heading, samples: previewSamples }, index) => {
    // Fall back to the preview's samples, because a draft examines only the first columns of a wide file.
    const samples = draft?.columns[index]?.samples ?? previewSamples;
    const [name = "", label = ""] = names[index] ?? [];
    const column = { name, label, heading, samples, position: index + 1 };
    return { ...column, isIgnored: mapping.ignore?.some((it) => isNamed(column, it)) ?? false };
  });
  return all.filter((it) => it.heading || it.samples.length > 0);
}

/** Returns a `Source` for every field that appears in the preview, the draft or the mapping. */
export function sourcesOf(state: MappingState, columns: FileColumn[]): Source[] {
  const { preview, previewMapping, draft, mapping, shown = mapping } = state;
  const find = (name: string): FileColumn | undefined =>
    columns.find((it) => it.name === name) ?? columns.find((it) => isNamed(it, name));
  const mappedFields = Object.keys(shown.fields ?? {});
  const usedColumns = mappedFields.flatMap((it) => columnsOf(ruleOf(shown, it))).map(find);
  const names = [...[...preview.fields, ...(draft?.fields ?? [])].map((it) => it.name), ...mappedFields];
  const keys = names.map(fieldKey);
  const sources = names
    .filter((name, index) => keys.indexOf(fieldKey(name)) === index)
    .map((field): Source => {
      const previewField = preview.fields.find((it) => it.name === field);
      const drafted = draftField(draft, field);
      const matchingColumn =
        previewField?.column && !ruleOf(previewMapping, field) ? find(previewField.column) : undefined;
      const canUseMatchingColumn = matchingColumn && !matchingColumn.isIgnored && !usedColumns.includes(matchingColumn);
      const rule = ruleOf(shown, field) ?? (canUseMatchingColumn ? { column: matchingColumn.name } : undefined);
      // Both the draft and the preview say which fields are required. Prefer the draft, because it accounts for
      // exceptions: for example, some fields are optional in a JSON file.
      const isRequired = drafted
        ? drafted.state === "required" || Boolean(previewField?.required)
        : !draft && previewField?.required;
      return {
        field,
        rule,
        columns: columnsOf(rule).flatMap((it) => find(it) ?? []),
        isRequired: Boolean(isRequired || preview.missing?.includes(field)),
        isProposed: isProposed(mapping, shown, field),
        drafted,
      };
    });
  return sources.map((it) =>
    it.drafted?.condition ? { ...it, isRequired: mayMeetCondition(it.drafted, sources) } : it,
  );
}

/**
 * Adapts another file's mapping to this file. If this file has a column for a field, the field loses its constant,
 * unless the mapping ignores that column or reads it into another field.
 */
export function withoutCoveringConstants(mapping: Mapping, state: MappingState): Mapping {
  const readColumns = Object.keys(mapping.fields ?? {}).flatMap((it) => columnsOf(ruleOf(mapping, it)));
  const decidedColumns = [...readColumns, ...(mapping.ignore ?? [])];
  const isFree = (column: FileColumn): boolean => !decidedColumns.some((it) => isNamed(column, it));
  return sourcesOf(state, fileColumns(state))
    .filter(({ field, columns }) => ruleOf(mapping, field)?.value !== undefined && columns.some(isFree))
    .reduce((adapted, { field }) => withRule(adapted, field, undefined), mapping);
}

/** Returns a value's translation from the field's rule, or from the draft if the rule has none. */
export const translationOf = ({ rule }: Source, code: DraftField["codes"][number]): string | undefined =>
  rule?.codes && Object.hasOwn(rule.codes, code.value) ? rule.codes[code.value] : (code.translation ?? undefined);

/** Whether a conditional field is required, because at least one row may meet its condition. */
function mayMeetCondition({ condition }: DraftField, sources: Source[]): boolean {
  const conditionSource = sources.find((it) => it.field === condition?.field);
  if (!condition || !conditionSource?.rule) return false;
  if (conditionSource.rule.value !== undefined) return condition.values.includes(String(conditionSource.rule.value));
  const codes = conditionSource.drafted?.codes ?? [];
  return codes.length === 0 || codes.some((it) => condition.values.includes(translationOf(conditionSource, it) ?? ""));
}
