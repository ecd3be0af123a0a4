/** The page's language: messages, times, lists and the names of members. */
import type { Terms } from "../src/index.js";
import type English from "./locales/en.json";

export type Key = keyof typeof English;
type Messages = Record<Key, string>;

/** The files of `locales/` by language tag. `build.ts` inserts them. */
declare const LOCALES: Record<string, Messages> & { en: Messages };

const DAY_MS = 86_400_000;

export const languages = Object.entries(LOCALES).map(([tag, it]) => ({ tag, name: it["language.name"] }));

let messages = LOCALES.en;
let countries: ReadonlyMap<string, string> = new Map();

/** Selects the first of these languages that the page has, or else English, and returns its tag. */
export function setLanguage(wanted: readonly string[]): string {
  const tags = wanted.flatMap((it) => [it, it.split("-")[0] as string]);
  const tag = tags.find((it) => languages.some(({ tag }) => tag === it)) ?? "en";
  messages = LOCALES[tag] as Messages;
  return tag;
}

export function setCountries(byMember: ReadonlyMap<string, string>): void {
  countries = byMember;
}

/** Returns a message, with each `{name}` replaced by its value. */
export function t(key: Key, values: Record<string, string | number | bigint> = {}): string {
  return messages[key].replace(/\{(\w+)\}/g, (_, name: string) => String(values[name]));
}

const locale = (): string => messages["language.locale"];

/** Dates end in the year 275760; ledgers may say anything. */
function format(ms: number, options: Intl.DateTimeFormatOptions): string {
  if (Math.abs(ms) > 8.64e15) return t("outOfRange");
  const text = new Date(ms).toLocaleString(locale(), { dateStyle: "long", timeZone: "UTC", ...options });
  // The day stays with its month.
  return text.replace(" ", "\u00a0");
}

export const time = (ms: bigint): string => `${format(Number(ms), { timeStyle: "short" })} UTC`;
export const day = (days: number): string => format(days * DAY_MS, {});
export const count = (value: number): string => value.toLocaleString(locale());
export const list = (items: Iterable<string>): string => new Intl.ListFormat(locale()).format(items);

export function period(from: number, until: number | null): string {
  return until === null
    ? t("openPeriod", { from: day(from) })
    : t("period", { from: day(from), until: day(until) });
}

export function scope({ types, roles }: Pick<Terms, "types" | "roles">): string {
  return t("typesAs", {
    types: list(types.map((it) => t(`type.${it}`))),
    roles: list(roles.map((it) => t(`role.${it}`))),
  });
}

/** A member's country, if it is known, and its id: two members may have the same country. */
export function member(id: string): string {
  const code = countries.get(id) ?? "";
  if (!/^[A-Z]{2}$/.test(code)) return id;
  return `${new Intl.DisplayNames(locale(), { type: "region" }).of(code)} (${id})`;
}
