/** The list of the member's risk models and image classifiers. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { useFormat, useText } from "../../text";
import { common } from "../../text/common";
import { Loaded, Note } from "../../ui/feedback";
import { Section, Stack } from "../../ui/layout";
import { Hash, Status, Time, Verdict } from "../../ui/marks";
import { type Column, Table } from "../../ui/tables";
import css from "./analytics.module.css";
import {
  aucOf,
  BUDGET,
  type ClassifierCard,
  imagesOf,
  isClassifier,
  isRiskModel,
  type Model,
  MODELS,
  recallOf,
  type RiskCard,
  TONES,
  useFigures,
} from "./card";
import { messages } from "./messages";

export function Models(): ReactElement {
  const [t, query] = [useText(messages), useQuery(MODELS)];
  return (
    <Loaded query={query}>
      {(models) => (
        <>
          {models.some(isRiskModel) ? <ModelTable models={models.filter(isRiskModel)} /> : <NoModels />}
          <p>
            <Link href="/analytics/hit-rate">{t("seeHitRate")}</Link>
          </p>
          {models.some(isClassifier) && <Classifiers models={models.filter(isClassifier)} />}
        </>
      )}
    </Loaded>
  );
}

export function NoModels(): ReactElement {
  const t = useText(messages);
  return (
    <div className={css.narrow}>
      <Stack>
        <Verdict tone="neutral">{t("noModels")}</Verdict>
        <p>{t("howToTrain")}</p>
        <Note>
          <Hash value="precinto model train" whole />
        </Note>
      </Stack>
    </div>
  );
}

/** The first columns of both tables. */
function useIdentity(): Column<Model>[] {
  const [t, c] = [useText(messages), useText(common)];
  return [
    { title: t("model"), cell: (it) => <Link href={`/analytics/models/${it.id}`}>{it.card.reference}</Link> },
    { title: c("status"), cell: (it) => <Status tone={TONES[it.status]}>{t.code("status", it.status)}</Status> },
    { title: t("trained"), cell: (it) => <Time at={it.card.trained} /> },
  ];
}

function ModelTable({ models }: { models: Model<RiskCard>[] }): ReactElement {
  const [t, identity, format, { percent }] = [useText(messages), useIdentity(), useFormat(), useFigures()];
  const name = models.find((it) => it.status === "active")?.card.reference;
  return (
    <>
      <Verdict tone={name ? "valid" : "neutral"}>{name ? t("activeModel", { name }) : t("noActiveModel")}</Verdict>
      <Table
        label={t("riskModels")}
        rows={models}
        empty=""
        columns={[
          ...identity,
          {
            title: t("results"),
            numeric: true,
            text: ({ card }) => format.number(card.data.sources.reduce((sum, it) => sum + it.results, 0)),
          },
          {
            title: t("administrations"),
            numeric: true,
            text: ({ card }) => new Set(card.data.sources.map((it) => it.member)).size,
          },
          {
            title: t("foundAt", { budget: percent(BUDGET / 100) }),
            numeric: true,
            text: ({ card }) => percent(recallOf(card.evaluation, "pooled")),
          },
          { title: t("warnings"), numeric: true, text: ({ card }) => card.warnings.length },
        ]}
      />
    </>
  );
}

function Classifiers({ models }: { models: Model<ClassifierCard>[] }): ReactElement {
  const [t, identity, format, { decimal }] = [useText(messages), useIdentity(), useFormat(), useFigures()];
  return (
    <Section title={t("classifiers")}>
      <Table
        label={t("model")}
        rows={models}
        empty=""
        columns={[
          ...identity,
          { title: t("images"), numeric: true, text: ({ card }) => format.number(imagesOf(card.classifier)) },
          { title: t("meanAuc"), numeric: true, text: ({ card }) => decimal(aucOf(card.classifier, "pooled")?.value) },
          {
            title: t("method.histogram"),
            numeric: true,
            text: ({ card }) => decimal(aucOf(card.classifier, "histogram")?.value),
          },
          { title: t("warnings"), numeric: true, text: ({ card }) => card.warnings.length },
        ]}
      />
    </Section>
  );
}
