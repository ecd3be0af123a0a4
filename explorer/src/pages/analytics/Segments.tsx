/**
 * The test results by country of origin: how often the model selects each origin, compared with how often that origin
 * has findings.
 */
import * as Plot from "@observablehq/plot";
import type { ReactElement } from "react";
import { useFormat, useText } from "../../text";
import { Chart } from "../../ui/Chart";
import { Section } from "../../ui/layout";
import { Table } from "../../ui/tables";
import { BUDGET, type Evaluation, useMetricFormat } from "./card";

const SERIES = [
  { key: "selected", stroke: "var(--action)", strokeWidth: 10, dy: -7 },
  { key: "irregular", stroke: "var(--suspended)", strokeWidth: 4, dy: 7 },
] as const;

export function Segments({ of }: { of: Evaluation }): ReactElement | false {
  const t = useText("analytics");
  const format = useFormat();
  const { percent, decimal } = useMetricFormat();
  const times = (ratio: number): string => format.number(ratio, { minimumFractionDigits: 1, maximumFractionDigits: 1 });
  const part = (count: number, cases: number): string => `${format.number(count)} (${percent(count / cases)})`;
  // The two shares have different averages, so only their ratios to those averages can be compared.
  const selected = Math.ceil((of.cases * BUDGET) / 100);
  const rows = of.segments.map((segment) => ({
    ...segment,
    name: segment.origin ? format.country(segment.origin) : t.code("segment", segment.kind),
    ratio: {
      selected: segment.selected / segment.cases / (selected / of.cases),
      irregular: segment.findings / segment.cases / (of.findings / of.cases),
    },
  }));
  type Row = (typeof rows)[number];
  const origins = rows.filter((it) => it.origin);
  // The excess is weighted by the number of cases, so that the chart's title does not name a rare origin with a single
  // selection.
  const excess = ({ cases, ratio }: Row): number => cases * (ratio.selected - ratio.irregular);
  const [first] = origins.toSorted((a, b) => excess(b) - excess(a));
  const table = (
    <Table
      label={t("segment")}
      rows={rows}
      empty=""
      columns={[
        { title: t("segment"), text: (it) => it.name },
        { title: t("cases"), numeric: true, text: (it) => format.number(it.cases) },
        { title: t("irregular"), numeric: true, text: (it) => part(it.findings, it.cases) },
        { title: t("relative.irregular"), numeric: true, text: (it) => times(it.ratio.irregular) },
        { title: t("selected"), numeric: true, text: (it) => part(it.selected, it.cases) },
        { title: t("relative.selected"), numeric: true, text: (it) => times(it.ratio.selected) },
        { title: "AUC", numeric: true, text: (it) => decimal(it.auc) },
      ]}
    />
  );
  if (!first) return rows.length > 0 && <Section title={t("segments")}>{table}</Section>;
  const marks = SERIES.flatMap(({ key, ...style }) => {
    const x = (it: Row): number => it.ratio[key];
    const text = (it: Row): string => `${times(x(it))}× ${it === origins[0] ? t(`series.${key}`) : ""}`;
    return [
      Plot.ruleY(origins, { ...style, y: "name", x1: 0, x2: x }),
      Plot.text(origins, {
        x,
        y: "name",
        text,
        textAnchor: "start",
        dx: 6,
        dy: style.dy,
        fontSize: 12,
        fill: "currentColor",
        stroke: "var(--paper)",
      }),
    ];
  });
  return (
    <Section title={t("segments")}>
      <Chart
        title={t("originRatios", {
          name: first.name,
          selected: times(first.ratio.selected),
          irregular: times(first.ratio.irregular),
        })}
        note={t("segmentsHint")}
        options={{
          height: 36 * origins.length + 8,
          marginLeft: 16 + 7 * Math.max(...origins.map((it) => it.name.length)),
          marginRight: 128,
          marginTop: 4,
          marginBottom: 4,
          x: { axis: null, zero: true },
          y: { type: "point", domain: origins.map((it) => it.name), label: null, tickSize: 0 },
          marks: [Plot.ruleX([1], { stroke: "var(--secondary)", strokeDasharray: "3 4" }), ...marks],
        }}
        table={table}
      />
    </Section>
  );
}
