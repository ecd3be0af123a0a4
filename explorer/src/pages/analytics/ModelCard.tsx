/** One model: its status, its warnings, how well it works, and what it was trained on. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { Link } from "wouter";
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
import { BUDGET, type Card, cardOf, type Model, MODELS, recallOf, statusOf, TONES, useFigures } from "./card";
import { messages } from "./messages";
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

export default function ModelCard({ id }: { id: string }): ReactElement {
  const [t, format, { percent }] = [useText(messages), useFormat(), useFigures()];
  const query = useQuery({ queryKey: [...MODELS.queryKey, id], queryFn: () => load(id) });
  const card = query.data && cardOf(query.data.newest);
  const recall = recallOf(card?.evaluation, "pooled");
  const period = card && { from: format.day(card.data.from), until: format.day(card.data.until) };
  return (
    <Page
      title={card ? t("modelNamed", { name: card.reference }) : t("model")}
      lead={card && t("summary", { ...card.parameters, ...period })}
    >
      <Loaded query={query}>
        {({ newest, versions }) => {
          const status = statusOf(newest);
          return (
            <Columns margin={card && <Lineage card={card} />}>
              <Stack>
                <Verdict
                  tone={TONES[status]}
                  then={recall && t("finds", { budget: percent(BUDGET / 100), recall: percent(recall) })}
                >
                  {t(`verdict.${status}`, { day: format.day(newest.recorded_ms) })}
                </Verdict>
                {card ? <Warnings card={card} /> : <Note>{t("noCard")}</Note>}
                {card && status !== "withdrawn" && <Changes model={{ id, status, card }} />}
              </Stack>
              {card?.evaluation && <Performance of={card.evaluation} />}
              {card && <Importance of={card.importance} />}
              {card?.evaluation && <Segments of={card.evaluation.segments} />}
              {card && <TrainingData of={card.data} />}
              <History versions={versions} />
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
      <Actions>
        {can("supervisor") && status !== "active" && (
          <Button kind="primary" onClick={() => setOpen("activate")}>
            {t("do.activate")}
          </Button>
        )}
        <LinkButton href={`/analytics/score?${new URLSearchParams({ model: card.reference })}`}>
          {t("tryModel")}
        </LinkButton>
        <LinkButton href={`/analytics/hit-rate?${new URLSearchParams({ model: card.reference })}`}>
          {t("hitRate")}
        </LinkButton>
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
          <p>{t(`confirm.${open}`)}</p>
        </FormDialog>
      )}
    </>
  );
}

function TrainingData({ of }: { of: Card["data"] }): ReactElement {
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
            cell: ({ agreement }) =>
              agreement ? (
                <Link href={`/sharing/agreements/${encodeURIComponent(agreement)}`}>{agreement}</Link>
              ) : (
                t("ownData")
              ),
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

function History({ versions }: { versions: Version[] }): ReactElement {
  const [t, c, person] = [useText(messages), useText(common), usePerson()];
  return (
    <Section title={t("history")}>
      <Table
        label={c("status")}
        rows={versions.toReversed().map((it) => ({ ...it, status: statusOf(it) }))}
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
  const rate = card.parameters.learning_rate;
  return (
    <Facts
      items={[
        [t("trained"), <Time at={card.trained} />],
        [t("engine"), card.engine],
        [t("learningRate"), rate && format.number(Number(rate), { maximumFractionDigits: 4 })],
        [t("featureVersion"), card.feature_version],
        [t("modelFile"), <Hash value={card.file.sha256} />],
        [t("manifest"), <Hash value={card.manifest_root} />],
        [t("featureTable"), card.table && <Hash value={card.table} />],
      ]}
    />
  );
}
