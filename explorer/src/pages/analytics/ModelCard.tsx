/** One model: its status, its warnings, how well it works, and what it was trained on. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, committed, ok, queries, type Schemas, WAIT } from "../../api/client";
import { usePerson, useSession } from "../../api/session";
import { useFormat, useLanguage, useText } from "../../text";
import { common } from "../../text/common";
import { announce, Loaded, Note } from "../../ui/feedback";
import { Button, LinkButton } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions, Columns, Facts, Page, Section, Stack } from "../../ui/layout";
import { Hash, Member, Status, Time, TransactionId, Verdict } from "../../ui/marks";
import { allPages, Table } from "../../ui/tables";
import {
  aucOf,
  BUDGET,
  type Card,
  cardOf,
  imagesOf,
  type Model,
  MODELS,
  recallOf,
  type RiskCard,
  statusOf,
  TONES,
  useFigures,
} from "./card";
import { ClassifierSections } from "./Classifier";
import { messages } from "./messages";
import { AgreementLink } from "./parts";
import { Importance, Performance, Segments } from "./Performance";

type Version = Schemas["RecordAnswer"];
type Change = "activate" | "retire";

async function load(id: string): Promise<{ newest: Version; versions: Version[] }> {
  const path = { type: "model", id };
  const newest = (await ok(api.GET("/v1/records/{type}/{id}", { params: { path } }))) as Version;
  const versions = await allPages(async (cursor) => {
    const query = { from: cursor ? Number(cursor) : undefined };
    const page = await ok(api.GET("/v1/records/{type}/{id}/versions", { params: { path, query } }));
    return { rows: page.versions, next: page.next?.toString() };
  });
  return { newest, versions };
}

/** Returns what the model is, and how well it works. */
function useSentences(card: Card | undefined): { summary?: string; result?: string } {
  const [t, format, { percent, decimal }] = [useText(messages), useFormat(), useFigures()];
  if (!card) return {};
  if (card.classifier) {
    const [pooled, histogram] = [aucOf(card.classifier, "pooled"), aucOf(card.classifier, "histogram")];
    return {
      summary: t("classifierSummary", { labels: card.classifier.labels.length, images: imagesOf(card.classifier) }),
      result:
        pooled &&
        histogram &&
        t("againstBaseline", { pooled: decimal(pooled.value), histogram: decimal(histogram.value) }),
    };
  }
  const recall = recallOf(card.evaluation, "pooled");
  return {
    summary: t("summary", { ...card.parameters, from: format.day(card.data.from), until: format.day(card.data.until) }),
    result: recall && t("finds", { budget: percent(BUDGET / 100), recall: percent(recall) }),
  };
}

export default function ModelCard({ id }: { id: string }): ReactElement {
  const [t, format] = [useText(messages), useFormat()];
  const query = useQuery({ queryKey: [...MODELS.queryKey, id], queryFn: () => load(id) });
  const card = query.data && cardOf(query.data.newest);
  const { summary, result } = useSentences(card);
  const risk = card?.classifier ? undefined : card;
  return (
    <Page title={card ? t("modelNamed", { name: card.reference }) : t("model")} lead={summary}>
      <Loaded query={query}>
        {({ newest, versions }) => {
          const status = statusOf(newest, card);
          return (
            <Columns margin={card && <Lineage card={card} />}>
              <Stack>
                <Verdict tone={TONES[status]} then={result}>
                  {t(`verdict.${status}`, { day: format.day(newest.recorded_ms) })}
                </Verdict>
                {card ? <Warnings card={card} /> : <Note>{t("noCard")}</Note>}
                {card && status !== "withdrawn" && <Changes model={{ id, status, card }} />}
              </Stack>
              {card?.classifier && <ClassifierSections of={card.classifier} />}
              {risk?.evaluation && <Performance of={risk.evaluation} />}
              {risk && <Importance of={risk.importance} />}
              {risk?.evaluation && <Segments of={risk.evaluation.segments} />}
              {risk && <TrainingData of={risk.data} />}
              <History versions={versions} card={card} />
            </Columns>
          );
        }}
      </Loaded>
    </Page>
  );
}

/** The trainer's own message is in English and has the figures. Other languages get a translation above it. */
function Warnings({ card }: { card: Card }): ReactElement[] {
  const [t, english] = [useText(messages), useLanguage() === "en"];
  return card.warnings.map(({ code, message }, at) => (
    <Note key={at} tone="suspended">
      {!english && <p>{t.code("warning", code)}</p>}
      <p lang="en">{english ? message : <small>{message}</small>}</p>
    </Note>
  ));
}

function Changes({ model: { id, status, card } }: { model: Model }): ReactElement {
  const [t, { can }] = [useText(messages), useSession()];
  const [open, setOpen] = useState<Change>();
  async function submit(change: Change): Promise<void> {
    committed(await ok(api.POST(`/v1/records/model/{id}/${change}`, { params: { ...WAIT, path: { id } } })));
    await queries.invalidateQueries({ queryKey: MODELS.queryKey });
    announce(t("done"));
  }
  return (
    <>
      {card.classifier && <small>{t("notActivated")}</small>}
      <Actions>
        {can("supervisor") && !card.classifier && status !== "active" && (
          <Button kind="primary" onClick={() => setOpen("activate")}>
            {t("do.activate")}
          </Button>
        )}
        {!card.classifier && (
          <>
            <LinkButton href={`/analytics/score?${new URLSearchParams({ model: card.reference })}`}>
              {t("tryModel")}
            </LinkButton>
            <LinkButton href={`/analytics/hit-rate?${new URLSearchParams({ model: card.reference })}`}>
              {t("hitRate")}
            </LinkButton>
          </>
        )}
        {can("supervisor") && status !== "retired" && (
          <Button onClick={() => setOpen("retire")}>{t("do.retire")}</Button>
        )}
      </Actions>
      {open && (
        <FormDialog
          title={`${t(`do.${open}`)}: ${card.reference}`}
          submit={t(`do.${open}`)}
          onSubmit={() => submit(open)}
          onClose={() => setOpen(undefined)}
        >
          {open === "activate" && <Warnings card={card} />}
          {open === "retire" && status === "active" && <Note tone="suspended">{t("retireActive")}</Note>}
          <p>{t(card.classifier ? "retireClassifier" : `confirm.${open}`)}</p>
        </FormDialog>
      )}
    </>
  );
}

function TrainingData({ of }: { of: RiskCard["data"] }): ReactElement {
  const [t, c, format, { percent }] = [useText(messages), useText(common), useFormat(), useFigures()];
  return (
    <Section title={t("trainingData")}>
      <Table
        label={t("administrations")}
        rows={of.sources}
        empty=""
        columns={[
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          {
            title: t("agreement"),
            cell: (it) => <AgreementLink id={it.agreement} />,
          },
          { title: t("results"), numeric: true, text: (it) => format.number(it.results) },
          { title: t("lines"), numeric: true, text: (it) => format.number(it.rows) },
          {
            title: t("withFinding"),
            numeric: true,
            text: (it) => `${format.number(it.findings)} (${percent(it.findings / it.rows)})`,
          },
        ]}
      />
      <p>
        <small>
          {t("unbiased", { findings: of.unbiased_findings, controls: of.unbiased_controls })}{" "}
          {t("leftOut", { unlabelled: of.unlabelled, findingsOnly: of.findings_only })}
        </small>
      </p>
    </Section>
  );
}

function History({ versions, card }: { versions: Version[]; card?: Card }): ReactElement {
  const [t, c, person] = [useText(messages), useText(common), usePerson()];
  return (
    <Section title={t("history")}>
      <Table
        label={c("status")}
        rows={versions.toReversed().map((it) => ({ ...it, status: statusOf(it, card) }))}
        empty=""
        columns={[
          { title: c("status"), cell: (it) => <Status tone={TONES[it.status]}>{t.code("status", it.status)}</Status> },
          { title: c("recorded"), cell: (it) => <Time at={it.recorded_ms} /> },
          {
            title: t("approver"),
            cell: ({ status, public: { approved_by } }) =>
              status === "active" && approved_by && (person(approved_by) ?? <Hash value={approved_by} />),
          },
          { title: c("transaction"), cell: (it) => <TransactionId id={it.transaction} /> },
        ]}
      />
    </Section>
  );
}

function Lineage({ card }: { card: Card }): ReactElement {
  const [t, format] = [useText(messages), useFormat()];
  const [{ classifier }, risk] = [card, card.classifier ? undefined : card];
  const rate = risk?.parameters.learning_rate;
  return (
    <Facts
      items={[
        [t("trained"), <Time at={card.trained} />],
        [t("engine"), card.engine],
        [t("learningRate"), rate && format.number(Number(rate), { maximumFractionDigits: 4 })],
        [t("featureVersion"), risk?.feature_version],
        [t("backbone"), classifier?.backbone.name],
        [t("backboneWeights"), classifier && <Hash value={classifier.backbone.sha256} />],
        [t("taxonomy"), classifier && `${classifier.taxonomy.table} ${classifier.taxonomy.version}`],
        [t("modelFile"), <Hash value={card.file.sha256} />],
        [t("manifest"), <Hash value={card.manifest_root} />],
        [t("featureTable"), risk?.table && <Hash value={risk.table} />],
      ]}
    />
  );
}
