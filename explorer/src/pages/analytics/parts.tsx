/** Cells and fields that several analytics pages share. */
import type { ReactNode } from "react";
import { Link } from "wouter";
import { useText } from "../../text";
import { type Options, Select } from "../../ui/fields";
import css from "./analytics.module.css";
import {
  BUDGETS,
  type Estimate,
  hasUnconfirmedDraw,
  type Model,
  type RiskCard,
  useBudget,
  useMetricFormat,
} from "./card";

/** Shows an estimate, followed by its confidence interval in parentheses. */
export function Interval({
  estimate,
  formatValue,
}: {
  estimate: Estimate | undefined;
  formatValue: (value: string) => string;
}): ReactNode {
  if (!estimate) return "–";
  return (
    <>
      {formatValue(estimate.value)}{" "}
      <small className={css.unbroken}>
        ({formatValue(estimate.low)}–{formatValue(estimate.high)})
      </small>
    </>
  );
}

/** Says whether a model's scores are probabilities, and for which declarations. */
export function ScoreMeaning({ card: { calibration, warnings } }: { card: RiskCard }): ReactNode {
  const t = useText("analytics");
  if (!calibration) return t("uncalibrated");
  return (
    <>
      {t("calibrated", calibration)} {hasUnconfirmedDraw(warnings) && t("drawScope")}
    </>
  );
}

/** A link to the agreement that allowed the training. The member's own data needs no agreement. */
export function AgreementLink({ id }: { id?: string }): ReactNode {
  const t = useText("analytics");
  return id ? <Link href={`/sharing/agreements/${encodeURIComponent(id)}`}>{id}</Link> : t("ownData");
}

/** Selects the inspection budget: the percentage of cases that are inspected. */
export function BudgetSelect(): ReactNode {
  const t = useText("analytics");
  const { percent } = useMetricFormat();
  const { budget, filters } = useBudget();
  return (
    <Select
      label={t("budget")}
      options={BUDGETS.map((it) => [String(it), percent(it / 100)])}
      blank={false}
      {...filters.bind("budget")}
      value={String(budget)}
    />
  );
}

/** Returns a function that converts models to the options of a `Select`. */
export function useModelOptions(): (models: Model[]) => Options {
  const t = useText("analytics");
  return (models) =>
    models.map(({ card, status }) => [card.reference, `${card.reference} (${t.code("status", status)})`]);
}
