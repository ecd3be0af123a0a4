/** One model: its status, its warnings, how well it works, and what it was trained on. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { usePerson } from "../../api/session";
import { useFormat, useText } from "../../text";
import { Loaded, Note } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { Actions, Columns, Facts, Page, Section, Stack } from "../../ui/layout";
import { Hash, Member, Status, Time, TransactionId, useMembers, Verdict } from "../../ui/marks";
import { allPages, Table } from "../../ui/tables";
import css from "./analytics.module.css";
import {
  atBudget,
  aucOf,
  DEFAULT_BUDGET_PERCENT,
  type Card,
  cardOf,
  findingsUnit,
  imageCountOf,
  isComparable,
  isDetector,
  isInconclusive,
  type Model,
  MODELS_QUERY,
  recallOf,
  type RiskCard,
  asRiskCard,
  statusOf,
  STATUS_TONES,
  useMetricFormat,
} from "./card";
import { Activate, Retire } from "./Changes";
import { ClassifierSections } from "./Classifier";
import { CardTest, ExternalSections, trainingRecordCountOf } from "./External";
import { RunWarning } from "./FederatedRun";
import { RecoveredMoney, Threats } from "./Heads";
import { AgreementLink, ScoreMeaning } from "./parts";
import { Importance, Performance } from "./Performance";
import { Segments } from "./Segments";
import SinceTraining from "./SinceTraining";
import { Thresholds } from "./Thresholds";
import { ModelWarnings, useCorrectedCard } from "./Warnings";

type Version = Schemas["RecordAnswer"] & Schemas["ActivationReason"];

async function loadVersions(id: string): Promise<{ newest: Version; versions: Version[] }> {
  const path = { type: "model", id };
  const newest = (await ok(api.GET("/v1/records/{type}/{id}", { params: { path } }))) as Version;
  const versions = await allPages(async (cursor) => {
    const query = { from: cursor ? Number(cursor) : undefined };
    const page = await ok(api.GET("/v1/records/{type}/{id}/versions", { params: { path, query } }));
    return { rows: page.versions, next: page.next?.toString() };
  });
  return { newest, versions };
}

/** Returns two sentences about a model: a description, and its main test result. */
function useSentences(card: Card | undefined): { summary?: string; result?: string } {
  const t = useText("analytics");
  const format = useFormat();
  const { percent, decimal } = useMetricFormat();
  if (!card) return {};
  if (card.classifier) {
    const pooled = aucOf(card.classifier, "pooled");
    const histogram = aucOf(card.classifier, "histogram");
    return {
      summary: t("classifierSummary", { labels: card.classifier.labels.length, images: imageCountOf(card.classifier) }),
      result:
        pooled &&
        histogram &&
        t("againstBaseline", { pooled: decimal(pooled.value), histogram: decimal(histogram.value) }),
    };
  }
  if (card.external) {
    return {
      summary: t("externalSummary", {
        count: trainingRecordCountOf(card),
        scans: isDetector(card),
      }),
    };
  }
  const { evaluation, parameters, data } = card;
  const summary = t("summary", { ...parameters, from: format.day(data.from), until: format.day(data.until) });
  const recallSentence = (basis: string, recall: string | undefined): string =>
    t("finds", { basis, budget: percent(DEFAULT_BUDGET_PERCENT / 100), recall: percent(recall) });
  if (!evaluation || isInconclusive(card)) return { summary };
  // `random` has the test results on randomly selected controls. It lacks `metrics` if there were too few.
  const { random, basis } = evaluation;
  if (random?.metrics)
    return {
      summary,
      result: recallSentence("random", atBudget(random.metrics, DEFAULT_BUDGET_PERCENT)?.recall.value),
    };
  return { summary, result: random ? t("unknownAtBorder") : recallSentence(basis, recallOf(evaluation, "pooled")) };
}

export default function ModelCard({ id }: { id: string }): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const query = useQuery({ queryKey: [...MODELS_QUERY.queryKey, id], queryFn: () => loadVersions(id) });
  const stored = query.data && cardOf(query.data.newest);
  const card = useCorrectedCard(
    query.data && stored && { id, status: statusOf(query.data.newest, stored), card: stored },
  );
  const { summary, result } = useSentences(card);
  const riskCard = asRiskCard(card);
  return (
    <Page title={card ? t("modelNamed", { name: card.reference }) : t("model")} lead={summary}>
      <Loaded query={query}>
        {({ newest, versions }) => {
          const status = statusOf(newest, card);
          return (
            <Columns margin={card && <Lineage card={card} />}>
              <Stack>
                <Verdict tone={STATUS_TONES[status]}>
                  {t(`verdict.${status}`, { day: format.day(newest.recorded_ms) })}
                </Verdict>
                {card?.classifier?.federation && <RunWarning federation={card.classifier.federation} />}
                {card ? <ModelWarnings model={{ id, status, card }} /> : <Note>{t("noCard")}</Note>}
                {result && (
                  <p>
                    <strong>{result}</strong>
                  </p>
                )}
                {card?.external && <CardTest card={card} />}
                {card && status !== "withdrawn" && <ModelActions model={{ id, status, card }} />}
              </Stack>
              {card?.classifier && <ClassifierSections classifier={card.classifier} />}
              {card && !card.classifier && status !== "withdrawn" && <SinceTraining card={card} />}
              {card?.external && card.evaluation && (
                <>
                  <p className={css.result}>{t("externalCardFollows")}</p>
                  <Performance evaluation={card.evaluation} warnings={card.warnings} />
                  <Segments evaluation={card.evaluation} />
                </>
              )}
              {card?.external && <ExternalSections external={card.external} />}
              {riskCard?.evaluation && (
                <>
                  <p className={css.result}>{t(isInconclusive(riskCard) ? "cardInconclusive" : "cardFollows")}</p>
                  <Performance evaluation={riskCard.evaluation} warnings={riskCard.warnings} card={riskCard} />
                </>
              )}
              {riskCard?.thresholds && <Thresholds {...riskCard.thresholds} warnings={riskCard.warnings} />}
              {riskCard && (
                <Section title={t("calibration")}>
                  <p>
                    <ScoreMeaning card={riskCard} />
                  </p>
                </Section>
              )}
              {riskCard?.threats?.length ? (
                <Threats heads={riskCard.threats} basis={riskCard.evaluation?.basis} />
              ) : null}
              {riskCard?.evaluation?.money && <RecoveredMoney money={riskCard.evaluation.money} />}
              {riskCard && <Importance importance={riskCard.importance} />}
              {riskCard?.evaluation && <Segments evaluation={riskCard.evaluation} />}
              {riskCard && <TrainingData data={riskCard.data} unit={findingsUnit(riskCard)} />}
              <History versions={versions} card={card} />
            </Columns>
          );
        }}
      </Loaded>
    </Page>
  );
}

function ModelActions({ model }: { model: Model }): ReactElement {
  const t = useText("analytics");
  const { card, status } = model;
  const query = new URLSearchParams({ model: card.reference });
  return (
    <>
      {card.classifier && <small>{t("notActivated")}</small>}
      <Actions>
        {!card.classifier && (
          <>
            <Activate model={model} />
            {isComparable(model) && status !== "active" && (
              <LinkButton href={`/analytics/compare?${query}`}>{t("compare")}</LinkButton>
            )}
            {!card.external && <LinkButton href={`/analytics/score?${query}`}>{t("tryModel")}</LinkButton>}
            <LinkButton href={`/analytics/hit-rate?${query}`}>{t("hitRate")}</LinkButton>
          </>
        )}
        <Retire model={model} />
      </Actions>
    </>
  );
}

function TrainingData({ data, unit }: { data: RiskCard["data"]; unit: "rows" | "results" }): ReactElement {
  const t = useText("analytics");
  const c = useText("common");
  const format = useFormat();
  const { percent } = useMetricFormat();
  const { name } = useMembers();
  const ignoredFields = (data.ignored_fields ?? []).map((it) => `${t.code("declared", it.field)} (${name(it.member)})`);
  return (
    <Section title={t("trainingData")}>
      <Table
        label={t("administrations")}
        rows={data.sources}
        empty=""
        columns={[
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          {
            title: c("agreement"),
            cell: (it) => <AgreementLink id={it.agreement} />,
          },
          { title: t("results"), numeric: true, text: (it) => format.number(it.results) },
          { title: t("lines"), numeric: true, text: (it) => format.number(it.rows) },
          {
            title: t("withFinding", { unit }),
            numeric: true,
            text: (it) => `${format.number(it.findings)} (${percent(it.findings / it[unit])})`,
          },
        ]}
      />
      <p>
        <small>
          {t("unbiased", { findings: data.unbiased_findings, controls: data.unbiased_controls })}{" "}
          {t("leftOut", { unlabelled: data.unlabelled, findingsOnly: data.findings_only })}{" "}
          {data.assumed_known ? t("assumedKnown", { count: data.assumed_known }) : null}{" "}
          {ignoredFields.length > 0 && t("ignoredFields", { list: ignoredFields.join("; ") })}
        </small>
      </p>
    </Section>
  );
}

function History({ versions, card }: { versions: Version[]; card?: Card }): ReactElement {
  const t = useText("analytics");
  const c = useText("common");
  const person = usePerson();
  return (
    <Section title={c("history")}>
      <Table
        label={c("status")}
        rows={versions.toReversed().map((it) => ({ ...it, status: statusOf(it, card) }))}
        empty=""
        columns={[
          {
            title: c("status"),
            cell: (it) => <Status tone={STATUS_TONES[it.status]}>{t.code("status", it.status)}</Status>,
          },
          { title: c("recorded"), cell: (it) => <Time at={it.recorded_ms} /> },
          {
            title: c("approvedBy"),
            cell: ({ status, public: { approved_by } }) =>
              ["active", "approved"].includes(status) &&
              approved_by &&
              (person(approved_by) ?? <Hash value={approved_by} />),
          },
          {
            title: t(card?.external ? "approvalReason" : "activationReason"),
            cell: (it) =>
              it.reason_unreadable ? <i>{t("reasonUnreadable")}</i> : <span className={css.words}>{it.reason}</span>,
          },
          { title: c("transaction"), cell: (it) => <TransactionId id={it.transaction} /> },
        ]}
      />
    </Section>
  );
}

function Lineage({ card }: { card: Card }): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const { classifier } = card;
  const riskCard = asRiskCard(card);
  const rate = riskCard?.parameters.learning_rate;
  return (
    <Facts
      items={[
        [t("trained"), <Time at={card.trained} />],
        [t("engine"), card.engine],
        [t("learningRate"), rate && format.number(Number(rate), { maximumFractionDigits: 4 })],
        [t("window"), riskCard?.window && t("windowMonths", { count: riskCard.window })],
        [t("featureVersion"), riskCard?.feature_version],
        [t("currency"), riskCard?.currency],
        [t("backbone"), classifier?.backbone.name],
        [t("backboneWeights"), classifier && <Hash value={classifier.backbone.sha256} />],
        [t("taxonomy"), classifier && `${classifier.taxonomy.table} ${classifier.taxonomy.version}`],
        [t("modelFile"), <Hash value={card.file.sha256} />],
        [t("manifest"), <Hash value={card.manifest_root} />],
        [t("featureTable"), riskCard?.table && <Hash value={riskCard.table} />],
      ]}
    />
  );
}
