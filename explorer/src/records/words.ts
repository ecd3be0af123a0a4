/** Formats the field names and values of a control result for display. */
import chapters from "../../../schemas/codes/hs-chapters.json";
import { usePerson } from "../api/session";
import { useFormat, useLanguage, useText } from "../text";
import type { Options } from "../ui/fields";
import { get, isIndex, isObject, type Json, nameOf, names, steps, textAt } from "./json";
import { choicesAt, CODE_LISTS, DECIMALS, fieldsOf, ruleAt } from "./schema";

export interface Words {
  /** The title of a field, or of an entry of a list. */
  label: (pointer: string) => string;
  /** The titles of a field's parents and of the field itself, such as "Irregularity 1 › Severity". */
  path: (pointer: string) => string;
  /** Formats a field's value for display. */
  value: (pointer: string, value: Json | undefined) => string;
  /** The choices of a field for a drop-down list; undefined if the field has no fixed choices. */
  options: (pointer: string) => Options | undefined;
  /** A chapter of the Harmonized System. */
  chapter: (number: number) => string;
  /** The short title of a chapter. The titles exist only in English. */
  chapterTitle: (number: number) => string | undefined;
}

export function useWords(): Words {
  const t = useText("resultFields", "codes");
  const format = useFormat();
  const language = useLanguage();
  const person = usePerson();

  function label(pointer: string): string {
    const name = nameOf(pointer);
    const lastStep = steps(pointer).at(-1) ?? "";
    if (isIndex(lastStep) && t.has(`entry.${name}`))
      return t(`entry.${name}` as "entry.lines", { n: Number(lastStep) + 1 });
    const qualifiedName = names(pointer).slice(-2).join(".");
    return t.code("field", t.has(`field.${qualifiedName}`) ? qualifiedName : name);
  }

  function path(pointer: string): string {
    const segments = steps(pointer);
    const titles = segments.flatMap((_, index) =>
      isIndex(segments[index + 1] ?? "") ? [] : label(`/${segments.slice(0, index + 1).join("/")}`),
    );
    return [...new Set(titles)].join(" › ");
  }

  function formatChoice(prefix: string, code: string): string {
    if (prefix === "scheme" && !t.has(`scheme.${code}`)) return format.scheme(code);
    // A code that has no translation yet falls back to the English text of its code list.
    const fallback = CODE_LISTS[prefix]?.find((it) => it.code === code)?.text ?? code.toUpperCase().replace("-", " ");
    const text = t.has(`${prefix}.${code}`) ? t.code(prefix, code) : fallback;
    return prefix === "control-results" ? `${code} ${text}` : text;
  }

  /** Formats a decimal without rounding it. */
  function formatDecimal(text: string): string {
    const [, integerPart, fraction] = /^(\d+)(?:\.(\d+))?$/.exec(text) ?? [];
    if (!integerPart) return text;
    const decimalSeparator = format.number(0.5).charAt(1);
    return BigInt(integerPart).toLocaleString(language.locale) + (fraction ? decimalSeparator + fraction : "");
  }

  function formatScalar(pointer: string, text: string): string {
    const choices = choicesAt(pointer);
    const { kind = "" } = ruleAt(pointer);
    if (choices) return formatChoice(choices.prefix, text);
    if (kind === "country") return format.country(text);
    if (kind === "time") return format.time(text);
    if (kind === "pseudonym") return person(text) ?? `${text.slice(0, 8)}…`;
    if (kind === "hs") return text.replace(/^(\d{4})(\d\d)$/, "$1.$2");
    if (kind === "unit" && t.has(`units.${text}`)) return text === "KGM" ? "kg" : t.code("units", text).toLowerCase();
    return DECIMALS.includes(kind) ? formatDecimal(text) : text;
  }

  function value(pointer: string, json: Json | undefined): string {
    if (json === undefined || json === null) return "";
    if (Array.isArray(json)) {
      const entries = json.map((it, index) => value(`${pointer}/${index}`, it));
      return entries.filter(Boolean).join(json.some(isObject) ? "\n" : ", ");
    }
    if (!isObject(json)) return formatScalar(pointer, String(json));
    const formatField = (name: string): string => value(`${pointer}/${name}`, json[name]);
    const joinNonEmpty = (separator: string, ...parts: string[]): string => parts.filter(Boolean).join(separator);
    const withDetail = (text: string, detail: string): string =>
      text && detail ? `${text} (${detail})` : text || detail;
    switch (ruleAt(pointer).kind) {
      case "vehicle":
        return withDetail(formatField("plate"), formatField("country"));
      case "vessel": {
        const number = formatField("imo").replace(/^IMO\s*/i, "");
        return withDetail(formatField("name"), number && t("imo", { number }));
      }
      case "transport_document":
        return joinNonEmpty(": ", formatField("kind"), withDetail(formatField("number"), formatField("issuer")));
      case "named_operator":
        return joinNonEmpty(": ", formatField("role"), withDetail(formatField("name"), formatField("country")));
    }
    if ("amount" in json) return joinNonEmpty(" ", formatField("amount"), formatField("unit"), formatField("currency"));
    if ("scheme" in json)
      return joinNonEmpty(": ", formatField("role"), joinNonEmpty(" ", formatField("scheme"), textAt(json, "/value")));
    if ("verdict" in json) {
      const line = formatField("line") && `${t("field.line")} ${formatField("line")}`;
      return joinNonEmpty(
        ": ",
        joinNonEmpty(", ", formatField("type"), line),
        joinNonEmpty(" → ", formatField("verdict"), formatField("found")),
      );
    }
    const presentFields = fieldsOf(pointer).filter((it) => get(json, `/${nameOf(it)}`) !== undefined);
    return presentFields.map((it) => `${label(it)}: ${formatField(nameOf(it))}`).join("\n");
  }

  function options(pointer: string): Options | undefined {
    const choices = choicesAt(pointer);
    const allOptions = choices?.values.map((it) => [it, formatChoice(choices.prefix, it)] as const);
    // Sort long lists alphabetically, so that an entry is easy to find.
    return allOptions && allOptions.length > 12
      ? allOptions.toSorted((a, b) => a[1].localeCompare(b[1], language.locale))
      : allOptions;
  }

  function chapterTitle(number: number): string | undefined {
    if (language.code !== "en") return undefined;
    return chapters.codes.find((it) => Number(it.code) === number)?.text.split(/[;,]/)[0];
  }

  function chapter(number: number): string {
    const code = String(number).padStart(2, "0");
    const title = chapterTitle(number);
    return title ? `${code} ${title}` : t("chapter", { number: code });
  }

  return { label, path, value, options, chapter, chapterTitle };
}
