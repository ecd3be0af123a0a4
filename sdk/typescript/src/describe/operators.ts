/** Describes authorizations, benefits, arrangements and aliases in human-readable text. */
import type { Authorization, Authorizations, Standing, Transition, Withholding } from "../aeo.js";
import type { Aliases, ListedArrangement } from "../arrangement.js";
import type { Benefit, BenefitReason } from "../benefit.js";
import type { Proven } from "../bundle.js";
import type { Lost } from "../coverage.js";
import { holderOf } from "../details.js";
import type { Question } from "../question.js";
import { type Cell, cells, clip, code, facts, joined, type Section } from "./model.js";
import type { Words } from "./words.js";

export type Times = Omit<Question, "subject">;

/**
 * Returns an operator's display name: the legal name and identifiers, if the proof shows them, followed by the
 * authorization number and issuer.
 */
export function operatorName(
  words: Words,
  proven: Proven,
  authorization: Authorization,
  times: Times,
): string {
  const holder = holderOf(proven.holders, authorization);
  // The identifier is in the terms only if the issuer has published it on the ledger.
  const published = authorization.standing(times.effectiveMs, times.knownMs)?.terms.identifier;
  const identifiers = published ? [published] : (holder?.identifiers ?? []);
  return joined([
    holder?.name && clip(holder.name),
    ...identifiers.map((it) => words.identifier(it)),
    words.t("authorization", { number: authorization.number, member: words.member(authorization.member) }),
  ]);
}

export function status(words: Words, current: Standing | null): Cell {
  if (!current) return words.answer("noAuthorization", "ended", words.t("stood.unrecorded"));
  const { standing, sinceMs } = current;
  const tone = standing === "valid" ? "valid" : standing === "issuer-unproven" ? "suspended" : "ended";
  const detail =
    standing === "not-yet-valid" ? "" : words.t(`stood.${standing}`, { time: words.time(sinceMs) });
  return words.answer(`standing.${standing}`, tone, detail);
}

export function eligibility(words: Words, reason: BenefitReason, scope = ""): Cell {
  return reason === "due"
    ? words.answer("eligible", "valid", scope)
    : words.answer("ineligible", "ended", words.t(`reason.${reason}`));
}

/**
 * The reference prefix of a decision whose grounds the party has not published. The reason class of such a
 * decision is a placeholder.
 */
const NOT_PUBLISHED = "not-published";

const grounds = (words: Words, it: Withholding): string =>
  it.reference.startsWith(NOT_PUBLISHED)
    ? words.t("withholding.notPublished")
    : joined([words.t(`class.${it.reason}`), clip(it.reference)], ", ");

/** Names another authorization of an eligible operator that is suspended or revoked. */
export const lostText = (words: Words, lost: Lost): string =>
  words.t("butLost", {
    number: lost.number,
    scope: words.scope(lost),
    status: words.t(`standing.${lost.standing}`),
  });

export function withheldText(words: Words, decision: Withholding): string {
  return words.t("withheld", {
    party: words.member(decision.party),
    time: words.time(decision.effectiveMs),
    grounds: grounds(words, decision),
  });
}

export function withholdings(words: Words, listing: Authorizations, knownMs: bigint): Section[] {
  const recordedEntries = listing.withholdings?.filter((it) => it.recordedMs <= knownMs) ?? [];
  return [...new Set(recordedEntries.map((it) => it.operator))].map((operator) => {
    const rows = recordedEntries
      .filter((it) => it.operator === operator)
      .map((decision) =>
        cells(
          { text: words.t(`withholding.${decision.action}`), detail: words.member(decision.party) },
          words.time(decision.effectiveMs),
          grounds(words, decision),
          words.time(decision.recordedMs),
        ),
      );
    return {
      title: words.t("withholding.title"),
      texts: [words.t("withholding.scope")],
      table: {
        columns: [words.t("history"), words.t("effectiveFrom"), words.t("reason"), words.t("recorded")],
        rows,
      },
    };
  });
}

export function authorizations(
  words: Words,
  proven: Proven,
  listing: Authorizations,
  times: Times,
): Section[] {
  const { operator, member, number, found } = listing;
  if (found.length > 0) return found.map((it) => authorizationSection(words, proven, it, times));
  return [
    {
      title: words.t("noAuthorization"),
      verdict: words.answer("noAuthorization", "ended", words.t("neverAuthorized")),
      facts: facts(
        operator ? [words.t("tag"), code(operator)] : [words.t("operator"), words.t("anyOperator")],
        [words.t("issuer"), member ? words.member(member) : words.t("anyMember")],
        [words.t("number"), number],
      ),
    },
  ];
}

function authorizationSection(
  words: Words,
  proven: Proven,
  authorization: Authorization,
  times: Times,
): Section {
  const current = authorization.standing(times.effectiveMs, times.knownMs);
  const { terms } = current ?? (authorization.history[0] as Transition);
  const recordedEntries = authorization.history.filter((it) => it.recordedMs <= times.knownMs);
  const rows = recordedEntries.map((entry, index) => {
    const remark =
      remarkOf(recordedEntries, index) ?? (entry.effectiveMs > proven.timeMs ? "scheduled" : null);
    return cells(
      { text: words.t(`action.${entry.action}`), detail: remark ? words.t(remark) : "" },
      words.time(entry.effectiveMs),
      joined([entry.reason && words.t(`class.${entry.reason}`), entry.reference], ", "),
      words.time(entry.recordedMs),
    );
  });
  return {
    title: operatorName(words, proven, authorization, times),
    verdict: status(words, current),
    facts: facts(
      [words.t("validity"), words.period(current?.validFrom ?? authorization.validFrom, terms.validUntil)],
      [words.t("scope"), words.scope(terms)],
      [words.t("consent"), words.t(terms.consent ? "yes" : "no")],
    ),
    table: {
      columns: [words.t("history"), words.t("effectiveFrom"), words.t("reason"), words.t("recorded")],
      rows,
    },
  };
}

/**
 * Returns the remark to show beside the entry at `index`, if any.
 *
 * "overridden" means that an entry that was recorded later replaces this one. "repeats" means that this entry sets the
 * same values, with the same effective time, as an earlier entry.
 *
 * An issuer records such a copy to cancel a scheduled change. The copy is recorded after the scheduled change, and
 * takes effect no later than that change, so it overrides the change.
 */
function remarkOf(history: readonly Transition[], index: number): "overridden" | "repeats" | null {
  const entry = history[index] as Transition;
  // An amendment sets the terms, a certification sets both terms and status, and any other action sets the status.
  const setsSameAspect = (transition: Transition, other: Transition): boolean =>
    transition.action === "certify" || (transition.action === "amend") === (other.action === "amend");
  const repeats = (later: Transition, earlier: Transition): boolean =>
    later.effectiveMs === earlier.effectiveMs &&
    setsSameAspect(earlier, later) &&
    (later.action === "amend"
      ? JSON.stringify([later.validFrom, later.terms]) ===
        JSON.stringify([earlier.validFrom, earlier.terms])
      : later.status === earlier.status);
  const replaces = (it: Transition): boolean =>
    setsSameAspect(it, entry) && it.effectiveMs <= entry.effectiveMs && !repeats(it, entry);
  if (index > 0 && history.slice(index + 1).some(replaces)) return "overridden";
  return history.slice(0, index).some((it) => repeats(entry, it)) ? "repeats" : null;
}

export function benefit(words: Words, { mra, reason, complete, results }: Benefit): Section {
  const parties = new Set(results.filter((it) => it.reason === "due").map((it) => words.member(it.party)));
  const scope = words.t("eligibleAt", { members: words.list(parties) });
  const rows = results.map((result) =>
    cells(words.member(result.party), eligibility(words, result.reason, words.scope(result)), {
      text: result.number ?? "",
      detail: words.member(result.issuer),
    }),
  );
  return {
    title: words.t("benefits", { id: mra }),
    verdict:
      complete || reason === "due"
        ? eligibility(words, reason, scope)
        : words.answer("unproven", "suspended"),
    texts: [...(complete ? [] : [words.t("incomplete")]), words.t("inputs")],
    table: {
      columns: [words.t("list.party"), words.t("list.result"), words.t("list.authorization")],
      rows,
    },
  };
}

export function arrangement(words: Words, { id, found: mra }: ListedArrangement, knownMs: bigint): Section {
  const title = words.t("arrangement", { id });
  if (mra === null) return { title, texts: [words.t("noArrangement")] };
  const parties = mra.parties.map((party): [string, string] => {
    const accepted = mra.acceptances.find((it) => it.member === party && it.acceptedMs <= knownMs);
    const departure = mra.departures.find((it) => it.member === party && it.recordedMs <= knownMs);
    const state = accepted
      ? words.t(departure ? "leaves" : "accepted", {
          time: words.time(accepted.acceptedMs),
          left: departure ? words.time(departure.effectiveMs) : "",
        })
      : words.t("notAccepted");
    return [words.t("party", { member: words.member(party) }), state];
  });
  return {
    title,
    facts: facts(
      [words.t("validity"), words.period(mra.validFrom, mra.validUntil)],
      ...mra.activations.map(({ a, b, from }): [string, string] => [
        words.t("startsLater"),
        words.t("between", { a: words.member(a), b: words.member(b), day: words.day(from) }),
      ]),
      [words.t("scope"), words.scope(mra)],
      [words.t("holderConsent"), words.t(mra.needsConsent ? "required" : "notRequired")],
      ...parties,
      [words.t("legalText"), mra.text && code(mra.text)],
    ),
  };
}

export function aliases(words: Words, { tag, found: declarations }: Aliases, knownMs: bigint): Section[] {
  const rows = declarations.flatMap(({ member, operator, periods }) =>
    periods
      .filter((it) => it.fromMs <= knownMs)
      .map(({ mode, fromMs, untilMs }) =>
        cells(
          { text: words.member(member), detail: words.t(`mode.${mode}`) },
          code(operator),
          untilMs !== null && untilMs <= knownMs
            ? words.t("period", { from: words.time(fromMs), until: words.time(untilMs) })
            : words.t("since", { time: words.time(fromMs) }),
        ),
      ),
  );
  const table = { columns: [words.t("administration"), words.t("aliasOf"), words.t("validity")], rows };
  return rows.length > 0
    ? [{ title: words.t("aliases"), facts: facts([words.t("tag"), code(tag)]), table }]
    : [];
}
