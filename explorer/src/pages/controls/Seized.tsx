/**
 * The seized quantities of one kind of goods, by month, by route and by concealment. Different goods or units are never
 * added up.
 */
import type { ReactElement } from "react";
import type { Schemas } from "../../api/client";
import { useOutlineWords } from "../../records/outline";
import { isoDay, useFormat, useText } from "../../text";
import { Empty } from "../../ui/feedback";
import { Select } from "../../ui/fields";
import { Row, Section } from "../../ui/layout";
import { useFilters } from "../../ui/state";
import { type Bar, Bars, sumCounts } from "./Bars";
import css from "./controls.module.css";
import { monthsOf, type Period } from "./months";

type Quantity = Schemas["SeizedQuantity"];

const MAX_SHOWN_MONTHS = 24;
/** Rounds to a whole number, but keeps three significant digits, so that a small quantity does not read as 0. */
const ROUNDED: Intl.NumberFormatOptions = {
  maximumFractionDigits: 0,
  maximumSignificantDigits: 3,
  roundingPriority: "morePrecision",
};

const kindOf = (it: Quantity): string => [it.type, it.drug, it.unit].filter(Boolean).join(".");

export function Seized({ summary, period }: { summary: Schemas["ControlSummary"]; period: Period }): ReactElement {
  const t = useText("resultCharts", "resultFields");
  const format = useFormat();
  const words = useOutlineWords();
  const filters = useFilters("goods");
  const {
    seized_by_month: monthRows = [],
    seized_by_route: routeRows = [],
    seized_by_concealment: concealmentRows = [],
    seized_unknown: unknownCount = 0,
  } = summary;
  const countResults = (kind: Quantity): number => sumCounts(routeRows.filter((it) => kindOf(it) === kindOf(kind)));
  const largestFirst = routeRows.toSorted((a, b) => Number(b.amount) - Number(a.amount));
  const kinds = [...new Map(largestFirst.map((it) => [kindOf(it), it])).values()].sort(
    (a, b) => countResults(b) - countResults(a),
  );
  const chosenKind = kinds.find((it) => kindOf(it) === filters.value.goods) ?? kinds[0];
  const isChosen = (it: Quantity): boolean => chosenKind !== undefined && kindOf(it) === kindOf(chosenKind);
  const barOf = (name: string, amount: number): Bar => ({
    name,
    count: amount,
    text: `${format.number(amount, ROUNDED)} ${words.unit(chosenKind?.unit ?? "")}`,
  });
  const bars = (rows: Quantity[], name: (quantity: Quantity) => string): Bar[] =>
    rows
      .filter(isChosen)
      .map((it) => barOf(name(it) || t("notStated"), Number(it.amount)))
      .sort((a, b) => b.count - a.count);
  const amounts = new Map(monthRows.filter(isChosen).map((it) => [it.month, Number(it.amount)]));
  const monthsWithData = [...summary.rows, ...monthRows].flatMap((it) => it.month ?? []);
  const monthBars = monthsOf(period, monthsWithData, isoDay().slice(0, 7)).map((month) =>
    barOf(format.month(month), amounts.get(month) ?? 0),
  );
  return (
    <Section title={t("seized")}>
      {chosenKind ? (
        <>
          <Row>
            <Select
              label={t("seizedGoods")}
              blank={false}
              options={kinds.map((it) => [kindOf(it), `${words.goods(it)} (${words.unit(it.unit)})`])}
              value={kindOf(chosenKind)}
              onChange={(goods) => filters.set({ goods })}
            />
          </Row>
          <div className={css.charts}>
            <Bars
              title={t("byMonth", { goods: words.goods(chosenKind) })}
              note={monthBars.length > MAX_SHOWN_MONTHS ? t("lastMonths", { count: MAX_SHOWN_MONTHS }) : undefined}
              nameHeading={t("month")}
              valueHeading={t("field.quantity")}
              bars={monthBars}
              shownBars={monthBars.slice(-MAX_SHOWN_MONTHS)}
            />
            <Bars
              title={t("byRoute", { goods: words.goods(chosenKind) })}
              nameHeading={t("field.route")}
              valueHeading={t("field.quantity")}
              bars={bars(routeRows, words.route)}
            />
            <Bars
              title={t("byConcealment", { goods: words.goods(chosenKind) })}
              nameHeading={t("field.concealment")}
              valueHeading={t("field.quantity")}
              bars={bars(concealmentRows, (it) => words.concealment(it.concealment ?? ""))}
            />
          </div>
        </>
      ) : (
        <Empty>{t("noneSeized")}</Empty>
      )}
      <small>
        {t("seizedNote")} {unknownCount > 0 && t("seizedUnknown", { count: unknownCount })}
      </small>
    </Section>
  );
}
