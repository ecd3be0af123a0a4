/**
 * Heads: the newest block that a bundle covers, and the members' signatures of the log up to that block.
 */
import { equal, toBase64, toHex, utf8 } from "./bytes.js";
import type { CborReader } from "./cbor.js";
import { isSigned } from "./ed25519.js";
import { type BlockLeaf, readBlockLeaf } from "./leaves.js";
import { rootFromPath } from "./log.js";
import { Refused } from "./refused.js";
import { type Signer, signerName, type SignerSet, signerSetHash } from "./signers.js";
import type { Trust } from "./trust.js";

/** The largest timestamp that a cosignature may have, as Unix time in seconds. */
const MAX_TIME_S = (1n << 63n) - 1n;

export interface Head {
  /** The number of leaves in the ledger's Merkle log. */
  size: bigint;
  cosignatures: { node: bigint; timeS: bigint; signature: Uint8Array }[];
  block: BlockLeaf;
  /** The Merkle path from the block's leaf, which is the last one, to the log's root. */
  path: Uint8Array[];
}

/** A signer of the log, without its key. */
export type Cosigner = Omit<Signer, "key">;

export interface Checkpoint {
  channel: Uint8Array;
  epoch: bigint;
  size: bigint;
  root: Uint8Array;
}

export function readHead(reader: CborReader): Head {
  reader.array(4);
  return {
    size: reader.u64(),
    cosignatures: reader.list(() => {
      reader.array(3);
      return { node: reader.u64(), timeS: reader.u64(MAX_TIME_S), signature: reader.bytes(64) };
    }),
    block: readBlockLeaf(reader),
    path: reader.list(() => reader.bytes(32)),
  };
}

/** Returns the text that a node signs (C2SP cosignature/v1 over a tlog-checkpoint). */
export function cosignedText({ channel, epoch, size, root }: Checkpoint, timeS: bigint): string {
  return `cosignature/v1\ntime ${timeS}\nprecinto/${toHex(channel)}/${epoch}\n${size}\n${toBase64(root)}\n`;
}

export function checkChannel({ block }: Head, { channel }: Trust): void {
  if (!equal(block.channel, channel)) {
    throw new Refused("other-network", `the bundle belongs to the network ${toHex(block.channel)}`);
  }
}

/**
 * Checks that at least `required` members signed the log that ends with the head's block. `signers` must be the signer
 * set in force at that block.
 */
export function checkHead(
  head: Head,
  signers: SignerSet,
  trust: Trust,
  required: number,
): { root: Uint8Array; signedBy: Cosigner[] } {
  const { block, size } = head;
  checkChannel(head, trust);
  if (block.signerSetVersion !== signers.version || !equal(block.signerSetHash, signerSetHash(signers))) {
    const problem = `block ${block.height} names signer set ${block.signerSetVersion}`;
    throw new Refused("signatures", `${problem}, which differs from the set in force (${signers.version})`);
  }
  const root = rootFromPath(block.encoded, { index: size - 1n, path: head.path }, size);
  if (root === null) throw new Refused("unproven", `block ${block.height} is not the last leaf of the log`);

  // Check the list of signers first, because that limits the number of signatures to verify.
  const signedBy = cosigners(head, signers);
  requireMembers(head, required);
  const checkpoint = { channel: trust.channel, epoch: block.epoch, size, root };
  head.cosignatures.forEach(({ node, timeS, signature }, index) => {
    const { key, member } = signedBy[index] as Signer;
    if (!isSigned(utf8(cosignedText(checkpoint, timeS)), signature, key)) {
      throw new Refused("signatures", `the signature of ${signerName(node)} (${member}) is not valid`);
    }
  });
  return { root, signedBy: signedBy.map(({ node, member }) => ({ node, member })) };
}

/** Returns the signers of a head, and checks that they are in order and belong to different members. */
function cosigners({ cosignatures }: Head, { signers }: SignerSet): Signer[] {
  const refuse = (problem: string): never => {
    throw new Refused("signatures", problem);
  };
  const headSigners = cosignatures.map(({ node }, index) => {
    const previous = cosignatures[index - 1];
    if (previous !== undefined && previous.node >= node) refuse("the signatures are not in order");
    return signers.find((it) => it.node === node) ?? refuse(`${signerName(node)} is not in the signer set`);
  });
  const members = new Set(headSigners.map(({ member }) => member));
  if (members.size < headSigners.length) refuse("two signatures are from the same member");
  return headSigners;
}

/**
 * Refuses a head with fewer than `required` signatures. `checkHead` ensures that the signatures are valid
 * and come from different members.
 */
export function requireMembers({ block, cosignatures: { length } }: Head, required: number): void {
  // Test for acceptance, not for refusal: if `required` is NaN, the comparison is false, and the head is refused.
  if (length >= required) return;
  throw new Refused(
    "signatures",
    `${length} members signed block ${block.height}; ${required} are required, also when the signer set changes`,
  );
}
