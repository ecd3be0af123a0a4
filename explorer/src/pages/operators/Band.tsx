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
  const latest = history.at(-1)?.authorization;
  if (!latest) return [];
  const start = Date.parse(latest.valid_from);
  if (latest.status === "annulled") return [{ from: start, standing: "annulled" }];
  const changes = history
    .filter((it) => it.action !== "amend")
    .map((it) => ({ from: Math.max(start, it.effective_ms), standing: it.authorization.status }));
  // A change replaces those that were recorded earlier but take effect later.
  const counting = changes
    .filter((it, at) => changes.slice(at + 1).every((later) => later.from > it.from))
    .filter((it, at, all) => it.standing !== all[at - 1]?.standing);
  const expiry = latest.valid_until ? Date.parse(latest.valid_until) + DAY_MS : Infinity;
  const ended = counting.find((it) => toneOf(it.standing) === "ended");
  if (expiry === Infinity || (ended && ended.from <= expiry)) return counting;
  return [
    ...counting.filter((it) => it.from < expiry),
    { from: expiry, standing: "expired" },
    ...(ended ? [ended] : []),
  ];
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
