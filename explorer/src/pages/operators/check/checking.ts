/** The check of a list. Its entries stay in the page's memory and in request bodies, and never go into an address. */
import { api, ok, type Schemas } from "../../../api/client";
import type { Upload } from "../../../import/reading";
import type { Authorization } from "../../../shared/operators";

export const MAX_ENTRIES = 10_000;

export interface Entry {
  line: number;
  text: string;
  /** The identifier or number of the candidate that the user chose for this entry. */
  picked?: string;
}

export type Question = Pick<Schemas["CheckForm"], "date" | "role" | "type" | "scheme">;

export interface Request {
  entries: Entry[];
  question: Question;
}

/** The input that does not fit into the tab's storage. It outlives the page, so that Back shows the results again. */
export const kept: {
  file?: Upload;
  /** The reason why the chosen file was refused. */
  problem?: "tooLarge" | "unreadable";
  /** How the node read the input, without the rows. */
  reading?: Schemas["ImportPreviewAnswer"];
  column?: string;
  request?: Request;
} = {};

export const OUTCOMES = ["eligible", "not-eligible", "undecided", "unknown", "invalid"] as const;
export type Outcome = (typeof OUTCOMES)[number];
export type Row = Schemas["CheckRow"] & Entry & { position: number; outcome: Outcome };
export type Checked = Omit<Schemas["CheckAnswer"], "rows"> & {
  rows: Row[];
  question: Question;
  changes_ms?: number | null;
};

function outcomeOf({ authorization, eligible, match }: Schemas["CheckRow"]): Outcome {
  if (authorization) return eligible ? "eligible" : "not-eligible";
  return match === "invalid" ? "invalid" : match === "none" ? "unknown" : "undecided";
}

const send = (question: Question & { known?: string }, entries: string[]): Promise<Schemas["CheckAnswer"]> =>
  ok(api.POST("/v1/aeo/check", { body: { ...question, entries } }));

async function check({ entries, question }: Request): Promise<Checked> {
  // The next scheduled change of any authorization makes the results outdated.
  const { changes_ms } = await ok(api.GET("/v1/aeo/changes", { params: { query: { limit: 0 } } }));
  const answer = await send(
    question,
    entries.map((it) => it.picked ?? it.text),
  );
  const rows = answer.rows.map((row, at) => ({
    ...row,
    ...(entries[at] as Entry),
    position: at,
    outcome: outcomeOf(row),
  }));
  return { ...answer, rows, question, changes_ms };
}

/** The results of `kept.request`. Each check reports reads of names, so only the user repeats it. */
export const CHECKED = {
  queryKey: ["list-check"],
  queryFn: (): Promise<Checked> => check(kept.request as Request),
  staleTime: Infinity,
  gcTime: Infinity,
  structuralSharing: false,
  meta: { list: true },
};

/** Returns the candidate's identifier or else its number, if the node resolves that text to the candidate's operator. */
export async function entryFor(candidate: Authorization, question: Question): Promise<string | undefined> {
  const { identifier, number, operator } = candidate;
  const texts = identifier ? [`${identifier.scheme} ${identifier.value}`, number] : [number];
  const { rows } = await send(question, texts);
  return rows.find((it) => it.authorization && [it.authorization, ...it.others].some((of) => of.operator === operator))
    ?.entry;
}

/** Returns the proof of the results at their own times; undefined if the node no longer gives these results. */
export async function proofOf({ rows, question, effective_ms, known_ms }: Checked): Promise<ArrayBuffer | undefined> {
  const then = { ...question, date: String(effective_ms), known: String(known_ms) };
  const body = { ...then, entries: rows.map((it) => it.entry) };
  const proof = await ok(
    api.POST("/v1/aeo/check", { params: { query: { proof: "bundle" } }, body, parseAs: "arrayBuffer" }),
  );
  // The times fix the ledger, but a private record can arrive or go in the meantime.
  const unfixed = rows.filter((it) => it.match !== "identifier" && it.match !== "number");
  if (unfixed.length === 0) return proof;
  const again = await send(
    then,
    unfixed.map((it) => it.entry),
  );
  const essence = (all: Schemas["CheckRow"][]): string =>
    JSON.stringify(all.map((it) => [it.match, it.authorization?.member, it.authorization?.number]));
  return essence(again.rows) === essence(unfixed) ? proof : undefined;
}
