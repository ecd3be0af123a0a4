/**
 * Scores declarations in batches. Scoring needs the rates of findings in past controls, so requests are retried until
 * the node has loaded those rates.
 */
import { api, ApiError, cutOffSince, type CachedResult, ok, type Schemas } from "../../api/client";
import type { PreviewRow, RowError } from "../../import/reading";
import { type Json, textAt } from "../../records/json";
import { mergeWarnings, type Warning } from "./card";

const RETRY_MS = 1_000;
const MAX_WAIT_MS = 600_000;
const BUSY_CODES = ["rates-loading", "evaluation-running"];

/**
 * Retries a request while the node is busy. The node is busy while it loads the rates of findings after a start, and
 * while it evaluates a model.
 */
export async function retryWhileBusy<T>(
  request: () => Promise<T>,
  signal: AbortSignal,
  onWait?: () => void,
): Promise<T> {
  for (const deadline = Date.now() + MAX_WAIT_MS; ;) {
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof ApiError && BUSY_CODES.includes(error.code)) || Date.now() > deadline) throw error;
    }
    onWait?.();
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    signal.throwIfAborted();
  }
}

type InputPosition = Pick<PreviewRow, "lines" | "position">;
type ScoreResult = Schemas["ScoresAnswer"]["scores"][number];

/** A declaration with its position in the input. An entry with errors is not sent to the node. */
export type Entry = InputPosition & { reference?: string | null; declaration?: Json; errors: RowError[] };
export type ScoredEntry = Omit<ScoreResult, "score"> & Entry & { score: number };

/** The result of scoring a list of declarations. */
export interface Outcome extends CachedResult {
  model: string;
  /** The number of control results from which the rates were computed. */
  results: number;
  warnings: Warning[];
  scored: ScoredEntry[];
  refused: Entry[];
}

/** Creates entries for declarations that do not come from a table. They are numbered by position. */
export const entriesOf = (declarations: Json[]): Entry[] =>
  declarations.map((declaration, index) => ({ declaration, lines: [index + 1], position: index + 1, errors: [] }));

/**
 * The limits of one request. `characters` keeps the body below the node's limit of 4 MiB, because a UTF-16 code unit
 * needs at most three bytes in UTF-8.
 */
const BATCH_LIMITS = { declarations: 1_000, characters: 1_300_000 };

function splitIntoBatches(entries: Entry[], maxEntries = BATCH_LIMITS.declarations): Entry[][] {
  const result: Entry[][] = [];
  let characters = 0;
  for (const entry of entries) {
    const lastBatch = result.at(-1);
    const size = JSON.stringify(entry.declaration).length + 1;
    const fits = lastBatch && lastBatch.length < maxEntries && characters + size <= BATCH_LIMITS.characters;
    characters = fits ? characters + size : size;
    if (fits) lastBatch.push(entry);
    else result.push([entry]);
  }
  return result;
}

export interface ScoringProgress {
  done: number;
  total: number;
  /** Whether the node is loading its rates. */
  waiting: boolean;
}

/** Scores all entries. Throws if any request fails, because a partial ranking would look complete. */
export async function scoreAll(
  model: string,
  entries: Entry[],
  signal: AbortSignal,
  onProgress: (progress: ScoringProgress) => void,
): Promise<Outcome> {
  const validEntries = entries.filter((it) => it.errors.length === 0);
  const refused = entries.filter((it) => it.errors.length > 0);
  const outcome: Outcome = { model, results: 0, warnings: [], scored: [], refused };
  let done = 0;
  const pendingBatches = splitIntoBatches(validEntries);
  for (let batch; (batch = pendingBatches.shift());) {
    const reportProgress = (waiting: boolean): void => onProgress({ done, total: validEntries.length, waiting });
    reportProgress(false);
    const body = { declarations: batch.map((it) => it.declaration) as never[] };
    const request = () => ok(api.POST("/v1/analytics/score", { params: { query: { model } }, body, signal }));
    const response = await retryWhileBusy(request, signal, () => reportProgress(true)).catch((error: unknown) => {
      if (!(error instanceof ApiError && error.code === "too-many-items" && body.declarations.length > 1)) throw error;
    });
    if (!response) {
      // Retry with half the batch size. The larger a model is, the fewer declarations the node accepts in one request.
      pendingBatches.splice(0, Infinity, ...splitIntoBatches(validEntries.slice(done), Math.ceil(batch.length / 2)));
      continue;
    }
    const { results, warnings = [], scores } = response;
    // Each response warns only about its own batch, so the warnings of all batches are merged.
    Object.assign(outcome, { results, warnings: mergeWarnings(outcome.warnings, warnings) });
    outcome.cutOffSince ??= cutOffSince;
    batch.forEach((entry, index) => {
      const scoreResult = scores[index];
      if (typeof scoreResult?.score === "number")
        outcome.scored.push({ ...entry, ...scoreResult, score: scoreResult.score });
      else {
        const location = { line: entry.lines[0] ?? 0, position: entry.position, value: "", hint: "" };
        const errors = (scoreResult?.faults ?? []).map((it) => ({
          ...location,
          code: it.code,
          field: it.pointer,
          reason: it.hint,
        }));
        refused.push({ ...entry, reference: textAt(entry.declaration, "/reference"), errors });
      }
    });
    done += batch.length;
  }
  refused.sort((a, b) => (a.position ?? a.lines[0] ?? 0) - (b.position ?? b.lines[0] ?? 0));
  return outcome;
}
