/** Reads all pages of a paginated API list. */
import { ApiError } from "../api/client";

export interface Rows<T> {
  rows: T[];
  /** The cursor of the next page; absent or null on the last page. */
  next?: string | null;
  /** The number of matching rows in all pages, if the node counts them. */
  total?: number | null;
}

const MAX_ATTEMPTS = 3;
/** Pause before the first retry of a page. Each further retry waits this much longer. */
const RETRY_MS = 1_000;

/**
 * Yields the rows of each page. If the list has more than `maxPages` pages, throws an error with the message `tooLong`.
 */
export async function* pagesOf<T>(
  load: (cursor: string | undefined) => Promise<Rows<T>>,
  { maxPages, tooLong, signal }: { maxPages: number; tooLong: string; signal?: AbortSignal },
): AsyncGenerator<T[]> {
  async function loadWithRetries(cursor: string | undefined, attempt = 1): Promise<Rows<T>> {
    signal?.throwIfAborted();
    try {
      return await load(cursor);
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !(error instanceof ApiError && error.retryable)) throw error;
      await new Promise((resolve) => setTimeout(resolve, attempt * RETRY_MS));
      return loadWithRetries(cursor, attempt + 1);
    }
  }
  let cursor: string | undefined;
  for (let count = 0; count < maxPages; count++) {
    const { rows, next } = await loadWithRetries(cursor);
    yield rows;
    if (!next) return;
    cursor = next;
  }
  throw new Error(tooLong);
}
