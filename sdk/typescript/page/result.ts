/** The answer: what is proven, by whom, as of when, and what is not; or why the file is refused. */
import {
  benefits,
  BrokenScan,
  NeedsSeals,
  type Proven,
  type ProvenList,
  Refused,
  toHex,
} from "../src/index.js";
import { aliases, arrangement, benefit } from "./benefit.js";
import { disclosed, listing, type Times, transaction } from "./claims.js";
import { element, facts } from "./dom.js";
import { checkedList } from "./list.js";
import { type Key, list, member, t, time } from "./words.js";

type Head = Omit<Proven, "claims" | "disclosed">;

export function refusal(error: Refused): HTMLElement {
  // In these two cases the proof may be genuine.
  const lacks = error instanceof NeedsSeals ? "needs-seals" : error instanceof BrokenScan && "scan";
  const cause = lacks || error.reason;
  const advice = cause === "malformed" || cause === "signatures" || cause === "unproven" ? "forged" : cause;
  return element(
    "section.verdict.refused",
    element("h2", t(lacks ? `refused.${lacks}` : "refused")),
    element("p.lead", `${t(lacks ? "notVerified" : "provesNothing")} ${t(`cause.${cause}`)}`),
    element("p", t(`advice.${advice}`)),
    details(error),
  );
}

/** The library's own message, which is in English. */
export function details(error: unknown): HTMLElement {
  const message = element("span", `${error instanceof Refused ? error.message : error}.`);
  message.lang = "en";
  return element("p.hint", `${t("details")} `, message);
}

export function listAnswer(proven: ProvenList): HTMLElement {
  return element(
    "section",
    ...verdict(proven, t("list.genuine"), false),
    checkedList(proven),
    limits(proven, ["list.limit.tie", "list.limit.reading", "list.limit.complete"]),
  );
}

export function answer(proven: Proven): HTMLElement {
  const { claims, timeMs } = proven;
  const present = { effectiveMs: timeMs, knownMs: timeMs };
  const said = element("div", ...say(proven, present));
  said.ariaLive = "polite";
  const asked = (times: Times): void => {
    const when = t("asked", { effective: time(times.effectiveMs), known: time(times.knownMs) });
    said.replaceChildren(element("p.asked", when), ...say(proven, times));
  };
  const hasHistory = claims.some(
    (it) =>
      it.kind === "listing" &&
      (it.authorizations?.found.length || (it.documents && it.records[0]?.entries)),
  );
  return element(
    "section",
    ...verdict(proven, t("genuine"), !hasArrangement(proven)),
    ...(hasHistory ? [question(Number(timeMs), asked)] : []),
    said,
    limits(proven, claims.some(({ kind }) => kind === "listing") ? ["limit.tag"] : []),
  );
}

/** @param isResult whether genuineness is the result, so that the verdict is green unless it needs a warning */
function verdict(head: Head, title: string, isResult: boolean): HTMLElement[] {
  const { epoch, signedBy, signersReplaced, removals, timeMs } = head;
  const notices = [...removals].map(([id, removal]) =>
    removal === "unproven"
      ? t("memberUnproven", { member: member(id) })
      : t("memberLeft", { member: member(id), time: time(removal) }),
  );
  if (signersReplaced) notices.unshift(t("signersReplaced", { time: time(signersReplaced.timeMs) }));
  const members = list(signedBy.map((it) => member(it.member)));
  return [
    element(
      isResult && notices.length === 0 ? "div.verdict.genuine" : "div.verdict",
      element("h2", title),
      element("p.lead", t("signedBy", { members, time: time(timeMs) })),
    ),
    ...(epoch > 0n ? [element("p", t("recovered", { epoch }))] : []),
    ...notices.map((it) => element("p.problem", it)),
  ];
}

function hasArrangement({ claims }: Proven): boolean {
  return claims.some((it) => it.kind === "listing" && it.arrangement);
}

function say(proven: Proven, times: Times): HTMLElement[] {
  const { claims, disclosed: fields, timeMs } = proven;
  if (claims.length === 0) return [element("p", t("onlyLedger"))];
  const said = claims.flatMap((it) => {
    if (it.kind === "transaction") return transaction(it);
    if (it.formerMember) return [];
    if (it.arrangement) return arrangement(it.arrangement, times.knownMs);
    return it.aliases ? aliases(it.aliases, times.knownMs) : listing(it, times, timeMs);
  });
  if (fields !== null) said.push(disclosed(fields));
  const decisions = benefits(proven, times).map(benefit);
  if (decisions.length === 0) return said;
  return [...decisions, element("section.inputs", element("p", t("inputs")), ...said)];
}

/** Asks how things stood at another time than that of the proof, `latest`. */
function question(latest: number, ask: (times: Times) => void): HTMLElement {
  // Minutes are enough to ask, but the proof's own minute stands for its exact time.
  const minute = latest - (latest % 60_000);
  const input = (): HTMLInputElement =>
    Object.assign(document.createElement("input"), {
      type: "datetime-local",
      valueAsNumber: minute,
      onchange: () =>
        ask({ effectiveMs: BigInt(ms(effective)), knownMs: BigInt(Math.min(ms(known), latest)) }),
    });
  const ms = ({ valueAsNumber }: HTMLInputElement): number =>
    Number.isNaN(valueAsNumber) || valueAsNumber === minute ? latest : valueAsNumber;
  const effective = input();
  const known = input();
  return element(
    "details",
    element("summary", t("otherTime")),
    element("label", t("effective"), effective),
    element("label", t("known"), known),
  );
}

function limits({ height, root, timeMs }: Head, more: Key[]): HTMLElement {
  const texts = [t("limit.later", { time: time(timeMs) }), t("limit.true"), ...more.map((it) => t(it))];
  return element(
    "section.limits",
    element("h3", t("limits")),
    element("ul", ...texts.map((it) => element("li", it))),
    facts([t("block"), `${height}`], [t("root"), element("code", toHex(root))]),
  );
}
