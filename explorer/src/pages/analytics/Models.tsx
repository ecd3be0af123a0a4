/** The list of the member's risk models. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { useChanges } from "../../api/live";
import { useFormat, useText } from "../../text";
import { common } from "../../text/common";
import { Loaded, Note } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Actions, Stack } from "../../ui/layout";
import { Hash, Status, Time, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";
import css from "./analytics.module.css";
import { BUDGET, type Model, MODELS, recallOf, TONES, useFigures } from "./card";
import { messages } from "./messages";

export function Models(): ReactElement {
  const [t, query] = [useText(messages), useQuery(MODELS)];
  return (
    <>
      <Refresh onRefresh={query.refetch} />
      <Loaded query={query}>{(models) => (models.length > 0 ? <ModelTable models={models} /> : <NoModels />)}</Loaded>
      <p>
        <Link href="/analytics/hit-rate">{t("seeHitRate")}</Link>
      </p>
    </>
  );
}

/** Offers to read the cards again after a model has changed. Cards are records, so they are not refetched unasked. */
function Refresh({ onRefresh }: { onRefresh: () => unknown }): ReactElement | false {
  const [c, [count, reset]] = [useText(common), useChanges("models")];
  function refresh(): void {
    reset();
    onRefresh();
  }
  return (
    count > 0 && (
      <Actions>
        <Button kind="link" onClick={refresh}>
          {c("changes", { count })}
        </Button>
      </Actions>
    )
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

function ModelTable({ models }: { models: Model[] }): ReactElement {
  const [t, c, format, { percent }] = [useText(messages), useText(common), useFormat(), useFigures()];
  const name = models.find((it) => it.status === "active")?.card.reference;
  return (
    <>
      <Verdict tone={name ? "valid" : "neutral"}>{name ? t("activeModel", { name }) : t("noActiveModel")}</Verdict>
      <Table
        label={t("models")}
        rows={models}
        empty=""
        columns={[
          { title: t("model"), cell: (it) => <Link href={`/analytics/models/${it.id}`}>{it.card.reference}</Link> },
          { title: c("status"), cell: (it) => <Status tone={TONES[it.status]}>{t.code("status", it.status)}</Status> },
          { title: t("trained"), cell: (it) => <Time at={it.card.trained} /> },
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
