/** Gives each write to the ledger an idempotency key, and repeats the write if its response is lost. */

/** The delay before each retry, in milliseconds. */
const RETRY_DELAYS_MS = [300, 1000, 3000];

/** The timeout of the request that reads how long the node remembers idempotency keys. */
const PROBE_TIMEOUT_MS = 5000;

/** Matches the governance writes. All other writes to the ledger are recognized by their parameter `wait`. */
const GOVERNANCE_PATH = /\/v1\/proposals(\/\d+\/\w+)?$/;

/**
 * Sends a request, and retries a write whose outcome is unknown. If no retry gets a definite outcome, returns the
 * result of the first attempt.
 */
export async function fetchIdempotent(request: Request, baseUrl: string): Promise<Response> {
  const { pathname, searchParams } = new URL(request.url);
  if (request.method === "GET" || !(searchParams.has("wait") || GOVERNANCE_PATH.test(pathname))) return fetch(request);
  // Do not use `crypto.randomUUID`, because it exists only in a secure context, such as a page served with TLS.
  request.headers.set("Idempotency-Key", crypto.getRandomValues(new Uint32Array(4)).join("-"));
  const startedMs = Date.now();
  const firstAttempt = fetch(request.clone());
  if (!(await isOutcomeUnknown(firstAttempt))) return firstAttempt;
  for (const delayMs of RETRY_DELAYS_MS) {
    await new Promise((resolve) => setTimeout(resolve, delayMs));
    const retentionMs = await keyRetentionMs(baseUrl);
    if (retentionMs === undefined) continue;
    if (retentionMs <= Date.now() - startedMs || request.signal.aborted) break;
    const response = await fetch(request.clone()).catch(() => undefined);
    // Keep retrying after a response that does not show whether the first attempt succeeded: server errors, an invalid
    // session (401), a missing role (403), and the rate limit (429).
    if (response && response.status < 500 && ![401, 403, 429].includes(response.status)) return response;
  }
  return firstAttempt;
}

/**
 * Whether the outcome of an attempt is unknown, because the connection broke or because the node or a proxy timed out.
 */
async function isOutcomeUnknown(attempt: Promise<Response>): Promise<boolean> {
  const response = await attempt.catch(() => undefined);
  if (!response) return true;
  if (response.status < 502 || response.status > 504) return false;
  const problem = (await response
    .clone()
    .json()
    .catch(() => undefined)) as { code?: string } | undefined;
  return !problem?.code || ["request-timeout", "outcome-unknown"].includes(problem.code);
}

/**
 * Returns how long the node remembers idempotency keys: 0 if its release does not support them, and undefined if the
 * node is down.
 */
async function keyRetentionMs(baseUrl: string): Promise<number | undefined> {
  try {
    const response = await fetch(`${baseUrl}/v1/idempotency`, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) });
    if (response.ok) return ((await response.json()) as { remembered_ms: number }).remembered_ms;
    return response.status < 500 ? 0 : undefined;
  } catch {
    return undefined;
  }
}
