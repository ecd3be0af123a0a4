/** The state tree: a crit-bit trie over all keys, whose root is in every block leaf. */
import { compare, concat, equal, startsWith, tagged, uint, utf8 } from "./bytes.js";
import type { CborReader } from "./cbor.js";

/** The id of the governance contract, which stores the registry of members and nodes. */
export const GOVERNANCE = 1;

const MAX_KEY_BYTES = 128;

/** The entry under a key: a plain value or a record log, and its digest. */
export interface Entry {
  /** 0 for a plain value, 1 for a record log. */
  kind: 0 | 1;
  digest: Uint8Array;
}

export interface Leaf {
  key: Uint8Array;
  entry: Entry;
}

/** A branch on the path to a key: the bit that it tests, its number of leaves, and the sibling subtree. */
export interface Step {
  bit: number;
  count: bigint;
  sibling: Uint8Array;
}

/** The path to the leaf at which the lookup of a key ends; null in the empty tree. */
export type Path = { leaf: Leaf; steps: Step[] } | null;

/** Builds a key in a contract's state from its components. Strings are encoded as UTF-8. */
export function stateKey(contract: number, ...components: (string | Uint8Array)[]): Uint8Array {
  const escaped = components.flatMap((component) => {
    const bytes = typeof component === "string" ? utf8(component) : component;
    // A zero byte is escaped as `00 ff`, and `00 01` ends the component.
    return [...[...bytes].flatMap((byte) => (byte === 0 ? [0, 0xff] : [byte])), 0, 1];
  });
  return concat([uint(contract, 4), Uint8Array.from(escaped)]);
}

/** Splits a state key into its contract id and components; null if the key is malformed. */
export function parseKey(key: Uint8Array): { contract: number; components: Uint8Array[] } | null {
  if (key.length < 4 || key.length > MAX_KEY_BYTES) return null;
  const components: Uint8Array[] = [];
  let component: number[] = [];
  for (let offset = 4; offset < key.length; offset += 1) {
    const byte = key[offset] as number;
    if (byte !== 0) {
      component.push(byte);
      continue;
    }
    offset += 1;
    if (key[offset] === 0xff) {
      component.push(0);
    } else if (key[offset] === 1) {
      components.push(Uint8Array.from(component));
      component = [];
    } else {
      return null;
    }
  }
  if (component.length > 0) return null;
  return { contract: new DataView(key.buffer, key.byteOffset).getUint32(0), components };
}

export function readKey(reader: CborReader): Uint8Array {
  const key = reader.bytes();
  return parseKey(key) === null ? reader.fail("a state key is expected") : key;
}

export function readSteps(reader: CborReader): Step[] {
  return reader.list(() => {
    reader.array(3);
    return { bit: reader.number(0xffff), count: reader.u64(), sibling: reader.bytes(32) };
  });
}

export function readLeaf(reader: CborReader): Leaf {
  reader.array(2);
  const key = readKey(reader);
  reader.array(2);
  return { key, entry: { kind: reader.number(1) as 0 | 1, digest: reader.bytes(32) } };
}

/** Reads a state proof. */
export function readPath(reader: CborReader): Path {
  return reader.variant<Path>(
    [0, () => null],
    [
      1,
      () => {
        reader.array(2);
        return { leaf: readLeaf(reader), steps: readSteps(reader) };
      },
    ],
  );
}

export function plainEntry(value: Uint8Array): Entry {
  return { kind: 0, digest: tagged("precinto/state-value", value) };
}

/** Returns the state entry for a record log, given the log's length and Merkle root. */
export function recordLogEntry(count: number, root: Uint8Array): Entry {
  return { kind: 1, digest: tagged("precinto/record-log", uint(count, 8), root) };
}

/** Whether `path` is the lookup path of `key` in the tree with this `root`. */
export function isPathOf(path: Path, key: Uint8Array, root: Uint8Array): boolean {
  if (path === null) return equal(root, tagged("precinto/state-empty"));
  const { leaf, steps } = path;
  return (
    steps.every(({ bit }) => bitOf(leaf.key, bit) === bitOf(key, bit)) &&
    isRoot(hashToRoot(leafHash(leaf), steps, key), root)
  );
}

/** Whether `path` proves that `key` has this plain value under `root`. */
export function provesValue(path: Path, key: Uint8Array, value: Uint8Array, root: Uint8Array): boolean {
  if (path === null || !isPathOf(path, key, root)) return false;
  const { key: leafKey, entry } = path.leaf;
  return equal(leafKey, key) && equal(entry.digest, plainEntry(value).digest);
}

/** Whether `path` proves that no key under `root` begins with `prefix`. */
export function provesAbsence(path: Path, prefix: Uint8Array, root: Uint8Array): boolean {
  return isPathOf(path, prefix, root) && !(path !== null && startsWith(path.leaf.key, prefix));
}

/**
 * Whether `leaves` is the complete, sorted and non-empty list of the leaves under `root` whose keys begin
 * with `prefix`.
 */
export function isCompleteListing(
  leaves: readonly Leaf[],
  steps: readonly Step[],
  prefix: Uint8Array,
  root: Uint8Array,
): boolean {
  const isSortedUnderPrefix = leaves.every(({ key }, index) => {
    const previous = leaves[index - 1];
    return startsWith(key, prefix) && (previous === undefined || compare(previous.key, key) < 0);
  });
  return (
    leaves.length > 0 &&
    isSortedUnderPrefix &&
    steps.every(({ bit }) => bit < 8 * prefix.length) &&
    isRoot(hashToRoot(subtreeHash(leaves), steps, prefix), root)
  );
}

function isRoot(hash: Uint8Array | null, root: Uint8Array): boolean {
  return hash !== null && equal(hash, root);
}

/**
 * Hashes from a subtree up to the root. At each step, the bit of `key` selects the side. Returns null if
 * the steps are out of order.
 */
function hashToRoot(from: Uint8Array, steps: readonly Step[], key: Uint8Array): Uint8Array | null {
  if (steps.some(({ bit }, index) => index > 0 && bit <= (steps[index - 1] as Step).bit)) return null;
  return steps.reduceRight(
    (hash, { bit, count, sibling }) =>
      bitOf(key, bit) === 0 ? branchHash(bit, count, hash, sibling) : branchHash(bit, count, sibling, hash),
    from,
  );
}

/** Computes the hash of the subtree with exactly these leaves. The list must be sorted and not empty. */
function subtreeHash(leaves: readonly Leaf[]): Uint8Array {
  const first = leaves[0] as Leaf;
  if (leaves.length === 1) return leafHash(first);
  // The keys are sorted, so all of them share the prefix that the first and the last key share.
  const bit = firstDifference(first.key, (leaves[leaves.length - 1] as Leaf).key);
  const rightStart = leaves.findIndex(({ key }) => bitOf(key, bit) === 1);
  return branchHash(
    bit,
    leaves.length,
    subtreeHash(leaves.slice(0, rightStart)),
    subtreeHash(leaves.slice(rightStart)),
  );
}

function leafHash({ key, entry }: Leaf): Uint8Array {
  return tagged("precinto/state-leaf", uint(entry.kind, 1), uint(key.length, 2), key, entry.digest);
}

function branchHash(bit: number, count: bigint | number, left: Uint8Array, right: Uint8Array): Uint8Array {
  return tagged("precinto/state-node", uint(bit, 2), uint(count, 8), left, right);
}

/**
 * Returns one bit of a key. Bit 0 is the most significant bit of the first byte. Bits past the end are 0.
 */
function bitOf(key: Uint8Array, bit: number): number {
  return ((key[bit >> 3] ?? 0) >> (7 - (bit & 7))) & 1;
}

/** The first bit where two different keys differ. */
function firstDifference(a: Uint8Array, b: Uint8Array): number {
  let offset = 0;
  while ((a[offset] ?? 0) === (b[offset] ?? 0)) offset += 1;
  return 8 * offset + Math.clz32((a[offset] ?? 0) ^ (b[offset] ?? 0)) - 24;
}
