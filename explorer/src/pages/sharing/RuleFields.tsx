/** The part of the agreement form that selects which records of one type are shared, and which of their fields. */
import type { ReactElement } from "react";
import type { Schemas } from "../../api/client";
import {
  ANNEXES,
  annexFields,
  covers,
  type Group,
  GROUPS,
  isWithheld,
  PHOTOS,
  withGroup,
} from "../../shared/fieldGroups";
import { useFieldNames } from "../../shared/fieldNames";
import { useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Checks, Input, type Options } from "../../ui/fields";
import css from "./sharing.module.css";

/** The form input for the sharing rule of one record type. `annex` shares the fields that need an annex. */
export type Rule = Omit<Schemas["ShareForm"], "type" | "chapters"> & { chapters?: string; annex?: boolean };

/** The value of the checkbox for the fields that need an annex. */
const ANNEX = "annex";

interface Props {
  type: string;
  rule: Rule;
  onChange: (rule: Rule) => void;
}

function SharedFields({ type, rule, onChange }: Props): ReactElement {
  const t = useText("sharing");
  const format = useFormat();
  const fieldNames = useFieldNames();
  const groups = GROUPS[type] ?? [];
  const withheld = rule.withheld ?? [];
  const isInAnnex = (pattern: string): boolean => annexFields(type).some((it) => covers(it, pattern));
  const sharedGroups = groups.filter((group) => !group.fields.every((it) => isWithheld(withheld, it)));
  /**
   * Returns the checkbox label for a group of fields. Terms that were copied from a replaced agreement may withhold
   * only a part of a group. The label then lists the withheld fields.
   */
  function label(group: Group): string {
    const isInOtherGroup = (field: string): boolean => groups.some((it) => it !== group && it.fields.includes(field));
    const withheldInGroup = withheld.filter(
      (it) => !isInOtherGroup(it) && group.fields.some((field) => covers(field, it)),
    );
    const withheldFields = [...new Set([...withheldInGroup, ...group.fields.filter((it) => isWithheld(withheld, it))])];
    const name = t(group.name as "group.notes");
    return sharedGroups.includes(group) && withheldFields.length > 0
      ? t("without", { name, list: format.list(fieldNames(type, withheldFields)) })
      : name;
  }
  function setSharedGroups(chosen: string[]): void {
    const toggledGroup = groups.find((it) => chosen.includes(it.name) !== sharedGroups.includes(it));
    const photos = chosen.includes(PHOTOS);
    const newWithheld = toggledGroup
      ? withGroup(groups, withheld, toggledGroup, chosen.includes(toggledGroup.name))
      : withheld;
    const annex = chosen.includes(ANNEX);
    // Switching the annex on or off applies to all its fields, also to those that the copied terms withhold.
    const isReset = (it: string): boolean =>
      (photos && it === PHOTOS) || (annex !== Boolean(rule.annex) && isInAnnex(it));
    onChange({ ...rule, withheld: newWithheld.filter((it) => !isReset(it)), photos: photos || undefined, annex });
  }
  const annexName = t.code("annex", type);
  const withheldInAnnex = format.list(fieldNames(type, rule.annex ? withheld.filter(isInAnnex) : []));
  const annexOptions: Options = ANNEXES[type]
    ? [[ANNEX, withheldInAnnex ? t("without", { name: annexName, list: withheldInAnnex }) : annexName]]
    : [];
  const photoOptions: Options = type === "control-result" ? [[PHOTOS, t.code("field", PHOTOS)]] : [];
  return (
    <Checks
      label={t("sharedFields")}
      hint={t("sharedFieldsHint")}
      options={[...groups.map((it) => [it.name, label(it)] as const), ...photoOptions, ...annexOptions]}
      required
      value={[...sharedGroups.map((it) => it.name), ...(rule.photos ? [PHOTOS] : []), ...(rule.annex ? [ANNEX] : [])]}
      onChange={setSharedGroups}
    />
  );
}

/** Says what photos may show, what the annex requires, and which of its fields the other choices withhold. */
function FieldNotes({ type, rule: { annex, photos, withheld = [] } }: Props): ReactElement {
  const t = useText("sharing");
  const format = useFormat();
  const fieldNames = useFieldNames();
  const dependencies = Object.entries(ANNEXES[type]?.withheldWith ?? {});
  const blocked = dependencies.filter(([field]) => withheld.some((it) => covers(field, it)));
  return (
    <div role="status" className={css.notes}>
      {photos && <Note>{t("photosShowPlace")}</Note>}
      {annex && <Note>{t("annexHint")}</Note>}
      {annex &&
        blocked.map(([field, fields]) => (
          <Note key={field} tone="suspended">
            {t.code("withheldWith", field, { list: format.list(fieldNames(type, fields)) })}
          </Note>
        ))}
    </div>
  );
}

export function RuleFields(props: Props): ReactElement {
  const { type, rule, onChange } = props;
  const t = useText("sharing", "codes");
  const aeoOptions = useText("operators").options;
  const checkboxGroup = (
    key: Exclude<keyof Rule, "chapters" | "withheld" | "photos" | "annex">,
    choices: Options,
  ): ReactElement => (
    <Checks
      label={t(`rule.${key}`)}
      options={choices}
      value={rule[key] ?? []}
      onChange={(value) => onChange({ ...rule, [key]: value })}
    />
  );
  // A limit restricts the sharing to certain records, such as those of some HS chapters.
  const hasLimits = [rule.chapters, rule.categories, rule.aeo_types, rule.aeo_roles].some((it) => it?.length);
  return (
    <div className={css.share} role="group" aria-label={t.code("type", type)}>
      <h2>{t.code("type", type)}</h2>
      <SharedFields {...props} />
      <FieldNotes {...props} />
      {type !== "document" && (
        // Open the section if the draft has a limit. Do not close it when the user removes the last limit.
        <details ref={(it) => void (it && hasLimits && (it.open = true))}>
          <summary>{t("limit")}</summary>
          {type === "control-result" && (
            <Input
              label={t("rule.chapters")}
              hint={t("chaptersHint")}
              pattern="\s*\d{1,2}([,\s]+\d{1,2})*\s*"
              value={rule.chapters ?? ""}
              onChange={(chapters) => onChange({ ...rule, chapters })}
            />
          )}
          {type === "aeo" ? (
            <>
              {checkboxGroup("aeo_types", aeoOptions("type"))}
              {checkboxGroup("aeo_roles", aeoOptions("role"))}
            </>
          ) : (
            checkboxGroup("categories", t.options("category"))
          )}
        </details>
      )}
    </div>
  );
}
