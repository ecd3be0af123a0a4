/** Eligibility for benefits, arrangements and aliases in plain words. */
import type { Aliases, Benefit, ListedArrangement } from "../src/index.js";
import { element, facts } from "./dom.js";
import { day, list, member, period, scope, t, time } from "./words.js";

export function benefit({ mra, tag, reason, complete, results }: Benefit): HTMLElement {
  const parties = new Set(results.filter((it) => it.reason === "due").map((it) => member(it.party)));
  const rows = results.map((it): [string, string] => {
    const result =
      it.reason === "due"
        ? t("eligibleFor", { scope: scope(it) })
        : t("notEligible", { reason: t(`reason.${it.reason}`) });
    const source = t(it.number ? "authorization" : "ofIssuer", {
      number: it.number ?? "",
      member: member(it.issuer),
    });
    return [t("at", { member: member(it.party) }), `${result} (${source})`];
  });
  return element(
    "article",
    element("h3", t("benefits", { id: mra })),
    reason === "due"
      ? element("p.standing.valid", t("eligibleAt", { members: list(parties) }))
      : element("p.standing.ended", t("notEligible", { reason: t(`reason.${reason}`) })),
    facts(...rows, [t("tag"), element("code", tag)]),
    ...(complete ? [] : [element("p", t("incomplete"))]),
  );
}

export function arrangement({ id, found }: ListedArrangement, knownMs: bigint): HTMLElement {
  const heading = element("h3", t("arrangement", { id }));
  if (found === null) return element("article", heading, element("p", t("noArrangement")));
  const parties = found.parties.map((party): [string, string] => {
    const accepted = found.acceptances.find((it) => it.member === party && it.acceptedMs <= knownMs);
    const left = found.departures.find((it) => it.member === party && it.recordedMs <= knownMs);
    const state = accepted
      ? t(left ? "leaves" : "accepted", {
          time: time(accepted.acceptedMs),
          left: left ? time(left.effectiveMs) : "",
        })
      : t("notAccepted");
    return [t("party", { member: member(party) }), state];
  });
  return element(
    "article",
    heading,
    facts(
      [t("validity"), period(found.validFrom, found.validUntil)],
      ...found.activations.map(({ a, b, from }): [string, string] => [
        t("startsLater"),
        t("between", { a: member(a), b: member(b), day: day(from) }),
      ]),
      [t("scope"), scope(found)],
      [t("holderConsent"), t(found.needsConsent ? "required" : "notRequired")],
      ...parties,
      [t("legalText"), found.text && element("code", found.text)],
    ),
  );
}

export function aliases({ tag, found }: Aliases, knownMs: bigint): HTMLElement {
  const rows = found.flatMap((alias) =>
    alias.periods
      .filter((it) => it.fromMs <= knownMs)
      .map(({ mode, fromMs, untilMs }): [string, HTMLElement] => {
        const when =
          untilMs !== null && untilMs <= knownMs
            ? t("period", { from: time(fromMs), until: time(untilMs) })
            : t("since", { time: time(fromMs) });
        return [
          `${member(alias.member)}, ${t(`mode.${mode}`)}`,
          element("span", `${t("aliasOf")} `, element("code", alias.operator), `, ${when}`),
        ];
      }),
  );
  return element(
    "article",
    element("h3", t(rows.length > 0 ? "aliases" : "noAliases")),
    facts([t("tag"), element("code", tag)], ...rows),
  );
}
