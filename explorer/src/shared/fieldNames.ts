/** The names of an agreement's withheld fields. */
import { useWords } from "../records/words";
import { useText } from "../text";
import { GROUPS } from "./fieldGroups";

/** Returns a function that names some fields of a record type. All fields of a group are named as that group. */
export function useFieldNames(): (type: string, fields: string[]) => string[] {
  const t = useText("sharing");
  const words = useWords();
  return (type, fields) => {
    const whole = (GROUPS[type] ?? []).filter((group) => group.fields.every((it) => fields.includes(it)));
    const rest = fields.filter((it) => !whole.some((group) => group.fields.includes(it)));
    function name(field: string): string {
      if (t.has(`field.${field}`) || type !== "control-result") return t.code("field", field);
      return words.path(field.replaceAll("/*", ""));
    }
    return [...whole.map((it) => t(it.name as "group.notes")), ...rest.map(name)];
  };
}
