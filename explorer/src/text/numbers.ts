/**
 * Parses the numbers that users type, with the same rules as imports (docs/using/IMPORT.md). No value passes through
 * floating point.
 */
import type { Language } from "./language";

/**
 * `decimalSigns` is "." or ",". It contains both characters if the language's decimal separator depends on the country.
 */
type Notation = Pick<Language, "decimalSigns">;

/**
 * Parses `text` with `sign` as the decimal separator, and returns a plain decimal string. Any other separators must
 * form valid groups of thousands.
 */
function parseWithSeparator(text: string, sign: string): string | undefined {
  const [whole = "", fraction, ...rest] = text.trim().split(sign);
  if (rest.length > 0 || (fraction === undefined ? !whole : !/^\d+$/.test(fraction))) return undefined;
  if (!/^(\d*|[1-9]\d{0,2}([.,\s'’])\d{3}(\2\d{3})*)$/.test(whole)) return undefined;
  return (whole.replace(/\D/g, "").replace(/^0+/, "") || "0") + (fraction ? `.${fraction}` : "");
}

/**
 * Returns the possible values of a text as plain decimals: none if it is invalid, and two if it is ambiguous. If the
 * language has only one decimal separator, that interpretation takes precedence.
 */
export function readNumber(text: string, language?: Notation): string[] {
  const sign = language?.decimalSigns;
  const own = sign?.length === 1 && text.includes(sign) && parseWithSeparator(text, sign);
  return own ? [own] : [...new Set([".", ","].flatMap((sign) => parseWithSeparator(text, sign) ?? []))];
}

/** Writes a plain decimal for an input field: with the language's first decimal sign, and without groups. */
export const writeNumber = (value: string, { decimalSigns }: Notation): string =>
  value.replace(".", decimalSigns.charAt(0));
