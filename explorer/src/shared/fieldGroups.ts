/**
 * The groups of fields that the agreement form offers. With the photos and the annexes, they cover every field. Only
 * the command line can select single fields.
 */
import { TRANSPORT_LISTS } from "../records/conveyances";
import { steps } from "../records/json";

export interface Group {
  /** The message key of the group's name, in the `sharing` section of the locale files. */
  name: string;
  fields: string[];
}

const pointersUnder = (parent: string, names: string): string[] => names.split(" ").map((it) => `${parent}/${it}`);
const group = (name: string, ...fields: string[][]): Group => ({ name: `group.${name}`, fields: fields.flat() });
const singleFieldGroup = (field: string): Group => ({ name: `field.${field}`, fields: [field] });

/**
 * The free-text fields. They may contain information that partners must not see, so a new agreement withholds them by
 * default.
 */
export const NOTES = ["/author/remarks", "/irregularities/*/note"];

/** Photos are shared only if an agreement explicitly includes them, so this field is in no group. */
export const PHOTOS = "/photos";

/** A partner needs these fields of a scan to train correctly, so they are in no group that could be withheld. */
export const SCAN_MARKS = ["/open_finding", "/dismissed_findings"];

/** The fields that an agreement shares only if its annex accepts a schema. */
export interface Annex {
  schema: string;
  /** Maps an older field to the annex's fields that the node withholds whenever any part of that field is withheld. */
  withheldWith: Record<string, string[]>;
}

const TRANSPORT_FIELDS = TRANSPORT_LISTS.map((it) => `/${it}`);

export const ANNEXES: Partial<Record<string, Annex>> = {
  "control-result": {
    schema: "control-result/3",
    withheldWith: { "/identifiers": TRANSPORT_FIELDS, "/operators": ["/named_operators"] },
  },
  "reference-data": { schema: "reference-data/4", withheldWith: { "/identifiers": TRANSPORT_FIELDS } },
};

/** Returns the fields of a record type that need an annex. */
export const annexFields = (type: string): string[] => Object.values(ANNEXES[type]?.withheldWith ?? {}).flat();

export const GROUPS: Record<string, Group[]> = {
  aeo: [
    group("names", pointersUnder("", "number names")),
    ...pointersUnder("", "addresses contacts identifiers benefits").map(singleFieldGroup),
  ],
  "control-result": [
    group("outcome", pointersUnder("", "reference kind controlled entered controls seals result measures prompted_by")),
    group(
      "irregularities",
      pointersUnder("/irregularities/*", "type severity national_code line goods hs quantity drug concealment"),
      ["/lines/*/checked"],
    ),
    group("consignment", pointersUnder("", "identifiers direction transport_mode route place office")),
    singleFieldGroup("/operators"),
    group(
      "goods",
      ["/hs_edition"],
      pointersUnder("/lines/*", "line hs national_code description origin quantity net_mass"),
    ),
    group("values", ["/lines/*/value", "/lines/*/checked/value", "/recovered"]),
    singleFieldGroup("/selection"),
    group("assessment", pointersUnder("/author", "pseudonym method confidence")),
    group("notes", NOTES),
  ],
  "reference-data": [
    group("files", pointersUnder("", "reference nature captured entered images spectra anonymization licence")),
    group("shownGoods", pointersUnder("", "hs_edition goods")),
    // The node withholds `/answers` together with `/annotations`.
    group("annotations", pointersUnder("", "taxonomy annotations agreement consensus adjudication")),
    ...pointersUnder("", "author identifiers place device control_result").map(singleFieldGroup),
  ],
  document: [
    group(
      "document",
      pointersUnder(
        "",
        "kind number issuer issued valid_until file origin destinations loading discharge arrangement treatment",
      ),
    ),
    group("goods", ["/hs_edition"], pointersUnder("/items/*", "number description hs origin quantity criterion")),
    ...pointersUnder("", "parties identifiers items/*/value").map(singleFieldGroup),
  ],
  "reference-table": [],
};

/** Whether an agreement's pattern covers a field. In a pattern, `*` stands for every entry of a list. */
export function covers(pattern: string, pointer: string): boolean {
  const field = steps(pointer);
  return steps(pattern).every((step, index) => index < field.length && (step === "*" || step === field[index]));
}

export const isWithheld = (withheld: string[], field: string): boolean => withheld.some((it) => covers(it, field));

/**
 * Returns the withheld fields after the user has switched `toggledGroup` to shared or to withheld. The fields of other
 * groups stay as they are.
 */
export function withGroup(groups: Group[], withheld: string[], toggledGroup: Group, isShared: boolean): string[] {
  if (!isShared) return [...withheld, ...toggledGroup.fields.filter((it) => !isWithheld(withheld, it))];
  const otherGroupsFields = groups.filter((it) => it !== toggledGroup).flatMap((it) => it.fields);
  // One pattern can cover fields of several groups. Remove each pattern that overlaps the group that is now shared. If
  // a removed pattern also covered fields of other groups, list those fields individually, so that they stay withheld.
  const stillWithheld = withheld.flatMap((pattern) => {
    const overlaps = toggledGroup.fields.some((it) => covers(pattern, it) || covers(it, pattern));
    return overlaps ? otherGroupsFields.filter((it) => covers(pattern, it)) : [pattern];
  });
  return [...new Set(stillWithheld)];
}
