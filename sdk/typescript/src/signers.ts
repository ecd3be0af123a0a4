/** Signer sets: the nodes and root keys that are entitled to sign the log. */
import { tagged } from "./bytes.js";
import { encode, type Encodable, type CborReader } from "./cbor.js";

/** Signers with this number or a higher one are members' root keys, not nodes. */
export const FIRST_ROOT_SIGNER = 1n << 48n;

export interface Signer {
  /** The node's id. A value of `FIRST_ROOT_SIGNER` or more identifies a root key instead. */
  node: bigint;
  member: string;
  /** The node's attestation key, or the member's root key. */
  key: Uint8Array;
}

export interface SignerSet {
  /** The set's version. The set in the genesis has version 1. */
  version: bigint;
  /** The parameter `attest-members`: the number of members whose signatures the nodes require. */
  attestMembers: bigint | null;
  /** The signers, sorted by `node`. */
  signers: readonly Signer[];
}

/** Returns the display name of the signer with this number. */
export function signerName(number: bigint): string {
  return number >= FIRST_ROOT_SIGNER ? "a root key" : `node ${number}`;
}

export function readSignerSet(reader: CborReader): SignerSet {
  reader.array(3);
  return {
    version: reader.u64(),
    attestMembers: reader.nullable(() => reader.u64()),
    signers: reader.list(() => {
      reader.array(3);
      return { node: reader.u64(), member: reader.text(), key: reader.bytes(32) };
    }),
  };
}

/** Returns the hash that identifies the signer set in block leaves. */
export function signerSetHash({ attestMembers, signers }: SignerSet): Uint8Array {
  const nodes: Encodable = signers.map(({ node, member, key }) => [node, member, key]);
  return tagged("precinto/signer-set", encode([attestMembers, nodes]));
}

/** Returns the default number of members that must sign: more than half of them. */
export function majority({ signers }: SignerSet): number {
  return Math.floor(new Set(signers.map(({ member }) => member)).size / 2) + 1;
}
