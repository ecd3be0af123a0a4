/** Recognizes the country that a user has typed. */
import { searchText } from "./search";

/** Browsers abbreviate some English names, as in "St. Kitts & Nevis". */
const comparable = (name: string): string => searchText(name.replace("&", "and").replace(/\bSt\.? /i, "Saint "));

/**
 * Returns the codes of the `countries` that have this text as their code or as their whole name in the locale. Case,
 * accents and punctuation do not matter. A part of a name matches nothing.
 */
export function findCountries(text: string, countries: [code: string, name: string][], locale: string): string[] {
  const codes = countries.map(([code]) => code);
  if (/^[a-z]{2}$/i.test(text.trim())) return codes.filter((it) => it === text.trim().toUpperCase());
  const wanted = comparable(text);
  // A short name of two letters may be another country's code: "R.U." is the United Kingdom, but RU is Russia.
  if (wanted.length <= 2) return [];
  const shortNames = new Intl.DisplayNames(locale, { type: "region", style: "short" });
  return countries
    .filter(([code, name]) => [name, shortNames.of(code) ?? name].some((it) => comparable(it) === wanted))
    .map(([code]) => code);
}
