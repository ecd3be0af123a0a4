/** The names and colours under which a scan's labels are shown. */
import { useLabelTables } from "../library";
import type { ScanData } from "./record";

/** Bright colours that contrast with the dark line beneath each outline. The most distinct colours come first. */
const COLOURS = [
  ...["#4fe0f0", "#ffb938", "#ff7ad9", "#7dee6a", "#ff6b5e", "#a99bff"],
  ...["#fff066", "#5aa9ff", "#2fc9a0", "#d9a57a", "#ffd3dd", "#b9c94a"],
];
/** The colour of a shape without a known label. */
const UNLABELLED = "#ffffff";

export interface Classes {
  /**
   * Returns the label's description, or its code if it has none. If several labels share the description, the code is
   * appended.
   */
  name: (code: string) => string;
  /** The label's description with its code. */
  fullName: (code: string) => string;
  colour: (code: string) => string;
}

/**
 * Assigns names and colours to labels. The colour depends on the label's position in `codes`, so it is the same in all
 * scans that use the same label table.
 */
export function classesOf(codes: string[], descriptions: Record<string, string> = {}): Classes {
  const descriptionByCode = new Map(Object.entries(descriptions));
  const descriptionCounts = new Map<string, number>();
  for (const text of descriptionByCode.values()) descriptionCounts.set(text, (descriptionCounts.get(text) ?? 0) + 1);
  const fullName = (code: string): string =>
    descriptionByCode.has(code) ? `${descriptionByCode.get(code)} (${code})` : code;
  return {
    fullName,
    name(code) {
      const text = descriptionByCode.get(code);
      return text && descriptionCounts.get(text) === 1 ? text : fullName(code);
    },
    colour: (code) => COLOURS[codes.indexOf(code) % COLOURS.length] ?? UNLABELLED,
  };
}

/** Returns the names and colours for the labels of a scan's stored annotations. */
export function useClasses({ labels, annotations, proposals }: ScanData): Classes {
  const table = useLabelTables().data?.tables.find((it) => it.sha256 === labels?.table?.sha256);
  const usedCodes = [...new Set([...annotations, ...proposals].map((it) => it.label))].sort();
  return classesOf(table?.labels ?? usedCodes, table?.descriptions ?? labels?.descriptions);
}
