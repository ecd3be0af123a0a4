/** Describes a checked list in human-readable text. */
import type { ProvenList } from "../list.js";
import type { ProvenRow } from "../rows.js";
import {
  type Cell,
  cells,
  clip,
  type Description,
  facts,
  joined,
  type Section,
  type Tone,
} from "./model.js";
import { lostText, withheldText } from "./operators.js";
import type { Words } from "./words.js";

const TONES = { eligible: "valid", ineligible: "ended", unproven: "neutral" } as const;
const GROUPS = ["eligible", "ineligible", "unproven"] as const;

/**
 * Returns a row's group. A row can count as eligible even if nothing proves that its entry refers to the authorization
 * (`tie` is null). The node's own check counts rows in the same way. The reason "due" means that benefits apply.
 */
const groupOf = ({ proven, reason }: ProvenRow): (typeof GROUPS)[number] =>
  !proven ? "unproven" : reason === "due" ? "eligible" : "ineligible";

/** Returns the colour of a row's result. */
export const rowTone = (row: ProvenRow): Tone => TONES[groupOf(row)];

function explanation(words: Words, row: ProvenRow): string {
  const { reason, withheld, covers = [], suspendedOrRevoked = [] } = row;
  if (withheld) return withheldText(words, withheld);
  switch (reason) {
    case "due":
      return joined([
        ...covers.map((it) => words.scope(it)),
        ...suspendedOrRevoked.map((it) => lostText(words, it)),
      ]);
    case "not-identified":
    case "unproven":
    case "no-authorization":
    case "own-authorization":
    case "no-arrangement":
      return words.t(`list.reason.${reason}`);
    default:
      return words.t(`reason.${reason}`);
  }
}

/** A row's result in one line. */
export const rowAnswer = (words: Words, { withheld, ...row }: ProvenRow): string =>
  joined([words.answer(groupOf(row), "neutral").text, explanation(words, row)], " – ");

function tableRow(words: Words, row: ProvenRow, index: number): Cell[] {
  const { entry, authorization, holder, tie, identifiers } = row;
  const group = groupOf(row);
  const shownIdentifiers = identifiers.length > 0 ? identifiers : (holder?.identifiers ?? []);
  const detail = authorization && [
    words.member(authorization.issuer),
    words.t(`standing.${authorization.standing}`),
    ...shownIdentifiers.map((it) => words.identifier(it)),
  ];
  return cells(
    `${index + 1}. ${clip(entry)}`,
    { text: words.t(group), tone: rowTone(row), detail: explanation(words, row) },
    {
      text: joined([authorization?.number, holder?.name && clip(holder.name)]),
      detail: joined(detail ?? []),
    },
    tie ? words.t(`list.tie.${tie}`) : row.proven ? "–" : "",
  );
}

/** Describes the only row of a list as an answer about its operator. */
export function soleRow(
  words: Words,
  row: ProvenRow,
  { atProof, signersReplaced }: ProvenList,
): Pick<Description, "verdict" | "subject" | "notices" | "sections"> {
  const { authorization, holder, tie } = row;
  const group = groupOf(row);
  const entry = `“${clip(row.entry)}”`;
  const identifiers = row.identifiers.length > 0 ? row.identifiers : (holder?.identifiers ?? []);
  // A yes is not green if a notice below casts doubt on it.
  const isDoubtful = group === "eligible" && (!tie || atProof || signersReplaced);
  const subject = joined([
    holder?.name && clip(holder.name),
    ...identifiers.map((it) => words.identifier(it)),
    authorization &&
      words.t("authorization", {
        number: authorization.number,
        member: words.member(authorization.issuer),
      }),
  ]);
  return {
    verdict: words.answer(group, isDoubtful ? "neutral" : TONES[group], explanation(words, row)),
    subject,
    notices: [
      ...(atProof ? [words.t("atProof", { answer: rowAnswer(words, atProof) })] : []),
      ...(row.proven && !tie ? [words.t("untied", { identifier: entry })] : []),
    ],
    sections: [
      {
        title: words.t("operator"),
        facts: facts(
          [words.t("issuerStatus"), authorization && words.t(`standing.${authorization.standing}`)],
          [words.t("list.entry"), entry],
          [words.t("list.tie"), tie && words.t(`list.tie.${tie}`)],
        ),
      },
    ],
  };
}

/** Returns the totals, their explanatory notes, and the rows. */
export function checkedList(
  words: Words,
  list: ProvenList,
): { verdict: Cell; notices: string[]; section: Section } {
  const count = (test: (row: ProvenRow) => unknown): number => list.rows.filter(test).length;
  const totals = Object.fromEntries(
    GROUPS.map((group) => [group, words.count(count((it) => groupOf(it) === group))]),
  );
  const unlinkedCount = count((it) => it.proven && !it.tie);
  const noAuthorizationCount = count((it) => it.reason === "no-authorization");
  const rows = list.rows.map((it, index) => tableRow(words, it, index));
  const groups = GROUPS.map((group) => ({
    label: words.t(group),
    rows: rows.filter((_, index) => groupOf(list.rows[index] as ProvenRow) === group),
  }));
  const columns = (["entry", "result", "authorization", "tie"] as const).map((it) => words.t(`list.${it}`));
  return {
    verdict: { text: words.t("list.totals", totals), tone: "neutral" },
    notices: unlinkedCount > 0 ? [words.t("list.untied", { count: words.count(unlinkedCount) })] : [],
    section: {
      title: words.t("list.title"),
      texts:
        noAuthorizationCount > 0 || count((it) => !it.proven) > 0
          ? [words.t("list.reconcile", { absent: words.count(noAuthorizationCount) })]
          : [],
      table: { columns, rows, groups },
    },
  };
}
