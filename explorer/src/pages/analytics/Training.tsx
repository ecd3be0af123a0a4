/** Starts a training job at the node, and shows the progress of the current job, even if another user started it. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useEffect, useState } from "react";
import { Link } from "wouter";
import { api, ApiError, ok, queries } from "../../api/client";
import { useSession } from "../../api/session";
import { useFormat, useText } from "../../text";
import { ErrorNote, Note, Progress } from "../../ui/feedback";
import { Button, Check, Input, Select } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions, Row } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { type Model, MODELS_QUERY } from "./card";

const POLL_MS = { running: 1_000, idle: 5_000 };
const WINDOW_MONTHS = [3, 6, 12, 24, 36, 60];
const JOB_QUERY_KEY = ["training"];

// Mark the request as a background request, so that polling does not keep the session alive.
const readJob = () => ok(api.GET("/v1/analytics/training", { headers: { "Precinto-Background": "1" } }));
type Job = NonNullable<Awaited<ReturnType<typeof readJob>>["job"]>;

export function Training({ models }: { models: Model[] }): ReactElement {
  const t = useText("analytics");
  const { hasAnyRole } = useSession();
  // The open dialog: "start" for a new job, or the job whose cancellation the user must confirm.
  const [dialog, setDialog] = useState<"start" | Job>();
  const query = useQuery({
    queryKey: JOB_QUERY_KEY,
    queryFn: readJob,
    refetchInterval: ({ state }) => POLL_MS[state.data?.job?.status === "running" ? "running" : "idle"],
  });
  const job = query.data?.job ?? undefined;
  const model = models.find((it) => it.card.reference === job?.model);
  // Reload the list of models if it does not have the job's new model yet.
  const unlistedModel = model ? undefined : job?.model;
  useEffect(() => {
    if (unlistedModel) void queries.invalidateQueries({ queryKey: MODELS_QUERY.queryKey });
  }, [unlistedModel]);
  const close = (): void => setDialog(undefined);
  async function cancel({ id }: Job): Promise<void> {
    // Cancel only if the job is still the same. A colleague may have started another job while the dialog was open.
    if ((await readJob()).job?.id === id) await ok(api.DELETE("/v1/analytics/training"));
    await query.refetch();
  }
  return (
    <>
      {query.error && <ErrorNote error={query.error} retry={() => query.refetch()} />}
      {job && <JobNote job={job} model={model} />}
      {hasAnyRole("analyst") && (
        <Actions>
          {job?.status === "running" ? (
            job.step !== "registering" && <Button onClick={() => setDialog(job)}>{t("cancelTraining")}</Button>
          ) : (
            <Button kind="primary" onClick={() => setDialog("start")}>
              {t("train")}
            </Button>
          )}
        </Actions>
      )}
      {dialog === "start" && <StartDialog onClose={close} />}
      {typeof dialog === "object" && (
        <FormDialog
          title={t("cancelTraining")}
          submit={t("cancelTraining")}
          cancel={t("keepTraining")}
          danger
          onSubmit={() => cancel(dialog)}
          onClose={close}
        >
          <p>{t("confirmCancel", { name: dialog.started_by })}</p>
        </FormDialog>
      )}
    </>
  );
}

function JobNote({ job, model }: { job: Job; model: Model | undefined }): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const { status, error, done, total } = job;
  const step = t.code("step", job.step);
  return (
    <Note tone={status === "failed" ? "ended" : status === "done" ? "valid" : "neutral"}>
      <p role="status">
        <b>{t.code("job", status)}</b> {t("startedBy", { name: job.started_by, time: format.time(job.started_ms) })}
      </p>
      {status === "running" && (
        <>
          {total ? (
            <Progress label={t("stepOf", { step, done, total })} done={done} total={total} />
          ) : (
            <Progress label={step} />
          )}
          <small>{t("mayLeave")}</small>
        </>
      )}
      {status === "failed" && error && (
        <>
          {t.has(`failure.${error.code}`) && <p>{t.code("failure", error.code)}</p>}
          <p lang="en">
            <small>
              {[error.message, error.hint].filter(Boolean).join("; ")} <code>[{error.code}]</code>
            </small>
          </p>
        </>
      )}
      {model && (
        <Actions>
          <Link href={`/analytics/models/${model.id}`}>{t("readCard", { name: model.card.reference })}</Link>
          {model.status === "candidate" && (
            <Link href={`/analytics/compare?${new URLSearchParams({ model: model.card.reference })}`}>
              {t("compareIt")}
            </Link>
          )}
        </Actions>
      )}
    </Note>
  );
}

function StartDialog({ onClose }: { onClose: () => void }): ReactElement {
  const t = useText("analytics", "common");
  // `incomplete` starts the training without waiting for partners' results that have not arrived.
  const draft = useDraft("training", { name: "risk", trees: "", depth: "", rate: "", window: "", incomplete: false });
  const { name, trees, depth, rate, window, incomplete } = draft.value;
  async function submit(): Promise<void> {
    // Empty fields are omitted, so that the node applies its defaults.
    const optionalNumber = (text: string): number | undefined => (text ? Number(text) : undefined);
    const body = {
      name,
      trees: optionalNumber(trees),
      depth: optionalNumber(depth),
      learning_rate: optionalNumber(rate),
      window: window || undefined,
      incomplete,
    };
    try {
      await ok(api.POST("/v1/analytics/training", { body }));
      draft.clear();
    } catch (error) {
      throw error instanceof ApiError && error.code === "training-running" ? new Error(t("alreadyTraining")) : error;
    } finally {
      await queries.invalidateQueries({ queryKey: JOB_QUERY_KEY });
    }
  }
  const settingProps = { type: "number", optional: true, placeholder: t("default") };
  return (
    <FormDialog title={t("train")} submit={t("startTraining")} draft={draft} onSubmit={submit} onClose={onClose}>
      <p>{t("trainHint")}</p>
      <Input label={t("family")} hint={t("familyHint")} required pattern="[a-z0-9\-]{1,40}" {...draft.bind("name")} />
      <Row>
        <Input label={t("trees")} {...settingProps} min={1} max={2000} {...draft.bind("trees")} />
        <Input label={t("depth")} {...settingProps} min={1} max={10} {...draft.bind("depth")} />
        <Input label={t("learningRate")} {...settingProps} min={0.0001} max={1} step="any" {...draft.bind("rate")} />
      </Row>
      <Select
        label={t("window")}
        hint={t("windowHint")}
        blank={t("default")}
        options={[
          ...WINDOW_MONTHS.map((count): [string, string] => [String(count), t("windowMonths", { count })]),
          ["all", t("windowAll")],
        ]}
        {...draft.bind("window")}
      />
      <Check label={t("trainIncomplete")} checked={incomplete} onChange={(it) => draft.set({ incomplete: it })} />
    </FormDialog>
  );
}
