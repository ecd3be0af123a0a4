/** Times, lists and refusals in plain words. */
import type { Action, Reason, Standing } from "../src/index.js";

const DAY_MS = 86_400_000;
const TIME = new Intl.DateTimeFormat("en-GB", { dateStyle: "long", timeStyle: "short", timeZone: "UTC" });
const DAY = new Intl.DateTimeFormat("en-GB", { dateStyle: "long", timeZone: "UTC" });
const LIST = new Intl.ListFormat("en-GB");

/** Dates end in the year 275760; ledgers may say anything. */
function format(formatter: Intl.DateTimeFormat, ms: number): string {
  // The day stays with its month.
  return Math.abs(ms) <= 8.64e15 ? formatter.format(ms).replace(" ", "\u00a0") : "a date out of range";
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
  if (stood === null) return "Not recorded yet";
  const { standing, sinceMs } = stood;
  if (standing === "not-yet-valid") return "Not yet valid";
  if (standing === "issuer-left") return `Not in force: the issuer left the network on ${time(sinceMs)}`;
  if (standing === "issuer-unproven") return "Not proven: the issuer may have left the network";
  if (standing === "annulled") return "Annulled: void from the beginning";
  return `${standing.charAt(0).toUpperCase()}${standing.slice(1)} since ${time(sinceMs)}`;
}

/** What an authorization of each type is for. */
export const TYPES = { AEOC: "customs simplifications", AEOS: "security and safety" };

/** What happened to an authorization. */
export const ACTIONS: Record<Action, string> = {
  certify: "Issued",
  amend: "Amended",
  suspend: "Suspended",
  reinstate: "Reinstated",
  revoke: "Revoked",
  withdraw: "Withdrawn",
  annul: "Annulled",
};

/** What each reason means to somebody who has nothing but the file, and what to do. */
export const REFUSALS: Record<Reason | "needs-seals", [meaning: string, advice: string]> = {
  damaged: [
    "It is not a proof file, or it was modified or truncated in transfer.",
    "Request the file again, as an attachment or on a storage device, not copied as text.",
  ],
  malformed: [
    "It does not follow the proof format.",
    "Do not rely on this file. Request the proof from a member administration.",
  ],
  trust: ["The trust file cannot be used.", "Choose another trust file."],
  "other-network": [
    "It belongs to a different network than your trust file.",
    "If you trust that other network too, choose its trust file.",
  ],
  signatures: [
    "The administrations you trust did not sign it, or too few of them did.",
    "Do not rely on this file. Request the proof from a member administration.",
  ],
  "needs-seals": [
    "It is a short proof, and your trust file does not know its signers.",
    "Obtain the current trust file from an administration, or request the whole proof.",
  ],
  outdated: ["It is older than your trust file, or contradicts the trust file.", "Request a new proof."],
  unproven: [
    "Its claims do not match what the administrations signed.",
    "Do not rely on this file. Request the proof from a member administration.",
  ],
};
