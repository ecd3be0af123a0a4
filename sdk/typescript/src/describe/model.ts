/** The description of a checked file, as plain text in one language. A page must never interpret this text as HTML. */
import type { Terms } from "../aeo.js";

/**
 * The colour of a result. `valid` is only for a positive answer. It is never used to say that a file is
 * genuine, because a reader could mistake that for a positive answer.
 */
export type Tone = "valid" | "ended" | "suspended" | "neutral";

export interface Cell {
  text: string;
  tone?: Tone;
  /** A second line. */
  detail?: string;
  /** Whether `text` is a hash or a key. */
  isCode?: boolean;
}

export type Fact = [label: string, value: Cell];

export interface Table {
  columns: string[];
  rows: Cell[][];
  /** Subsets of the rows, by which a reader can filter. */
  groups?: { label: string; rows: Cell[][] }[];
}

export interface Section {
  title: string;
  verdict?: Cell;
  texts?: string[];
  facts?: Fact[];
  table?: Table;
}

/**
 * Overrides for the query stored in a file. An omitted field keeps its stored value. If no type or role is stored
 * either, any type or role matches.
 */
export interface Asked {
  effectiveMs?: bigint;
  knownMs?: bigint;
  type?: Terms["types"][number];
  role?: Terms["roles"][number];
}

/** The fields are in the order in which a page shows them. */
export interface Description {
  /** The answer; for a file that is not verified, the result and its reason. */
  verdict: Cell;
  subject: string;
  /** The stored question, or the statement that the file has none. */
  question: string;
  /**
   * For a verified file, a sentence with its signers and its time. For any other file, advice to the
   * reader.
   */
  signed: string;
  /** Warnings that the reader must see before relying on the verdict. */
  notices: string[];
  /** The verifier's error message, in English; empty if there is none. */
  problem: string;
  /** The fields of `Asked` that can change the sections, with their default values. */
  asks: Asked;
  /** Whether `type` and `role` can change the sections too. */
  asksScope: boolean;
  sections: Section[];
  /** Sentences that state the limits of the proof. */
  limits: string[];
  fingerprints: Fact[];
}

const MAX_TEXT_LENGTH = 300;

/**
 * Replaces control characters, including bidirectional controls, so that text from a file cannot reorder or break the
 * surrounding text.
 */
export const sanitize = (text: string): string =>
  text.replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, "\ufffd");

/** Truncates and sanitizes untrusted text from a file. */
export const clip = (text: string): string =>
  sanitize(text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}…` : text);

export const withoutValidTone = (cell: Cell): Cell =>
  cell.tone === "valid" ? { ...cell, tone: "neutral" } : cell;

/** Builds a cell for a hash or a key. */
export const code = (text: string): Cell => ({ text, isCode: true });

export const cells = (...row: (Cell | string)[]): Cell[] =>
  row.map((it) => (typeof it === "string" ? { text: it } : it));

/** Builds a list of facts from label-value pairs, and omits the pairs without a value. */
export function facts(...pairs: [label: string, value: Cell | string | null | undefined][]): Fact[] {
  return pairs.flatMap(([label, value]): Fact[] => (value ? [[label, cells(value)[0] as Cell]] : []));
}

/** Joins the parts that are not empty. */
export const joined = (parts: (string | null | undefined | false)[], separator = " · "): string =>
  parts.filter(Boolean).join(separator);
