/** The leaves of the log that describe blocks and transactions. */
import type { CborReader } from "./cbor.js";

/** The format version, which is the first field of every leaf. */
const VERSION = 1;
// The kinds of leaves, stated in the second field.
const OUTCOME = 1;
const BLOCK = 2;
const MAX_LEAF_BYTES = 65_535;

export const ROLES = [
  "node",
  "admin",
  "officer",
  "supervisor",
  "inspector",
  "annotator",
  "analyst",
  "auditor",
] as const;
/** A role, which defines what a person or application may do on behalf of a member. */
export type Role = (typeof ROLES)[number];

/** The fields of a block leaf that this library uses. */
export interface BlockLeaf {
  /** The leaf itself, as it is in the log. */
  encoded: Uint8Array;
  channel: Uint8Array;
  epoch: bigint;
  height: bigint;
  timeMs: bigint;
  stateRoot: Uint8Array;
  signerSetVersion: bigint;
  signerSetHash: Uint8Array;
}

/** The fields of an outcome leaf that this library uses. */
export interface OutcomeLeaf {
  encoded: Uint8Array;
  height: bigint;
  transaction: Uint8Array;
  /** The id of the author's key. */
  author: Uint8Array;
  member: string;
  roles: Role[];
  /** The reason why the transaction was rejected; null if it was committed. */
  rejected: string | null;
}

export function readBlockLeaf(reader: CborReader): BlockLeaf {
  return readLeaf(reader, 16, BLOCK, () => {
    const channel = reader.bytes(32);
    const epoch = reader.u64();
    const height = reader.u64();
    reader.bytes(32); // hash of the previous block
    reader.bytes(32); // content hash
    const timeMs = reader.u64();
    reader.u64(); // term
    reader.bytes(32); // leader signature digest
    const stateRoot = reader.bytes(32);
    reader.u64(); // number of committed transactions
    reader.u64(); // number of rejected transactions
    const signerSetVersion = reader.u64();
    const signerSetHash = reader.bytes(32);
    reader.u64(); // protocol version
    return { channel, epoch, height, timeMs, stateRoot, signerSetVersion, signerSetHash };
  });
}

export function readOutcomeLeaf(reader: CborReader): OutcomeLeaf {
  return readLeaf(reader, 12, OUTCOME, () => {
    reader.bytes(32); // channel
    const height = reader.u64();
    reader.u64(); // index
    const transaction = reader.bytes(32);
    const author = reader.bytes(32);
    const member = reader.text();
    const roles = reader.list(() => reader.oneOf(ROLES));
    reader.bytes(32); // endorsements digest
    const rejected = reader.variant<string | null>([0, () => null], [1, () => reader.text()]);
    reader.bytes(32); // events digest
    return { height, transaction, author, member, roles, rejected };
  });
}

function readLeaf<T>(
  reader: CborReader,
  fieldCount: number,
  kind: number,
  read: () => T,
): T & { encoded: Uint8Array } {
  const [leaf, encoded] = reader.encoded(() => {
    reader.array(fieldCount);
    if (reader.number() !== VERSION || reader.number() !== kind)
      reader.fail("unexpected leaf version or kind");
    return read();
  });
  if (encoded.length > MAX_LEAF_BYTES) reader.fail("the leaf is too large");
  return { ...leaf, encoded };
}
