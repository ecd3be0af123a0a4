/** Typed numbers, by the rules of the table reader (docs/using/IMPORT.md). No value passes through floating point. */
import type { Language, Messages } from ".";

const signOf = (language: Language): string => (language === "en" ? "." : ",");

/** Returns the plain decimal that a text means with this decimal sign, if the other separators form valid groups. */
function withSign(text: string, sign: string): string | undefined {
  const [whole = "", fraction, ...rest] = text.trim().split(sign);
  if (rest.length > 0 || (fraction === undefined ? !whole : !/^\d+$/.test(fraction))) return undefined;
  if (!/^(\d*|[1-9]\d{0,2}([.,\s'’])\d{3}(\2\d{3})*)$/.test(whole)) return undefined;
  return (whole.replace(/\D/g, "").replace(/^0+/, "") || "0") + (fraction ? `.${fraction}` : "");
}

/**
 * Returns the plain decimals that a text can mean: none, one, or two if the text is ambiguous. The language's decimal
 * sign is read as such, except in Spanish, which is written with either sign depending on the country.
 */
export function readNumber(text: string, language?: Language): string[] {
  const own = language && language !== "es" && text.includes(signOf(language)) && withSign(text, signOf(language));
  return own ? [own] : [...new Set([".", ","].flatMap((sign) => withSign(text, sign) ?? []))];
}

/** Writes a plain decimal for an input field: with the language's decimal sign, and without groups. */
export const writeNumber = (value: string, language: Language): string => value.replace(".", signOf(language));

export const numbers = {
  notDecimal: [
    "Enter a number such as 1250.5, without a unit.",
    "Escriba un número como 1250,5, sin unidad.",
    "Digite um número como 1250,5, sem unidade.",
    "Saisissez un nombre comme 1250,5, sans unité.",
  ],
  notWhole: [
    "Enter a whole number.",
    "Escriba un número entero.",
    "Digite um número inteiro.",
    "Saisissez un nombre entier.",
  ],
  tooSmall: [
    "The minimum is {min, number}.",
    "El mínimo es {min, number}.",
    "O mínimo é {min, number}.",
    "Le minimum est {min, number}.",
  ],
  tooLarge: [
    "The maximum is {max, number}.",
    "El máximo es {max, number}.",
    "O máximo é {max, number}.",
    "Le maximum est {max, number}.",
  ],
  ambiguous: [
    "Which number do you mean?",
    "¿A qué número se refiere?",
    "A qual número você se refere?",
    "De quel nombre s’agit-il ?",
  ],
  whole: ["{value} (whole number)", "{value} (entero)", "{value} (inteiro)", "{value} (entier)"],
  fractional: [
    "{value} (with decimals)",
    "{value} (con decimales)",
    "{value} (com decimais)",
    "{value} (avec décimales)",
  ],
} satisfies Messages;
