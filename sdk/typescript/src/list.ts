/** List proofs: the rows of a checked list, with the bundles from which their results follow. */
import { hmac } from "@noble/hashes/hmac";
import { SUPPLY_CHAIN_ROLES, TYPES } from "./aeo.js";
import { checkBundle, type Proven, readBundle } from "./bundle.js";
import { concat, equal, sha256, startsWith, toHex, uint, utf8 } from "./bytes.js";
import { decode, encode, Reader } from "./cbor.js";
import type { Removal } from "./former.js";
import { Refused } from "./refused.js";
import { type ListQuestion, type ProvenRow, type Row, rowDecider } from "./rows.js";
import type { Trust } from "./trust.js";

export const MAX_LIST_BYTES = 128 * 1024 * 1024;
const MAX_ROWS = 10_000;
const MAX_SUBJECTS = 8;
/** The last millisecond of the year 9999. */
const LATEST_MS = 253_402_300_799_999n;
const TAG = "precinto/list";
const BEGINNING = Uint8Array.of(0x83, ...encode(`${TAG}/1`));
const HASHED_AT_ONCE = 1024 * 1024;
const PAUSE_AFTER_MS = 50;

/**
 * What a list proof proves. The time, height, signers and pin are those of its earliest part; `knownMs` is the
 * least of all parts, and `epoch` the greatest.
 */
export interface ProvenList extends ListQuestion, Omit<Proven, "claims" | "disclosed"> {
  rows: ProvenRow[];
}

export interface ListOptions {
  /** The channel's lookup key, which only members have. It ties entries to unpublished identifiers too. */
  lookupKey?: Uint8Array;
  /** Called after each part of the file. */
  onProgress?: (done: number, total: number) => void;
  signal?: AbortSignal;
}

/** Whether a file, or its first 32 bytes, is for `verifyList` instead of `verify`. */
export function isListProof(file: Uint8Array): boolean {
  return startsWith(file, BEGINNING);
}

/**
 * Verifies a list proof, and decides each row. It yields to the event loop between the parts of the file.
 *
 * @throws {Refused} if any part is invalid; the reason of `signal` after an abort
 */
export async function verifyList(
  file: Uint8Array,
  trust: Trust,
  { lookupKey, onProgress, signal }: ListOptions = {},
): Promise<ProvenList> {
  const pause = pacer(signal);
  const reader = new Reader(await readBody(file, pause), "the list", "malformed");
  const question = readQuestion(reader);
  const total = reader.array(1, MAX_ROWS);
  const [rows, removals] = [[] as ProvenRow[], new Map<string, Removal>()];
  const heads: Omit<Proven, "claims" | "disclosed">[] = [];
  // One part at a time, so that the decoded listings of only one part are in memory.
  while (heads.length < total) {
    reader.array(2);
    const part = Array.from({ length: reader.array(1, MAX_ROWS) }, () => readRow(reader, lookupKey));
    if (rows.length + part.length > MAX_ROWS) reader.fail(`at most ${MAX_ROWS} rows are expected`);
    const proven = checkBundle(readBundle(reader), trust);
    const { claims, disclosed, ...head } = proven;
    const asked = { ...question, knownMs: least(question.knownMs, head.timeMs) };
    rows.push(...part.map(rowDecider(proven, asked, trust.contracts.get("aeo"), lookupKey !== undefined)));
    head.removals.forEach((removal, member) => removals.set(member, removal));
    heads.push(head);
    onProgress?.(heads.length, total);
    await pause();
  }
  reader.end();
  const earliest = heads.reduce((first, it) => (it.timeMs < first.timeMs ? it : first));
  const epoch = heads.reduce((most, it) => (it.epoch > most ? it.epoch : most), 0n);
  return {
    ...question,
    ...earliest,
    knownMs: least(question.knownMs, earliest.timeMs),
    epoch,
    removals,
    rows,
  };
}

const least = (a: bigint, b: bigint): bigint => (a < b ? a : b);

/** Returns a function that lets a page draw and take input, if it last did so a while ago. */
function pacer(signal: AbortSignal | undefined): () => Promise<void> {
  let last = Date.now();
  return async () => {
    if (Date.now() - last >= PAUSE_AFTER_MS) {
      await new Promise((resolve) => setTimeout(resolve));
      last = Date.now();
    }
    signal?.throwIfAborted();
  };
}

async function readBody(file: Uint8Array, pause: () => Promise<void>): Promise<Uint8Array> {
  if (file.length > MAX_LIST_BYTES) {
    throw new Refused("malformed", `the file is larger than ${MAX_LIST_BYTES} bytes`);
  }
  const read = (reader: Reader): [Uint8Array, Uint8Array] => {
    reader.literal(BEGINNING, "a list proof of version 1");
    return [reader.bytes(), reader.bytes(32)];
  };
  const [body, expected] = decode(file, "the file", read, "damaged");
  // `tagged` in steps, because the body of a long list takes seconds.
  const hash = sha256.create().update(uint(TAG.length, 1)).update(utf8(TAG));
  for (let at = 0; at < body.length; at += HASHED_AT_ONCE) {
    hash.update(body.subarray(at, at + HASHED_AT_ONCE));
    await pause();
  }
  if (!equal(hash.digest(), expected)) throw new Refused("damaged", "the file: hash mismatch");
  return body;
}

function readQuestion(reader: Reader): ListQuestion {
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

function readRow(reader: Reader, lookupKey: Uint8Array | undefined): Row {
  const pair = (): [string, string] => {
    reader.array(2);
    return [reader.text(), reader.text()];
  };
  const fields = reader.array(3, 4);
  const [entry, match] = [reader.text(), reader.text()];
  const subjects = Array.from({ length: reader.array(0, MAX_SUBJECTS) }, () => {
    const length = reader.array(1, 2);
    const [tag, identifier] = [reader.bytes(32), reader.optional(1, length, pair)];
    if (lookupKey && identifier && !equal(tag, lookupTag(lookupKey, ...identifier))) {
      throw new Refused("unproven", `the lookup tag ${toHex(tag)} is not that of the row's identifier`);
    }
    return { tag: toHex(tag), identifier };
  });
  return { entry, match, subjects, only: reader.optional(3, fields, pair) };
}

function lookupTag(key: Uint8Array, scheme: string, identifier: string): Uint8Array {
  const name = utf8(scheme);
  return hmac(
    sha256,
    key,
    concat([utf8("precinto/lookup-tag"), uint(name.length, 4), name, utf8(identifier)]),
  );
}
