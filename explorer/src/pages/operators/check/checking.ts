/** The check of a list. Its entries stay in the page's memory and in request bodies, and never go into an address. */
import { api, cutOffSince, type Kept, ok, queries, type Schemas } from "../../../api/client";
import type { Upload } from "../../../import/reading";
import type { Authorization } from "../../../shared/operators";

export const MAX_ENTRIES = 10_000;

export const PARTS = ["identifier", "number", "name", "country"] as const;
type Parts = Schemas["EntryForm"];

export interface Entry {
  line: number;
  /** The values that are checked. */
  parts: Parts;
  /** All values of the row. */
  cells: string[];
  /** What names the candidate that the user accepted for this entry. */
  picked?: Parts;
  /** Whether the user has rejected all candidates. */
  isRejected?: boolean;
}

export type Question = Pick<Schemas["CheckForm"], "date" | "role" | "type" | "scheme">;

export interface Request {
  entries: Entry[];
  question: Question;
  /** Whether the account may read control results, and so gets the counts of findings. */
  withFindings: boolean;
}

/** The input that does not fit into the tab's storage. It outlives the page, so that Back shows the results again. */
export const kept: {
  file?: Upload;
  /** The reason why the chosen file was refused. */
  problem?: "tooLarge" | "unreadable";
  /** How the node read the input, without the rows. */
  reading?: Schemas["ImportPreviewAnswer"];
  column?: string;
  /** The columns that the user chose for the parts; an empty text reads none. */
  parts?: Record<string, string>;
  request?: Request;
} = {};

export const OUTCOMES = ["eligible", "not-eligible", "undecided", "unknown", "invalid"] as const;
export type Outcome = (typeof OUTCOMES)[number];
export type Row = Schemas["CheckRow"] & Entry & { position: number; outcome: Outcome };
/** `findings` says whether the rows have the counts of findings; absent if none were requested. */
type Answer = Schemas["CheckAnswer"] & { findings?: "counted" | "failed" };
export type Checked = Omit<Answer, "rows"> &
  Kept & {
    rows: Row[];
    question: Question;
    changes_ms?: number | null;
  };

function rowOf(result: Schemas["CheckRow"], entry: Entry, position: number): Row {
  const { authorization, eligible, match } = result;
  const open = match === "invalid" ? "invalid" : match === "none" || entry.isRejected ? "unknown" : "undecided";
  return { ...result, ...entry, position, outcome: authorization ? (eligible ? "eligible" : "not-eligible") : open };
}

/** A check that fails with the findings is repeated without them, because eligibility does not depend on them. */
async function send(question: Question & { known?: string }, rows: Parts[], withFindings = false): Promise<Answer> {
  const post = (findings?: true): Promise<Answer> =>
    ok(api.POST("/v1/aeo/check", { params: { query: { findings } }, body: { ...question, rows } }));
  if (!withFindings) return post();
  const counted = await post(true).catch(() => undefined);
  return counted ? { ...counted, findings: "counted" } : { ...(await post()), findings: "failed" };
}

const sent = (entry: Entry): Parts => entry.picked ?? entry.parts;

/** Returns the question with the times of its results. */
const repeated = ({ question, effective_ms, known_ms }: Checked) => ({
  ...question,
  date: String(effective_ms),
  known: String(known_ms),
});

async function check({ entries, question, withFindings }: Request): Promise<Checked> {
  // The next scheduled change of any authorization makes the results outdated.
  const { changes_ms } = await ok(api.GET("/v1/aeo/changes", { params: { query: { limit: 0 } } }));
  const answer = await send(question, entries.map(sent), withFindings);
  const rows = answer.rows.map((it, at) => rowOf(it, entries[at] as Entry, at));
  return { ...answer, rows, question, changes_ms, cutOffSince: answer.cut_off?.since_ms ?? cutOffSince };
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

/** The user's decision about an unconfirmed row. A candidate comes with its issuer's country. */
export type Decision = { candidate: Authorization; country?: string } | "reject" | "undo";

/** Applies a decision to one row, and checks only that row again. Returns `false` if no entry names only the candidate. */
export async function decide(checked: Checked, row: Row, decision: Decision): Promise<boolean> {
  const [{ request }, withFindings] = [kept, checked.findings === "counted"];
  const entry: Entry = { line: row.line, parts: row.parts, cells: row.cells, isRejected: decision === "reject" };
  let result: Schemas["CheckRow"] | undefined = row;
  if (decision === "undo") [result] = (await send(repeated(checked), [entry.parts], withFindings)).rows;
  else if (decision !== "reject") {
    const { identifier, number, operator } = decision.candidate;
    const byIdentifier = identifier ? [{ identifier: `${identifier.scheme} ${identifier.value}` }] : [];
    const tried = [...byIdentifier, { number }, { number, country: decision.country }];
    const { rows } = await send(repeated(checked), tried, withFindings);
    const at = rows.findIndex(
      (it) => it.authorization && [it.authorization, ...it.others].some((of) => of.operator === operator),
    );
    [result, entry.picked] = [rows[at], tried[at]];
  }
  if (!result) return false;
  if (!request || request !== kept.request) return true;
  const decided = rowOf(result, entry, row.position);
  request.entries = request.entries.with(row.position, entry);
  queries.setQueryData<Checked>(CHECKED.queryKey, (all) => {
    const rows = all?.rows.with(row.position, decided);
    return all && rows && { ...all, rows, eligible: rows.filter((it) => it.eligible).length };
  });
  return true;
}

/** Returns the proof of the results at their own times; undefined if the node no longer gives these results. */
export async function proofOf(checked: Checked): Promise<ArrayBuffer | undefined> {
  const [{ rows }, then] = [checked, repeated(checked)];
  const body = { ...then, rows: rows.map(sent) };
  const proof = await ok(
    api.POST("/v1/aeo/check/proof", { params: { query: { names: true } }, body, parseAs: "arrayBuffer" }),
  );
  // The times fix the ledger, but a private record can arrive or go in the meantime.
  const unfixed = rows.filter(
    (it) => (it.match !== "identifier" && it.match !== "number") || sent(it).name || it.evidence?.includes("name"),
  );
  if (unfixed.length === 0) return proof;
  const again = await send(then, unfixed.map(sent));
  const essence = (all: Schemas["CheckRow"][]): string =>
    JSON.stringify(all.map((it) => [it.match, it.authorization?.member, it.authorization?.number]));
  return essence(again.rows) === essence(unfixed) ? proof : undefined;
}
