/** The list of external models, and the sections of an external model's card. */
import type { ReactElement, ReactNode } from "react";
import { useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Facts, Section } from "../../ui/layout";
import { Member } from "../../ui/marks";
import { type Column, Table } from "../../ui/tables";
import { type ExternalCard, isDetector, metricsOf, type Model, useMetricFormat } from "./card";
import { Interval } from "./parts";
import { VerdictCell, WarningsCell } from "./Warnings";

export const trainingRecordCountOf = ({ external }: ExternalCard): number =>
  external.sources.reduce((sum, it) => sum + it.records, 0);

/** The tested figure of an external model, or a warning that the model is untested. Renders nothing for a detector. */
export function CardTest({ card }: { card: ExternalCard }): ReactNode {
  const t = useText("analytics");
  const { decimal } = useMetricFormat();
  const { reference: name, evaluation } = card;
  const auc = metricsOf(evaluation)?.auc;
  if (!evaluation || !auc) return !isDetector(card) && <Note tone="suspended">{t("untestedModel", { name })}</Note>;
  const { cases, findings } = evaluation;
  const figures = { auc: decimal(auc.value), low: decimal(auc.low), high: decimal(auc.high), chance: decimal(0.5) };
  return (
    <p>
      <strong>{t("cardTest", { name, ...figures, cases, findings })}</strong>
    </p>
  );
}

function TestedAucCell({ card }: { card: ExternalCard }): ReactNode {
  const t = useText("analytics");
  const { decimal } = useMetricFormat();
  const auc = metricsOf(card.evaluation)?.auc;
  return auc || isDetector(card) ? <Interval estimate={auc} formatValue={decimal} /> : t("untested");
}

/** The table of external models. All tables of models share the same `leadingColumns`. */
export function ExternalModels(props: {
  models: Model<ExternalCard>[];
  leadingColumns: Column<Model>[];
}): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  return (
    <Section title={t("externalModels")}>
      <Table<Model<ExternalCard>>
        label={t("externalModels")}
        rows={props.models}
        rowKey={(it) => it.id}
        empty=""
        columns={[
          ...props.leadingColumns,
          { title: t("engine"), text: (it) => it.card.engine },
          { title: t("trainingRecords"), numeric: true, text: (it) => format.number(trainingRecordCountOf(it.card)) },
          { title: t("testedAuc"), numeric: true, cell: (it) => <TestedAucCell card={it.card} /> },
          { title: t("sinceTraining"), cell: (it) => <VerdictCell model={it} /> },
          { title: t("warnings"), numeric: true, cell: (it) => <WarningsCell model={it} /> },
        ]}
      />
    </Section>
  );
}

export function ExternalSections({ external }: { external: ExternalCard["external"] }): ReactElement {
  const t = useText("analytics");
  const c = useText("common");
  const format = useFormat();
  return (
    <>
      {external.metrics.length > 0 && (
        <Section title={t("teamFigures")}>
          <Facts items={external.metrics.map((it) => [it.name, it.value])} />
        </Section>
      )}
      <Section title={t("trainingData")}>
        <Table
          label={t("administrations")}
          rows={external.sources}
          empty=""
          columns={[
            { title: c("administration"), cell: (it) => <Member id={it.member} /> },
            { title: t("trainingRecords"), numeric: true, text: (it) => format.number(it.records) },
          ]}
        />
      </Section>
    </>
  );
}
