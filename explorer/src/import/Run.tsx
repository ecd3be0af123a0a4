/** The progress and the result of an import. */
import { type ReactElement, useCallback, useEffect, useRef, useState } from "react";
import { ApiError } from "../api/client";
import { useText } from "../text";
import { ErrorNote, Note, Progress } from "../ui/feedback";
import { Button, LinkButton } from "../ui/fields";
import { Actions, Section } from "../ui/layout";
import { Status, Verdict } from "../ui/marks";
import { DownloadErrors, Errors, Notices, Rows } from "./parts";
import { countRows, type FilePreview, type RowKind } from "./reading";
import { StatusResult } from "./Statuses";
import { Amounts } from "./Units";
import { reconcile, isPending, planTasks, type Task, writeTasks } from "./writing";

interface Props {
  kind: RowKind;
  /** The node's preview of the file, from which the writes are planned. */
  reading: FilePreview;
  /** Whether rows that repeat an earlier version are imported. */
  restore: boolean;
  /** Compares the file with the ledger again. */
  readAgain: () => Promise<FilePreview>;
  /** The page that lists what was imported. */
  listPath: string;
  onRestart: () => void;
}

interface State {
  /** The number of rows that the node has not confirmed yet. */
  pendingCount: number;
  running: boolean;
  error?: Error;
}

/**
 * Whether an error leaves the outcome of a write unknown. The usual message for such errors asks the user to check the
 * ledger. This page shows a different message, because a resumed import checks the ledger automatically.
 */
const isUnconfirmed = (error: Error): boolean =>
  error instanceof ApiError && ["unreachable", "still-pending"].includes(error.code);

/** Starts the import on mount. On unmount, the import stops after the current batch. */
export function Run({ kind, reading, restore, readAgain, listPath, onRestart }: Props): ReactElement {
  const t = useText("import", "common");
  const [[tasks, total]] = useState(() => {
    const tasks = planTasks(reading, restore);
    return [tasks, countRows(tasks.filter(isPending))] as const;
  });
  const [{ pendingCount, running, error }, setState] = useState<State>({ pendingCount: total, running: true });
  const controller = useRef<AbortController>(null);
  const run = useCallback(
    async (compareFirst?: () => Promise<FilePreview>): Promise<void> => {
      const { signal } = (controller.current = new AbortController());
      const updateProgress = (running: boolean, error?: Error): void =>
        setState({ pendingCount: countRows(tasks.filter(isPending)), running, error });
      try {
        updateProgress(true);
        if (compareFirst && tasks.some((it) => it.request ?? it.status?.request))
          reconcile(tasks, await compareFirst());
        await writeTasks(kind, tasks, signal, () => updateProgress(true));
        updateProgress(false);
      } catch (error) {
        updateProgress(false, error as Error);
      }
    },
    [kind, tasks],
  );
  useEffect(() => {
    void run();
    return () => controller.current?.abort();
  }, [run]);
  useEffect(() => {
    const warn = (event: Event): void => event.preventDefault();
    if (running) addEventListener("beforeunload", warn);
    return () => removeEventListener("beforeunload", warn);
  }, [running]);

  const done = total - pendingCount;
  if (running || pendingCount > 0) {
    return (
      <>
        {!running && <Verdict tone="suspended">{t("interrupted", { count: pendingCount })}</Verdict>}
        {!running && <StatusResult tasks={tasks} />}
        <Progress label={t("progress", { done, total })} done={done} total={total} />
        {error &&
          (isUnconfirmed(error) ? <Note tone="suspended">{t("noConfirmation")}</Note> : <ErrorNote error={error} />)}
        <p>{t(running ? "keepOpen" : "safeToContinue")}</p>
        <Actions>
          <Button
            kind={running ? undefined : "primary"}
            onClick={() => (running ? controller.current?.abort() : run(readAgain))}
          >
            {t(running ? "stop" : "continue")}
          </Button>
          {!running && <Button onClick={onRestart}>{t("anotherFile")}</Button>}
        </Actions>
        {!running && <Failures tasks={tasks} />}
      </>
    );
  }
  // A task with line 0 has no row: it suspends an authorization that is missing from the file. Such a task is counted
  // only if the node refused it.
  const count = (outcome: Task["outcome"]): number =>
    countRows(tasks.filter((it) => it.outcome === outcome && (it.lines[0] !== 0 || outcome === "refused")));
  const unsavedNameCount = tasks.filter((it) => it.outcome === "imported" && it.errors.length > 0).length;
  const otherOutcomes = (["unchanged", "proposed", "refused", "skipped"] as const).filter((it) => count(it) > 0);
  return (
    <>
      <Verdict
        tone={count("refused") + unsavedNameCount > 0 || tasks.some((it) => it.omitted) ? "suspended" : "valid"}
        detail={otherOutcomes.map((it) => t(`result.${it}`, { count: count(it) })).join(" ")}
      >
        {t("result.imported", { count: count("imported") })}
      </Verdict>
      <StatusResult tasks={tasks} />
      {unsavedNameCount > 0 && <Note tone="suspended">{t("nameless", { count: unsavedNameCount })}</Note>}
      <Amounts amounts={reading.amounts} />
      <Notices notices={reading.notices?.filter((it) => ["skipped-rows", "equal-rows", "notes"].includes(it.code))} />
      <Actions>
        <LinkButton kind="primary" href={listPath}>
          {t("toList")}
        </LinkButton>
        <Button onClick={onRestart}>{t("anotherFile")}</Button>
      </Actions>
      <Failures tasks={tasks} />
    </>
  );
}

/** The rows that the node refused, then those that the user skipped. */
function Failures({ tasks }: { tasks: Task[] }): ReactElement | false {
  const t = useText("import");
  const commonText = useText("common");
  const rows = tasks
    .filter((it) => it.errors.length > 0 || it.omitted)
    .toSorted((a, b) => Number(a.outcome === "skipped") - Number(b.outcome === "skipped"));
  return (
    rows.length > 0 && (
      <Section
        title={t("failures")}
        actions={rows.some((it) => it.errors.length > 0) && <DownloadErrors rows={rows} />}
      >
        <Rows<Task>
          label={t("failures")}
          rows={rows}
          columns={[
            {
              title: commonText("status"),
              cell: (task) => (
                <Status tone={task.outcome === "refused" ? "ended" : "suspended"}>
                  {t.code("failure", task.errors.length > 0 ? task.outcome : "skipped")}
                </Status>
              ),
            },
            {
              title: t("cause"),
              cell: (it) => (it.omitted && it.errors.length === 0 ? t(`omitted.${it.omitted}`) : <Errors {...it} />),
            },
          ]}
        />
      </Section>
    )
  );
}
