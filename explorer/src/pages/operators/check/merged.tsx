/** The rows of the results table. Each stands for all entries that have the same result. */
import { type ReactElement, useState } from "react";
import { useSession } from "../../../api/session";
import type { Lookout } from "../../../shared/lookouts";
import { useText } from "../../../text";
import { Button } from "../../../ui/fields";
import css from "./check.module.css";
import type { Row } from "./checking";
import { shortened, Values, valuesOf } from "./parts";

export type Merged = [Row, ...Row[]];

/** The number of lines or spellings that a cell shows without a click. */
const MAX_SHOWN = 3;

function groupBy(rows: Row[], keyOf: (row: Row) => unknown): Merged[] {
  const groups = new Map<string, Merged>();
  for (const row of rows) {
    const key = JSON.stringify(keyOf(row));
    const group = groups.get(key);
    if (group) group.push(row);
    else groups.set(key, [row]);
  }
  return [...groups.values()];
}

/**
 * Merges the entries that have the same authorization, match, verdict and reason. Entries without an authorization
 * merge only if their values are equal.
 */
export const merge = (rows: Row[], evidenceOf: (row: Row) => string): Merged[] =>
  groupBy(rows, (row) => {
    const { authorization, parts, match, outcome, reason, withheld } = row;
    const subject = authorization ? [authorization.member, authorization.number, evidenceOf(row)] : parts;
    return [subject, match, outcome, reason, withheld, row.covers, row.suspended_or_revoked];
  });

/** Returns the entry with the most findings. The counts can differ if the entries use different identifiers. */
export const withMostFindings = (rows: Merged): Row =>
  rows.reduce((most, it) => ((it.findings ?? -1) > (most.findings ?? -1) ? it : most));

/** Returns each lookout of the entries once. */
export const lookoutsOf = (rows: Merged): Lookout[] => [
  ...new Map(rows.flatMap((row) => row.lookouts ?? []).map((it) => [it.id, it])).values(),
];

/** The different spellings of the entries. Each decision of an officer is shown, with a button that undoes it. */
export function Spellings({ rows, onUndo }: { rows: Merged; onUndo: (row: Row) => void }): ReactElement {
  const t = useText("listCheck");
  const mayForget = useSession().hasAnyRole("officer");
  const [first] = rows;
  const isDecided = Boolean(first.acceptedParts ?? first.isRejected ?? (mayForget && first.confirmed));
  const spellings = groupBy(rows, (it) => (isDecided ? it.group : it.parts));
  const shown = isDecided ? spellings : spellings.slice(0, MAX_SHOWN);
  return (
    <>
      {shown.map(([row]) => (
        <div key={row.position} className={css.entry}>
          <Values row={row} />
          {isDecided && (
            <small>
              {row.acceptedParts && t("checkedAs", { entry: valuesOf(row.acceptedParts).join(" ") })}{" "}
              <Button kind="link" onClick={() => onUndo(row)}>
                {t(row.confirmed ? "forget" : "undo")}
              </Button>
            </small>
          )}
        </div>
      ))}
      {shown.length < spellings.length && "…"}
    </>
  );
}

/** The number of the entries, and their lines. `referenceColumn` is the input column to show with each line. */
export function Lines({ rows, referenceColumn }: { rows: Merged; referenceColumn: number }): ReactElement {
  const t = useText("listCheck");
  const [isOpen, setOpen] = useState(false);
  const count = <b>{t("entryCount", { count: rows.length })}</b>;
  const lines = (withValues: boolean): ReactElement[] =>
    rows.map(({ position, line, cells, parts }) => (
      <small key={position}>
        {[`${t("line")} ${line}`, shortened(cells[referenceColumn] ?? ""), ...(withValues ? valuesOf(parts) : [])]
          .filter(Boolean)
          .join(" · ")}
      </small>
    ));
  if (rows.length <= MAX_SHOWN)
    return (
      <div className={css.entry}>
        {rows.length > 1 && count}
        {lines(false)}
      </div>
    );
  return (
    <details className={css.entry} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{count}</summary>
      {isOpen && lines(groupBy(rows, (it) => it.parts).length > 1)}
    </details>
  );
}
