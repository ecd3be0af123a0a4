/**
 * Charts of the control results that the member may use. The numbers come from the node's counters, so no record is
 * read.
 */
import * as Plot from "@observablehq/plot";
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { useWords } from "../../records/words";
import { RecentMonths } from "../../shared/RecentMonths";
import { INDEXING_POLL_MS, loadSummary, type Summary } from "../../shared/summary";
import { useFormat, useText } from "../../text";
import { Chart } from "../../ui/Chart";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { DayInput, Select } from "../../ui/fields";
import { Row } from "../../ui/layout";
import { useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import { type Bar, Bars, sumCounts } from "./Bars";
import css from "./controls.module.css";
import { monthsOf } from "./months";
import { Seized } from "./Seized";

const COLOURS = { targeted: "var(--action)", random: "var(--suspended)" };
const RATE_MARGINS = { marginLeft: 48, marginRight: 104 };
/** The width in pixels that the label of one month needs on an axis. */
const MONTH_LABEL_WIDTH = 96;
/** Keeps one significant digit of a small share, so that it does not read as 0%. */
const PERCENT: Intl.NumberFormatOptions = {
  style: "percent",
  maximumSignificantDigits: 1,
  roundingPriority: "morePrecision",
};

export default function Charts(): ReactElement {
  const t = useText("resultCharts");
  const c = useText("common");
  const members = useMembers();
  const filters = useFilters("member", "from", "until", "months");
  const format = useFormat();
  const query = useQuery({
    queryKey: ["controls", "summary", filters.value],
    queryFn: () => loadSummary({ ...filters.value, hit_rates: false }),
    refetchInterval: ({ state }) => (state.data?.indexing ? INDEXING_POLL_MS : false),
  });
  return (
    <>
      <Row>
        <Select
          label={c("administration")}
          blank={c("all")}
          options={members.filterOptions}
          {...filters.bind("member")}
        />
        <DayInput type="month" label={t("from")} {...filters.bind("from")} />
        <DayInput type="month" label={t("until")} {...filters.bind("until")} />
      </Row>
      <Loaded query={query}>
        {(summary) => (
          <>
            {summary.indexing && <Note tone="suspended">{t("counting")}</Note>}
            <RecentMonths summary={summary} />
            {summary.left_out?.length ? (
              <Note>
                {t("leftOut", {
                  partners: format.list(summary.left_out.map((it) => members.name(it.member))),
                  count: sumCounts(summary.left_out),
                })}
              </Note>
            ) : (
              !summary.indexing && summary.rows.length === 0 && <Empty>{t("noCounts")}</Empty>
            )}
            <Rates rows={summary.rows} />
            <Breakdowns summary={summary} />
            <Seized summary={summary} period={filters.value} />
          </>
        )}
      </Loaded>
    </>
  );
}

/** The share of inspections with a finding, by month. Random and targeted controls are always shown separately. */
function Rates({ rows }: { rows: Summary["rows"] }): ReactElement | null {
  const t = useText("resultCharts", "common");
  const format = useFormat();
  const percent = (share: number): string => format.number(share, { ...PERCENT, maximumFractionDigits: 1 });
  const inspected = rows.filter((it) => it.finding !== "not-verified" && typeof it.random === "boolean");
  const months = [...new Set(inspected.map((it) => it.month))].sort();
  // `whole` counts all inspections in the group, and `part` counts the inspections with a finding.
  const tally = (group: Summary["rows"]): { part: number; whole: number; rate: number } => {
    const part = sumCounts(group.filter((it) => it.finding !== "conforming"));
    const whole = sumCounts(group);
    return { part, whole, rate: part / whole };
  };
  const series = (["targeted", "random"] as const)
    .map((name) => {
      const seriesRows = inspected.filter((it) => it.random === (name === "random"));
      const points = months.map((month) => ({
        month,
        x: new Date(month),
        ...tally(seriesRows.filter((it) => it.month === month)),
      }));
      return { name, total: tally(seriesRows), points: points.filter((it) => it.whole > 0) };
    })
    .filter((it) => it.points.length > 0);
  const [first, second] = series;
  if (!first) return null;
  const title = second
    ? t("rates", { targeted: percent(first.total.rate), random: percent(second.total.rate) })
    : t(`rate.${first.name}`, { rate: percent(first.total.rate) });
  function monthTicks(width: number): Date[] {
    const axisWidth = width - RATE_MARGINS.marginLeft - RATE_MARGINS.marginRight;
    const allMonths = monthsOf({}, months, months.at(-1) ?? "");
    const step = Math.ceil(allMonths.length / Math.max(1, Math.floor(axisWidth / MONTH_LABEL_WIDTH)));
    return allMonths.filter((_, index) => index % step === 0).map((it) => new Date(it));
  }
  // The series whose last point is highest. Its label moves up and the other one down, so that they do not overlap.
  const upperSeries = series.toSorted((a, b) => (b.points.at(-1)?.rate ?? 0) - (a.points.at(-1)?.rate ?? 0))[0];
  return (
    <Chart
      title={title}
      note={`${series.map((it) => `${t(it.name)}: ${t("outOf", it.total)}.`).join(" ")} ${t("ratesNote")}`}
      options={(width) => ({
        ...RATE_MARGINS,
        x: {
          type: "utc",
          label: null,
          inset: 16,
          ticks: monthTicks(width),
          tickFormat: (date: Date) => format.month(date.toISOString()),
        },
        y: { label: null, insetBottom: 12, grid: true, zero: true, nice: true, ticks: 5, tickFormat: percent },
        r: { range: [0, 6] },
        marks: series.flatMap((line) => {
          const position = { x: "x", y: "rate" };
          const colour = COLOURS[line.name];
          const label = {
            text: () => t(line.name),
            textAnchor: "start",
            dx: 12,
            dy: line === upperSeries ? -7 : 7,
          } as const;
          return [
            Plot.line(line.points, {
              ...position,
              stroke: colour,
              strokeDasharray: line.name === "random" ? "4 3" : undefined,
            }),
            Plot.dot(line.points, { ...position, r: "whole", fill: colour }),
            Plot.text(line.points.slice(-1), { ...position, ...label, fill: colour, fontWeight: 600 }),
          ];
        }),
      })}
      table={
        <Table
          label={title}
          rows={months}
          empty=""
          columns={[
            { title: t("month"), text: format.month },
            ...series.map(({ name, points }) => ({
              title: t(name),
              numeric: true,
              text(month: string) {
                const point = points.find((it) => it.month === month);
                return point && `${percent(point.rate)} (${t("outOf", { part: point.part, whole: point.whole })})`;
              },
            })),
          ]}
        />
      }
    />
  );
}

function Breakdowns({ summary }: { summary: Summary }): ReactElement {
  const t = useText("controls", "resultFields", "resultCharts", "codes");
  const format = useFormat();
  const { chapter } = useWords();
  const ranked = (bars: Bar[]): Bar[] => bars.filter((it) => it.count > 0).sort((a, b) => b.count - a.count);
  const categories = ranked(
    summary.categories.map((it) => ({ name: t.code("category", it.category), count: it.count })),
  );
  const origins = ranked(
    summary.origins.map((it) => ({ name: format.country(it.country), count: it.findings, total: it.count })),
  );
  const goods = ranked(
    summary.chapters.map((it) => ({ name: chapter(it.chapter), count: it.findings, total: it.count })),
  );
  // A delay is the time between a control and the entry of its result.
  const delays = summary.delays.map((it) => ({ name: t.code("delay", String(it.days ?? "more")), count: it.count }));
  const sameDayShare = format.number(sumCounts(summary.delays.filter((it) => it.days === 0)) / sumCounts(delays), {
    ...PERCENT,
    maximumFractionDigits: 0,
  });
  const topNames = (bars: Bar[]): { name: string } => ({
    name: format.list(bars.filter((it) => it.count === bars[0]?.count).map((it) => it.name)),
  });
  return (
    <div className={css.charts}>
      <Bars
        title={t("topOrigin", topNames(origins))}
        note={t("mixedNote")}
        nameHeading={t("field.origin")}
        bars={origins}
      />
      <Bars
        title={t("topChapter", topNames(goods))}
        note={t("mixedNote")}
        nameHeading={t("field.lines")}
        bars={goods}
      />
      <Bars title={t("topCategory", topNames(categories))} nameHeading={t("category")} bars={categories} />
      <Bars title={t("prompt", { share: sameDayShare })} nameHeading={t("delay")} bars={delays} />
    </div>
  );
}
