/**
 * The check of a list of operators. The entries stay in the page's memory and in request bodies, and never appear in a
 * URL.
 */
import { api, cutOffSince, type CachedResult, ok, queries, type Schemas } from "../../../api/client";
import type { Upload } from "../../../import/reading";
import type { Authorization } from "../../../shared/operators";
import { type ListProof, listProof } from "../../../shared/withholdings";

export const MAX_ENTRIES = 10_000;

export const PARTS = ["identifier", "number", "name", "country"] as const;
type Parts = Schemas["EntryForm"];

export interface Entry {
  line: number;
  /** The values that are checked. */
  parts: Parts;
  /** All values of the row. */
  cells: string[];
}

/** The user's decision about the rows of one firm. */
interface GroupDecision {
  /** The `group` that these rows had before the decision. */
  group: string;
  /** The values that identify the candidate that the user accepted. */
  acceptedParts?: Parts;
  /** Whether the node remembers that candidate for later checks. */
  isRemembered?: boolean;
  /** Whether the user has rejected all candidates. */
  isRejected?: boolean;
}

export type Criteria = Pick<Schemas["CheckForm"], "date" | "role" | "type" | "scheme">;

export interface Request {
  entries: Entry[];
  criteria: Criteria;
  /** Whether the account may read control results, and so gets the counts of findings. */
  withFindings: boolean;
}

/**
 * The parts of a check's state that are too large for the tab's storage. They are kept at module level, so that the
 * results are still there when the user returns with the Back button.
 */
export const checkState: {
  file?: Upload;
  /** The reason why the chosen file was refused. */
  problem?: "tooLarge" | "unreadable";
  /** The node's preview of the input, without the rows. */
  preview?: Schemas["ImportPreviewAnswer"];
  column?: string;
  /** The column that the user chose for each of `PARTS`. An empty string means that the part is not read. */
  parts?: Record<string, string>;
  request?: Request;
  /**
   * The user's decisions, keyed by the row's values, so that they still apply after a change of the role or the day.
   */
  decisions: Map<string, GroupDecision>;
} = { decisions: new Map() };

const keyOf = ({ parts }: Entry): string => JSON.stringify(parts);

/** The kinds of entries that are no firms. Eligibility does not apply to them. */
const SUBJECTS = ["container", "plate", "vessel", "seal", "transport-document"] as const;
export const OUTCOMES = ["eligible", "not-eligible", "undecided", "unknown", "invalid", ...SUBJECTS] as const;
export type Outcome = (typeof OUTCOMES)[number];

/** Returns the container, plate, vessel, seal or transport document that an entry names, unless it matches a firm. */
export function subjectOf({
  authorization,
  container,
  conveyance,
}: Schemas["CheckRow"]): { kind: Outcome; value: string } | undefined {
  if (authorization) return undefined;
  if (container) return { kind: "container", value: container };
  const kind = SUBJECTS.find((it) => it === conveyance?.kind);
  return kind && conveyance ? { kind, value: conveyance.value } : undefined;
}

/**
 * A checked row. Rows with the same `group` are decided together. The group is the id of the name's normalized spelling
 * if the node returned one, and otherwise the row's values.
 */
export type Row = Schemas["CheckRow"] & Entry & GroupDecision & { position: number; outcome: Outcome };
/**
 * The node's response. `findings` records whether counting the findings succeeded; it is absent if no counts were
 * requested.
 */
type CheckResponse = Schemas["CheckAnswer"] & { findings?: "counted" | "failed" };
export type CheckResult = Omit<CheckResponse, "rows"> &
  CachedResult & {
    rows: Row[];
    criteria: Criteria;
    /** The next time at which a status may change without a transaction, which would outdate the results. */
    changes_ms?: number | null;
  };

function rowOf(result: Schemas["CheckRow"], entry: Entry, position: number, groupDecision?: GroupDecision): Row {
  const { authorization, eligible, match, spelling } = result;
  const unmatchedOutcome =
    match === "invalid" ? "invalid" : match === "none" || groupDecision?.isRejected ? "unknown" : "undecided";
  const outcome = authorization
    ? eligible
      ? "eligible"
      : "not-eligible"
    : (subjectOf(result)?.kind ?? unmatchedOutcome);
  const { line, parts, cells } = entry;
  return { ...result, line, parts, cells, group: spelling ?? keyOf(entry), ...groupDecision, position, outcome };
}

/**
 * Sends a check. If a request with findings fails, it is repeated without them, because eligibility does not depend on
 * findings.
 */
async function sendCheck(
  criteria: Criteria & { known?: string },
  rows: Parts[],
  withFindings = false,
): Promise<CheckResponse> {
  const post = (findings?: true): Promise<CheckResponse> =>
    ok(api.POST("/v1/aeo/check", { params: { query: { findings } }, body: { ...criteria, rows } }));
  if (!withFindings) return post();
  const responseWithFindings = await post(true).catch(() => undefined);
  return responseWithFindings
    ? { ...responseWithFindings, findings: "counted" }
    : { ...(await post()), findings: "failed" };
}

const partsToSend = (entry: Entry): Parts => checkState.decisions.get(keyOf(entry))?.acceptedParts ?? entry.parts;

/**
 * Returns the criteria of a check with its exact effective and recorded times, so that a repetition sees the same
 * ledger state.
 */
const pinnedCriteria = ({ criteria, effective_ms, known_ms }: CheckResult) => ({
  ...criteria,
  date: String(effective_ms),
  known: String(known_ms),
});

async function check({ entries, criteria, withFindings }: Request): Promise<CheckResult> {
  // Get the time of the next scheduled change to any authorization. The results become outdated at that time.
  const { changes_ms } = await ok(api.GET("/v1/aeo/changes", { params: { query: { limit: 0 } } }));
  const response = await sendCheck(criteria, entries.map(partsToSend), withFindings);
  const rows = entries.map((it, index) =>
    rowOf(response.rows[index] as Schemas["CheckRow"], it, index, checkState.decisions.get(keyOf(it))),
  );
  return { ...response, rows, criteria, changes_ms, cutOffSince: response.cut_off?.since_ms ?? cutOffSince };
}

/**
 * The query for the results of `checkState.request`. It is never refetched automatically, because a check reads
 * operators' names, and each read is reported to the record's owner.
 */
export const CHECK_QUERY = {
  queryKey: ["list-check"],
  queryFn: (): Promise<CheckResult> => check(checkState.request as Request),
  staleTime: Infinity,
  gcTime: Infinity,
  structuralSharing: false,
  meta: { list: true },
};

/** The user's decision about an unconfirmed row. `country` is the country of the candidate's issuer. */
export type Decision = { candidate: Authorization; country?: string; remember: boolean } | "reject" | "undo";

/**
 * Applies a decision to all rows of a group. Only one row is checked again, and the others share its result. Returns
 * `false` if the candidate cannot be found uniquely by its identifier or its authorization number.
 */
export async function decide(checkResult: CheckResult, row: Row, decision: Decision): Promise<boolean> {
  const { request } = checkState;
  const { group, parts } = row;
  const incompleteOwners = new Set(checkResult.findings_incomplete);
  const recheck = async (rows: Parts[]) => {
    const response = await sendCheck(pinnedCriteria(checkResult), rows, checkResult.findings === "counted");
    for (const owner of response.findings_incomplete ?? []) incompleteOwners.add(owner);
    return response.rows;
  };
  let result: Schemas["CheckRow"] | undefined = row;
  let groupDecision: GroupDecision | undefined;
  if (decision === "reject") groupDecision = { group, isRejected: true };
  else if (decision === "undo") {
    if (row.isRemembered || row.confirmed)
      await ok(api.POST("/v1/aeo/spellings/delete", { body: { spelling: group } }));
    [result] = await recheck([parts]);
  } else {
    const { identifier, member, number, operator } = decision.candidate;
    const byIdentifier = identifier ? [{ identifier: `${identifier.scheme} ${identifier.value}` }] : [];
    const attempts = [...byIdentifier, { number }, { number, country: decision.country }];
    const rows = await recheck(attempts);
    const matchIndex = rows.findIndex(
      (it) => it.authorization && [it.authorization, ...it.others].some((candidate) => candidate.operator === operator),
    );
    result = rows[matchIndex];
    groupDecision = { group, acceptedParts: attempts[matchIndex], isRemembered: decision.remember };
    const body = { name: row.entry, country: parts.country, member, number };
    if (result && decision.remember) await ok(api.POST("/v1/aeo/spellings", { body }));
  }
  if (!result) return false;
  // If the user has changed the input meanwhile, there are no results to update.
  if (!request || request !== checkState.request) return true;
  for (const key of checkResult.rows.filter((it) => it.group === group).map(keyOf)) {
    if (groupDecision) checkState.decisions.set(key, groupDecision);
    else checkState.decisions.delete(key);
  }
  queries.setQueryData<CheckResult>(CHECK_QUERY.queryKey, (cached) => {
    const rows = cached?.rows.map((it) => (it.group === group ? rowOf(result, it, it.position, groupDecision) : it));
    const findings_incomplete = [...incompleteOwners];
    return (
      cached && rows && { ...cached, rows, findings_incomplete, eligible: rows.filter((it) => it.eligible).length }
    );
  });
  return true;
}

/**
 * Returns a proof of the results as of the time of the check; undefined if the node would now give different results.
 */
export async function loadProof(checkResult: CheckResult): Promise<ListProof | undefined> {
  const { rows } = checkResult;
  const pinned = pinnedCriteria(checkResult);
  const body = { ...pinned, rows: rows.map(partsToSend) };
  const proof = await listProof(body);
  // The check's times are pinned, so the ledger state is the same. However, private records may have arrived or been
  // erased since the check. Recheck the rows whose match may depend on a private record.
  const rowsToRecheck = rows.filter(
    (it) =>
      (it.match !== "identifier" && it.match !== "number") || partsToSend(it).name || it.evidence?.includes("name"),
  );
  if (rowsToRecheck.length === 0) return proof;
  const rechecked = await sendCheck(pinned, rowsToRecheck.map(partsToSend));
  const matchKey = (all: Schemas["CheckRow"][]): string =>
    JSON.stringify(all.map((it) => [it.match, it.authorization?.member, it.authorization?.number]));
  return matchKey(rechecked.rows) === matchKey(rowsToRecheck) ? proof : undefined;
}
