/** Matches a list entry, as an officer typed it, against an authorization number or an identifier. */

const NATIONAL_SCHEMES =
  "ar-cuit bo-nit br-cnpj cl-rut co-nit cr-cedula ec-ruc gt-nit mx-rfc pe-ruc py-ruc uy-rut".split(" ");
const SCHEMES = [...NATIONAL_SCHEMES, "eori", "tin", "us-mid", "aeo", "duns"];
/** The maximum length of the labels before an identifier, such as "BR CNPJ No", without separators. */
const MAX_PREFIX_LENGTH = 24;
/** Matches an ending which suggests that a number lacks its check digit or has decimal places. */
const AMBIGUOUS_END = /(-|\.0*|[0-9][ .-][0-9]{3})$/;

/** Removes invisible characters and outer spaces, and normalizes dashes, separators, letter case and digits. */
export function normalizeEntry(entry: string): string {
  return entry
    .replace(/[\u00ad\u200b\u200e\u200f\u2060\ufeff]/g, "")
    .replace(/[\u2010-\u2015\u2212\ufe58\ufe63\uff0d]/g, "-")
    .replace(/[\t/:#\u00a0\u00b0\u00ba\u2000-\u200a\u202f\u205f\u3000]/g, " ")
    .replace(/,/g, ".")
    .replace(/[a-zñ]/g, (it) => it.toUpperCase())
    .replace(/[\u0660-\u0669\u06f0-\u06f9\uff10-\uff19]/g, (it) => String(it.charCodeAt(0) % 16))
    .replace(/ +/g, (spaces, offset: number, text: string) =>
      offset === 0 || offset + spaces.length === text.length ? "" : spaces,
    );
}

export function matchesNumber(entry: string, number: string): boolean {
  return normalizeEntry(entry).replace(/[ -]+/g, (it) => (it.includes(" ") ? "-" : it)) === number;
}

/** Whether an entry matches an identifier. Labels such as "BR CNPJ No" may precede the identifier. */
export function matchesIdentifier(entry: string, scheme: string, identifier: string): boolean {
  const nationalScheme = NATIONAL_SCHEMES.find((it) => identifier.startsWith(it.slice(0, 2).toUpperCase()));
  if (scheme === "tin" && nationalScheme)
    return matchesIdentifier(entry, nationalScheme, identifier.slice(2));
  const text = normalizeEntry(entry);
  const isNational = NATIONAL_SCHEMES.includes(scheme);
  if (!SCHEMES.includes(scheme) || (isNational && AMBIGUOUS_END.test(text))) return false;
  const expectedSuffix = isNational ? identifier.replace(/^0+/, "") : identifier;
  const compact = text.replace(/[ .-]/g, "");
  if (expectedSuffix === "" || !compact.endsWith(expectedSuffix)) return false;
  let prefixLength = compact.length - expectedSuffix.length;
  while (isNational && compact[prefixLength - 1] === "0") prefixLength -= 1;
  if (prefixLength === 0) return true;
  if (scheme === "aeo" || prefixLength > MAX_PREFIX_LENGTH) return false;
  const labels = [...scheme.toUpperCase().split("-"), ...(isNational ? ["TIN"] : [])].join("|");
  return new RegExp(`^(${labels})(${labels}|N|NO|NR|NRO|NUM|NUMBER)*$`).test(
    compact.slice(0, prefixLength),
  );
}
