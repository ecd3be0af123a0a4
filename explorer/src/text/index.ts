/** Translation and formatting. The messages are in `locales/`, in ICU MessageFormat. */
import { IntlMessageFormat } from "intl-messageformat";
import { type Messages, useLanguage, useLoadedLanguage } from "./language";

export { useLanguage };

type Section = keyof Messages;
type Values = Record<string, string | number | boolean>;

/** The keys of one section, or of a union of sections. */
export type Key<S extends Section> = S extends Section ? keyof Messages[S] & string : never;

export type Text<S extends Section> = Translator<Key<S>>;

interface Translator<K extends string> {
  (key: K, values?: Values): string;
  /** Whether a message has this key. */
  has: (key: string) => boolean;
  /** Returns the message of the first key that has one. */
  first: (...keys: (string | null | undefined)[]) => string | undefined;
  /**
   * Translates an API value by looking up the message `<prefix>.<value>`. Returns the value itself if there is no such
   * message.
   */
  code: (prefix: string, value: string, values?: Values) => string;
  /** Returns a `[value, label]` pair for every message `<prefix>.<value>`, in the order of the locale file. */
  options: (prefix: string) => [value: string, label: string][];
}

/** Returns the messages of the named sections. If several sections have a key, the first one applies. */
export function useText<S extends Section>(...sections: [S, ...S[]]): Text<S> {
  const { language, messages } = useLoadedLanguage();
  const tables: Record<string, string>[] = sections.map((it) => messages[it]);
  const find = (key: string): string | undefined => tables.find((it) => Object.hasOwn(it, key))?.[key];
  const text = (key: string, values?: Values): string => {
    const pattern = find(key) ?? key;
    // Skip the formatter for plain text, which most messages are. Only braces and straight apostrophes are special in a
    // pattern.
    if (!/[{']/.test(pattern)) return pattern;
    return String(new IntlMessageFormat(pattern, language.locale, {}, { ignoreTag: true }).format(values));
  };
  const has = (key: string): boolean => find(key) !== undefined;
  const code = (prefix: string, value: string, values?: Values): string =>
    has(`${prefix}.${value}`) ? text(`${prefix}.${value}`, values) : value;
  const options = (prefix: string): [string, string][] =>
    [...new Set(tables.flatMap((it) => Object.keys(it)))]
      .filter((key) => key.startsWith(`${prefix}.`))
      .map((key) => [key.slice(prefix.length + 1), text(key)]);
  const first: Text<S>["first"] = (...keys) => {
    const key = keys.find((it) => it && has(it));
    return key ? text(key) : undefined;
  };
  return Object.assign(text, { has, first, code, options });
}

export interface Format {
  /** Formats a day. An RFC 3339 string keeps its local date. Unix time in milliseconds is shown in UTC. */
  day: (time: number | string) => string;
  /**
   * Formats a time with its zone. An RFC 3339 string keeps its UTC offset. Unix time in milliseconds is shown in UTC.
   */
  time: (time: number | string) => string;
  /** A month, from YYYY-MM. */
  month: (month: string) => string;
  number: (value: number, options?: Intl.NumberFormatOptions) => string;
  list: (items: string[]) => string;
  country: (code: string) => string;
  /** The name of a kind of identifier, such as "RUT (Uruguay)" for `uy-rut`. */
  scheme: (code: string) => string;
  /** Formats an identifier as its scheme's name followed by its value. An agreement may withhold either part. */
  identifier: (identifier: { scheme?: string | null; value?: string | null }) => string;
}

/** The offset from UTC at the end of an RFC 3339 time. */
const OFFSET = /[+-]\d\d:\d\d$/;

export function useFormat(): Format {
  const locale = useLanguage().locale;
  const c = useText("common");
  function formatDate(time: number | string, options: Intl.DateTimeFormatOptions): string {
    // Replace the offset with "Z" and format in UTC, so that the date and time appear as the string has them.
    const wallClockTime = new Date(typeof time === "string" ? time.replace(OFFSET, "Z") : time);
    return wallClockTime.toLocaleString(locale, { timeZone: "UTC", year: "numeric", month: "short", ...options });
  }
  const zone = (time: number | string): string => `UTC${OFFSET.exec(String(time))?.[0].replace(/.00:00/, "") ?? ""}`;
  const country = (code: string): string =>
    (/^[A-Z]{2}$/.test(code) && new Intl.DisplayNames(locale, { type: "region" }).of(code)) || code;
  function scheme(code: string): string {
    if (code === "aeo") return c("aeo");
    const [, region, register] = /^([A-Z]{2})-(.+)$/.exec(code.toUpperCase()) ?? [];
    return region ? `${register} (${country(region)})` : code.toUpperCase();
  }
  return {
    day: (time) => formatDate(time, { day: "numeric" }),
    time: (time) =>
      `${formatDate(time, { day: "numeric", hour: "2-digit", minute: "2-digit", hourCycle: "h23" })} ${zone(time)}`,
    month: (month) => formatDate(month, {}),
    number: (value, options) => value.toLocaleString(locale, options),
    list: (items) => new Intl.ListFormat(locale).format(items),
    country,
    scheme,
    identifier: (it) => [it.scheme && scheme(it.scheme), it.value].filter(Boolean).join(" "),
  };
}

/**
 * Region codes that browsers know, but that are not ISO 3166-1 countries. Kosovo (XK) is treated as a country, because
 * its code is in common use.
 */
const NON_COUNTRY_REGIONS = "AC CP CQ DG EA EU EZ IC QO TA UN XA XB ZZ".split(" ");
const LETTERS = [..."ABCDEFGHIJKLMNOPQRSTUVWXYZ"];
const countryLists = new Map<string, [code: string, name: string][]>();

/** Returns all countries that the browser knows, sorted by name. */
export function useCountries(): [code: string, name: string][] {
  const locale = useLanguage().locale;
  const cached = countryLists.get(locale);
  if (cached) return cached;
  const names = new Intl.DisplayNames(locale, { type: "region", fallback: "none" });
  // Skip obsolete country codes. The browser would list them under the name of the successor country.
  const isCurrent = (code: string): boolean => new Intl.Locale(`und-${code}`).region === code;
  const list = LETTERS.flatMap((first) => LETTERS.map((second) => first + second))
    .map((code): [string, string] => [code, names.of(code) ?? ""])
    .filter(([code, name]) => name && !NON_COUNTRY_REGIONS.includes(code) && isCurrent(code))
    .sort((a, b) => a[1].localeCompare(b[1], locale));
  countryLists.set(locale, list);
  return list;
}

/** The UTC day of a time, as YYYY-MM-DD. */
export const isoDay = (time: number = Date.now()): string => new Date(time).toISOString().slice(0, 10);

export const DAY_MS = 86_400_000;
