/** The mapping of an import, and its TOML file, which the command line takes as `--mapping` (docs/using/IMPORT.md). */
import { isObject } from "../records/json";

/** A column or a constant, and the steps that convert its values. */
export interface Rule {
  column?: string;
  columns?: string[];
  join?: string;
  /** The columns from which the node derives a record's reference. Only the reference field uses this. */
  digest?: string[];
  value?: string | number | boolean;
  /** Translations of the column's values. */
  codes?: Record<string, string>;
  /** The length to which the value is padded with leading zeros. */
  pad?: number;
  /** The number of leading letters and digits to keep. */
  take?: number;
  /** The power of ten by which a number is multiplied. */
  scale?: number;
  /** The number of decimals to round to. */
  round?: number;
  prefix?: string;
  /** The name of another field. Whenever that field is empty, this field is left empty too. */
  when?: string;
}

export interface Mapping {
  /** Whether the mapping has suggestions that no user has confirmed. An import refuses such a mapping. */
  draft?: boolean;
  /** Whether `scale` states the unit of each column of amounts. The node refuses such a column if it has no scale. */
  stated_units?: boolean;
  encoding?: string;
  separator?: string;
  sheet?: string;
  heading_row?: number;
  /** The order of day, month and year in dates. */
  days?: string;
  date_format?: string;
  zone?: string;
  decimal?: string;
  /** The handling of date cells in which a spreadsheet may have swapped day and month. */
  typed_dates?: string;
  /** The handling of number cells in which a spreadsheet may have read a thousands separator as the decimal sign. */
  typed_numbers?: string;
  hidden_rows?: string;
  struck_rows?: string;
  /** The handling of a row that repeats an amount from an earlier row of the same record. */
  equal_rows?: string;
  /** Texts that stand for an empty cell, such as `NULL`. */
  empty?: string[];
  /** Columns that are not read. */
  ignore?: string[];
  /** Texts in the file, such as titles, notes and comments, that the user has confirmed as irrelevant to the rows. */
  harmless?: string[];
  /** The rule for each field. A plain string is short for the column with that heading. */
  fields?: Record<string, Rule | string>;
}

/** Normalizes a heading or field name in the same way as the node does before a comparison. */
export const normalizeName = (text: string): string =>
  text
    .normalize("NFD")
    .replace(/[^\p{L}\p{N}]/gu, "")
    .toLowerCase() || text;

export const sameColumn = (a: string, b: string): boolean =>
  a.startsWith("#") || b.startsWith("#") ? a === b : normalizeName(a) === normalizeName(b);

/**
 * Returns the name by which a mapping refers to each column, and a display label. The name is the column's heading, or
 * `#<position>` if the heading is empty or repeated.
 */
export function columnNames(columns: { heading: string }[]): [name: string, label: string][] {
  const counts = new Map<string, number>();
  for (const { heading } of columns) counts.set(heading, (counts.get(heading) ?? 0) + 1);
  return columns.map(({ heading }, index) =>
    heading && counts.get(heading) === 1 ? [heading, heading] : [`#${index + 1}`, `${heading} #${index + 1}`.trim()],
  );
}

/** Returns the columns of a rule; none for a constant. */
export const columnsOf = ({ column, columns }: Rule = {}): string[] =>
  columns ?? (column === undefined ? [] : [column]);

export const withColumns = (rule: Rule, columns: string[]): Rule =>
  columns.length > 1
    ? { ...rule, value: undefined, column: undefined, columns }
    : { ...rule, value: undefined, column: columns[0], columns: undefined, join: undefined };

/**
 * Normalizes a field's path for comparison. A mapping file may omit the list index 0, and may separate the segments
 * with dots.
 */
export const fieldKey = (name: string): string =>
  name
    .split(/[/.]/)
    .filter((it) => it && it !== "0")
    .map(normalizeName)
    .join("/");

export function ruleOf({ fields = {} }: Mapping, field: string): Rule | undefined {
  const source = Object.entries(fields).find(([name]) => fieldKey(name) === fieldKey(field))?.[1];
  return typeof source === "string" ? { column: source } : source;
}

/** Whether the rule converts its values. */
export const hasSteps = (rule: Rule = {}): boolean =>
  Object.entries(rule).some(([key, it]) => key !== "column" && key !== "value" && it !== undefined);

/**
 * Returns a copy of the mapping with the field's rule replaced. If `rule` is undefined, the field's rule is removed,
 * and the node then looks for a column whose heading matches the field.
 */
export function withRule(mapping: Mapping, field: string, rule: Rule | undefined): Mapping {
  const entries = Object.entries(mapping.fields ?? {}).filter(([name]) => fieldKey(name) !== fieldKey(field));
  if (rule) entries.push([field, rule.column !== undefined && !hasSteps(rule) ? rule.column : rule]);
  return { ...mapping, fields: entries.length > 0 ? Object.fromEntries(entries) : undefined };
}

/** Removes the options that apply only to the rows and cells of one particular file. */
export const withoutFileOptions = (mapping: Mapping): Mapping => ({
  ...mapping,
  hidden_rows: undefined,
  struck_rows: undefined,
  equal_rows: undefined,
  typed_dates: undefined,
  typed_numbers: undefined,
});

/** Marks a mapping as one that states its units. A list of authorizations has no amounts, and needs no mark. */
export const withStatedUnits = (kind: string, mapping: Mapping): Mapping =>
  kind === "authorizations" ? mapping : { ...mapping, stated_units: true };

export const browserZone = (): string => Intl.DateTimeFormat().resolvedOptions().timeZone;

/**
 * Sets the mapping's time zone to the browser's, unless it already has one. The zone applies to times without a UTC
 * offset.
 */
export const withBrowserZone = (mapping: Mapping): Mapping => ({
  zone: browserZone(),
  ...mapping,
});

export async function toToml(mapping: Mapping): Promise<string> {
  return (await import("smol-toml")).stringify(mapping);
}

type Validator = (value: unknown) => boolean;
const isText: Validator = (it) => typeof it === "string";
const isCount: Validator = (it) => Number.isInteger(it) && Number(it) >= 0;
const isTexts: Validator = (it) => Array.isArray(it) && it.every(isText);
const isReadOrSkip: Validator = (it) => it === "read" || it === "skip";
const RULE_VALIDATORS: Record<keyof Rule, Validator> = {
  ...{ column: isText, prefix: isText, when: isText, pad: isCount, take: isCount, round: isCount },
  ...{ columns: isTexts, digest: isTexts, join: isText, scale: Number.isInteger },
  value: (it) => ["string", "number", "boolean"].includes(typeof it),
  codes: (it) => isObject(it) && Object.values(it).every(isText),
};
const MAPPING_VALIDATORS: Record<keyof Mapping, Validator> = {
  ...{ encoding: isText, separator: isText, sheet: isText, heading_row: isCount, date_format: isText, zone: isText },
  days: (it) => ["year-first", "day-first", "month-first"].includes(it as string),
  decimal: (it) => it === "point" || it === "comma",
  ...{ hidden_rows: isReadOrSkip, struck_rows: isReadOrSkip, equal_rows: isReadOrSkip },
  ...{ empty: isTexts, ignore: isTexts },
  typed_dates: (it) => it === "keep" || it === "swap",
  typed_numbers: (it) => it === "keep" || it === "thousands",
  harmless: isTexts,
  draft: (it) => typeof it === "boolean",
  stated_units: (it) => typeof it === "boolean",
  fields: isObject,
};

/** An error in the entry `key` of a mapping. */
export class EntryError extends Error {
  constructor(
    readonly key: string,
    problem: string,
  ) {
    super(`${key} ${problem}`);
  }
}

function check(table: unknown, validators: Record<string, Validator>, path: string): void {
  if (!isObject(table)) throw new EntryError(path, "must be a heading or a table");
  for (const [key, value] of Object.entries(table)) {
    const name = path ? `${path}.${key}` : key;
    if (!Object.hasOwn(validators, key)) throw new EntryError(name, "is an unknown key");
    if (!validators[key]?.(value)) throw new EntryError(name, "has an invalid value");
  }
}

const MAX_MAPPING_BYTES = 1 << 20;

/**
 * Reads and validates a mapping file. Validation happens here because the form offers no way to correct an unknown key.
 */
export async function fromToml(file: File): Promise<Mapping> {
  if (file.size > MAX_MAPPING_BYTES) throw new Error("the file is larger than 1 MiB");
  const text = new TextDecoder("utf-8", { fatal: true }).decode(await file.arrayBuffer());
  // Drop `typed_dates` and `typed_numbers`, because they apply only to one particular data file.
  return {
    ...validateMapping((await import("smol-toml")).parse(text)),
    typed_dates: undefined,
    typed_numbers: undefined,
  };
}

/**
 * Validates a mapping from a file or from the node, and returns it. Throws if it has an unknown key or an invalid
 * value.
 */
export function validateMapping(mapping: Mapping): Mapping {
  check(mapping, MAPPING_VALIDATORS, "");
  for (const [name, source] of Object.entries(mapping.fields ?? {})) {
    if (!isText(source)) check(source, RULE_VALIDATORS, `fields.${name}`);
  }
  return mapping;
}
