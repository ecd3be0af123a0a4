/** Eligibility for benefits, arrangements and aliases in plain words. */
import type { Aliases, Benefit, BenefitReason, Eligibility, ListedArrangement } from "../src/index.js";
import { element, facts } from "./dom.js";
import { day, list, time, TYPES } from "./words.js";

const REASONS: Record<Exclude<BenefitReason, "due">, string> = {
  "unknown-mra": "the arrangement does not exist",
  "member-not-party": "this administration is not a party",
  "partner-not-party": "the issuer is not a party",
  "mra-not-accepted": "a party has not accepted the arrangement",
  "mra-not-yet-in-force": "the arrangement is not yet in force",
  "mra-ended": "the arrangement has ended",
  "type-not-recognized": "the arrangement does not recognize this AEO type",
  "role-not-recognized": "the arrangement does not cover these roles",
  "unknown-operator": "the identifier leads to no authorization",
  annulled: "the authorization is annulled",
  revoked: "the authorization is revoked",
  withdrawn: "the holder gave up the authorization",
  expired: "the authorization has expired",
  "not-yet-valid": "the authorization is not yet valid",
  "type-not-held": "the authorization is not of this AEO type",
  "role-not-held": "the authorization does not cover this role",
  "no-consent": "the holder has not consented to benefits abroad",
  suspended: "the authorization is suspended",
};

function scope({ types, roles }: Pick<Eligibility, "types" | "roles">): string {
  return `${list(types.map((type) => TYPES[type]))}, as ${list(roles)}`;
}

export function benefit({ mra, tag, reason, complete, results }: Benefit): HTMLElement {
  const parties = new Set(results.filter((it) => it.reason === "due").map((it) => it.party));
  const rows = results.map((it): [string, string] => {
    const result =
      it.reason === "due" ? `Eligible for ${scope(it)}` : `Not eligible: ${REASONS[it.reason]}`;
    return [`At ${it.party}`, `${result} (${it.number ? `${it.number} of` : "issuer:"} ${it.issuer})`];
  });
  return element(
    "article",
    element("h3", `Benefits under arrangement ${mra}`),
    reason === "due"
      ? element("p.standing.valid", `Eligible at ${list(parties)}, only for the types and roles below`)
      : element("p.standing.ended", `Not eligible: ${REASONS[reason]}`),
    facts(...rows, ["Operator", element("code", tag)]),
    ...(complete
      ? []
      : [
          element(
            "p",
            "This file omits an alias, an authorization or a party’s membership, so an eligible result may be missing.",
          ),
        ]),
  );
}

export function arrangement({ id, found }: ListedArrangement, knownMs: bigint): HTMLElement {
  const heading = element("h3", `Arrangement ${id}`);
  if (found === null)
    return element("article", heading, element("p", "No such arrangement was ever proposed."));
  const parties = found.parties.map((member): [string, string] => {
    const accepted = found.acceptances.find((it) => it.member === member && it.acceptedMs <= knownMs);
    const left = found.departures.find((it) => it.member === member && it.recordedMs <= knownMs);
    const leaves = left ? `, leaves from ${time(left.effectiveMs)}` : "";
    return [
      `Party ${member}`,
      accepted ? `accepted ${time(accepted.acceptedMs)}${leaves}` : "has not accepted",
    ];
  });
  const until = found.validUntil === null ? ", with no end date" : ` to ${day(found.validUntil)}`;
  return element(
    "article",
    heading,
    facts(
      ["Period", `from ${day(found.validFrom)}${until}`],
      ...found.activations.map(({ a, b, from }): [string, string] => [
        "Starts later",
        `between ${a} and ${b} from ${day(from)}`,
      ]),
      ["Scope", scope(found)],
      ["Holder’s consent", found.needsConsent ? "required" : "not required"],
      ...parties,
      ["SHA-256 of the legal text", found.text && element("code", found.text)],
    ),
  );
}

export function aliases({ tag, found }: Aliases, knownMs: bigint): HTMLElement {
  const rows = found.flatMap(({ member, operator, periods }) =>
    periods
      .filter((it) => it.fromMs <= knownMs)
      .map(({ mode, fromMs, untilMs }): [string, HTMLElement] => {
        const until = untilMs !== null && untilMs <= knownMs ? ` to ${time(untilMs)}` : "";
        return [
          `${member} (${mode})`,
          element("span", "means ", element("code", operator), ` from ${time(fromMs)}${until}`),
        ];
      }),
  );
  return element(
    "article",
    element("h3", rows.length > 0 ? "Aliases" : "No aliases"),
    facts(["Identifier", element("code", tag)], ...rows),
  );
}
