/** Searches for the documents that mention a person, and builds the table that answers the person's access request. */
import { api, cutOffSince, type CachedResult, ok, type Schemas } from "../../api/client";
import type { Cell } from "../../ui/files";
import { pagesOf } from "../../ui/paging";

export type Mention = Schemas["MentionAnswer"];
/**
 * A search for a person. `exclude` has the identifiers of unrelated firms with a similar name. `owners` lists the
 * partners whose records are added to the exported table. `selection` adds the reasons for selecting consignments, and
 * the grounds of withholdings.
 */
export type Person = { text?: string; identifier?: string; exclude?: string; owners?: string[]; selection?: boolean };

export interface SearchResult extends CachedResult {
  /** Sorted by record, and then newest version first. */
  mentions: Mention[];
  /** The additional identifiers that the node included in the search, grouped by firm. */
  added: string[][];
  /** The saved import mappings that mention the person. */
  mappings: Schemas["MentioningMapping"][];
  /** The lookouts on the firm, and those whose reason mentions the person. They are not exported. */
  lookouts: Schemas["Lookout"][];
  /** The watch lists that have the firm, and the grounds that mention the person. They are not exported. */
  watchLists: Schemas["MentioningWatchList"][];
  grounds: Schemas["MentioningGrounds"][];
  ledger: Schemas["LedgerMention"][];
  /** The column headings of the table that is exported for the person. */
  columns: string[];
  /** The number of documents that the node could not examine. */
  damaged: number;
  /** The members whose records this node may lack. Another node of this node's member may hold those records. */
  incomplete: string[];
  /** The member's other nodes that may hold drafts. */
  nodesWithDrafts: number[];
  /** Whether the node was still fetching its own records from other nodes. */
  recovering: boolean;
}

/**
 * The limits of a search, whose result is held in memory. The number of pages is limited too, because a page may be
 * empty.
 */
export const LIMITS = { documents: 10_000, pages: 10_000 };

const isRecovering = async (): Promise<boolean> => Boolean((await ok(api.GET("/v1/exchange"))).recovery);

export const recordKeyOf = (it: Mention): string => `${it.type}/${it.member}/${it.id}`;

/** Reads all pages of a search. Throws an error with the message `tooLong` if the search exceeds {@link LIMITS}. */
export async function findMentions(
  { owners, selection, ...person }: Person,
  { signal, tooLong }: { signal: AbortSignal; tooLong: string },
  onProgress: (pages: number, count: number) => void,
): Promise<SearchResult> {
  const result: SearchResult = {
    mentions: [],
    added: [],
    mappings: [],
    lookouts: [],
    watchLists: [],
    grounds: [],
    ledger: [],
    columns: [],
    damaged: 0,
    incomplete: [],
    nodesWithDrafts: [],
    recovering: await isRecovering(),
  };
  async function load(cursor: string | undefined): Promise<{ rows: Mention[]; next?: string | null }> {
    const body = { ...person, include_owners: owners?.join(), include_selection: selection, cursor };
    const page = await ok(api.POST("/v1/mentions", { body, signal }));
    result.mappings.push(...(page.mappings ?? []));
    result.lookouts.push(...(page.lookouts ?? []));
    result.watchLists.push(...(page.watch_lists ?? []));
    result.grounds.push(...(page.grounds ?? []));
    result.ledger.push(...(page.ledger ?? []));
    result.columns = page.columns ?? [];
    result.damaged += page.damaged;
    result.incomplete = [...new Set([...result.incomplete, ...(page.incomplete ?? [])])];
    result.nodesWithDrafts = [...new Set([...result.nodesWithDrafts, ...(page.nodes_with_drafts ?? [])])];
    result.added = page.added ?? [];
    result.cutOffSince ??= cutOffSince;
    return { rows: page.mentions, next: page.next };
  }
  let pages = 0;
  for await (const rows of pagesOf(load, { maxPages: LIMITS.pages, tooLong, signal })) {
    if (result.mentions.push(...rows) > LIMITS.documents) throw new Error(tooLong);
    onProgress(++pages, result.mentions.length);
  }
  result.recovering ||= await isRecovering();
  // A draft has no version number, and counts as the newest version.
  const rank = (it: Mention): number => it.version ?? Number.MAX_SAFE_INTEGER;
  result.mentions.sort((a, b) => recordKeyOf(a).localeCompare(recordKeyOf(b)) || rank(b) - rank(a));
  return result;
}

/** Returns the table for the access request: the headings, and then the rows without duplicates. */
export function accessRequestRows({ columns, mentions, ledger }: SearchResult): Cell[][] {
  const rows = new Map(
    [...mentions, ...ledger].flatMap((it) => it.answer.rows).map((row) => [JSON.stringify(row), row]),
  );
  return [columns, ...rows.values()];
}
