/**
 * Verifies the chain of signer sets, which starts at the genesis and continues through the seals of a trust
 * file or a bundle.
 */
import { equal } from "./bytes.js";
import { decode, type CborReader } from "./cbor.js";
import { checkChannel, checkHead, type Cosigner, type Head, readHead, requireMembers } from "./head.js";
import { NeedsSeals, Refused } from "./refused.js";
import { majority, readSignerSet, type SignerSet, signerSetHash } from "./signers.js";
import { GOVERNANCE, provesValue, type Path, readPath, stateKey } from "./state.js";
import type { Trust } from "./trust.js";

const NEXT_SIGNER_SET = stateKey(GOVERNANCE, "next-signer-set");

/** A change of the signer set, signed by the previous set. */
export interface Seal {
  head: Head;
  next: SignerSet;
  /** The new set, encoded as it is stored in the state. */
  value: Uint8Array;
  proof: Path;
  encoded: Uint8Array;
}

/** The block with which a seal took effect. */
export interface Replacement {
  height: bigint;
  timeMs: bigint;
}

export function readSeal(reader: CborReader): Seal {
  const [seal, encoded] = reader.encoded(() => {
    reader.array(3);
    const head = readHead(reader);
    const [next, value] = reader.encoded(() => readSignerSet(reader));
    return { head, next, value, proof: readPath(reader) };
  });
  return { ...seal, encoded };
}

const trustedSeals = ({ seals = [] }: Trust): Seal[] =>
  seals.map(({ seal }, index) => decode(seal, `seals[${index}] of the trust file`, readSeal, "trust"));

const requiredMembers = (set: SignerSet, { members }: Trust): number =>
  Math.max(1, members ?? majority(set));

/** Verifies the seals in order, and returns all sets, beginning with the trusted one. */
function verifySeals(seals: Seal[], trust: Trust): SignerSet[] {
  const sets = [trust.signers];
  for (const { head, next, value, proof } of seals) {
    const signers = sets.at(-1) as SignerSet;
    checkHead(head, signers, trust, Math.min(majority(signers), requiredMembers(signers, trust)));
    const isProven =
      next.version === signers.version + 1n &&
      provesValue(proof, NEXT_SIGNER_SET, value, head.block.stateRoot);
    if (!isProven) throw new Refused("signatures", `signer set ${next.version} is not proven`);
    sets.push(next);
  }
  return sets;
}

/**
 * Verifies the seals of a trust file, and returns the signer set to which they lead.
 *
 * @throws {Refused} if a seal is not valid
 */
export function newestSigners(trust: Trust): SignerSet {
  return verifySeals(trustedSeals(trust), trust).at(-1) as SignerSet;
}

/** Returns the trust file's seals or the bundle's, whichever list is longer. Throws if they conflict. */
function longerSealChain(bundleSeals: Seal[], trust: Trust): Seal[] {
  const trusted = trustedSeals(trust);
  const conflictingSeal = bundleSeals.find(
    (it, index) => !equal(it.encoded, (trusted[index] ?? it).encoded),
  );
  if (conflictingSeal) {
    const problem = `the seal of signer set ${conflictingSeal.next.version} differs from the trust file's`;
    throw new Refused("outdated", `${problem}; after a recovery, get a current trust file`);
  }
  return bundleSeals.length > trusted.length ? bundleSeals : trusted;
}

/** Checks that the head was signed by the signer set in force at its block. */
export function checkSigners(
  head: Head,
  bundleSeals: Seal[],
  trust: Trust,
): { signers: SignerSet; root: Uint8Array; signedBy: Cosigner[]; replaced: Replacement | null } {
  const { block } = head;
  checkChannel(head, trust);
  const seals = longerSealChain(bundleSeals, trust);
  const signerSets = verifySeals(seals, trust);
  // Each seal leads to the next signer set, so the index is the bundle's number of seals. A short proof omits its seals
  // and relies on those of the trust file. For such a proof, derive the index from the version that its block names.
  const signerSetIndex =
    bundleSeals.length || Math.max(0, Number(block.signerSetVersion - trust.signers.version));
  const signers = signerSets[signerSetIndex];
  if (signers === undefined) throw new NeedsSeals(block.signerSetVersion, signerSets.length);
  // `verifySeals` never requires more than a majority of the members, but `trust.members` can be higher. Check that
  // this many members also signed each seal that leads to this bundle's signer set.
  seals
    .slice(0, signerSetIndex)
    .forEach((it, index) =>
      requireMembers(it.head, requiredMembers(signerSets[index] as SignerSet, trust)),
    );
  const { root, signedBy } = checkHead(head, signers, trust, requiredMembers(signers, trust));
  const replacingSeal = trust.seals?.[signerSetIndex];
  if (replacingSeal && (block.height >= replacingSeal.height || block.timeMs >= replacingSeal.timeMs)) {
    const replaced = `signer set ${signers.version} was replaced in block ${replacingSeal.height}`;
    throw new Refused("signatures", `${replaced}, and cannot sign for that or a later height or time`);
  }
  if (seals.some((it) => it.head.block.epoch > block.epoch && it.head.size <= head.size)) {
    throw new Refused("outdated", `a recovery abandoned this part of the log of epoch ${block.epoch}`);
  }
  checkPin(signerSets.slice(0, signerSetIndex + 1), head.size, root, trust);
  return {
    signers,
    root,
    signedBy,
    replaced: replacingSeal ? { height: replacingSeal.height, timeMs: replacingSeal.timeMs } : null,
  };
}

/** Refuses a log that precedes or contradicts the pin: the log state that an earlier bundle proved. */
function checkPin(sets: SignerSet[], size: bigint, root: Uint8Array, { pin, linked }: Trust): void {
  if (pin === null || linked?.some((it) => it.size === size && equal(it.root, root))) return;
  const outdatedError = (problem: string): Refused =>
    new Refused("outdated", `${problem}; precinto trust --link can link an older proof to the pin`);
  if (!sets.some((it) => it.version === pin.version && equal(signerSetHash(it), pin.signers))) {
    throw outdatedError(`the bundle lacks the pinned signer set ${pin.version}`);
  }
  if (size < pin.size) throw outdatedError(`the log has ${size} leaves, but the pin has ${pin.size}`);
  if (pin.root && size === pin.size && !equal(root, pin.root)) {
    throw new Refused("outdated", "the log has the same size as the pin but a different root");
  }
}
