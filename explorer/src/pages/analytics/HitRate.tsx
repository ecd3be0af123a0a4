/**
 * Compares each model's monthly hit rate with that of the member's random controls (inspections). A hit rate is the
 * share of controls that had a finding. The numbers come from a summary, so no record is read.
 */
import * as Plot from "@observablehq/plot";
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { RecentMonths } from "../../shared/RecentMonths";
import { INDEXING_POLL_MS, loadSummary } from "../../shared/summary";
import { useFormat, useText } from "../../text";
import { Chart } from "../../ui/Chart";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import css from "./analytics.module.css";
import { MODELS_QUERY, useMetricFormat } from "./card";
import { useReview } from "./review";
import { Warnings } from "./Warnings";

/**
 * The counts of the controls that one model selected in one month. A row without `model` counts the random controls.
 */
type Rate = Schemas["HitRateRow"];
type Counts = Pick<Rate, "controls" | "findings">;

/** The chart shows this many months; its table shows all. */
const CHARTED_MONTHS = 12;

const hitRateOf = ({ findings, controls }: Counts): number => findings / controls;
const sumCounts = (rates: Rate[]): Counts => ({
  controls: rates.reduce((sum, it) => sum + it.controls, 0),
  findings: rates.reduce((sum, it) => sum + it.findings, 0),
});

export default function HitRate(): ReactElement {
  const t = useText("analytics");
  const chartText = useText("resultCharts");
  const { member } = useSession();
  const { model, months } = useFilters("model", "months").value;
  const query = useQuery({
    queryKey: ["control-results", "hit-rates", months],
    queryFn: () => loadSummary({ member, months }),
    refetchInterval: ({ state }) => (state.data?.indexing ? INDEXING_POLL_MS : false),
  });
  const models = useQuery(MODELS_QUERY).data;
  return (
    <Loaded query={query}>
      {(summary) => {
        const { hit_rates, indexing } = summary;
        // Newest month first; within a month, the random controls come last.
        const rates = hit_rates.toReversed();
        const usedModels = rates.flatMap((it) => (it.controls > 0 && it.model) || []);
        const requestedModel = usedModels.find((it) => it === model);
        const shownModel = requestedModel ?? usedModels[0];
        const inUse = models?.find(
          (it) => it.card.reference === shownModel && ["active", "approved"].includes(it.status),
        );
        return (
          <>
            {inUse && <DrawWarning model={inUse.card.reference} />}
            {indexing && <Note tone="suspended">{chartText("counting")}</Note>}
            <RecentMonths summary={summary} />
            {!indexing && model && !requestedModel && <Note>{t("modelUnused", { name: model })}</Note>}
            {!indexing && rates.length === 0 && <Empty>{t("noHitRates")}</Empty>}
            {rates.length > 0 && <MonthlyChart rates={rates} model={shownModel} />}
          </>
        );
      }}
    </Loaded>
  );
}

/** Warns if random controls were drawn only from the declarations that `model` left, which lowers their hit rate. */
function DrawWarning({ model }: { model: string }): ReactElement {
  const warnings = useReview({ model }).data?.warnings ?? [];
  return <Warnings warnings={warnings.filter((it) => it.code === "random-among-the-rest")} name={model} />;
}

/**
 * The chart of hit rates by month. Its title compares `model` with the random controls, counting only the months in
 * which the model was used.
 */
function MonthlyChart({ rates, model }: { rates: Rate[]; model: string | undefined }): ReactElement {
  const t = useText("analytics");
  const chartText = useText("resultCharts", "common");
  const format = useFormat();
  const { percent } = useMetricFormat();
  const formatRate = (it: Counts): string =>
    it.controls > 0
      ? `${percent(hitRateOf(it))} (${chartText("outOf", { part: it.findings, whole: it.controls })})`
      : "–";
  const name = (it: Rate): string => it.model ?? t("randomControls");

  const modelRates = rates.filter((it) => it.model && it.model === model && it.controls > 0);
  const random = sumCounts(
    rates.filter((it) => !it.model && (!model || modelRates.some(({ month }) => month === it.month))),
  );
  const values = { name: model ?? "", model: formatRate(sumCounts(modelRates)), random: formatRate(random) };
  const title =
    random.controls > 0 ? t(model ? "hits" : "hitsRandom", values) : t(model ? "hitsAlone" : "noHits", values);

  const months = [...new Set(rates.map((it) => it.month))];
  const chartedMonths = months.slice(0, CHARTED_MONTHS);
  // Bars are 1 unit apart within a month, and 1.5 units apart between months.
  const bars = rates
    .filter((it) => chartedMonths.includes(it.month))
    .map((it, index) => ({ ...it, x: hitRateOf(it) || 0, y: index + chartedMonths.indexOf(it.month) / 2 }));
  const firstBarsOfMonths = bars.filter((it, index) => it.month !== bars[index - 1]?.month);
  const heightInUnits = (bars.at(-1)?.y ?? 0) + 1;
  const nameWidth = 16 + 7 * Math.min(32, Math.max(...bars.map((it) => name(it).length)));
  const label = { y: "y", frameAnchor: "left", textAnchor: "start" } as const;
  return (
    <div className={css.narrow}>
      <Chart
        title={title}
        note={[t("hitsNote"), months.length > chartedMonths.length && t("lastMonths", { count: chartedMonths.length })]
          .filter(Boolean)
          .join(" ")}
        options={{
          height: 20 * heightInUnits + 8,
          marginTop: 4,
          marginBottom: 4,
          marginLeft: 88 + nameWidth,
          marginRight: 136,
          x: { axis: null, domain: [0, Math.max(0.01, ...bars.map((it) => it.x))] },
          y: { axis: null, domain: [heightInUnits - 0.5, -0.5] },
          marks: [
            Plot.text(firstBarsOfMonths, {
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
            Plot.text(bars, { x: "x", y: "y", text: formatRate, textAnchor: "start", dx: 6 }),
          ],
        }}
        table={
          <Table
            label={t("hitRate")}
            rows={rates}
            empty=""
            columns={[
              { title: chartText("month"), text: (it) => format.month(it.month) },
              { title: t("selectedBy"), text: name },
              { title: t("hitRate"), numeric: true, text: formatRate },
              { title: t("noOutcome"), numeric: true, text: (it) => format.number(it.unlabelled) },
              {
                title: t("namingModel"),
                text: ({ named_models = {} }) =>
                  Object.entries(named_models)
                    .map(([model, count]) => `${model}: ${format.number(count)}`)
                    .join(", "),
              },
            ]}
          />
        }
      />
    </div>
  );
}
