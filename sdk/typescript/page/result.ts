/** The answer: what is proven, by whom, as of when, and what is not; or why the file is refused. */
import { benefits, NeedsSeals, type Proven, type Refused, toHex } from "../src/index.js";
import { aliases, arrangement, benefit } from "./benefit.js";
import { disclosed, listing, type Times, transaction } from "./claims.js";
import { element, facts } from "./dom.js";
import { list, REFUSALS, time } from "./words.js";

export function refusal(error: Refused): HTMLElement {
  const reason = error instanceof NeedsSeals ? "needs-seals" : error.reason;
  const [meaning, advice] = REFUSALS[reason];
  return element(
    "section.verdict.refused",
    element("h2", reason === "needs-seals" ? "Current trust file needed" : "Refused"),
    element(
      "p.lead",
      `This file ${reason === "needs-seals" ? "is not verified" : "proves nothing"}. ${meaning}`,
    ),
    element("p", advice),
    element("p.hint", `Details: ${error.message}.`),
  );
}

export function answer(proven: Proven): HTMLElement {
  const { claims, epoch, signedBy, timeMs } = proven;
  const present = { effectiveMs: timeMs, knownMs: timeMs };
  const said = element("div", ...say(proven, present));
  said.ariaLive = "polite";
  const asked = (times: Times): void => {
    const when = `Status on ${time(times.effectiveMs)}, according to data recorded by ${time(times.knownMs)}:`;
    said.replaceChildren(element("p.asked", when), ...say(proven, times));
  };
  const hasHistory = claims.some(
    (it) =>
      it.kind === "listing" &&
      (it.authorizations?.found.length || (it.documents && it.records[0]?.entries)),
  );
  return element(
    "section",
    element(
      hasArrangement(proven) || notices(proven).length > 0 ? "div.verdict" : "div.verdict.genuine",
      element("h2", "Genuine"),
      element(
        "p.lead",
        `${list(signedBy.map(({ member }) => member))} signed the ledger's content as of ${time(timeMs)}:`,
      ),
    ),
    ...(epoch > 0n ? [recovered(epoch)] : []),
    ...notices(proven).map((it) => element("p.problem", it)),
    ...(hasHistory ? [question(Number(timeMs), asked)] : []),
    said,
    limits(proven),
  );
}

function notices({ signersReplaced, removals }: Proven): string[] {
  const members = [...removals].map(([member, removal]) =>
    removal === "unproven"
      ? `This file does not show that ${member} is still a member of the network. Request a new proof.`
      : `${member} left the network on ${time(removal)}.`,
  );
  if (signersReplaced === null) return members;
  const replaced = `The signers of this proof were replaced on ${time(signersReplaced.timeMs)}.`;
  return [
    `${replaced} Retired keys could backdate a proof. For current data, request a new proof.`,
    ...members,
  ];
}

function recovered(epoch: bigint): HTMLElement {
  return element(
    "p",
    `Epoch ${epoch}: the administrations recovered this network after a loss of nodes. `,
    "Transactions acknowledged just before a recovery may be missing.",
  );
}

function hasArrangement({ claims }: Proven): boolean {
  return claims.some((it) => it.kind === "listing" && it.arrangement);
}

function say(proven: Proven, times: Times): HTMLElement[] {
  const { claims, disclosed: fields, timeMs } = proven;
  if (claims.length === 0) return [element("p", "This file proves only that this ledger exists.")];
  const said = claims.flatMap((it) => {
    if (it.kind === "transaction") return transaction(it);
    if (it.formerMember) return [];
    if (it.arrangement) return arrangement(it.arrangement, times.knownMs);
    return it.aliases ? aliases(it.aliases, times.knownMs) : listing(it, times, timeMs);
  });
  if (fields !== null) said.push(disclosed(fields));
  const decisions = benefits(proven, times).map(benefit);
  if (decisions.length === 0) return said;
  const note = element(
    "p",
    "The result follows from these records. A valid authorization alone gives no benefit.",
  );
  return [...decisions, element("section.inputs", note, ...said)];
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
    element("summary", "Show the status at another time"),
    element("label", "Status on (UTC)", effective),
    element("label", "according to data recorded by (UTC)", known),
  );
}

function limits(proven: Proven): HTMLElement {
  const { claims, height, root, timeMs } = proven;
  const tags = element(
    "li",
    "Which company a tag identifies. The administrations can determine this from the company’s identifier.",
  );
  return element(
    "section.limits",
    element("h3", "What this does not prove"),
    element(
      "ul",
      element("li", `Anything recorded after ${time(timeMs)}. For current data, request a new proof.`),
      element("li", "That a record is true. It proves only that the named administration recorded it."),
      ...(claims.some(({ kind }) => kind === "listing") ? [tags] : []),
    ),
    facts(["Block", `${height}`], ["Log root hash", element("code", toHex(root))]),
  );
}
