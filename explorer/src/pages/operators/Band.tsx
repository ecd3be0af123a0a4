/** An authorization's life as a strip coloured by status, with a marker for the day that the page shows. */
import { type ReactElement, useEffect, useRef, useState } from "react";
import type { Schemas } from "../../api/client";
import { Standing, toneOf } from "../../shared/operators";
import { DAY_MS, isoDay, useFormat, useText } from "../../text";
import css from "./operators.module.css";

/** The marker must rest this long before the page asks the node. */
const REST_MS = 250;

type Period = { from: number; standing: string };

/** Returns the times at which the status changes, in order. */
function periods(history: Schemas["HistoryEntry"][]): Period[] {
  const [grant] = history;
  if (!grant) return [];
  const endOf = ({ valid_until }: typeof grant.authorization): number =>
    valid_until ? Date.parse(valid_until) + DAY_MS : Infinity;
  const standingAt = (time: number): string => {
    // A change replaces those that were recorded earlier but take effect later.
    const last = (amends: boolean) =>
      (history.findLast((it) => (it.action === "amend") === amends && it.effective_ms <= time) ?? grant).authorization;
    const [{ status }, terms] = [last(false), last(true)];
    if (toneOf(status) === "ended") return status;
    if (time >= endOf(terms)) return "expired";
    return status === "valid" && time < Date.parse(terms.valid_from) ? "not-yet-valid" : status;
  };
  const times = history.flatMap((it) => [
    it.effective_ms,
    Date.parse(it.authorization.valid_from),
    endOf(it.authorization),
  ]);
  return times
    .filter(Number.isFinite)
    .sort((one, other) => one - other)
    .map((from) => ({ from, standing: standingAt(from) }))
    .filter((it, at, all) => it.standing !== all[at - 1]?.standing && it.standing !== "not-yet-valid");
}

/** Applies the issuer's removal, after which only the statuses of an ended authorization remain. */
function withRemoval(all: Period[], leftMs: number | null | undefined): Period[] {
  const ended = all.filter((it) => toneOf(it.standing) === "ended");
  if (!leftMs || ended.some((it) => it.from <= leftMs)) return all;
  return [...all.filter((it) => it.from < leftMs), { from: leftMs, standing: "issuer-left" }, ...ended];
}

export function Band(props: {
  history: Schemas["HistoryEntry"][];
  leftMs?: number | null;
  shownMs: number;
  onChange: (day: string) => void;
}): ReactElement {
  const [t, format] = [useText("operators"), useFormat()];
  const [dragged, setDragged] = useState<number>();
  const dayOf = (ms: number): number => Math.floor(ms / DAY_MS);
  const [today, all] = [dayOf(Date.now()), withRemoval(periods(props.history), props.leftMs)];
  const days = [today, ...all.map((it) => dayOf(it.from))];
  const margin = Math.max(7, Math.round((Math.max(...days) - Math.min(...days)) / 12));
  const [first, last] = [Math.min(...days) - margin, Math.max(...days) + margin];
  const percent = (ms: number): number => ((ms / DAY_MS - first) / (last - first)) * 100;
  const timer = useRef<number>(undefined);
  useEffect(() => () => clearTimeout(timer.current), []);
  function drag(day: number): void {
    setDragged(day);
    clearTimeout(timer.current);
    timer.current = window.setTimeout(() => props.onChange(day === today ? "" : isoDay(day * DAY_MS)), REST_MS);
  }
  const day = dragged ?? dayOf(props.shownMs);
  return (
    <div className={css.band}>
      <div>
        {all.map((it) => (
          <span key={it.from} data-tone={toneOf(it.standing)} style={{ left: `${percent(it.from)}%` }} />
        ))}
        <input
          type="range"
          aria-label={t("timeline")}
          aria-valuetext={format.day(day * DAY_MS)}
          min={first}
          max={last}
          value={day}
          onChange={(it) => drag(it.target.valueAsNumber)}
          onBlur={() => setDragged(undefined)}
        />
      </div>
      <ol>
        {all.map((it) => (
          <li key={it.from}>
            {it.standing === "expired" && dayOf(it.from) > today && !props.leftMs ? (
              t("lastDay", { day: format.day(it.from - DAY_MS) })
            ) : (
              <>
                <Standing standing={it.standing} /> {t("from", { day: format.day(it.from) })}
              </>
            )}
          </li>
        ))}
      </ol>
    </div>
  );
}
