/**
 * The seized quantities of one kind of goods, by route and by concealment. Different goods or units are never added up.
 */
import type { ReactElement } from "react";
import type { Schemas } from "../../api/client";
import { useOutlineWords } from "../../records/outline";
import { useText } from "../../text";
import { Empty } from "../../ui/feedback";
import { Select } from "../../ui/fields";
import { Row, Section } from "../../ui/layout";
import { useFilters } from "../../ui/state";
import { type Bar, Bars, sumCounts } from "./Bars";
import css from "./controls.module.css";

type Quantity = Schemas["SeizedQuantity"];

const kindOf = (it: Quantity): string => [it.type, it.drug, it.unit].filter(Boolean).join(".");

export function Seized({ summary }: { summary: Schemas["ControlSummary"] }): ReactElement {
  const t = useText("resultCharts", "resultFields");
  const words = useOutlineWords();
  const filters = useFilters("goods");
  const {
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
  const bars = (rows: Quantity[], name: (quantity: Quantity) => string): Bar[] =>
    rows
      .filter((it) => chosenKind && kindOf(it) === kindOf(chosenKind))
      .map((it) => ({ name: name(it) || t("notStated"), count: Number(it.amount), text: words.quantity(it) }))
      .sort((a, b) => b.count - a.count);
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
