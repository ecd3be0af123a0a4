/** Formats the irregularities and the route in the outline (summary) of a control result. */
import type { Schemas } from "../api/client";
import { useFormat, useText } from "../text";
import { type Json, type JsonObject, listAt, textAt } from "./json";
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

const SEVERITIES = ["serious", "major", "minor"];

/** Builds the outline of a result's document, because the node returns outlines only in lists. */
export function outlineOf(document: JsonObject | undefined): Outline & { found: Irregularity[] } {
  const field = (parent: Json | undefined, pointer: string): string | undefined => textAt(parent, pointer) || undefined;
  const rank = ({ severity }: Irregularity): number => (severity ? SEVERITIES.indexOf(severity) : SEVERITIES.length);
  const found = listAt(document, "/irregularities").map((it) => ({
    type: field(it, "/type"),
    severity: field(it, "/severity"),
    drug: field(it, "/drug/type"),
    amount: field(it, "/quantity/amount"),
    unit: field(it, "/quantity/unit"),
  }));
  return {
    departure: field(document, "/route/departure"),
    via: listAt(document, "/route/via").map(String),
    destination: field(document, "/route/destination"),
    found: found.toSorted((a, b) => rank(a) - rank(b)),
    irregularities: found.length,
  };
}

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
