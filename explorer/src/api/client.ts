/** The typed client of the node's HTTP API. The session is an HttpOnly cookie, so scripts never hold a token. */
import { QueryClient } from "@tanstack/react-query";
import createClient from "openapi-fetch";
import { fetchIdempotent } from "./idempotency";
import { trackIncomplete } from "./incomplete";
import type { components, paths } from "./schema";

export type Schemas = components["schemas"];

/** The name of the channel in the page's URL (`/c/<name>/...`); undefined for `main`. */
export const channel = /^\/c\/([a-z0-9-]+)/.exec(location.pathname)?.[1];
export const baseUrl = channel ? `/channels/${channel}` : "";

/** The prefix of the CLI commands that pages show. It selects the current channel. */
export const CLI_PREFIX = channel ? `precinto --channel ${channel}` : "precinto";

/** The invalid field or parameter, the code of the cause, and the import option that would fix the error. */
interface FieldError extends Pick<Schemas["Problem"], "field" | "cause" | "remedy"> {
  /** The JSON pointer of the field, if the field is part of a record. */
  pointer?: string;
  /** The segment of the request's path after `/v1`, such as `aeo`. It distinguishes fields of the same name. */
  resource?: string;
}

/**
 * An error response from the node. Errors that the browser detects, such as an unreachable node, use this class too.
 */
export class ApiError extends Error {
  constructor(
    readonly code: string,
    detail = "",
    readonly hint = "",
    readonly retryable = false,
    readonly fieldError: FieldError = {},
  ) {
    super(detail);
  }
}

/**
 * After the user has been idle this long, requests are marked as background requests, which do not extend the session.
 */
const IDLE_MS = 10_000;
let lastInputMs = Date.now();
for (const type of ["keydown", "pointerdown"]) addEventListener(type, () => (lastInputMs = Date.now()), true);

/**
 * The DOM event that reports that other nodes of the member have not confirmed a write. Its `detail` is an
 * `UnconfirmedWrite`.
 */
export const UNCONFIRMED_EVENT = "precinto:unconfirmed";

export interface UnconfirmedWrite {
  /** The HTTP header `Precinto-Unconfirmed-Nodes`, which lists node ids, such as `4, 7;outdated`. */
  header: string;
  url: string;
}

export const api = createClient<paths>({ baseUrl, fetch: (request) => fetchIdempotent(request, baseUrl) });
api.use(trackIncomplete, {
  onRequest({ request }) {
    if (Date.now() - lastInputMs > IDLE_MS) request.headers.set("Precinto-Background", "1");
  },
  onResponse({ request, response }) {
    const since = response.headers.get("Precinto-Cut-Off");
    if (response.ok) cutOffSince = since === null ? undefined : parseInt(since);
    const header = response.headers.get("Precinto-Unconfirmed-Nodes");
    if (header) dispatchEvent(new CustomEvent(UNCONFIRMED_EVENT, { detail: { header, url: request.url } }));
  },
});

/** The time at which the node was cut off, according to its last successful response; Unix time in milliseconds. */
export let cutOffSince: number | undefined;

/**
 * A result that a page reads once and never refetches. If the node was cut off from the network at that time, the
 * result stays marked as unconfirmed, even after the outage.
 */
export interface CachedResult {
  /** The time at which the node was cut off, as Unix time in milliseconds. */
  cutOffSince?: number;
  /**
   * The members whose records may be missing from the result. The default is the members that `incompleteOwners`
   * returns for the current page.
   */
  incomplete?: string[];
}

export const queries = new QueryClient({
  defaultOptions: {
    queries: {
      // Reads of records are audited and reported to their owners, so nothing is refetched without a reason.
      refetchOnWindowFocus: false,
      refetchOnReconnect: false,
      networkMode: "always",
      retry: (count, error) => count < 2 && error instanceof ApiError && error.retryable,
    },
    mutations: { networkMode: "always" },
  },
});

/**
 * Removes `string` from a response type. The OpenAPI document describes proof files as strings, but the explorer reads
 * them as `ArrayBuffer`s.
 */
type Body<T> = Exclude<T, string>;

/** Returns the body of a successful response, and throws an `ApiError` for anything else. */
export async function ok<T>(request: Promise<{ data?: T; error?: unknown; response: Response }>): Promise<Body<T>> {
  const { data, error, response } = await request.catch((cause: unknown) => {
    throw cause instanceof TypeError ? new ApiError("unreachable") : cause;
  });
  if (response.ok) return data as Body<T>;
  const problem = error as Partial<Schemas["Problem"]> | undefined;
  // A reverse proxy's error page is not a problem document.
  if (!problem?.code) throw new ApiError("unreachable", `HTTP ${response.status}`);
  if (problem.code === "unauthorized") dispatchEvent(new Event("precinto:unauthorized"));
  const resource = /\/v1\/([\w-]+)/.exec(response.url)?.[1];
  throw new ApiError(problem.code, problem.detail, problem.hint, problem.retryable, { ...problem, resource });
}

export type Head = { height: number; time_ms: number };

/** The newest block that the node is known to have applied. */
export let head: Head = { height: 0, time_ms: 0 };

export function advanceHead({ height, time_ms }: { height?: number | null; time_ms?: number | null }): void {
  head = { height: Math.max(head.height, height ?? 0), time_ms: Math.max(head.time_ms, time_ms ?? 0) };
}

/** Parameters of a write that waits for its transaction. */
export const WAIT = { query: { wait: "committed", timeout_ms: 20_000 } } as const;

/** Returns the transaction if it is committed. A write that is still pending is an error: its outcome is unknown. */
export function requireCommitted(transaction: Schemas["TransactionAnswer"]): Schemas["TransactionAnswer"] {
  advanceHead(transaction);
  if (transaction.status === "committed") return transaction;
  throw new ApiError(transaction.code ?? "still-pending", transaction.message ?? transaction.id);
}

/** Returns the cause code that form fields use for a record's validation error. */
function causeOf({ code }: Schemas["FaultAnswer"], field?: string): string {
  if (code === "wrong-form" && field === "identifier") return "bad-identifier";
  if (code === "wrong-form" && field === "number") return "bad-authorization-number";
  return { missing: "required", "check-digit": "wrong-check-digit" }[code] ?? code;
}

/** Returns the result of filing one record, and throws if the node refused the record. */
export function requireFiled(result: Schemas["FilingAnswer"] | undefined): Schemas["FilingAnswer"] {
  if (!result) throw new ApiError("internal");
  const faultsText = result.faults?.map((it) => `${it.pointer} ${it.hint}`).join("; ");
  const [fault] = result.faults ?? [];
  // A form field is named after the last segment of its JSON pointer. The exception is an identifier's `value`, whose
  // form field is named `identifier`.
  const field = fault?.pointer
    .replace(/^\/identifiers\/\d+\/value$/, "identifier")
    .split("/")
    .at(-1);
  const fieldError = fault ? { field, pointer: fault.pointer, cause: causeOf(fault, field) } : (result.error ?? {});
  if (result.error)
    throw new ApiError(result.error.code, faultsText || result.error.detail, result.error.hint, false, fieldError);
  // If a document fails validation, the response has `faults` but no `error`.
  if (result.outcome === "refused") throw new ApiError("invalid-field", faultsText, "", false, fieldError);
  if (result.transaction) requireCommitted(result.transaction);
  return result;
}
