/** Translation and formatting. Each area keeps its messages beside its pages, in ICU MessageFormat. */
import { IntlMessageFormat } from "intl-messageformat";
import { useSyncExternalStore } from "react";

export const LANGUAGES = { en: "English", es: "Español", pt: "Português", fr: "Français" } as const;
export type Language = keyof typeof LANGUAGES;
const ORDER = Object.keys(LANGUAGES) as Language[];

/** One message in every language. A missing translation is a type error. */
export type Message = readonly [en: string, es: string, pt: string, fr: string];
export type Messages = Record<string, Message>;
type Values = Record<string, string | number | boolean>;

const preferred = [localStorage.getItem("language"), ...navigator.languages].map((it) => it?.slice(0, 2));
let language = preferred.find((it): it is Language => ORDER.includes(it as Language)) ?? "en";
document.documentElement.lang = language;
const listeners = new Set<() => void>();

export function setLanguage(chosen: Language): void {
  localStorage.setItem("language", chosen);
  document.documentElement.lang = language = chosen;
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function useLanguage(): Language {
  return useSyncExternalStore(subscribe, () => language);
}

/** British English writes the day before the month, as the other three languages do. */
const locale = (of: Language): string => (of === "en" ? "en-GB" : of);

export interface Text<M extends Messages> {
  (key: keyof M & string, values?: Values): string;
  /** Translates a value of the API as `prefix.value`. A value without a message is shown as it is. */
  code: (prefix: string, value: string) => string;
  /** Returns every value that has a message `prefix.value`, with its text. */
  options: (prefix: string) => [value: string, label: string][];
}

export function useText<M extends Messages>(messages: M): Text<M> {
  const language = useLanguage();
  const text = (key: string, values?: Values): string => {
    const pattern = messages[key]?.[ORDER.indexOf(language)] ?? key;
    return values
      ? String(new IntlMessageFormat(pattern, locale(language), {}, { ignoreTag: true }).format(values))
      : pattern;
  };
  const code = (prefix: string, value: string): string =>
    `${prefix}.${value}` in messages ? text(`${prefix}.${value}`) : value;
  const options = (prefix: string): [string, string][] =>
    Object.keys(messages)
      .filter((key) => key.startsWith(`${prefix}.`))
      .map((key) => [key.slice(prefix.length + 1), text(key)]);
  return Object.assign(text, { code, options });
}

export interface Format {
  /** A day, from Unix time in milliseconds or from YYYY-MM-DD. All days are UTC days, as on the ledger. */
  day: (time: number | string) => string;
  /** A time in UTC, with the name of the zone. */
  time: (time: number | string) => string;
  /** A month, from YYYY-MM. */
  month: (month: string) => string;
  number: (value: number, options?: Intl.NumberFormatOptions) => string;
  list: (items: string[]) => string;
  country: (code: string) => string;
}

export function useFormat(): Format {
  const tag = locale(useLanguage());
  const date = (time: number | string, options: Intl.DateTimeFormatOptions): string =>
    new Date(time).toLocaleString(tag, { timeZone: "UTC", year: "numeric", month: "short", ...options });
  return {
    day: (time) => date(time, { day: "numeric" }),
    time: (time) => `${date(time, { day: "numeric", hour: "2-digit", minute: "2-digit", hourCycle: "h23" })} UTC`,
    month: (month) => date(month, {}),
    number: (value, options) => value.toLocaleString(tag, options),
    list: (items) => new Intl.ListFormat(tag).format(items),
    country: (code) => (/^[A-Z]{2}$/.test(code) && new Intl.DisplayNames(tag, { type: "region" }).of(code)) || code,
  };
}

/** The UTC day of a time, as YYYY-MM-DD. */
export const isoDay = (time: number = Date.now()): string => new Date(time).toISOString().slice(0, 10);

export const DAY_MS = 86_400_000;
