/** A chart of horizontal bars. */
import * as Plot from "@observablehq/plot";
import type { ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Chart } from "../../ui/Chart";
import { Table } from "../../ui/tables";

/** One bar. Its label is `text` if that is set. Otherwise the label shows `count`, and also `total` if that is set. */
export type Bar = { name: string; count: number; total?: number; text?: string };

const MAX_BARS = 8;

export const sumCounts = (rows: { count: number }[]): number => rows.reduce((total, it) => total + it.count, 0);

/** Draws at most `MAX_BARS` bars. The chart's table lists all of them. */
export function Bars({
  title,
  note,
  nameHeading,
  valueHeading,
  bars,
}: {
  title: string;
  note?: string;
  nameHeading: string;
  /** The heading of the table's value column; by default, "Results". */
  valueHeading?: string;
  bars: Bar[];
}): ReactElement | null {
  const t = useText("controls", "common");
  const format = useFormat();
  if (sumCounts(bars) === 0) return null;
  const shownBars = bars.slice(0, MAX_BARS);
  const barLabel = ({ count, total, text }: Bar): string =>
    text ?? (total ? t("outOf", { part: count, whole: total }) : format.number(count));
  return (
    <Chart
      title={title}
      note={note}
      options={{
        height: shownBars.length * 28 + 8,
        marginTop: 4,
        marginBottom: 4,
        marginLeft: 168,
        marginRight: 104,
        x: { axis: null },
        y: { domain: shownBars.map((it) => it.name), padding: 0.35 },
        marks: [
          Plot.axisY({ label: null, tickSize: 0, lineWidth: 13, textOverflow: "ellipsis" }),
          Plot.barX(shownBars, { x: "count", y: "name", fill: "var(--secondary)" }),
          Plot.text(shownBars, { x: "count", y: "name", text: barLabel, textAnchor: "start", dx: 6 }),
        ],
      }}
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
    />
  );
}
