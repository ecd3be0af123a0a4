/** Writes the rows of an import in batches. An interrupted import continues with the rows that are not confirmed. */
import { api, ApiError, ok, type Schemas, WAIT } from "../api/client";
import { changedNumber, isBad, type FilePreview, type PreviewRow, type RowError, type RowKind } from "./reading";

export type Outcome = "imported" | "proposed" | "unchanged" | "refused" | "skipped";

/** The change of status that the preview showed for a row. Its `request` is removed when its outcome is known. */
interface StatusChange extends Pick<Schemas["ImportStatusAnswer"], "code" | "request"> {
  number: string;
  /** Whether the request was sent, and the node has not refused it. */
  isSent?: boolean;
  isCommitted?: boolean;
  /** Whether the row's grant or amendment was committed before its status change was refused. */
  isGranted?: boolean;
  /**
   * The cause or code of the row's conflict with the ledger. A conflicting row cannot amend the authorization, but can
   * still suspend it.
   */
  conflict?: string;
}

/** One authorization or record. Its `request` and its `document` are removed when their outcome is known. */
export interface Task extends Pick<PreviewRow, "lines" | "position" | "errors" | "request" | "document"> {
  outcome: Outcome;
  /** The version of the record with which the preview compared `document`. */
  follows?: number;
  /** The reason why a valid row is left out, in whole or in part. */
  omitted?: "earlier" | "withdrawn" | "not-granted";
  status?: StatusChange;
  /** Whether a pending task was sent but no final result arrived. The change may or may not be on the ledger. */
  isUnconfirmed?: boolean;
}

const BATCH_ROWS = 200;
/** Keeps a batch below the request size limit of 4 MiB. Each character needs at most three bytes in UTF-8. */
const BATCH_CHARACTERS = 1_000_000;
/** The maximum number of attempts for rows that the node refuses temporarily, for example because of its rate limit. */
const MAX_ATTEMPTS = 5;
const RETRY_DELAY_MS = 1_000;
/** The error codes that can mean that an earlier attempt has already made the change. */
const MAYBE_APPLIED_CODES = ["number-taken", "nothing-to-amend", "duplicate"];

export const isPending = (task: Task): boolean => Boolean(task.request ?? task.status?.request ?? task.document);

/** Whether the row equals an earlier version of its record. Importing it would undo the changes since that version. */
export const repeatsEarlierVersion = (row: PreviewRow): boolean => row.comparison?.verdict === "earlier";

/**
 * Turns a preview into the tasks to write. `restore` says whether the user has agreed to import rows that repeat an
 * earlier version.
 */
export const planTasks = ({ rows, absence }: FilePreview, restore: boolean): Task[] => [
  ...planRows(rows, restore),
  ...(absence?.authorizations ?? []).flatMap(({ number, request }): Task[] =>
    // This task has no row in the file. The placeholder line 0 makes `countRows` count it as one row.
    request ? [{ lines: [0], errors: [], outcome: "unchanged", status: { code: "suspend", request, number } }] : [],
  ),
];

const conflictOf = ({ errors }: PreviewRow): string | undefined => errors[0]?.cause ?? errors[0]?.code;

const planRows = (rows: PreviewRow[], restore: boolean): Task[] =>
  rows.map((row) => {
    const { lines, position, errors, request, comparison, status_change: change } = row;
    const status = change?.request
      ? { code: change.code, request: change.request, number: changedNumber(row), conflict: conflictOf(row) }
      : undefined;
    if (isBad(row)) return { lines, position, errors, status, outcome: "skipped" };
    if (change?.code === "not-granted") return { lines, position, errors, outcome: "skipped", omitted: "not-granted" };
    const verdict = comparison?.verdict;
    if (verdict === "expired") return { lines, position, errors, outcome: "skipped" };
    const omitted = verdict === "withdrawn" || (verdict === "earlier" && !restore) ? verdict : undefined;
    const document = omitted || verdict === "unchanged" ? undefined : row.document;
    return {
      lines,
      position,
      errors,
      request,
      document,
      follows: comparison?.newest,
      omitted,
      status,
      outcome: omitted ? "skipped" : change?.code === "proposal-pending" ? "proposed" : "unchanged",
    };
  });

/**
 * Reconciles the tasks with a new preview: a request whose change is already on the ledger is marked as done. The other
 * requests are kept as they are, so each still expects the version that the user saw in the original preview.
 */
export function reconcile(tasks: Task[], { rows, problem, absence }: FilePreview): void {
  if (problem) throw new ApiError(problem.code, problem.detail, problem.hint, false, { cause: problem.code });
  for (const [index, task] of tasks.entries()) {
    // Match rows by index, because the same file always yields the same rows in the same order. Line numbers would not
    // work: a JSON file may be a single line.
    const row = rows[index];
    if (!(task.request ?? task.status?.request)) continue;
    if (!row) {
      // A task without a row suspends an authorization that is missing from the file.
      const missing = absence?.authorizations.find((it) => it.number === task.status?.number);
      if (missing?.standing === "suspended") confirmStatus(task);
      task.isUnconfirmed = false;
      continue;
    }
    if (isBad(row) && !(task.status?.conflict && task.status.conflict === conflictOf(row))) {
      // A row can grant an authorization and then suspend it. If the grant was sent but not confirmed, it might be on
      // the ledger. Set the outcome to `imported` in that case. `markRefused` then sets `isGranted`, and the page warns
      // that the suspension is missing.
      if (task.status && task.request && task.isUnconfirmed) task.outcome = "imported";
      markRefused(task, row.errors);
      continue;
    }
    if (task.request && task.isUnconfirmed && !row.request) task.outcome = "imported";
    Object.assign(task, { request: row.request && task.request, isUnconfirmed: false });
    if (task.status?.request && !row.status_change?.request) {
      if (task.status.isSent) confirmStatus(task);
      // The change is no longer needed, but this import did not send it. A colleague must have made it.
      else task.status = undefined;
    }
  }
}

function confirmStatus(task: Task): void {
  Object.assign(task.status ?? {}, { request: undefined, isCommitted: true });
  // A row that conflicts with the ledger has errors. It stays `skipped`, although its status change is committed.
  if (task.errors.length === 0) task.outcome = task.status?.code === "revoke" ? "proposed" : "imported";
}

/**
 * Marks a task as refused. If the authorization was imported and only the record with the operator's name was refused,
 * the task stays imported and gets the errors.
 */
function markRefused(task: Task, errors: RowError[]): void {
  const isImported = task.outcome === "imported";
  const outcome = isImported && !task.status?.request ? "imported" : "refused";
  if (task.status?.request) Object.assign(task.status, { request: undefined, isGranted: isImported });
  Object.assign(task, { outcome, errors, request: undefined, document: undefined });
}

const errorAt = (task: Task, code: string, field: string, reason: string, hint = ""): RowError => ({
  code,
  line: task.lines[0] ?? 0,
  position: task.position,
  field,
  value: "",
  reason,
  hint,
});

const markRefusedWith = (task: Task, { code, detail, hint }: Schemas["Problem"]): void =>
  markRefused(task, [errorAt(task, code, task.lines[0] ? "" : (task.status?.number ?? ""), detail, hint)]);

async function sendBatch(
  tasks: Task[],
  requestOf: (task: Task) => unknown,
): Promise<Schemas["BatchAnswer"]["results"]> {
  if (tasks.length === 0) return [];
  for (const task of tasks) task.isUnconfirmed = true;
  const body = { mode: "skip-bad" as const, rows: tasks.map((it) => requestOf(it) as never) };
  return (await ok(api.POST("/v1/aeo/authorizations/batch", { params: WAIT, body }))).results;
}

/**
 * Sends each status change as the preview showed it. The request's `follows` field contains the previewed version, so
 * the node refuses the request if a colleague has changed the authorization since the preview.
 */
async function sendStatuses(tasks: Task[]): Promise<void> {
  for (const { status } of tasks) if (status) status.isSent = true;
  const results = await sendBatch(tasks, (it) => it.status?.request);
  tasks.forEach((task, index) => {
    const result = results[index];
    if (!result || !task.status) return;
    if (!("error" in result)) {
      if (result.status === "committed") confirmStatus(task);
    } else if (result.error.retryable) task.isUnconfirmed = task.status.isSent = false;
    else if (!MAYBE_APPLIED_CODES.includes(result.error.code)) markRefusedWith(task, result.error);
  });
}

async function sendRequests(tasks: Task[]): Promise<void> {
  const results = await sendBatch(tasks, (it) => it.request);
  tasks.forEach((task, index) => {
    const result = results[index];
    if (!result) return;
    if (!("error" in result)) {
      if (result.status === "committed") Object.assign(task, { outcome: "imported", request: undefined });
    } else if (result.error.retryable) task.isUnconfirmed = false;
    else if (!MAYBE_APPLIED_CODES.includes(result.error.code)) markRefusedWith(task, result.error);
  });
}

async function sendDocuments(kind: RowKind, tasks: Task[]): Promise<void> {
  if (tasks.length === 0) return;
  const type = kind === "authorizations" ? "aeo" : kind;
  const complete = kind === "authorizations" ? undefined : true;
  const params = { path: { type }, query: { ...WAIT.query, complete } };
  const body = {
    mode: "skip-bad" as const,
    records: tasks.map((it) => it.document as never),
    follows: tasks.map((it) => it.follows ?? null),
  };
  for (const task of tasks) task.isUnconfirmed = true;
  const { results } = await ok(api.POST("/v1/records/{type}", { params, body }));
  tasks.forEach((task, index) => {
    const { outcome, faults = [], error, transaction } = results[index] ?? {};
    if (faults.length > 0)
      markRefused(
        task,
        faults.map((it) => errorAt(task, it.code, it.pointer.slice(1), it.hint)),
      );
    else if (error?.retryable) task.isUnconfirmed = false;
    else if (error) markRefusedWith(task, error);
    else if (outcome === "proposed") Object.assign(task, { outcome, document: undefined });
    else if (outcome === "unchanged") task.document = undefined;
    else if (transaction?.status === "committed") Object.assign(task, { outcome: "imported", document: undefined });
  });
}

function* batches(tasks: Task[]): Generator<Task[]> {
  let batch = [] as Task[];
  let size = 0;
  for (const task of tasks) {
    const length = JSON.stringify([task.request, task.status, task.document]).length;
    if (batch.length === BATCH_ROWS || (batch.length > 0 && size + length > BATCH_CHARACTERS)) {
      yield batch;
      batch = [];
      size = 0;
    }
    batch.push(task);
    size += length;
  }
  if (batch.length > 0) yield batch;
}

/**
 * Writes the pending tasks until `signal` aborts. Tasks with a status change go into the first batches.
 * Throws if the outcome of a batch is unknown.
 */
export async function writeTasks(
  kind: RowKind,
  tasks: Task[],
  signal: AbortSignal,
  onProgress: () => void,
): Promise<void> {
  const pendingTasks = tasks.filter(isPending).toSorted((a, b) => Number(!a.status) - Number(!b.status));
  for (const batch of batches(pendingTasks)) {
    for (let attempt = 1; batch.some(isPending); attempt++) {
      if (signal.aborted) return;
      if (attempt > MAX_ATTEMPTS) throw new ApiError("overloaded");
      if (attempt > 1) await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
      await sendRequests(batch.filter((it) => it.request));
      // Send a status change only after the row's grant or amendment is committed.
      await sendStatuses(batch.filter((it) => it.status?.request && !it.request));
      // Send the documents last: the node accepts an operator's name only once the authorization is on the ledger.
      await sendDocuments(
        kind,
        batch.filter((it) => it.document && !it.request && !it.status?.request),
      );
      onProgress();
      if (batch.some((it) => isPending(it) && it.isUnconfirmed)) throw new ApiError("still-pending");
    }
  }
}
