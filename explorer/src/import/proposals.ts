/**
 * The rules that the node proposes in its draft mapping. They stay separate from the user's mapping until the user
 * confirms them.
 */
import type { Draft, DraftField } from "./reading";
import { columnsOf, fieldKey, type Mapping, type Rule, ruleOf, sameColumn, withRule } from "./mapping";

export const draftField = (draft: Draft | undefined, field: string): DraftField | undefined =>
  draft?.fields.find((it) => fieldKey(it.name) === fieldKey(field));

export const needsSource = ({ state }: DraftField): boolean => state === "required" || state === "conditional";

/**
 * Merges the draft's proposals into the user's mapping, and sets the result's `draft` flag if there are any. `readWith`
 * is the mapping from which the node created the draft, and may be older than `userMapping`. `zone` is proposed if the
 * file needs a time zone.
 */
export function withProposals(
  userMapping: Mapping,
  readWith: Mapping,
  draft: Draft | undefined,
  zone?: string,
): Mapping {
  if (!draft) return userMapping;
  const usedColumns = [
    ...Object.keys(userMapping.fields ?? {}).flatMap((it) => columnsOf(ruleOf(userMapping, it))),
    ...(userMapping.ignore ?? []),
  ];
  const isTaken = (column: string): boolean => usedColumns.some((it) => sameColumn(it, column));
  let shown = userMapping;
  function propose(field: string, rule: Rule): void {
    shown = { ...withRule(shown, field, rule), draft: true };
    // An older mapping keeps working, until the draft adds a column of amounts to it.
    if (draft?.unit_questions?.some((it) => it.field === field)) shown.stated_units = true;
  }
  for (const { name, state } of draft.fields) {
    const userRule = ruleOf(userMapping, name);
    const proposed = state === "proposed" ? ruleOf(draft.mapping as Mapping, name) : undefined;
    if (proposed && !userRule) {
      if (!ruleOf(readWith, name) && !columnsOf(proposed).some(isTaken)) propose(name, proposed);
    } else if (proposed && userRule?.column && sameColumn(userRule.column, proposed.column ?? "")) {
      const codes = { ...proposed.codes, ...userRule.codes };
      const hasNewCodes = Object.keys(codes).length > Object.keys(userRule.codes ?? {}).length;
      if (hasNewCodes && userRule.codes?.["*"] === undefined) propose(name, { ...userRule, codes });
    }
  }
  const lacksZone = !userMapping.zone && draft.questions.some((it) => it.remedy?.option === "zone");
  return lacksZone && zone ? { ...shown, zone, draft: true } : shown;
}

/**
 * Whether a field's rule is an unconfirmed proposal. If the user's mapping has the `draft` flag, all of its rules count
 * as proposals.
 */
export const isProposed = (userMapping: Mapping, shown: Mapping, field: string): boolean =>
  Boolean(ruleOf(shown, field) && (userMapping.draft || !ruleOf(userMapping, field)));

export const asConfirmed = (mapping: Mapping): Mapping => ({ ...mapping, draft: undefined });

/**
 * Returns a key for the mapping. A new draft is needed only when the key changes. Two kinds of edit leave the key
 * unchanged, because the current draft stays valid: setting a constant for an unmapped field, and translating a value
 * in a column that has untranslated values.
 */
export function draftKey(mapping: Mapping, draft: Draft | undefined): string {
  const rules = Object.keys(mapping.fields ?? {}).flatMap((name) => {
    const rule = ruleOf(mapping, name);
    const field = draftField(draft, name);
    if (field && needsSource(field) && rule?.value !== undefined) return [];
    const hasUntranslatedValues = field?.codes.some((it) => typeof it.translation !== "string");
    return JSON.stringify([name, hasUntranslatedValues ? { ...rule, codes: undefined } : rule]);
  });
  return JSON.stringify([{ ...mapping, fields: undefined }, rules.sort()]);
}
