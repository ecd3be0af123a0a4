/** Describes authorizations, benefits, arrangements and aliases in human-readable text. */
import type { Authorization, Authorizations, Standing, Transition, Withholding } from "../aeo.js";
import type { Aliases, ListedArrangement } from "../arrangement.js";
import type { Benefit, BenefitReason } from "../benefit.js";
import type { Proven } from "../bundle.js";
import { holderOf } from "../details.js";
import type { Question } from "../question.js";
import { type Cell, cells, clip, code, facts, joined, type Section } from "./model.js";
import type { Words } from "./words.js";

export type Times = Omit<Question, "subject">;

/**
 * Returns an operator's display name: the legal name and identifiers, if the proof shows them, followed by the
 * authorization number and issuer.
 */
export function operatorName(w: Words, proven: Proven, authorization: Authorization, times: Times): string {
  const holder = holderOf(proven.holders, authorization);
  const published = authorization.standing(times.effectiveMs, times.knownMs)?.terms.identifier;
  const identifiers = published ? [published] : (holder?.identifiers ?? []);
  return joined([
    holder?.name && clip(holder.name),
    ...identifiers.map((it) => w.identifier(it)),
    w.t("authorization", { number: authorization.number, member: w.member(authorization.member) }),
  ]);
}

export function status(w: Words, current: Standing | null): Cell {
  if (!current) return w.answer("noAuthorization", "ended", w.t("stood.unrecorded"));
  const { standing, sinceMs } = current;
  const tone = standing === "valid" ? "valid" : standing === "issuer-unproven" ? "suspended" : "ended";
  const detail = standing === "not-yet-valid" ? "" : w.t(`stood.${standing}`, { time: w.time(sinceMs) });
  return w.answer(`standing.${standing}`, tone, detail);
}

export function eligibility(w: Words, reason: BenefitReason, scope = ""): Cell {
  return reason === "due"
    ? w.answer("eligible", "valid", scope)
    : w.answer("ineligible", "ended", w.t(`reason.${reason}`));
}

/**
 * The reference prefix of a decision whose grounds the party has not published. The reason class of such a
 * decision is a placeholder.
 */
const NOT_PUBLISHED = "not-published";

const grounds = (w: Words, it: Withholding): string =>
  it.reference.startsWith(NOT_PUBLISHED)
    ? w.t("withholding.notPublished")
    : joined([w.t(`class.${it.reason}`), clip(it.reference)], ", ");

export function withheldText(w: Words, decision: Withholding): string {
  return w.t("withheld", {
    party: w.member(decision.party),
    time: w.time(decision.effectiveMs),
    grounds: grounds(w, decision),
  });
}

export function withholdings(w: Words, listed: Authorizations, knownMs: bigint): Section[] {
  const recordedEntries = listed.withholdings?.filter((it) => it.recordedMs <= knownMs) ?? [];
  return [...new Set(recordedEntries.map((it) => it.operator))].map((operator) => {
    const rows = recordedEntries
      .filter((it) => it.operator === operator)
      .map((decision) =>
        cells(
          { text: w.t(`withholding.${decision.action}`), detail: w.member(decision.party) },
          w.time(decision.effectiveMs),
          grounds(w, decision),
          w.time(decision.recordedMs),
        ),
      );
    return {
      title: w.t("withholding.title"),
      texts: [w.t("withholding.scope")],
      table: { columns: [w.t("history"), w.t("effectiveFrom"), w.t("reason"), w.t("recorded")], rows },
    };
  });
}

export function authorizations(w: Words, proven: Proven, listed: Authorizations, times: Times): Section[] {
  const { operator, member, number, found } = listed;
  if (found.length > 0) return found.map((it) => authorizationSection(w, proven, it, times));
  return [
    {
      title: w.t("noAuthorization"),
      verdict: w.answer("noAuthorization", "ended", w.t("neverAuthorized")),
      facts: facts(
        operator ? [w.t("tag"), code(operator)] : [w.t("operator"), w.t("anyOperator")],
        [w.t("issuer"), member ? w.member(member) : w.t("anyMember")],
        [w.t("number"), number],
      ),
    },
  ];
}

function authorizationSection(
  w: Words,
  proven: Proven,
  authorization: Authorization,
  times: Times,
): Section {
  const current = authorization.standing(times.effectiveMs, times.knownMs);
  const { terms } = current ?? (authorization.history[0] as Transition);
  const recordedEntries = authorization.history.filter((it) => it.recordedMs <= times.knownMs);
  const rows = recordedEntries.map((entry, index) => {
    const mark = markOf(recordedEntries, index) ?? (entry.effectiveMs > proven.timeMs ? "scheduled" : null);
    return cells(
      { text: w.t(`action.${entry.action}`), detail: mark ? w.t(mark) : "" },
      w.time(entry.effectiveMs),
      joined([entry.reason && w.t(`class.${entry.reason}`), entry.reference], ", "),
      w.time(entry.recordedMs),
    );
  });
  return {
    title: operatorName(w, proven, authorization, times),
    verdict: status(w, current),
    facts: facts(
      [w.t("validity"), w.period(current?.validFrom ?? authorization.validFrom, terms.validUntil)],
      [w.t("scope"), w.scope(terms)],
      [w.t("consent"), w.t(terms.consent ? "yes" : "no")],
    ),
    table: { columns: [w.t("history"), w.t("effectiveFrom"), w.t("reason"), w.t("recorded")], rows },
  };
}

/**
 * Returns "overridden" if a later entry of the history replaces this one, and "repeats" if this entry only
 * repeats an earlier one to cancel a scheduled change.
 */
function markOf(history: readonly Transition[], index: number): "overridden" | "repeats" | null {
  const entry = history[index] as Transition;
  const setsTermsOrStatus = (it: Transition, terms: boolean): boolean =>
    it.action === "certify" || (it.action === "amend") === terms;
  const repeats = (later: Transition, earlier: Transition): boolean =>
    later.effectiveMs === earlier.effectiveMs &&
    setsTermsOrStatus(earlier, later.action === "amend") &&
    (later.action === "amend"
      ? JSON.stringify([later.validFrom, later.terms]) ===
        JSON.stringify([earlier.validFrom, earlier.terms])
      : later.status === earlier.status);
  const replaces = (it: Transition): boolean =>
    setsTermsOrStatus(it, entry.action === "amend") &&
    it.effectiveMs <= entry.effectiveMs &&
    !repeats(it, entry);
  if (index > 0 && history.slice(index + 1).some(replaces)) return "overridden";
  return history.slice(0, index).some((it) => repeats(entry, it)) ? "repeats" : null;
}

export function benefit(w: Words, { mra, reason, complete, results }: Benefit): Section {
  const parties = new Set(results.filter((it) => it.reason === "due").map((it) => w.member(it.party)));
  const scope = w.t("eligibleAt", { members: w.list(parties) });
  const rows = results.map((result) =>
    cells(w.member(result.party), eligibility(w, result.reason, w.scope(result)), {
      text: result.number ?? "",
      detail: w.member(result.issuer),
    }),
  );
  return {
    title: w.t("benefits", { id: mra }),
    verdict:
      complete || reason === "due" ? eligibility(w, reason, scope) : w.answer("unproven", "suspended"),
    texts: [...(complete ? [] : [w.t("incomplete")]), w.t("inputs")],
    table: { columns: [w.t("list.party"), w.t("list.result"), w.t("list.authorization")], rows },
  };
}

export function arrangement(w: Words, { id, found }: ListedArrangement, knownMs: bigint): Section {
  const title = w.t("arrangement", { id });
  if (found === null) return { title, texts: [w.t("noArrangement")] };
  const parties = found.parties.map((party): [string, string] => {
    const accepted = found.acceptances.find((it) => it.member === party && it.acceptedMs <= knownMs);
    const departure = found.departures.find((it) => it.member === party && it.recordedMs <= knownMs);
    const state = accepted
      ? w.t(departure ? "leaves" : "accepted", {
          time: w.time(accepted.acceptedMs),
          left: departure ? w.time(departure.effectiveMs) : "",
        })
      : w.t("notAccepted");
    return [w.t("party", { member: w.member(party) }), state];
  });
  return {
    title,
    facts: facts(
      [w.t("validity"), w.period(found.validFrom, found.validUntil)],
      ...found.activations.map(({ a, b, from }): [string, string] => [
        w.t("startsLater"),
        w.t("between", { a: w.member(a), b: w.member(b), day: w.day(from) }),
      ]),
      [w.t("scope"), w.scope(found)],
      [w.t("holderConsent"), w.t(found.needsConsent ? "required" : "notRequired")],
      ...parties,
      [w.t("legalText"), found.text && code(found.text)],
    ),
  };
}

export function aliases(w: Words, { tag, found }: Aliases, knownMs: bigint): Section[] {
  const rows = found.flatMap(({ member, operator, periods }) =>
    periods
      .filter((it) => it.fromMs <= knownMs)
      .map(({ mode, fromMs, untilMs }) =>
        cells(
          { text: w.member(member), detail: w.t(`mode.${mode}`) },
          code(operator),
          untilMs !== null && untilMs <= knownMs
            ? w.t("period", { from: w.time(fromMs), until: w.time(untilMs) })
            : w.t("since", { time: w.time(fromMs) }),
        ),
      ),
  );
  const table = { columns: [w.t("administration"), w.t("aliasOf"), w.t("validity")], rows };
  return rows.length > 0 ? [{ title: w.t("aliases"), facts: facts([w.t("tag"), code(tag)]), table }] : [];
}
