/** Formats the irregularities and the route in the outline (summary) of a control result. */
import type { Schemas } from "../api/client";
import { useFormat, useText } from "../text";
import { useWords } from "./words";

type Outline = Schemas["ResultOutline"];
type Irregularity = Schemas["FoundIrregularity"];

export interface OutlineWords {
  /** Returns the drug's name, or the irregularity type if no drug was found. */
  goods: (irregularity: Pick<Irregularity, "type" | "drug">) => string;
  quantity: (irregularity: Pick<Irregularity, "amount" | "unit">) => string;
  unit: (code: string) => string;
  concealment: (code: string) => string;
  /** The goods that were found and their quantity, such as "Cocaine or crack, 251 kg". */
  irregularities: (outline: Outline) => string;
  /** Lists the countries from departure to destination; empty if the result has no route. */
  route: (outline: Pick<Outline, "departure" | "via" | "destination">) => string;
}

/** The maximum number of irregularities that a row lists. */
const MAX_SHOWN = 2;

export function useOutlineWords(): OutlineWords {
  const t = useText("resultLinks");
  const format = useFormat();
  const words = useWords();
  const formatField = (field: string, code?: string | null): string => words.value(`/irregularities/0/${field}`, code);
  const goods: OutlineWords["goods"] = (irregularity) =>
    formatField("drug/type", irregularity.drug) || formatField("type", irregularity.type);
  const quantity: OutlineWords["quantity"] = (irregularity) =>
    irregularity.amount
      ? `${formatField("quantity/amount", irregularity.amount)} ${formatField("quantity/unit", irregularity.unit)}`.trim()
      : "";
  function irregularities({ found: listedIrregularities = [], irregularities: totalCount = 0 }: Outline): string {
    const descriptions = listedIrregularities
      .slice(0, MAX_SHOWN)
      .map((it) => [goods(it), quantity(it)].filter(Boolean).join(", "));
    const omittedCount = totalCount - descriptions.length;
    return [...descriptions, omittedCount > 0 && t("moreFound", { count: omittedCount })].filter(Boolean).join("; ");
  }
  function route({ departure, via = [], destination }: Parameters<OutlineWords["route"]>[0]): string {
    const countries = [departure, ...via, destination];
    return countries.some(Boolean) ? countries.map((it) => (it ? format.country(it) : "?")).join(" → ") : "";
  }
  return {
    goods,
    quantity,
    unit: (it) => formatField("quantity/unit", it),
    concealment: (it) => formatField("concealment", it),
    irregularities,
    route,
  };
}
