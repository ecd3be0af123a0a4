/** Describes a checked list in human-readable text. */
import type { ProvenList } from "../list.js";
import type { ProvenRow } from "../rows.js";
import { type Cell, cells, clip, joined, type Section } from "./model.js";
import { withheldText } from "./operators.js";
import type { Words } from "./words.js";

const TONES = { eligible: "valid", ineligible: "ended", unproven: "neutral" } as const;
const GROUPS = ["eligible", "ineligible", "unproven"] as const;

/**
 * Returns a row's group. A row can count as eligible even if nothing proves that its entry refers to the authorization
 * (`tie` is null). The node's own check counts rows in the same way.
 */
const groupOf = ({ proven, reason }: ProvenRow): (typeof GROUPS)[number] =>
  !proven ? "unproven" : reason === "due" ? "eligible" : "ineligible";

function explanation(w: Words, { reason, withheld }: ProvenRow): string {
  if (withheld) return withheldText(w, withheld);
  switch (reason) {
    case "due":
      return "";
    case "not-identified":
    case "unproven":
    case "no-authorization":
    case "own-authorization":
    case "no-arrangement":
      return w.t(`list.reason.${reason}`);
    default:
      return w.t(`reason.${reason}`);
  }
}

/** A row's result in one line. */
export const rowAnswer = (w: Words, { withheld, ...row }: ProvenRow): string =>
  joined([w.t(groupOf(row)), explanation(w, row)], " – ");

function tableRow(w: Words, row: ProvenRow, index: number): Cell[] {
  const { entry, authorization, holder, tie, identifiers } = row;
  const group = groupOf(row);
  const shown = identifiers.length > 0 ? identifiers : (holder?.identifiers ?? []);
  const detail = authorization && [
    w.member(authorization.issuer),
    w.t(`standing.${authorization.standing}`),
    ...shown.map((it) => w.identifier(it)),
  ];
  return cells(
    `${index + 1}. ${clip(entry)}`,
    { text: w.t(group), tone: TONES[group], detail: explanation(w, row) },
    {
      text: joined([authorization?.number, holder?.name && clip(holder.name)]),
      detail: joined(detail ?? []),
    },
    tie ? w.t(`list.tie.${tie}`) : row.proven ? "–" : "",
  );
}

/** Returns the totals, their explanatory notes, and the rows. */
export function checkedList(
  w: Words,
  list: ProvenList,
): { verdict: Cell; notices: string[]; section: Section } {
  const count = (test: (row: ProvenRow) => unknown): number => list.rows.filter(test).length;
  const totals = Object.fromEntries(
    GROUPS.map((group) => [group, w.count(count((it) => groupOf(it) === group))]),
  );
  const unlinkedCount = count((it) => it.proven && !it.tie);
  const noAuthorizationCount = count((it) => it.reason === "no-authorization");
  const rows = list.rows.map((it, index) => tableRow(w, it, index));
  const groups = GROUPS.map((group) => ({
    label: w.t(group),
    rows: rows.filter((_, index) => groupOf(list.rows[index] as ProvenRow) === group),
  }));
  const columns = (["entry", "result", "authorization", "tie"] as const).map((it) => w.t(`list.${it}`));
  return {
    verdict: { text: w.t("list.totals", totals), tone: "neutral" },
    notices: unlinkedCount > 0 ? [w.t("list.untied", { count: w.count(unlinkedCount) })] : [],
    section: {
      title: w.t("list.title"),
      texts:
        noAuthorizationCount > 0 || count((it) => !it.proven) > 0
          ? [w.t("list.reconcile", { absent: w.count(noAuthorizationCount) })]
          : [],
      table: { columns, rows, groups },
    },
  };
}
