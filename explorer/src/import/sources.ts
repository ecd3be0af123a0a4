/** The source of each field, as the column step shows it. */
import { columnNames, columnsOf, fieldKey, type Mapping, type Rule, ruleOf, sameColumn } from "./mapping";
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
  /** The mapping's rule, or else the column whose heading names the field. */
  rule?: Rule;
  /** The columns of the rule that the file has. */
  columns: FileColumn[];
  isRequired: boolean;
  isProposed: boolean;
  drafted?: DraftField;
}

export interface MappingState {
  reading: FilePreview;
  /** The mapping with which the node parsed the file. */
  readWith: Mapping;
  draft?: Draft;
  /** The user's own mapping. */
  mapping: Mapping;
  /** The mapping with the proposals; by default, `mapping`. */
  shown?: Mapping;
}

/** Whether a column name in a mapping refers to this column. */
export const isNamed = (column: Pick<FileColumn, "name" | "position">, name: string): boolean =>
  name === `#${column.position}` || sameColumn(name, column.name);

export function fileColumns({ reading, draft, mapping }: MappingState): FileColumn[] {
  const names = columnNames(reading.columns);
  const all = reading.columns.map(({ heading, samples: first }, at) => {
    // A draft examines only the first columns of a wide file.
    const samples = draft?.columns[at]?.samples ?? first;
    const [name = "", label = ""] = names[at] ?? [];
    const column = { name, label, heading, samples, position: at + 1 };
    return { ...column, isIgnored: mapping.ignore?.some((it) => isNamed(column, it)) ?? false };
  });
  return all.filter((it) => it.heading || it.samples.length > 0);
}

/** Returns every field of the import and of the mapping. */
export function sourcesOf(facts: MappingState, columns: FileColumn[]): Source[] {
  const { reading, readWith, draft, mapping, shown = mapping } = facts;
  const find = (name: string): FileColumn | undefined =>
    columns.find((it) => it.name === name) ?? columns.find((it) => isNamed(it, name));
  const mapped = Object.keys(shown.fields ?? {});
  const used = mapped.flatMap((it) => columnsOf(ruleOf(shown, it))).map(find);
  const names = [...[...reading.fields, ...(draft?.fields ?? [])].map((it) => it.name), ...mapped];
  const keys = names.map(fieldKey);
  const sources = names
    .filter((name, at) => keys.indexOf(fieldKey(name)) === at)
    .map((field): Source => {
      const known = reading.fields.find((it) => it.name === field);
      const drafted = draftField(draft, field);
      const matched = known?.column && !ruleOf(readWith, field) ? find(known.column) : undefined;
      const isMatched = matched && !matched.isIgnored && !used.includes(matched);
      const rule = ruleOf(shown, field) ?? (isMatched ? { column: matched.name } : undefined);
      // The draft takes precedence, because it accounts for exceptions such as the fields that are optional in a JSON
      // file.
      const isRequired = drafted ? drafted.state === "required" || Boolean(known?.required) : !draft && known?.required;
      return {
        field,
        rule,
        columns: columnsOf(rule).flatMap((it) => find(it) ?? []),
        isRequired: Boolean(isRequired || reading.missing?.includes(field)),
        isProposed: isProposed(mapping, shown, field),
        drafted,
      };
    });
  return sources.map((it) => (it.drafted?.condition ? { ...it, isRequired: isConditionMet(it.drafted, sources) } : it));
}

/** Returns the translation of a value, by the rule or else by the draft. */
export const translationOf = ({ rule }: Source, code: DraftField["codes"][number]): string | undefined =>
  rule?.codes && Object.hasOwn(rule.codes, code.value) ? rule.codes[code.value] : (code.translation ?? undefined);

/** Whether a conditional field is required, because at least one row may meet its condition. */
function isConditionMet({ condition }: DraftField, sources: Source[]): boolean {
  const cause = sources.find((it) => it.field === condition?.field);
  if (!condition || !cause?.rule) return false;
  if (cause.rule.value !== undefined) return condition.values.includes(String(cause.rule.value));
  const codes = cause.drafted?.codes ?? [];
  return codes.length === 0 || codes.some((it) => condition.values.includes(translationOf(cause, it) ?? ""));
}
