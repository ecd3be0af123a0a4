/** The names of an agreement's withheld fields. */
import { useWords } from "../records/words";
import { useText } from "../text";
import { GROUPS } from "./fieldGroups";

/**
 * Returns a function that gives the display names of a record type's fields. If `fields` contains every field of a
 * group, the result has the group's name instead of the names of those fields.
 */
export function useFieldNames(): (type: string, fields: string[]) => string[] {
  const t = useText("sharing");
  const words = useWords();
  return (type, fields) => {
    const completeGroups = (GROUPS[type] ?? []).filter((group) => group.fields.every((it) => fields.includes(it)));
    const remainingFields = fields.filter((it) => !completeGroups.some((group) => group.fields.includes(it)));
    function name(field: string): string {
      if (t.has(`field.${field}`) || type !== "control-result") return t.code("field", field);
      return words.path(field.replaceAll("/*", ""));
    }
    return [...completeGroups.map((it) => t(it.name as "group.notes")), ...remainingFields.map(name)];
  };
}
