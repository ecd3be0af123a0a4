/** The hit rate of the member's controls by month: each model beside the random controls. No record is read. */
import * as Plot from "@observablehq/plot";
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { useFormat, useText } from "../../text";
import { Chart } from "../../ui/Chart";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import css from "./analytics.module.css";
import { useMetricFormat } from "./card";

type Rate = Schemas["HitRateRow"];
type Counts = Pick<Rate, "controls" | "findings">;

const INDEXING_POLL_MS = 1_000;
/** The chart shows this many months; its table shows all. */
const CHARTED_MONTHS = 12;

const share = ({ findings, controls }: Counts): number => findings / controls;
const total = (rates: Rate[]): Counts => ({
  controls: rates.reduce((sum, it) => sum + it.controls, 0),
  findings: rates.reduce((sum, it) => sum + it.findings, 0),
});

export default function HitRate(): ReactElement {
  const t = useText("analytics");
  const k = useText("resultCharts");
  const { member } = useSession();
  const { model } = useFilters("model").value;
  const query = useQuery({
    queryKey: ["control-results", "hit-rates"],
    queryFn: () => ok(api.GET("/v1/records/control-result/summary", { params: { query: { member } } })),
    refetchInterval: ({ state }) => (state.data?.indexing ? INDEXING_POLL_MS : false),
  });
  return (
    <Loaded query={query}>
      {({ hit_rates, indexing }) => {
        // Newest month first; within a month, the random controls come last.
        const rates = hit_rates.toReversed();
        const used = rates.flatMap((it) => (it.controls > 0 && it.model) || []);
        const wanted = used.find((it) => it === model);
        return (
          <>
            {indexing && <Note tone="suspended">{k("counting")}</Note>}
            {!indexing && model && !wanted && <Note>{t("modelUnused", { name: model })}</Note>}
            {!indexing && rates.length === 0 && <Empty>{t("noHitRates")}</Empty>}
            {rates.length > 0 && <Months rates={rates} model={wanted ?? used[0]} />}
          </>
        );
      }}
    </Loaded>
  );
}

/** The title compares `model` with the random controls of the months in which the model was used. */
function Months({ rates, model }: { rates: Rate[]; model: string | undefined }): ReactElement {
  const t = useText("analytics");
  const k = useText("resultCharts", "common");
  const format = useFormat();
  const { percent } = useMetricFormat();
  const figure = (it: Counts): string =>
    it.controls > 0 ? `${percent(share(it))} (${k("outOf", { part: it.findings, whole: it.controls })})` : "–";
  const name = (it: Rate): string => it.model ?? t("randomControls");

  const own = rates.filter((it) => it.model && it.model === model && it.controls > 0);
  const random = total(rates.filter((it) => !it.model && (!model || own.some(({ month }) => month === it.month))));
  const values = { name: model ?? "", model: figure(total(own)), random: figure(random) };
  const title =
    random.controls > 0 ? t(model ? "hits" : "hitsRandom", values) : t(model ? "hitsAlone" : "noHits", values);

  const months = [...new Set(rates.map((it) => it.month))];
  const charted = months.slice(0, CHARTED_MONTHS);
  // A month's bars are one unit apart, and half a unit more separates the months.
  const bars = rates
    .filter((it) => charted.includes(it.month))
    .map((it, at) => ({ ...it, x: share(it) || 0, y: at + charted.indexOf(it.month) / 2 }));
  const firsts = bars.filter((it, at) => it.month !== bars[at - 1]?.month);
  const units = (bars.at(-1)?.y ?? 0) + 1;
  const nameWidth = 16 + 7 * Math.min(32, Math.max(...bars.map((it) => name(it).length)));
  const label = { y: "y", frameAnchor: "left", textAnchor: "start" } as const;
  return (
    <div className={css.narrow}>
      <Chart
        title={title}
        note={[t("hitsNote"), months.length > charted.length && t("lastMonths", { count: charted.length })]
          .filter(Boolean)
          .join(" ")}
        options={{
          height: 20 * units + 8,
          marginTop: 4,
          marginBottom: 4,
          marginLeft: 88 + nameWidth,
          marginRight: 136,
          x: { axis: null, domain: [0, Math.max(0.01, ...bars.map((it) => it.x))] },
          y: { axis: null, domain: [units - 0.5, -0.5] },
          marks: [
            Plot.text(firsts, {
              ...label,
              text: (it: Rate) => format.month(it.month),
              dx: -88 - nameWidth,
              fontWeight: 600,
            }),
            Plot.text(bars, { ...label, text: name, dx: -nameWidth, lineWidth: 18, textOverflow: "ellipsis" }),
            Plot.ruleY(bars, {
              y: "y",
              x1: 0,
              x2: "x",
              strokeWidth: 12,
              stroke: (it: Rate) => (it.model ? "var(--action)" : "var(--suspended)"),
            }),
            Plot.text(bars, { x: "x", y: "y", text: figure, textAnchor: "start", dx: 6 }),
          ],
        }}
        table={
          <Table
            label={t("hitRate")}
            rows={rates}
            empty=""
            columns={[
              { title: k("month"), text: (it) => format.month(it.month) },
              { title: t("selectedBy"), text: name },
              { title: t("hitRate"), numeric: true, text: figure },
              { title: t("noOutcome"), numeric: true, text: (it) => format.number(it.unlabelled) },
            ]}
          />
        }
      />
    </div>
  );
}
