/** Times, lists and refusals in plain words. */
import type { Action, Reason, Standing } from "../src/index.js";

const DAY_MS = 86_400_000;
const TIME = new Intl.DateTimeFormat("en-GB", { dateStyle: "long", timeStyle: "short", timeZone: "UTC" });
const DAY = new Intl.DateTimeFormat("en-GB", { dateStyle: "long", timeZone: "UTC" });
const LIST = new Intl.ListFormat("en-GB");

/** Dates end in the year 275760; ledgers may say anything. */
function format(formatter: Intl.DateTimeFormat, ms: number): string {
  // The day stays with its month.
  return Math.abs(ms) <= 8.64e15
    ? formatter.format(ms).replace(" ", "\u00a0")
    : "a time beyond all calendars";
}

export function time(ms: bigint): string {
  return `${format(TIME, Number(ms))} UTC`;
}

export function day(days: number): string {
  return format(DAY, days * DAY_MS);
}

export function list(items: Iterable<string>): string {
  return LIST.format(items);
}

export function standing(stood: Standing | null): string {
  if (stood === null) return "Nothing was recorded yet";
  const { standing, sinceMs } = stood;
  if (standing === "not-yet-valid") return "Not yet valid";
  if (standing === "annulled") return "Annulled: void from the beginning";
  return `${standing.charAt(0).toUpperCase()}${standing.slice(1)} since ${time(sinceMs)}`;
}

/** What an authorization of each type is for. */
export const TYPES = { AEOC: "customs simplifications", AEOS: "security and safety" };

/** What happened to an authorization. */
export const ACTIONS: Record<Action, string> = {
  certify: "Granted",
  amend: "New terms",
  suspend: "Suspended",
  reinstate: "Reinstated",
  revoke: "Revoked",
  withdraw: "Withdrawn",
  annul: "Annulled",
};

/** What each reason means to somebody who has nothing but the file, and what to do. */
export const REFUSALS: Record<Reason, [meaning: string, advice: string]> = {
  damaged: [
    "It is no proof file, or it was changed or cut off on its way.",
    "Ask for the file again, and have it sent as an attachment or on a medium, not copied as text.",
  ],
  malformed: [
    "It is not written the way proofs are.",
    "Do not rely on it. Ask an administration of the network for the proof.",
  ],
  trust: ["What you trust cannot be used.", "Choose another trust file."],
  "other-network": [
    "It is about another network than the one you trust.",
    "If you trust that other network too, choose its trust file.",
  ],
  signatures: [
    "The administrations you trust did not sign it, or too few of them did.",
    "Do not rely on it. Ask an administration of the network for the proof.",
  ],
  outdated: ["It is older than what your trust file knows, or contradicts it.", "Ask for a new proof."],
  unproven: [
    "What it claims is not what the administrations signed.",
    "Do not rely on it. Ask an administration of the network for the proof.",
  ],
};
