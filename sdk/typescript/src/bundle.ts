/** Decodes and verifies proof bundles (`.precinto` files). */
import { compare, concat, equal, startsWith, tagged } from "./bytes.js";
import { decode, encode, CborReader } from "./cbor.js";
import { checkSigners, readSeal, type Replacement, type Seal } from "./chain.js";
import { type Disclosure, readDisclosure } from "./commitment.js";
import { checkDetails, checkTag, type Holder } from "./details.js";
import { applyRemovals, type Removal } from "./former.js";
import { type Cosigner, type Head, readHead } from "./head.js";
import { checkListing, type ListingClaim, type ProvenListing, readListingClaim } from "./listing.js";
import { type RecordVersion, versionsOf } from "./notarized.js";
import { type Answer, answerOf, type Question, readQuestion } from "./question.js";
import { Refused } from "./refused.js";
import { type SignerSet, signerSetHash } from "./signers.js";
import {
  checkTransaction,
  type ProvenTransaction,
  readTransactionClaim,
  type TransactionClaim,
} from "./transaction.js";
import type { Pin, Trust } from "./trust.js";

const MAX_FILE_BYTES = 4 * 1024 * 1024;
/** The format labels of the files that store an officer's query beside the bundle. */
const ANSWER_LABELS = ["precinto/answer/1", "precinto/answer/2"];
/**
 * Maps each file label to the domain separation tag of the file's hash. All versions have the same body format. Later
 * versions exist only to make older verifiers refuse entries that they do not understand.
 */
const DOMAIN_TAGS = new Map([
  ["precinto/proof/1", "precinto/proof"],
  ["precinto/proof/2", "precinto/proof/2"],
  ["precinto/proof/3", "precinto/proof/3"],
  ["precinto/answer/1", "precinto/answer"],
  ["precinto/answer/2", "precinto/answer/2"],
]);

/** The verified content of a bundle. It proves nothing about the time after `timeMs`. */
export interface Proven {
  /** The time and the height of the newest block that the bundle covers. */
  timeMs: bigint;
  height: bigint;
  /** Number of recoveries. Transactions acknowledged just before a recovery might be missing. */
  epoch: bigint;
  /** The signers of the log up to that block, at most one for each member. */
  signedBy: Cosigner[];
  /** The signer set in force at that block. */
  signers: SignerSet;
  /**
   * Set if the trust file shows that these signers were replaced after this proof. Anyone who obtains their retired
   * keys could forge a proof with an old date, so such a proof is less reliable.
   */
  signersReplaced: Replacement | null;
  /** The issuers and parties that have left the network, or whose membership the bundle does not prove. */
  removals: ReadonlyMap<string, Removal>;
  claims: (ProvenTransaction | ProvenListing)[];
  /** The disclosed fields of a private record, with the record's version; null if none are disclosed. */
  disclosed: Disclosed | null;
  /** The officer's query, which no member signed; null if the file stores none. */
  question: Question | null;
  /** The answer to `question`. */
  answer: Answer | null;
  /** The holders of the authorizations whose details the issuer has disclosed. */
  holders: Holder[];
  /** Root of the log. */
  root: Uint8Array;
  /**
   * The pin for the next verification. Set it as `Trust.pin` to refuse bundles older than this one. Its
   * `size` is the size of the log.
   */
  pin: Pin;
}

/** Disclosed fields of a private record, with the listed version whose commitment they match. */
export interface Disclosed {
  version: RecordVersion;
  disclosure: Disclosure;
}

type Claim = TransactionClaim | ListingClaim;

interface Bundle {
  seals: Seal[];
  head: Head;
  claims: Claim[];
  disclosure: Disclosure | null;
}

/**
 * Verifies a `.precinto` file. One unproven claim is enough to refuse the whole file.
 *
 * `options.lookupKey` is the channel's lookup key, which only members have. With it, the verifier can check
 * that the query's lookup tag belongs to an unpublished identifier.
 *
 * @throws {Refused} with the reason
 */
export function verify(file: Uint8Array, trust: Trust, options: { lookupKey?: Uint8Array } = {}): Proven {
  const { label, body } = unwrap(file);
  if (!ANSWER_LABELS.includes(label)) return checkBundle(decode(body, "the bundle", readBundle), [], trust);
  const [question, bundle, details] = decode(body, "the proof", (reader) => {
    reader.array(3);
    return [readQuestion(reader), readBundle(reader), reader.list(() => readDisclosure(reader))] as const;
  });
  const proven = checkBundle(bundle, details, trust);
  const { subject } = question;
  const { lookupKey } = options;
  if (question.knownMs > proven.timeMs) {
    throw new Refused("unproven", "the question's recorded time is later than the proof");
  }
  if (lookupKey && "tag" in subject) checkTag(lookupKey, subject.tag, subject.identifier);
  const answer = answerOf(proven, question, lookupKey !== undefined);
  const { authorization, tie } = answer;
  // Without the lookup key, only a published identifier can confirm the tag. Refuse the file if the authorization under
  // this tag publishes a different identifier than the query states.
  const hasUnconfirmedIdentifier =
    "tag" in subject && authorization?.operator === subject.tag && tie !== "published" && !lookupKey;
  if (
    hasUnconfirmedIdentifier &&
    authorization.standing(question.effectiveMs, question.knownMs)?.terms.identifier
  ) {
    throw new Refused("unproven", "the question names another identifier than the authorization publishes");
  }
  return { ...proven, question, answer };
}

export function checkBundle(bundle: Bundle, details: Disclosure[], trust: Trust): Proven {
  const { seals, head, claims, disclosure } = bundle;
  const { signers, root, signedBy, replaced } = checkSigners(head, seals, trust);
  const pin = { version: signers.version, signers: signerSetHash(signers), size: head.size, root };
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
    signers,
    signersReplaced: replaced,
    removals: applyRemovals(
      proven.filter((it) => it.kind === "listing"),
      signers,
    ),
    claims: proven,
    disclosed: disclosure && { version: versionOf(disclosure, proven), disclosure },
    question: null,
    answer: null,
    holders: checkDetails(details, proven, trust),
    root,
    pin,
  };
}

/**
 * Returns the short form of a proof, which omits the seals (the changes of the signer set). A verifier takes the seals
 * from its trust file instead, so that file must be current.
 *
 * @throws {Refused} if the file is not a proof
 */
export function shorten(file: Uint8Array): Uint8Array {
  const { label, tag, body: fullBody } = unwrap(file);
  const reader = new CborReader(fullBody, "the bundle", "malformed");
  const [, bytesBeforeSeals] = reader.encoded(() => {
    if (ANSWER_LABELS.includes(label)) {
      reader.array(3);
      readQuestion(reader);
    }
    reader.array(3, 4);
  });
  const [, seals] = reader.encoded(() => reader.list(() => readSeal(reader)));
  const body = concat([
    bytesBeforeSeals,
    encode([]),
    fullBody.subarray(bytesBeforeSeals.length + seals.length),
  ]);
  return encode([label, body, tagged(tag, body)]);
}

/** Returns the listed record version to which the disclosed fields belong. */
function versionOf({ commitment, schema }: Disclosure, claims: Proven["claims"]): RecordVersion {
  const listedVersions = claims.flatMap((claim) =>
    claim.kind === "listing"
      ? (claim.versions ?? claim.records.flatMap((record) => versionsOf(record)))
      : [],
  );
  const version = listedVersions.find((it) => equal(it.commitment, commitment) && equal(it.schema, schema));
  if (version !== undefined) return version;
  throw new Refused("unproven", "the disclosed fields do not belong to any record in the bundle");
}

/** Returns the body of a proof file, and refuses a damaged file. */
export function readFile(file: Uint8Array): Uint8Array {
  return unwrap(file).body;
}

function unwrap(file: Uint8Array): { label: string; tag: string; body: Uint8Array } {
  if (file.length > MAX_FILE_BYTES)
    throw new Refused("malformed", `the file is larger than ${MAX_FILE_BYTES} bytes`);
  return decode(
    file,
    "the file",
    (reader) => {
      // 0x83 is the CBOR header of an array with three items: the label, the body and the hash.
      const beginning = (label: string): Uint8Array => Uint8Array.of(0x83, ...encode(label));
      const [label, tag] =
        [...DOMAIN_TAGS].find((it) => startsWith(file, beginning(it[0]))) ??
        reader.fail("the label of a proof is expected");
      reader.literal(beginning(label), "a label");
      const body = reader.bytes();
      const hash = reader.bytes(32);
      return equal(hash, tagged(tag, body)) ? { label, tag, body } : reader.fail("hash mismatch");
    },
    "damaged",
  );
}

export function readBundle(reader: CborReader): Bundle {
  const fieldCount = reader.array(3, 4);
  const seals = reader.list(() => readSeal(reader));
  const head = readHead(reader);
  const claims = reader.list(() =>
    reader.variant<Claim>([1, () => readTransactionClaim(reader)], [1, () => readListingClaim(reader)]),
  );
  claims.slice(1).forEach((claim, index) => {
    if (!isBefore(claims[index] as Claim, claim)) reader.fail("claims out of order");
  });
  const disclosure = reader.optional(3, fieldCount, () => readDisclosure(reader));
  return { seals, head, claims, disclosure };
}

/**
 * Whether `a` comes before `b` in canonical order: transactions by index, then listings by prefix. No
 * listing's prefix may start with that of another.
 */
function isBefore(a: Claim, b: Claim): boolean {
  if ("outcome" in a) return !("outcome" in b) || a.index < b.index;
  return !("outcome" in b) && compare(a.prefix, b.prefix) < 0 && !startsWith(b.prefix, a.prefix);
}
