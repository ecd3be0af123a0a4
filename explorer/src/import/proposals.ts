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
 * Merges the draft's proposals into the user's mapping, and sets the flag `draft` if there are any. The draft may be
 * older than `own`: `readWith` is the mapping from which the node created the draft. `zone` is proposed if the file
 * needs a time zone.
 */
export function withProposals(own: Mapping, readWith: Mapping, draft: Draft | undefined, zone?: string): Mapping {
  if (!draft) return own;
  const taken = [...Object.keys(own.fields ?? {}).flatMap((it) => columnsOf(ruleOf(own, it))), ...(own.ignore ?? [])];
  const isTaken = (column: string): boolean => taken.some((it) => sameColumn(it, column));
  let shown = own;
  function propose(field: string, rule: Rule): void {
    shown = { ...withRule(shown, field, rule), draft: true };
  }
  for (const { name, state } of draft.fields) {
    const ownRule = ruleOf(own, name);
    const proposed = state === "proposed" ? ruleOf(draft.mapping as Mapping, name) : undefined;
    if (proposed && !ownRule) {
      if (!ruleOf(readWith, name) && !columnsOf(proposed).some(isTaken)) propose(name, proposed);
    } else if (proposed && ownRule?.column && sameColumn(ownRule.column, proposed.column ?? "")) {
      const codes = { ...proposed.codes, ...ownRule.codes };
      const hasNew = Object.keys(codes).length > Object.keys(ownRule.codes ?? {}).length;
      if (hasNew && ownRule.codes?.["*"] === undefined) propose(name, { ...ownRule, codes });
    }
  }
  const lacksZone = !own.zone && draft.questions.some((it) => it.remedy?.option === "zone");
  return lacksZone && zone ? { ...shown, zone, draft: true } : shown;
}

/**
 * Whether a field's rule is an unconfirmed proposal. If the user's own mapping is marked as a draft, all of its rules
 * are.
 */
export const isProposed = (own: Mapping, shown: Mapping, field: string): boolean =>
  Boolean(ruleOf(shown, field) && (own.draft || !ruleOf(own, field)));

export const confirmed = (mapping: Mapping): Mapping => ({ ...mapping, draft: undefined });

/**
 * Returns a key that changes only when a change of the mapping needs a new draft. The key ignores two changes that the
 * current draft already covers: a constant for an unmapped field, and a translation in a column with untranslated
 * values.
 */
export function draftKey(mapping: Mapping, draft: Draft | undefined): string {
  const rules = Object.keys(mapping.fields ?? {}).flatMap((name) => {
    const rule = ruleOf(mapping, name);
    const field = draftField(draft, name);
    if (field && needsSource(field) && rule?.value !== undefined) return [];
    const isUntranslated = field?.codes.some((it) => typeof it.translation !== "string");
    return JSON.stringify([name, isUntranslated ? { ...rule, codes: undefined } : rule]);
  });
  return JSON.stringify([{ ...mapping, fields: undefined }, rules.sort()]);
}
