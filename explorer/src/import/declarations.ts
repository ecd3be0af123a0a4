/** Field titles and suggested values for importing a table of customs declarations. */
import schema from "../../../schemas/declaration/2.json";
import { isConveyance } from "../records/conveyances";
import { isIndex } from "../records/json";
import { useWords } from "../records/words";
import { useText } from "../text";
import type { FieldWords } from "./fields";

const ROLES = schema.properties.operators.items.properties.role.enum;

export function useDeclarationWords(): FieldWords {
  const t = useText("analytics");
  const words = useWords();
  /**
   * Returns the JSON pointer of the equivalent field in a control result. In a table of declarations, an operator's
   * fields start with its role: `importer/value` corresponds to `/operators/0/value`.
   */
  const pointer = (field: string): string => `/${field.replace(new RegExp(`^(${ROLES.join("|")})/`), "operators/0/")}`;
  function title(field: string): string {
    const [role = "", part] = field.split("/");
    if (ROLES.includes(role) && (part === "scheme" || part === "value"))
      return t(`operator.${part}`, { role: words.value("/operators/0/role", role) });
    if (isConveyance(`/${field}`)) return words.path(`/${field}`);
    if (role === "containers") {
      const container = words.value("/identifiers/0/scheme", "container");
      return part && part !== "0" ? `${container} ${Number(part) + 1}` : container;
    }
    const segments = field.replace(/^lines\/0\/(.*?)(\/amount)?$/, "$1").split("/");
    const titles = segments.map((segment, index) => {
      if (isIndex(segment)) return String(Number(segment) + 1);
      if (ROLES.includes(segment)) return words.value("/operators/0/role", segment);
      if (t.has(`field.${segment}`)) return t.code("field", segment);
      return words.label(pointer(segments.slice(0, index + 1).join("/")));
    });
    return titles.join(" › ");
  }
  return { title, choices: (field) => words.options(pointer(field)) ?? [] };
}
