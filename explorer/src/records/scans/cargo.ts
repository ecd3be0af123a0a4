/** The form values that describe the scanned cargo. These details become known only after the cargo was scanned. */
import { conveyanceFields, type Conveyances, conveyancesOf, TRANSPORT_LISTS } from "../conveyances";
import { get, type Json, type JsonObject, listAt, put, textAt } from "../json";

/** The placeholder in `threats` if nobody has examined the cargo. */
export const NOT_EXAMINED = "unknown";
/** The placeholder in `threats` if the cargo had no irregularity. */
export const NO_THREAT = "none";

const IRREGULARITIES = "/goods/irregularities";

export interface Cargo extends Conveyances {
  /** Types of irregularity, or else `NOT_EXAMINED` or `NO_THREAT`. */
  threats: string[];
  concealment: string;
  /** The way in which the cargo's content is known, such as `opened` or `declared-only`. */
  confirmed: string;
  /** The container number of the first container that the scan lists. */
  identifier: string;
}

/** Whether a list of threats names an irregularity, as opposed to being blank or holding a placeholder. */
export const isIrregular = ([first = ""]: string[]): boolean => !["", NOT_EXAMINED, NO_THREAT].includes(first);

/** Converts `threats` to the record's list of irregularities. Returns undefined if nobody has examined the cargo. */
export function irregularitiesOf(threats: string[]): string[] | undefined {
  if (isIrregular(threats)) return [...new Set(threats)];
  return threats[0] === NO_THREAT ? [] : undefined;
}

const isContainer = (identifier: Json): boolean => textAt(identifier, "/scheme") === "container";

export const containersOf = (document: JsonObject): string[] =>
  listAt(document, "/identifiers")
    .filter(isContainer)
    .map((it) => textAt(it, "/value"));

export function cargoOf(scan: JsonObject): Cargo {
  const types = listAt(scan, IRREGULARITIES).map(String);
  return {
    // An empty list means that nothing was found. An absent list means that nobody examined the cargo.
    threats: types.length > 0 ? types : [get(scan, IRREGULARITIES) ? NO_THREAT : NOT_EXAMINED],
    concealment: textAt(scan, "/goods/concealment"),
    confirmed: textAt(scan, "/goods/confirmed"),
    identifier: containersOf(scan)[0] ?? "",
    ...conveyancesOf(scan),
  };
}

/**
 * Returns the scan's cargo details with the findings of a control result added. If the result has several containers,
 * none is copied, because only the user knows which one was scanned. The same holds for the result's vehicles and
 * similar lists, which are copied only if the scan lacks them.
 */
export function proposedCargo(scan: JsonObject, result: JsonObject): Cargo {
  const cargo = cargoOf(scan);
  const irregularityValues = (field: string): string[] =>
    listAt(result, "/irregularities").flatMap((it) => textAt(it, field) || []);
  const types = [...new Set([...(irregularitiesOf(cargo.threats) ?? []), ...irregularityValues("/type")])];
  const [container, secondContainer] = containersOf(result);
  const shouldCopyContainer = container && !secondContainer && !containersOf(scan).includes(container);
  return {
    ...(!secondContainer && conveyancesOf(result, TRANSPORT_LISTS)),
    ...cargo,
    threats: types.length > 0 ? types : cargo.threats,
    concealment: cargo.concealment || (irregularityValues("/concealment")[0] ?? ""),
    identifier: shouldCopyContainer ? container : cargo.identifier,
  };
}

/** Sets the first container number to `value`, or removes that container if `value` is empty. */
function withContainer(identifiers: Json[], value: string): Json[] | undefined {
  const index = identifiers.findIndex(isContainer);
  const entries = value ? [{ scheme: "container", value }] : [];
  const newIdentifiers = index < 0 ? [...identifiers, ...entries] : identifiers.toSpliced(index, 1, ...entries);
  return newIdentifiers.length > 0 ? newIdentifiers : undefined;
}

/** Returns a copy of the scan's document with these cargo details. All other fields are unchanged. */
export function withCargo(scan: JsonObject, cargo: Cargo): JsonObject {
  const { threats, concealment, confirmed, identifier } = cargo;
  const values: [pointer: string, value: Json | undefined][] = [
    [IRREGULARITIES, irregularitiesOf(threats)],
    ["/goods/concealment", (isIrregular(threats) && concealment) || undefined],
    ["/goods/confirmed", confirmed || undefined],
    ["/identifiers", withContainer(listAt(scan, "/identifiers"), identifier.trim())],
  ];
  return values.reduce((before, [pointer, value]) => put(before, pointer, value), {
    ...scan,
    ...conveyanceFields(cargo),
  });
}
