/** The search for the documents that mention a person, and its result as the answer to a request for access. */
import { readFields } from "precinto";
import { api, cutOffSince, type Kept, ok, type Schemas } from "../../api/client";
import type { Cell } from "../../ui/files";
import { pagesOf } from "../../ui/paging";

export type Mention = Schemas["MentionAnswer"];
export type Person = { text?: string; identifier?: string; exclude?: string };

export interface Found extends Kept {
  /** Sorted by record, and then newest version first. */
  mentions: Mention[];
  /** The identifiers that the node has added, by firm. */
  added: string[][];
  /** The number of documents that the node could not examine. */
  damaged: number;
  /** Whether the node was still fetching its own records from other nodes. */
  recovering: boolean;
}

/** The result is held in memory. A page may be empty, so the pages have a limit too. */
export const LIMITS = { documents: 10_000, pages: 10_000 };

const isRecovering = async (): Promise<boolean> => Boolean((await ok(api.GET("/v1/exchange"))).recovery);

export const recordOf = (it: Mention): string => `${it.type}/${it.member}/${it.id}`;

/** Reads all pages, and throws `tooLong` beyond the limits. */
export async function findMentions(
  person: Person,
  { signal, tooLong }: { signal: AbortSignal; tooLong: string },
  onProgress: (pages: number, count: number) => void,
): Promise<Found> {
  const found: Found = { mentions: [], added: [], damaged: 0, recovering: await isRecovering() };
  async function load(cursor: string | undefined): Promise<{ rows: Mention[]; next?: string | null }> {
    const params = { query: { ...person, cursor } };
    const page = await ok(api.GET("/v1/mentions", { params, signal, cache: "no-store" }));
    found.damaged += page.damaged;
    found.added = page.added ?? [];
    found.cutOffSince ??= cutOffSince;
    return { rows: page.mentions, next: page.next };
  }
  let pages = 0;
  for await (const rows of pagesOf(load, { maxPages: LIMITS.pages, tooLong, signal })) {
    if (found.mentions.push(...rows) > LIMITS.documents) throw new Error(tooLong);
    onProgress(++pages, found.mentions.length);
  }
  found.recovering ||= await isRecovering();
  const rank = (it: Mention): number => it.version ?? Number.MAX_SAFE_INTEGER;
  found.mentions.sort((a, b) => recordOf(a).localeCompare(recordOf(b)) || rank(b) - rank(a));
  return found;
}

const utc = (time: number): string => new Date(time).toISOString().slice(0, 19).replace("T", " ");

type Fact = [item: string, value: string];

function deliveryOf(holder: Schemas["HolderAnswer"]): Fact[] {
  const { member, node, agreement, given_ms, destroyed_ms, replaced, readers } = holder;
  const erased = destroyed_ms
    ? utc(destroyed_ms)
    : replaced &&
      `versions before ${replaced.before}: ${replaced.destroyed_ms ? utc(replaced.destroyed_ms) : "not yet"}`;
  const delivery = `${member}, node ${node}, under ${agreement}, ${utc(given_ms)} UTC`;
  return [
    ["last delivered to", erased ? `${delivery}; erased: ${erased}` : delivery],
    ...readers.map(({ training, roles, purposes, count, content, until_ms }): Fact => {
      const [by, why] = [training ? "model training" : roles.join(", "), purposes.join(", ") || "none agreed"];
      return ["read at", `${member}, by ${by}, for ${why}: ${count} x ${content}, before ${utc(until_ms)} UTC`];
    }),
  ];
}

function factsOf({ record, withdrawn }: Mention): Fact[] {
  const facts: Fact[] = withdrawn ? [["withdrawn", withdrawn]] : [];
  for (const [pointer, value] of readFields(JSON.stringify(record)))
    if (typeof value !== "object") facts.push([pointer, String(value)]);
  return facts;
}

/** Returns one row for each fact. In every language, the rows are those of `precinto record mentions --output`. */
export const answerRows = (mentions: Mention[]): Cell[][] => [
  ["type", "owner", "record", "version", "state", "recorded", "item", "value"],
  ...mentions.flatMap((it, at) => {
    const start = [it.type, it.member, it.id, it.version, it.state, it.recorded_ms && `${utc(it.recorded_ms)} UTC`];
    // Deliveries and reads are of the record, not of one version. A draft has none, and sorts first.
    const next = mentions[at + 1];
    const deliveries = next && recordOf(next) === recordOf(it) ? [] : it.holders.flatMap(deliveryOf);
    return [
      ...factsOf(it).map((fact) => [...start, ...fact]),
      ...deliveries.map((fact) => [...start.slice(0, 3), "", "", "", ...fact]),
    ];
  }),
];
