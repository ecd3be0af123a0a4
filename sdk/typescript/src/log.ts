/** Merkle trees over leaves in order (RFC 9162): the channel's log and each record log. */
import { concat, sha256 } from "./bytes.js";
import type { CborReader } from "./cbor.js";

const LEAF_PREFIX = Uint8Array.of(0);
const INNER_NODE_PREFIX = Uint8Array.of(1);

/** The exclusive upper bound on a log's size. */
const SIZE_LIMIT = 1n << 63n;

export function leafHash(leaf: Uint8Array): Uint8Array {
  return sha256(concat([LEAF_PREFIX, leaf]));
}

export function nodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
  return sha256(concat([INNER_NODE_PREFIX, left, right]));
}

/** The position of a leaf in a log, and its inclusion proof. */
export interface InclusionProof {
  index: bigint;
  path: Uint8Array[];
}

export function readInclusionProof(reader: CborReader): InclusionProof {
  return { index: reader.u64(), path: reader.list(() => reader.bytes(32)) };
}

/**
 * Computes the root of a log with `size` leaves from a leaf and its inclusion proof (RFC 9162 section
 * 2.1.3.2). Returns null if the path has the wrong length, or the index is out of range.
 */
export function rootFromPath(
  leaf: Uint8Array,
  { index, path }: InclusionProof,
  size: bigint,
): Uint8Array | null {
  if (index >= size || size >= SIZE_LIMIT) return null;
  let hash = leafHash(leaf);
  let nodeIndex = index;
  let lastIndex = size - 1n;
  for (const sibling of path) {
    if (lastIndex === 0n) return null;
    // Skip the levels at which this subtree is the last one and has no sibling.
    while (nodeIndex === lastIndex && (nodeIndex & 1n) === 0n) {
      nodeIndex = nodeIndex >> 1n;
      lastIndex = lastIndex >> 1n;
    }
    hash = (nodeIndex & 1n) === 1n ? nodeHash(sibling, hash) : nodeHash(hash, sibling);
    nodeIndex = nodeIndex >> 1n;
    lastIndex = lastIndex >> 1n;
  }
  return lastIndex === 0n ? hash : null;
}

/** Computes the Merkle root of `leaves`. */
export function rootOf(leaves: readonly Uint8Array[]): Uint8Array {
  /** Roots of complete subtrees, largest first. */
  const roots: Uint8Array[] = [];
  leaves.forEach((leaf, index) => {
    // Each trailing 1 bit of the index stands for a complete subtree that merges with the new leaf.
    let mergeCount = 0;
    for (let rest = index; rest % 2 === 1; rest = (rest - 1) / 2) mergeCount++;
    const siblings = roots.splice(roots.length - mergeCount);
    roots.push(siblings.reduceRight((right, left) => nodeHash(left, right), leafHash(leaf)));
  });
  return roots.length === 0
    ? sha256(new Uint8Array())
    : roots.reduceRight((right, left) => nodeHash(left, right));
}
