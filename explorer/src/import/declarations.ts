/** The titles and the usual values of the fields of a table of declarations. */
import schema from "../../../schemas/declaration/1.json";
import { isIndex } from "../records/json";
import { useWords } from "../records/words";
import { useText } from "../text";
import type { FieldWords } from "./fields";

const ROLES = schema.properties.operators.items.properties.role.enum;

export function useDeclarationWords(): FieldWords {
  const t = useText("analytics");
  const words = useWords();
  /**
   * Returns the JSON pointer of the equivalent field in a control result. A declaration table has the operator's role
   * in place of `operators/0`.
   */
  const pointer = (field: string): string => `/${field.replace(new RegExp(`^(${ROLES.join("|")})/`), "operators/0/")}`;
  function title(field: string): string {
    const [role = "", part] = field.split("/");
    if (ROLES.includes(role) && (part === "scheme" || part === "value"))
      return t(`operator.${part}`, { role: words.value("/operators/0/role", role) });
    const steps = field.replace(/^lines\/0\/(.*?)(\/amount)?$/, "$1").split("/");
    const titles = steps.map((step, at) => {
      if (isIndex(step)) return String(Number(step) + 1);
      if (ROLES.includes(step)) return words.value("/operators/0/role", step);
      if (t.has(`field.${step}`)) return t.code("field", step);
      return words.label(pointer(steps.slice(0, at + 1).join("/")));
    });
    return titles.join(" › ");
  }
  return { title, choices: (field) => words.options(pointer(field)) ?? [] };
}
