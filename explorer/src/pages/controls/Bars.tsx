/** A chart of horizontal bars. It is laid out as HTML, so that a long label wraps instead of being cut. */
import { Fragment, type ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Figure } from "../../ui/Figure";
import { Table } from "../../ui/tables";
import css from "./controls.module.css";

/** One bar. Its label is `text` if that is set. Otherwise the label shows `count`, and also `total` if that is set. */
export type Bar = { name: string; count: number; total?: number; text?: string };

const MAX_BARS = 8;

export const sumCounts = (rows: { count: number }[]): number => rows.reduce((total, it) => total + it.count, 0);

/** Draws `shownBars`, by default the first `MAX_BARS` bars. The chart's table lists all bars. */
export function Bars({
  title,
  note,
  nameHeading,
  valueHeading,
  bars,
  shownBars = bars.slice(0, MAX_BARS),
}: {
  title: string;
  note?: string;
  nameHeading: string;
  /** The heading of the table's value column; by default, "Results". */
  valueHeading?: string;
  bars: Bar[];
  shownBars?: Bar[];
}): ReactElement | null {
  const t = useText("controls", "common");
  const format = useFormat();
  if (sumCounts(bars) === 0) return null;
  const largest = Math.max(...shownBars.map((it) => it.count));
  // The smallest amount still gets a visible bar.
  const barWidth = ({ count }: Bar): string => (count > 0 ? `max(2px, ${(100 * count) / largest}%)` : "0");
  const barLabel = ({ count, total, text }: Bar): string =>
    text ?? (total ? t("outOf", { part: count, whole: total }) : format.number(count));
  return (
    <Figure
      title={title}
      note={note}
      table={
        <Table
          label={title}
          rows={bars}
          empty=""
          columns={[
            { title: nameHeading, text: (it) => it.name },
            { title: valueHeading ?? t("results"), text: barLabel, numeric: true },
          ]}
        />
      }
    >
      <div className={css.bars} aria-hidden>
        {shownBars.map((bar, index) => (
          <Fragment key={index}>
            <span>{bar.name}</span>
            <span className={css.bar} style={{ width: barWidth(bar) }} />
            <span className={css.barValue}>{barLabel(bar)}</span>
          </Fragment>
        ))}
      </div>
    </Figure>
  );
}
