/** The webhooks to which the member's nodes post events. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok, queries, type Schemas } from "../../api/client";
import { useText } from "../../text";
import { announce, Loaded } from "../../ui/feedback";
import { Button, Input, Select } from "../../ui/fields";
import { Dialog, discardDraftThen, Form, FormDialog } from "../../ui/forms";
import { Facts } from "../../ui/layout";
import { Status, Time } from "../../ui/marks";
import { useDraft } from "../../ui/state";
import { Table } from "../../ui/tables";
import css from "./admin.module.css";
import { SecretDialog } from "./parts";

type Webhook = Schemas["WebhookAnswer"];

/** The page polls, because the state of deliveries changes without a ledger event. */
const POLL_MS = 2_000;

const OWN_NODE_QUERY = {
  queryKey: ["webhooks", "own-node"],
  queryFn: async (): Promise<number> => (await ok(api.GET("/v1/status"))).node,
};

const reload = (): Promise<void> => queries.invalidateQueries({ queryKey: ["webhooks"] });

/** Whether these types of the feed's items include findings. An empty list means all types. */
const includesFindings = (types: string[]): boolean => types.length === 0 || types.includes("finding");

export function Webhooks(): ReactElement {
  const t = useText("admin");
  const c = useText("common");
  const [webhookToRemove, setWebhookToRemove] = useState<Webhook>();
  const test = useMutation({
    mutationFn: (id: string) => ok(api.POST("/v1/webhooks/{id}/test", { params: { path: { id } } })),
    onSuccess: reload,
    onError: (error) => announce(error.message),
  });
  const query = useQuery({
    queryKey: ["webhooks"],
    queryFn: () => ok(api.GET("/v1/webhooks")),
    refetchInterval: POLL_MS,
  });
  async function remove(id: string): Promise<void> {
    await ok(api.DELETE("/v1/webhooks/{id}", { params: { path: { id } } }));
    await reload();
    announce(t("saved"));
  }
  return (
    <>
      <Loaded query={query}>
        {({ webhooks }) => (
          <Table
            label={t("webhooks")}
            rows={webhooks}
            rowKey={(it) => it.id}
            empty={t("noWebhooks")}
            columns={[
              {
                title: t("url"),
                cell: (it) => (
                  <>
                    <b className={css.url}>{it.url}</b>
                    <div>
                      <code>{it.id}</code>
                    </div>
                  </>
                ),
              },
              { title: t("events"), cell: (it) => <Events webhook={it} /> },
              { title: t("topics"), cell: (it) => (it.topics.length > 0 ? it.topics.join(" ") : c("all")) },
              { title: c("status"), cell: (it) => <DeliveryStatus webhook={it} /> },
              { title: t("lastAttempt"), cell: (it) => <LastAttempt webhook={it} /> },
              { title: t("nextEvent"), cell: (it) => <code>{it.cursor}</code> },
              {
                title: c("actions"),
                cell: (webhook) => (
                  <>
                    <Button kind="link" aria-disabled={test.isPending} onClick={() => test.mutate(webhook.id)}>
                      {t("sendTest")}
                    </Button>{" "}
                    <Button kind="link" onClick={() => setWebhookToRemove(webhook)}>
                      {t("remove")}
                    </Button>
                  </>
                ),
              },
            ]}
          />
        )}
      </Loaded>
      {webhookToRemove && (
        <FormDialog
          title={t("removeWebhook")}
          submit={t("remove")}
          danger
          onSubmit={() => remove(webhookToRemove.id)}
          onClose={() => setWebhookToRemove(undefined)}
        >
          <Facts
            items={[
              [t("url"), webhookToRemove.url],
              [t("nextEvent"), <code>{webhookToRemove.cursor}</code>],
            ]}
          />
          <p>{t("removeEffect")}</p>
        </FormDialog>
      )}
    </>
  );
}

function kindOf({ feed: isFeed, received: isForReceivedRecords }: Webhook): string {
  if (isFeed) return "feed";
  return isForReceivedRecords ? "received" : "ledger";
}

function Events({ webhook }: { webhook: Webhook }): ReactElement {
  const t = useText("admin");
  const { concerns = [], feed: isFeed, topics } = webhook;
  const list = concerns.map((it) => t.code("concern", it)).join(", ");
  return (
    <>
      <div>{t.code("events", kindOf(webhook))}</div>
      {isFeed && includesFindings(topics) && <small>{list ? t("concerns", { list }) : t("defaultConcerns")}</small>}
    </>
  );
}

function DeliveryStatus({ webhook: { failures, problem, delivered_ms, node } }: { webhook: Webhook }): ReactElement {
  const t = useText("admin");
  const ownNode = useQuery(OWN_NODE_QUERY).data;
  // Only the delivering node knows whether the receiver accepts the deliveries.
  if (node && ownNode && node !== ownNode) return <Status tone="neutral">{t("deliveredBy", { node })}</Status>;
  if (failures > 0 || problem) {
    return (
      <>
        <Status tone="ended">{failures > 0 ? t("failing", { count: failures }) : t("deliveryPaused")}</Status>
        <br />
        <small lang="en" className={css.url}>
          {problem}
        </small>
      </>
    );
  }
  if (!delivered_ms) return <Status tone="neutral">{t("waiting")}</Status>;
  return (
    <>
      <Status tone="valid">{t("delivered")}</Status> <Time at={delivered_ms} />
    </>
  );
}

function LastAttempt({ webhook: { attempts } }: { webhook: Webhook }): ReactElement | null {
  const t = useText("admin");
  const attempt = attempts?.at(0);
  if (!attempt) return null;
  const { time_ms, status, duration_ms: duration, test: isTest } = attempt;
  return (
    <>
      <Time at={time_ms} /> {isTest && t("wasTest")}
      <br />
      <small role="status">{status ? t("attemptStatus", { status, duration }) : t("noResponse", { duration })}</small>
    </>
  );
}

export function AddWebhook({ onClose }: { onClose: () => void }): ReactElement {
  const t = useText("admin");
  const draft = useDraft("webhook", { url: "", events: "ledger", topics: "", from: "" });
  const [secret, setSecret] = useState<string>();
  const { url, events, topics, from } = draft.value;
  const isFeed = events === "feed";
  async function submit(): Promise<void> {
    const topicList = topics.split(/[\s,]+/).filter(Boolean);
    const body = {
      url,
      feed: isFeed,
      topics: topicList,
      concerns: isFeed && includesFindings(topicList) ? ["all"] : undefined,
      from: (!isFeed && from) || undefined,
    };
    setSecret((await ok(api.POST("/v1/webhooks", { body }))).secret);
    draft.clear();
    await reload();
  }
  if (secret)
    return <SecretDialog title={t("webhookAdded")} usageHint={t("webhookUse")} secret={secret} onClose={onClose} />;
  return (
    <Dialog title={t("addWebhook")} onClose={discardDraftThen(draft, onClose)}>
      <Form submit={t("addWebhook")} draft={draft} onSubmit={submit} onCancel={onClose}>
        <Input type="url" label={t("url")} hint={t("urlHint")} required maxLength={2048} {...draft.bind("url")} />
        <Select
          label={t("events")}
          options={["ledger", "feed"].map((it) => [it, t.code("events", it)])}
          blank={false}
          {...draft.bind("events")}
        />
        <Input
          label={t("topics")}
          hint={isFeed ? t("typesHint") : t("topicsHint", { example: "aeo.suspended documents." })}
          optional
          {...draft.bind("topics")}
        />
        {!isFeed && (
          <Input label={t("from")} hint={t("fromHint")} optional pattern="\d+(-\d+)?" {...draft.bind("from")} />
        )}
      </Form>
    </Dialog>
  );
}
