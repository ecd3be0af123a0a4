/** Matches a list entry, as an officer typed it, against an authorization number or an identifier. */

const NATIONAL =
  "ar-cuit bo-nit br-cnpj cl-rut co-nit cr-cedula ec-ruc gt-nit mx-rfc pe-ruc py-ruc uy-rut".split(" ");
const SCHEMES = [...NATIONAL, "eori", "tin", "us-mid", "aeo", "duns"];
const LONGEST_PREFIX = 24;
/** Matches an ending which suggests that a number lacks its check digit or has decimal places. */
const AMBIGUOUS_END = /(-|\.0*|[0-9][ .-][0-9]{3})$/;

export function normalizeEntry(entry: string): string {
  return entry
    .replace(/[\u00ad\u200b\u200e\u200f\u2060\ufeff]/g, "")
    .replace(/[\u2010-\u2015\u2212\ufe58\ufe63\uff0d]/g, "-")
    .replace(/[\t/:#\u00a0\u00b0\u00ba\u2000-\u200a\u202f\u205f\u3000]/g, " ")
    .replace(/,/g, ".")
    .replace(/[a-zñ]/g, (it) => it.toUpperCase())
    .replace(/[\u0660-\u0669\u06f0-\u06f9\uff10-\uff19]/g, (it) => String(it.charCodeAt(0) % 16))
    .replace(/ +/g, (it, at: number, all: string) => (at === 0 || at + it.length === all.length ? "" : it));
}

export function matchesNumber(entry: string, number: string): boolean {
  return normalizeEntry(entry).replace(/[ -]+/g, (it) => (it.includes(" ") ? "-" : it)) === number;
}

export function matchesIdentifier(entry: string, scheme: string, identifier: string): boolean {
  const register = NATIONAL.find((it) => identifier.startsWith(it.slice(0, 2).toUpperCase()));
  if (scheme === "tin" && register) return matchesIdentifier(entry, register, identifier.slice(2));
  const text = normalizeEntry(entry);
  const isNational = NATIONAL.includes(scheme);
  if (!SCHEMES.includes(scheme) || (isNational && AMBIGUOUS_END.test(text))) return false;
  const wanted = isNational ? identifier.replace(/^0+/, "") : identifier;
  const compact = text.replace(/[ .-]/g, "");
  if (wanted === "" || !compact.endsWith(wanted)) return false;
  let end = compact.length - wanted.length;
  while (isNational && compact[end - 1] === "0") end -= 1;
  if (end === 0) return true;
  if (scheme === "aeo" || end > LONGEST_PREFIX) return false;
  const labels = [...scheme.toUpperCase().split("-"), ...(isNational ? ["TIN"] : [])].join("|");
  return new RegExp(`^(${labels})(${labels}|N|NO|NR|NRO|NUM|NUMBER)*$`).test(compact.slice(0, end));
}
