/** The status of an agreement and of its parties, as `precinto_protocol::agreements::granted` determines it. */
import { api, ok, type Schemas } from "../api/client";
import { DAY_MS, isoDay } from "../text";
import type { Tone } from "../ui/marks";

export type Agreement = Schemas["AgreementAnswer"];
export type Party = Agreement["parties"][number];

export const AGREEMENTS = {
  queryKey: ["agreements", "all"],
  queryFn: async (): Promise<Agreement[]> => (await ok(api.GET("/v1/agreements"))).agreements,
};

/**
 * The time for which the first approval of an agreement stays valid. With four-eyes approval, one supervisor initials
 * (pre-approves) an agreement, and a second supervisor must sign the agreement within this time.
 */
export const INITIALS_MS = 7 * DAY_MS;

export type PartyState = "unsigned" | "initialled" | "signed" | "suspended" | "left";

export function partyState(party: Party): PartyState {
  if (party.left_ms) return "left";
  if (party.suspended_ms) return "suspended";
  if (party.signed_ms) return "signed";
  return party.initialled_ms && Date.now() < party.initialled_ms + INITIALS_MS ? "initialled" : "unsigned";
}

/**
 * The states, by priority. If pairs of parties are in different states, the agreement has the state that comes first
 * here.
 */
export const STATES = ["in-force", "suspended", "not-yet-valid", "unsigned", "replaced", "left", "expired"] as const;
export type State = (typeof STATES)[number];

export const TONES: Record<State | PartyState, Tone> = {
  "in-force": "valid",
  signed: "valid",
  suspended: "suspended",
  "not-yet-valid": "neutral",
  unsigned: "neutral",
  initialled: "neutral",
  replaced: "ended",
  left: "ended",
  expired: "ended",
};

export const pairsOf = <T>(items: T[]): [T, T][] =>
  items.flatMap((one, index) => items.slice(index + 1).map((other): [T, T] => [one, other]));

export const partyOf = (agreement: Agreement, member: string): Party | undefined =>
  agreement.parties.find((it) => it.member === member);

const isExpired = ({ terms }: Agreement): boolean => Boolean(terms.valid_until && terms.valid_until < isoDay());

/** Whether an agreement has ever taken effect between two members. */
function hasBegun(agreement: Agreement, pair: Party[]): boolean {
  const parties = pair.map((it) => partyOf(agreement, it.member));
  const firstDay = agreement.terms.valid_from;
  const beganMs = Math.max(Date.parse(firstDay), ...parties.map((it) => it?.signed_ms ?? Infinity));
  return firstDay <= isoDay() && parties.every((it) => beganMs < (it?.left_ms ?? Infinity));
}

function stateBetween(agreement: Agreement, pair: Party[], agreements: Agreement[]): State {
  if (agreements.some((it) => it.terms.replaces === agreement.id && hasBegun(it, pair))) return "replaced";
  if (pair.some((it) => it.left_ms)) return "left";
  if (isExpired(agreement)) return "expired";
  if (pair.some((it) => !it.signed_ms)) return "unsigned";
  if (isoDay() < agreement.terms.valid_from) return "not-yet-valid";
  return pair.some((it) => it.suspended_ms) ? "suspended" : "in-force";
}

/**
 * Returns the agreement's state from a member's point of view, and the parties in that state. For a member that is not
 * a party, all pairs of parties are considered.
 */
export function stateOf(
  agreement: Agreement,
  agreements: Agreement[],
  member: string,
): { state: State; parties: Party[] } {
  const ownParty = partyOf(agreement, member);
  const pairs = pairsOf(agreement.parties)
    .filter((pair) => !ownParty || pair.includes(ownParty))
    .map((pair) => ({ pair, state: stateBetween(agreement, pair, agreements) }));
  const state = STATES.find((state) => pairs.some((it) => it.state === state)) ?? "unsigned";
  const parties = agreement.parties.filter((party) =>
    pairs.some((it) => it.state === state && it.pair.includes(party)),
  );
  return { state, parties };
}

export type Step = "initial" | "sign" | "suspend" | "resume" | "leave";

/** The steps that a member's supervisor can take next. */
export function stepsOf(agreement: Agreement, member: string): Step[] {
  const ownParty = partyOf(agreement, member);
  if (!ownParty || isExpired(agreement)) return [];
  const steps: Record<PartyState, Step[]> = {
    unsigned: [agreement.terms.two_persons ? "initial" : "sign"],
    initialled: ["sign"],
    signed: ["suspend", "leave"],
    suspended: ["resume", "leave"],
    left: [],
  };
  return steps[partyState(ownParty)];
}
