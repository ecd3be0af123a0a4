/** The border crossings under an ATA carnet, which the `documents` contract records. */
import { toHex } from "./bytes.js";
import { decode, type CborReader } from "./cbor.js";
import type { LogEntry, StateRecord } from "./listing.js";
import { parseKey } from "./state.js";

const MOVEMENT_KINDS = ["export", "import", "re-export", "re-import"] as const;

export interface Movement {
  /** Position among the carnet's movements, from 1. */
  number: number;
  /** The member whose border the goods crossed. */
  member: string;
  movement: (typeof MOVEMENT_KINDS)[number];
  /** The day on the voucher, in days since 1970-01-01. */
  day: number;
  goods: { item: number; pieces: number }[];
  voucher: number | null;
  /** Whether the goods crossed after the carnet's last day. */
  late: boolean;
  recordedMs: bigint;
  /** Time of the cancellation. A cancelled movement does not count. */
  cancelledMs: bigint | null;
}

/** All movements under the carnet with `digest`, in order of recording. */
export interface Movements {
  digest: string;
  found: Movement[];
}

/**
 * Reads the movements of a listing; null if the listing is of something else.
 *
 * @throws {Refused} if an entry is malformed
 */
export function movements(
  contract: number | undefined,
  prefix: Uint8Array,
  records: StateRecord[],
): Movements | null {
  const key = parseKey(prefix);
  if (key === null || key.contract !== contract) return null;
  // A carnet's movements are stored under ["m", digest], and the notes on them under ["m", digest, "n"].
  const [kind, digest, ...extraComponents] = key.components;
  if (text(kind) !== "m" || !digest || extraComponents.length > 0) return null;
  const crossings: Movement[] = [];
  // Records are in key order, so each movement is read before its notes (voucher number, late crossing or
  // cancellation).
  for (const record of records) {
    const keySuffix = parseKey(record.key)?.components.slice(2);
    const read =
      keySuffix?.length === 0 ? readMovement : keySuffix?.map(text).join() === "n" ? readNote : null;
    if (read === null || record.entries === null) return null;
    for (const entry of record.entries)
      decode(entry.payload, "a movement", (it) => read(it, entry, crossings));
  }
  return { digest: toHex(digest), found: crossings };
}

const text = (bytes?: Uint8Array): string => new TextDecoder().decode(bytes);

function readMovement(reader: CborReader, { timeMs }: LogEntry, crossings: Movement[]): void {
  reader.array(2);
  const member = reader.text();
  reader.array(4);
  reader.bytes(32); // the carnet's digest
  crossings.push({
    number: crossings.length + 1,
    member,
    movement: reader.oneOf(MOVEMENT_KINDS),
    day: reader.number(),
    goods: readGoods(reader),
    voucher: null,
    late: false,
    recordedMs: timeMs,
    cancelledMs: null,
  });
}

export function readGoods(reader: CborReader): Movement["goods"] {
  return reader.list(() => {
    reader.array(2);
    return { item: reader.number(), pieces: reader.number() };
  });
}

function readNote(reader: CborReader, { timeMs }: LogEntry, crossings: Movement[]): void {
  const readTargetMovement = (): Movement =>
    crossings[reader.number() - 1] ?? reader.fail("a note names no movement");
  reader.variant<Movement>(
    [2, () => Object.assign(readTargetMovement(), { voucher: reader.number() })],
    [1, () => Object.assign(readTargetMovement(), { late: true })],
    [1, () => Object.assign(readTargetMovement(), { cancelledMs: timeMs })],
  );
}
