/**
 * List proofs. A list proof consists of parts, each with some rows of a checked list and the bundle that proves their
 * results.
 */
import { SUPPLY_CHAIN_ROLES, TYPES } from "./aeo.js";
import { checkBundle, type Proven, readBundle } from "./bundle.js";
import { equal, sha256, startsWith, toHex, uint, utf8 } from "./bytes.js";
import { decode, encode, CborReader } from "./cbor.js";
import { readDisclosure } from "./commitment.js";
import { checkTag } from "./details.js";
import type { Removal } from "./former.js";
import { LATEST_MS } from "./question.js";
import { Refused } from "./refused.js";
import { type ListQuestion, type ProvenRow, type Row, rowDecider } from "./rows.js";
import type { Trust } from "./trust.js";

export const MAX_LIST_BYTES = 128 * 1024 * 1024;
const MAX_ROWS = 10_000;
/** The maximum number of subjects (lookup tags) in one row. */
const MAX_SUBJECTS = 8;
/** The format versions. Here, `tag` is the domain separator of the file's hash, not a lookup tag. */
const VERSIONS = [
  { label: "precinto/list/1", tag: "precinto/list", hasDetails: false },
  { label: "precinto/list/2", tag: "precinto/list/2", hasDetails: true },
].map((it) => ({ ...it, beginning: Uint8Array.of(0x83, ...encode(it.label)) }));
const HASH_CHUNK_BYTES = 1024 * 1024;
const PAUSE_AFTER_MS = 50;

/** The facts about the ledger and its signers that every proof has, without the proof's content. */
export type ProvenHead = Omit<Proven, "claims" | "disclosed" | "question" | "answer" | "holders">;

/**
 * The verified content of a list proof. The time, height, signers and pin come from the earliest part.
 * `knownMs` is the minimum over all parts, and `epoch` is the maximum.
 */
export interface ProvenList extends ListQuestion, ProvenHead {
  rows: ProvenRow[];
  /** For a list of one row: the result at the time of the proof, if its reason differs. */
  atProof?: ProvenRow;
}

export interface ListOptions {
  /**
   * The channel's lookup key, which only members have. With it, entries can also be matched to unpublished
   * identifiers.
   */
  lookupKey?: Uint8Array;
  /** Called after each part of the file. */
  onProgress?: (done: number, partCount: number) => void;
  /**
   * Called with each verified part, so that a report can evaluate the part's rows again with newer data.
   */
  onPart?: (proven: Proven, rows: Row[]) => void;
  signal?: AbortSignal;
}

/** Whether a file is a list proof, which needs `verifyList`. The first 32 bytes are enough to decide. */
export function isListProof(file: Uint8Array): boolean {
  return VERSIONS.some((it) => startsWith(file, it.beginning));
}

/**
 * Verifies a list proof, and decides each row. It yields to the event loop between the parts of the file.
 *
 * @throws {Refused} if any part is invalid; the reason of `signal` after an abort
 */
export async function verifyList(
  file: Uint8Array,
  trust: Trust,
  { lookupKey, onProgress, onPart, signal }: ListOptions = {},
): Promise<ProvenList> {
  const pause = createPause(signal);
  const { body, hasDetails } = await readBody(file, pause);
  const reader = new CborReader(body, "the list", "malformed");
  const question = readQuestion(reader);
  const partCount = reader.array(1, MAX_ROWS);
  const rows = [] as ProvenRow[];
  const removals = new Map<string, Removal>();
  const heads: ProvenHead[] = [];
  let atProof: ProvenRow | undefined;
  // One part at a time, so that the decoded listings of only one part are in memory.
  while (heads.length < partCount) {
    const fieldCount = reader.array(2, hasDetails ? 3 : 2);
    const partRows = Array.from({ length: reader.array(1, MAX_ROWS) }, () => readRow(reader, lookupKey));
    if (rows.length + partRows.length > MAX_ROWS) reader.fail(`at most ${MAX_ROWS} rows are expected`);
    const bundle = readBundle(reader);
    const details = reader.optional(2, fieldCount, () => reader.list(() => readDisclosure(reader)));
    const proven = checkBundle(bundle, details ?? [], trust);
    // Keep only the `ProvenHead`. The other fields are destructured just to leave them out.
    const { claims, disclosed, question: bundleQuestion, answer, holders, ...head } = proven;
    const query = { ...question, knownMs: min(question.knownMs, head.timeMs) };
    const decide = (it: ListQuestion): ProvenRow[] =>
      partRows.map(rowDecider(proven, it, trust.contracts.get("aeo"), lookupKey !== undefined));
    rows.push(...decide(query));
    if (partCount === 1 && rows.length === 1) {
      const present = decide({ ...query, effectiveMs: head.timeMs, knownMs: head.timeMs });
      atProof = present.find((it) => it.reason !== rows[0]?.reason);
    }
    head.removals.forEach((removal, member) => removals.set(member, removal));
    heads.push(head);
    onPart?.(proven, partRows);
    onProgress?.(heads.length, partCount);
    await pause();
  }
  reader.end();
  const earliest = heads.reduce((first, it) => (it.timeMs < first.timeMs ? it : first));
  const epoch = heads.reduce((highest, it) => (it.epoch > highest ? it.epoch : highest), 0n);
  return {
    ...question,
    ...earliest,
    knownMs: min(question.knownMs, earliest.timeMs),
    epoch,
    removals,
    rows,
    ...(atProof && { atProof }),
  };
}

const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);

/**
 * Returns a function that yields to the event loop at most once per `PAUSE_AFTER_MS`, so that a page stays
 * responsive.
 */
function createPause(signal: AbortSignal | undefined): () => Promise<void> {
  let lastPauseMs = Date.now();
  return async () => {
    if (Date.now() - lastPauseMs >= PAUSE_AFTER_MS) {
      await new Promise((resolve) => setTimeout(resolve));
      lastPauseMs = Date.now();
    }
    signal?.throwIfAborted();
  };
}

async function readBody(
  file: Uint8Array,
  pause: () => Promise<void>,
): Promise<{ body: Uint8Array; hasDetails: boolean }> {
  if (file.length > MAX_LIST_BYTES) {
    throw new Refused("malformed", `the file is larger than ${MAX_LIST_BYTES} bytes`);
  }
  const version = VERSIONS.find((it) => startsWith(file, it.beginning));
  if (!version) throw new Refused("damaged", "the file: a list proof of version 1 or 2 is expected");
  const { beginning, tag, hasDetails } = version;
  const read = (reader: CborReader): [Uint8Array, Uint8Array] => {
    reader.literal(beginning, "a label");
    return [reader.bytes(), reader.bytes(32)];
  };
  const [body, expected] = decode(file, "the file", read, "damaged");
  // Compute the same hash as `tagged`, but in chunks, because hashing a long list takes seconds.
  const hash = sha256.create().update(uint(tag.length, 1)).update(utf8(tag));
  for (let offset = 0; offset < body.length; offset += HASH_CHUNK_BYTES) {
    hash.update(body.subarray(offset, offset + HASH_CHUNK_BYTES));
    await pause();
  }
  if (!equal(hash.digest(), expected)) throw new Refused("damaged", "the file: hash mismatch");
  return { body, hasDetails };
}

function readQuestion(reader: CborReader): ListQuestion {
  reader.array(5);
  const party = reader.text();
  reader.array(2);
  return {
    party,
    effectiveMs: reader.u64(LATEST_MS),
    knownMs: reader.u64(LATEST_MS),
    type: reader.nullable(() => reader.oneOf(TYPES)),
    role: reader.nullable(() => reader.oneOf(SUPPLY_CHAIN_ROLES)),
  };
}

function readRow(reader: CborReader, lookupKey: Uint8Array | undefined): Row {
  const readTextPair = (): [string, string] => {
    reader.array(2);
    return [reader.text(), reader.text()];
  };
  const fieldCount = reader.array(3, 4);
  const entry = reader.text();
  const match = reader.text();
  const subjects = Array.from({ length: reader.array(0, MAX_SUBJECTS) }, () => {
    const length = reader.array(1, 2);
    const tag = toHex(reader.bytes(32));
    const identifier = reader.optional(1, length, readTextPair);
    if (lookupKey && identifier) checkTag(lookupKey, tag, identifier);
    return { tag, identifier };
  });
  return { entry, match, subjects, only: reader.optional(3, fieldCount, readTextPair) };
}
