/** Formats messages, times, lists and the names of members in one language. */
import type { Terms } from "../aeo.js";
import type { Identifier } from "../details.js";
import type English from "../locales/en.json";
import type { ProvenTransaction } from "../transaction.js";
import { type Cell, clip, type Tone } from "./model.js";

export type MessageKey = keyof typeof English;
/** The content of a file in `locales/`. */
export type Messages = Record<MessageKey, string>;

/** Display names that the application can supply, because a proof file does not contain them. */
export interface Names {
  member?: (id: string) => string | undefined;
  /**
   * Describes a transaction in words that follow the member's name, such as "suspends an authorization".
   */
  action?: (transaction: ProvenTransaction) => string;
}

export class Words {
  readonly locale: string;
  readonly #messages: Messages;
  readonly #dayFormat: Intl.DateTimeFormat;
  readonly #timeFormat: Intl.DateTimeFormat;
  readonly #numberFormat: Intl.NumberFormat;
  readonly #listFormat: Intl.ListFormat;

  constructor(
    messages: Messages,
    readonly names: Names = {},
  ) {
    const days = { timeZone: "UTC", year: "numeric", month: "short", day: "numeric" } as const;
    const times = { ...days, hour: "2-digit", minute: "2-digit", hourCycle: "h23" } as const;
    this.locale = messages["language.locale"];
    this.#messages = messages;
    this.#dayFormat = new Intl.DateTimeFormat(this.locale, days);
    this.#timeFormat = new Intl.DateTimeFormat(this.locale, times);
    this.#numberFormat = new Intl.NumberFormat(this.locale);
    this.#listFormat = new Intl.ListFormat(this.locale);
  }

  /** Returns a message, with each `{name}` replaced by its value. */
  t(key: MessageKey, values: Record<string, string | number | bigint> = {}): string {
    return this.#messages[key].replace(/\{(\w+)\}/g, (_, name: string) => String(values[name]));
  }

  /** Returns a cell that shows a message as a verdict, in upper case. */
  answer(key: MessageKey, tone: Tone, detail = ""): Cell {
    return { text: this.t(key).toLocaleUpperCase(this.locale), tone, detail };
  }

  /** Returns a `[value, label]` pair for every message `<prefix>.<value>`. */
  options(prefix: "role" | "type"): [value: string, label: string][] {
    return Object.entries(this.#messages).flatMap(([key, text]): [string, string][] =>
      key.startsWith(`${prefix}.`) ? [[key.slice(prefix.length + 1), text]] : [],
    );
  }

  /** Formats a time. JavaScript dates end in the year 275760, but a ledger can contain larger values. */
  #date(format: Intl.DateTimeFormat, ms: number): string {
    return Math.abs(ms) > 8.64e15 ? this.t("outOfRange") : format.format(ms);
  }

  time(ms: bigint): string {
    return `${this.#date(this.#timeFormat, Number(ms))} UTC`;
  }

  /** Formats a date that is given as days since 1970-01-01. */
  day(days: number): string {
    return this.#date(this.#dayFormat, days * 86_400_000);
  }

  period(from: number, until: number | null): string {
    return until === null
      ? this.t("openPeriod", { from: this.day(from) })
      : this.t("period", { from: this.day(from), until: this.day(until) });
  }

  count(value: number | bigint): string {
    return this.#numberFormat.format(value);
  }

  list(items: Iterable<string>): string {
    return this.#listFormat.format(items);
  }

  member(id: string): string {
    return this.names.member?.(id) ?? clip(id);
  }

  identifier([scheme, value]: Identifier): string {
    return clip(`${scheme.toUpperCase()} ${value}`);
  }

  scope({ types, roles }: Pick<Terms, "types" | "roles">): string {
    return this.t("typesAs", {
      types: this.list(types.map((it) => this.t(`type.${it}`))),
      roles: this.list(roles.map((it) => this.t(`role.${it}`))),
    });
  }
}
