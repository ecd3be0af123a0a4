/**
 * Parses the numbers that users type, with the same rules as imports (docs/using/IMPORT.md). No value passes through
 * floating point.
 */
import type { Language } from "./language";

/**
 * A language's notation for numbers. `decimalSigns` is the decimal separator, "." or ",". It contains both characters
 * if the separator depends on the country.
 */
type Notation = Pick<Language, "decimalSigns">;

/**
 * Parses `text` with `separator` as the decimal separator, and returns a plain decimal string. Any other separators
 * must form valid groups of thousands.
 */
function parseWithSeparator(text: string, separator: string): string | undefined {
  const [integerPart = "", fraction, ...rest] = text.trim().split(separator);
  if (rest.length > 0 || (fraction === undefined ? !integerPart : !/^\d+$/.test(fraction))) return undefined;
  if (!/^(\d*|[1-9]\d{0,2}([.,\s'’])\d{3}(\2\d{3})*)$/.test(integerPart)) return undefined;
  return (integerPart.replace(/\D/g, "").replace(/^0+/, "") || "0") + (fraction ? `.${fraction}` : "");
}

/**
 * Returns the possible values of a text as plain decimals: none if it is invalid, and two if it is ambiguous. If the
 * language has only one decimal separator, that interpretation takes precedence.
 */
export function readNumber(text: string, language?: Notation): string[] {
  const separator = language?.decimalSigns;
  const preferredValue = separator?.length === 1 && text.includes(separator) && parseWithSeparator(text, separator);
  return preferredValue
    ? [preferredValue]
    : [...new Set([".", ","].flatMap((separator) => parseWithSeparator(text, separator) ?? []))];
}

/**
 * Formats a plain decimal for an input field. Uses the language's first decimal separator, and no thousands separators.
 */
export const writeNumber = (value: string, { decimalSigns }: Notation): string =>
  value.replace(".", decimalSigns.charAt(0));
