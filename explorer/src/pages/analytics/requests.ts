/**
 * Scores and screens declarations in batches. Both need the node's past controls, so requests are retried until the
 * node has loaded those controls.
 */
import { api, ApiError, cutOffSince, type CachedResult, ok, type Schemas } from "../../api/client";
import type { PreviewRow, RowError } from "../../import/reading";
import { isConveyance } from "../../records/conveyances";
import { type Json, textAt } from "../../records/json";
import type { FindingGaps } from "../../shared/findings";
import { mergeWarnings, type Warning } from "./card";

const RETRY_MS = 1_000;
const MAX_WAIT_MS = 600_000;
/** The length at which an invalid value is truncated in an error. */
const MAX_VALUE_LENGTH = 100;
const BUSY_CODES = ["rates-loading", "index-incomplete", "evaluation-running"];

/**
 * Retries a request while the node is busy. The node is busy while it loads its rates and indexes after a start, and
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

/**
 * A declaration with its position in the input. If a table's row has errors, `declaration` has only its readable
 * values, which the node screens but does not score.
 */
export type Entry = InputPosition & { reference?: string | null; declaration?: Json; errors: RowError[] };
/** An entry with the node's result. The result is absent if the entry has no readable values. */
export type ScreenedEntry = Entry & Partial<ScoreResult>;
export type ScoredEntry = Omit<ScoreResult, "score"> & Entry & { score: number };

/** The result of scoring a list of declarations. */
export interface Outcome extends CachedResult, Required<FindingGaps> {
  /** The model's name; empty if there is no model. */
  model: string;
  /** The number of control results from which the rates were computed. */
  results: number;
  warnings: Warning[];
  scored: ScoredEntry[];
  /** The valid declarations, if there is no model. */
  unscored: ScreenedEntry[];
  refused: ScreenedEntry[];
}

export const inInputOrder = (a: Entry, b: Entry): number =>
  (a.position ?? a.lines[0] ?? 0) - (b.position ?? b.lines[0] ?? 0);

/** Converts the validation errors of a declaration to the errors of a row. */
export const errorsOf = ({ lines, position, declaration }: Entry, faults: Schemas["FaultAnswer"][]): RowError[] =>
  faults.map(({ code, pointer, hint }) => ({
    ...{ line: lines[0] ?? 0, position, code, field: pointer },
    // With these two fields, the error shows the title of a plate or a similar field, and advice on its format.
    ...(isConveyance(pointer) && { pointer, lacksColumn: true }),
    ...{ value: textAt(declaration, pointer).slice(0, MAX_VALUE_LENGTH), reason: hint, hint: "" },
  }));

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
  /** Whether the node is loading its rates or its indexes. */
  waiting: boolean;
}

/**
 * Screens all entries, and scores them if there is a model. Throws if any request fails, because a partial ranking
 * would look complete.
 */
export async function scoreAll(
  model: string | undefined,
  entries: Entry[],
  signal: AbortSignal,
  onProgress: (progress: ScoringProgress) => void,
): Promise<Outcome> {
  const readableEntries = entries.filter((it) => it.declaration !== undefined);
  const outcome: Outcome = {
    ...{ model: "", results: 0, warnings: [], findings_not_permitted: [], findings_incomplete: [] },
    ...{ scored: [], unscored: [], refused: entries.filter((it) => it.declaration === undefined) },
  };
  const query = { model, screening: "required" } as const;
  let done = 0;
  const pendingBatches = splitIntoBatches(readableEntries);
  for (let batch; (batch = pendingBatches.shift());) {
    const reportProgress = (waiting: boolean): void => onProgress({ done, total: readableEntries.length, waiting });
    reportProgress(false);
    const body = { declarations: batch.map((it) => it.declaration) as never[] };
    const request = () => ok(api.POST("/v1/analytics/score", { params: { query }, body, signal }));
    const response = await retryWhileBusy(request, signal, () => reportProgress(true)).catch((error: unknown) => {
      if (!(error instanceof ApiError && error.code === "too-many-items" && body.declarations.length > 1)) throw error;
    });
    if (!response) {
      // Retry with half the batch size. The larger a model is, the fewer declarations the node accepts in one request.
      pendingBatches.splice(0, Infinity, ...splitIntoBatches(readableEntries.slice(done), Math.ceil(batch.length / 2)));
      continue;
    }
    const { results, warnings = [], scores } = response;
    // Each response warns only about its own batch, so the warnings of all batches are merged.
    Object.assign(outcome, { model: response.model, results, warnings: mergeWarnings(outcome.warnings, warnings) });
    for (const gap of ["findings_not_permitted", "findings_incomplete"] as const)
      outcome[gap] = [...new Set([...outcome[gap], ...(response[gap] ?? [])])];
    outcome.cutOffSince ??= cutOffSince;
    batch.forEach((entry, index) => {
      const result = scores[index];
      // A table's own errors name its columns, so they take precedence over the faults of the readable values.
      const errors = entry.errors.length > 0 ? entry.errors : errorsOf(entry, result?.faults ?? []);
      const reference = entry.reference ?? textAt(entry.declaration, "/reference");
      if (errors.length > 0) outcome.refused.push({ ...entry, ...result, reference, errors });
      else if (typeof result?.score === "number") outcome.scored.push({ ...entry, ...result, score: result.score });
      else outcome.unscored.push({ ...entry, ...result });
    });
    done += batch.length;
  }
  outcome.refused.sort(inInputOrder);
  return outcome;
}
