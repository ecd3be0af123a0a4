/** Looks up the rules for each field of a control result in the published schema and code lists. */
import concealment from "../../../schemas/codes/concealment-methods.json";
import results from "../../../schemas/codes/control-results.json";
import controls from "../../../schemas/codes/control-types.json";
import drugForms from "../../../schemas/codes/drug-forms.json";
import drugs from "../../../schemas/codes/drug-types.json";
import irregularities from "../../../schemas/codes/irregularity-types.json";
import reasons from "../../../schemas/codes/selection-reasons.json";
import modes from "../../../schemas/codes/transport-modes.json";
import schema from "../../../schemas/records/control-result/3.json";
import { isIndex, nameOf, names, parentOf, steps } from "./json";

interface Rule {
  $ref?: string;
  properties?: Record<string, Rule>;
  items?: Rule;
  required?: string[];
  enum?: string[];
  examples?: string[];
  "x-codes"?: string;
  /** Name of the definition that the field refers to, such as `country` or `money`. */
  kind?: string;
}

export const CODE_LISTS: Record<string, { code: string; text: string; category?: string }[]> = {
  "concealment-methods": concealment.codes,
  "control-results": results.codes,
  "control-types": controls.codes,
  "drug-forms": drugForms.codes,
  "drug-types": drugs.codes,
  "irregularity-types": irregularities.codes,
  "selection-reasons": reasons.codes,
  "transport-modes": modes.codes,
};

/** The kinds of fields that hold a decimal number as text. */
export const DECIMALS = ["decimal", "percentage", "share"];

export const CATEGORIES = [...new Set(irregularities.codes.map((it) => it.category))];
export const categoryOf = (type: string): string | undefined =>
  irregularities.codes.find((it) => it.code === type)?.category;

function resolveReference(rule: Rule = {}): Rule {
  const kind = rule.$ref?.split("/").at(-1);
  const definition = kind ? (schema.$defs as unknown as Record<string, Rule>)[kind] : undefined;
  return { ...definition, ...rule, kind, properties: { ...definition?.properties, ...rule.properties } };
}

/** The rule of a field; empty if the schema does not have the field. */
export const ruleAt = (pointer: string): Rule =>
  steps(pointer).reduce(
    (rule, step) => resolveReference(isIndex(step) ? rule.items : rule.properties?.[step]),
    schema as unknown as Rule,
  );

/** Pointers to the fields of an object, in the schema's order. */
export const fieldsOf = (pointer: string): string[] =>
  Object.keys(ruleAt(pointer).properties ?? {}).map((name) => `${pointer}/${name}`);

export const isRequired = (pointer: string): boolean =>
  ruleAt(parentOf(pointer)).required?.includes(nameOf(pointer)) ?? false;

/** The message key prefixes of the fields whose choices differ from those of another field with the same name. */
const CHOICE_PREFIXES: Record<string, string> = {
  "named_operators.role": "firm-roles",
  "transport_documents.kind": "transport-documents",
};

/** Returns a field's allowed values and the message key prefix of their labels; undefined for a free-text field. */
export function choicesAt(pointer: string): { prefix: string; values: string[] } | undefined {
  const { enum: values, "x-codes": list = "" } = ruleAt(pointer);
  if (values) return { prefix: CHOICE_PREFIXES[names(pointer).join(".")] ?? nameOf(pointer), values };
  const codes = CODE_LISTS[list];
  return codes && { prefix: list, values: codes.map((it) => it.code) };
}
