/** Typed numbers, by the rules of the table reader (docs/using/IMPORT.md). No value passes through floating point. */
import type { Language } from "./language";

/** `decimalSigns` is "." or ",". A language that uses either sign, depending on the country, has both. */
type Notation = Pick<Language, "decimalSigns">;

/** Returns the plain decimal that a text means with this decimal sign, if the other separators form valid groups. */
function withSign(text: string, sign: string): string | undefined {
  const [whole = "", fraction, ...rest] = text.trim().split(sign);
  if (rest.length > 0 || (fraction === undefined ? !whole : !/^\d+$/.test(fraction))) return undefined;
  if (!/^(\d*|[1-9]\d{0,2}([.,\s'’])\d{3}(\2\d{3})*)$/.test(whole)) return undefined;
  return (whole.replace(/\D/g, "").replace(/^0+/, "") || "0") + (fraction ? `.${fraction}` : "");
}

/**
 * Returns the plain decimals that a text can mean: none, one, or two if the text is ambiguous. If the language has
 * only one decimal sign, that sign is read as such.
 */
export function readNumber(text: string, language?: Notation): string[] {
  const sign = language?.decimalSigns;
  const own = sign?.length === 1 && text.includes(sign) && withSign(text, sign);
  return own ? [own] : [...new Set([".", ","].flatMap((sign) => withSign(text, sign) ?? []))];
}

/** Writes a plain decimal for an input field: with the language's first decimal sign, and without groups. */
export const writeNumber = (value: string, { decimalSigns }: Notation): string =>
  value.replace(".", decimalSigns.charAt(0));
