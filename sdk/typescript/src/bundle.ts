/** Proof bundles, `.precinto` files: from bytes to what they prove. */
import { compare, equal, startsWith, tagged } from "./bytes.js";
import { decode, encode, type Reader } from "./cbor.js";
import { type Disclosure, readDisclosure } from "./commitment.js";
import { checkHead, type Cosigner, type Head, readHead } from "./head.js";
import { checkListing, type ListingClaim, type ProvenListing, readListingClaim } from "./listing.js";
import { type RecordVersion, versionsOf } from "./notarized.js";
import { Refused } from "./refused.js";
import { readSignerSet, type SignerSet, signerSetHash } from "./signers.js";
import { isValue, type Path, readPath, stateKey } from "./state.js";
import {
  checkTransaction,
  type ProvenTransaction,
  readTransactionClaim,
  type TransactionClaim,
} from "./transaction.js";
import type { Pin, Trust } from "./trust.js";

const LARGEST = 4 * 1024 * 1024;
const FORMAT = "precinto/proof/1";
/** `[FORMAT, ...`: how every bundle begins. */
const BEGINNING = Uint8Array.of(0x83, ...encode(FORMAT));
const GOVERNANCE = 1;
const NEXT_SIGNER_SET = stateKey(GOVERNANCE, "next-signer-set");

/** What a bundle proves: what is said here, and nothing after `timeMs`. */
export interface Proven {
  /** The time of the newest block that it speaks of, and its height. */
  timeMs: bigint;
  height: bigint;
  /** Number of recoveries. Transactions acknowledged just before a recovery may be missing. */
  epoch: bigint;
  /** Who signed the log up to that block: one signer for each member. */
  signedBy: Cosigner[];
  claims: (ProvenTransaction | ProvenListing)[];
  /** Fields of a private record, and the version that they are of; null if none are shown. */
  disclosed: Disclosed | null;
  /** Root of the log. */
  root: Uint8Array;
  /** With this in `Trust`, no older bundle is taken for the present. Its `size` is the log's. */
  pin: Pin;
}

/** Fields of a private record that a listing vouches for. */
export interface Disclosed {
  version: RecordVersion;
  disclosure: Disclosure;
}

/** A change of the signer set that the members in force signed. */
interface Seal {
  head: Head;
  next: SignerSet;
  /** The new set, as the state has it. */
  encoded: Uint8Array;
  proof: Path;
}

type Claim = TransactionClaim | ListingClaim;

interface Bundle {
  seals: Seal[];
  head: Head;
  claims: Claim[];
  disclosure: Disclosure | null;
}

/**
 * Checks a `.precinto` file, whole: either everything that it claims is proven, or it is refused.
 *
 * @throws {Refused} with the reason
 */
export function verify(file: Uint8Array, trust: Trust): Proven {
  const { seals, head, claims, disclosure } = decode(readFile(file), "the bundle", readBundle);
  const signers = checkSeals(seals, trust);
  const { root, signedBy } = checkHead(head, signers, trust);
  const pin = { version: signers.version, signers: signerSetHash(signers), size: head.size, root };
  if (trust.pin !== null && head.size < trust.pin.size) {
    throw new Refused("outdated", `the log has ${head.size} leaves, but the pin has ${trust.pin.size}`);
  }
  if (trust.pin?.root && head.size === trust.pin.size && !equal(root, trust.pin.root)) {
    throw new Refused("outdated", "the log has the same size as the pin but a different root");
  }
  const { block } = head;
  const proven = claims.map((claim) =>
    "outcome" in claim
      ? checkTransaction(claim, block, head.size, root)
      : checkListing(claim, block.stateRoot, trust.contracts),
  );
  return {
    timeMs: block.timeMs,
    height: block.height,
    epoch: block.epoch,
    signedBy,
    claims: proven,
    disclosed: disclosure && { version: versionOf(disclosure, proven), disclosure },
    root,
    pin,
  };
}

/** The version, among those that are listed, that fields are of. */
function versionOf({ commitment, schema }: Disclosure, claims: Proven["claims"]): RecordVersion {
  const listed = claims.flatMap((claim) =>
    claim.kind === "listing"
      ? (claim.versions ?? claim.records.flatMap((record) => versionsOf(record)))
      : [],
  );
  const found = listed.find((it) => equal(it.commitment, commitment) && equal(it.schema, schema));
  if (found !== undefined) return found;
  throw new Refused("unproven", "the disclosed fields do not belong to any record in the bundle");
}

/** The body of an undamaged file. */
function readFile(file: Uint8Array): Uint8Array {
  if (file.length > LARGEST) throw new Refused("malformed", `the file is larger than ${LARGEST} bytes`);
  return decode(
    file,
    "the file",
    (reader) => {
      reader.literal(BEGINNING, "a proof bundle of version 1");
      const body = reader.bytes();
      const hash = reader.bytes(32);
      return equal(hash, tagged("precinto/proof", body)) ? body : reader.fail("hash mismatch");
    },
    "damaged",
  );
}

function readBundle(reader: Reader): Bundle {
  const fields = reader.array(3, 4);
  const seals = reader.list(() => readSeal(reader));
  const head = readHead(reader);
  const claims = reader.list(() =>
    reader.variant<Claim>([1, () => readTransactionClaim(reader)], [1, () => readListingClaim(reader)]),
  );
  claims.slice(1).forEach((claim, at) => {
    if (!isBefore(claims[at] as Claim, claim)) reader.fail("claims out of order");
  });
  const disclosure = reader.optional(3, fields, () => readDisclosure(reader));
  return { seals, head, claims, disclosure };
}

function readSeal(reader: Reader): Seal {
  reader.array(3);
  const head = readHead(reader);
  const [next, encoded] = reader.encoded(() => readSignerSet(reader));
  return { head, next, encoded, proof: readPath(reader) };
}

/** The order of claims: transactions by index, then listings by prefix, none within another. */
function isBefore(a: Claim, b: Claim): boolean {
  if ("outcome" in a) return !("outcome" in b) || a.index < b.index;
  return !("outcome" in b) && compare(a.prefix, b.prefix) < 0 && !startsWith(b.prefix, a.prefix);
}

/** Follows the changes of the signer set from the trusted one; gives the one in force at the end. */
function checkSeals(seals: Seal[], trust: Trust): SignerSet {
  const { pin } = trust;
  const isPinned = (set: SignerSet): boolean =>
    pin !== null && set.version === pin.version && equal(signerSetHash(set), pin.signers);
  let signers = trust.signers;
  let pinned = pin === null || isPinned(signers);
  for (const { head, next, encoded, proof } of seals) {
    checkHead(head, signers, trust);
    const proven =
      next.version === signers.version + 1n &&
      isValue(proof, NEXT_SIGNER_SET, encoded, head.block.stateRoot);
    if (!proven) throw new Refused("signatures", `signer set ${next.version} is not proven`);
    signers = next;
    pinned ||= isPinned(signers);
  }
  if (!pinned) throw new Refused("outdated", `the bundle lacks the pinned signer set ${pin?.version}`);
  return signers;
}
