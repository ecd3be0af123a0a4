/** Claims that a transaction is in the log, with its outcome. */
import { equal, toHex } from "./bytes.js";
import type { CborReader } from "./cbor.js";
import { isSigned } from "./ed25519.js";
import { type BlockLeaf, type OutcomeLeaf, readBlockLeaf, readOutcomeLeaf, type Role } from "./leaves.js";
import { type InclusionProof, readInclusionProof, rootFromPath } from "./log.js";
import { Refused } from "./refused.js";
import { keyId, readStatement } from "./statement.js";

/** A transaction that is proven to be in the log, with its outcome. */
export interface ProvenTransaction {
  kind: "transaction";
  /** The transaction's id, in hex. */
  transaction: string;
  /** The member on whose behalf the transaction was signed, and the roles of the signing key. */
  member: string;
  roles: Role[];
  /**
   * The officer on whose behalf a node signed; null if the author signed directly. Only the officer's member can
   * resolve the pseudonym.
   */
  onBehalf: { pseudonym: string; role: Role } | null;
  contract: string;
  method: string;
  /** The method's arguments, as the contract defines them. */
  args: Uint8Array;
  /** The reason why the transaction was rejected; null if it was committed. */
  rejected: string | null;
  height: bigint;
  timeMs: bigint;
}

export interface TransactionClaim extends InclusionProof {
  outcome: OutcomeLeaf;
  /**
   * The block that executed the transaction, with its inclusion proof; null if this is the head's block.
   */
  includedBlock: (InclusionProof & { block: BlockLeaf }) | null;
  /** The author's public key. */
  key: Uint8Array;
  statement: Uint8Array;
}

export function readTransactionClaim(reader: CborReader): TransactionClaim {
  reader.array(6);
  return {
    ...readInclusionProof(reader),
    outcome: readOutcomeLeaf(reader),
    includedBlock: reader.nullable(() => {
      reader.array(3);
      return { ...readInclusionProof(reader), block: readBlockLeaf(reader) };
    }),
    key: reader.bytes(32),
    statement: reader.bytes(),
  };
}

/** Verifies a transaction claim. `head`, `size` and `root` are the log's last block, leaf count and Merkle root. */
export function checkTransaction(
  claim: TransactionClaim,
  head: BlockLeaf,
  size: bigint,
  root: Uint8Array,
): ProvenTransaction {
  const { outcome, includedBlock, key } = claim;
  const transaction = toHex(outcome.transaction);
  const refuse = (problem: string): never => {
    throw new Refused("unproven", `transaction ${transaction}: ${problem}`);
  };
  const isInLog = (leaf: Uint8Array, proof: InclusionProof): boolean => {
    const computedRoot = rootFromPath(leaf, proof, size);
    return computedRoot !== null && equal(computedRoot, root);
  };

  if (!isInLog(outcome.encoded, claim)) refuse("its outcome is not in the log");
  if (includedBlock && !isInLog(includedBlock.block.encoded, includedBlock))
    refuse("its block is not in the log");
  if (includedBlock && includedBlock.block.height === head.height) refuse("its block is included twice");
  const block = includedBlock?.block ?? head;
  if (block.height !== outcome.height) refuse("it was executed in a different block");

  const statement = readStatement(claim.statement);
  if (!equal(statement.id, outcome.transaction)) refuse("the statement belongs to another transaction");
  const isAuthor = equal(keyId(key), outcome.author);
  if (!isAuthor || !isSigned(statement.signed, statement.signature, key))
    refuse("its author did not sign it");
  const { onBehalf, contract, method, args } = statement;
  const { member, roles, rejected, height } = outcome;
  return {
    kind: "transaction",
    transaction,
    member,
    roles,
    onBehalf,
    contract,
    method,
    args,
    rejected,
    height,
    timeMs: block.timeMs,
  };
}
