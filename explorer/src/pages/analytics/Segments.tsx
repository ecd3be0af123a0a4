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
import { DEFAULT_BUDGET_PERCENT, type Evaluation, useMetricFormat } from "./card";

const SERIES = [
  { key: "selected", stroke: "var(--action)", strokeWidth: 10, dy: -7 },
  { key: "irregular", stroke: "var(--suspended)", strokeWidth: 4, dy: 7 },
] as const;

export function Segments({ evaluation }: { evaluation: Evaluation }): ReactElement | false {
  const t = useText("analytics");
  const format = useFormat();
  const { percent, decimal } = useMetricFormat();
  const formatRatio = (ratio: number): string =>
    format.number(ratio, { minimumFractionDigits: 1, maximumFractionDigits: 1 });
  const formatShare = (count: number, cases: number): string => `${format.number(count)} (${percent(count / cases)})`;
  const selectedCount = Math.ceil((evaluation.cases * DEFAULT_BUDGET_PERCENT) / 100);
  // The selection rate and the finding rate have different averages. To make them comparable, divide each rate by its
  // average.
  const rows = evaluation.segments.map((segment) => ({
    ...segment,
    name: segment.origin ? format.country(segment.origin) : t.code("segment", segment.kind),
    ratio: {
      selected: segment.selected / segment.cases / (selectedCount / evaluation.cases),
      irregular: segment.findings / segment.cases / (evaluation.findings / evaluation.cases),
    },
  }));
  type Row = (typeof rows)[number];
  const origins = rows.filter((it) => it.origin);
  // The chart's title names the origin that the model selects most often beyond what its findings justify. The
  // difference is multiplied by the number of cases, so that a rare origin with one selected case does not rank first.
  const excess = ({ cases, ratio }: Row): number => cases * (ratio.selected - ratio.irregular);
  const [mostOverSelected] = origins.toSorted((a, b) => excess(b) - excess(a));
  const table = (
    <Table
      label={t("segment")}
      rows={rows}
      empty=""
      columns={[
        { title: t("segment"), text: (it) => it.name },
        { title: t("cases"), numeric: true, text: (it) => format.number(it.cases) },
        { title: t("irregular"), numeric: true, text: (it) => formatShare(it.findings, it.cases) },
        { title: t("relative.irregular"), numeric: true, text: (it) => formatRatio(it.ratio.irregular) },
        { title: t("selected"), numeric: true, text: (it) => formatShare(it.selected, it.cases) },
        { title: t("relative.selected"), numeric: true, text: (it) => formatRatio(it.ratio.selected) },
        { title: "AUC", numeric: true, text: (it) => decimal(it.auc) },
      ]}
    />
  );
  if (!mostOverSelected) return rows.length > 0 && <Section title={t("segments")}>{table}</Section>;
  const marks = SERIES.flatMap(({ key, ...style }) => {
    const x = (it: Row): number => it.ratio[key];
    const text = (it: Row): string => `${formatRatio(x(it))}× ${it === origins[0] ? t(`series.${key}`) : ""}`;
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
          name: mostOverSelected.name,
          selected: formatRatio(mostOverSelected.ratio.selected),
          irregular: formatRatio(mostOverSelected.ratio.irregular),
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
