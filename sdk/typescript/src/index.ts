/**
 * An independent offline verifier of Precinto's proof bundles, written from docs/assurance/FORMATS.md.
 *
 * `readTrust` reads the trust anchor, and `verify` checks a bundle and returns the proven content. For bad
 * input, both throw only `Refused`. 64-bit numbers are `bigint`, and times are Unix time in milliseconds.
 */
export type {
  Action,
  Authorization,
  Authorizations,
  Standing,
  Status,
  Terms,
  Transition,
  Withholding,
} from "./aeo.js";
export type { Alias, Aliases, Arrangement, ListedArrangement } from "./arrangement.js";
export {
  type Benefit,
  type BenefitQuestion,
  type BenefitReason,
  benefits,
  type Eligibility,
} from "./benefit.js";
export { type Disclosed, type Proven, shorten, verify } from "./bundle.js";
export { toHex } from "./bytes.js";
export type { Scalar } from "./cbor.js";
export { newestSigners, type Replacement } from "./chain.js";
export {
  commitmentOf,
  type Disclosure,
  RECORD_TYPES,
  type RecordType,
  verifyDisclosure,
} from "./commitment.js";
export { type ContractState, contractStates } from "./contracts.js";
export { describe } from "./describe/index.js";
export type { Asked, Cell, Description, Fact, Section, Table, Tone } from "./describe/model.js";
export { fieldPath } from "./describe/records.js";
export { type MessageKey, type Messages, type Names, Words } from "./describe/words.js";
export type { Holder } from "./details.js";
export { readFields, RefusedDocument, type Unfit } from "./document.js";
export { type EventSubject, eventSubject } from "./events.js";
export { type MissingExit, missingExits } from "./exits.js";
export {
  AlteredRecord,
  type Difference,
  type Exported,
  listedVersions,
  verifyExported,
} from "./exported.js";
export { type Checked, checkFile, type FileKind } from "./file.js";
export type { FormerMember, IssuerStanding, Removal } from "./former.js";
export type { Cosigner } from "./head.js";
export {
  documentAt,
  type Documents,
  type DocumentStanding,
  documentStanding,
  type IssuedDocument,
} from "./issued.js";
export type { Movement, Movements } from "./movements.js";
export type { Role } from "./leaves.js";
export { isListProof, type ListOptions, MAX_LIST_BYTES, type ProvenList, verifyList } from "./list.js";
export { describeKey, type LogEntry, type ProvenListing, type StateRecord } from "./listing.js";
export type { Facts, RecordVersion } from "./notarized.js";
export { cborToJson, jsonToCbor } from "./notation.js";
export { fromQrText, toQrText, toQrTexts, unscanned } from "./qr.js";
export { type Answer, answerOf, type Question, type Subject } from "./question.js";
export { BrokenScan, NeedsSeals, type Reason, Refused } from "./refused.js";
export { type ListQuestion, type ProvenRow, ROW_OUTCOMES, rowOutcome, type RowReason } from "./rows.js";
export { FIRST_ROOT_SIGNER, type Signer, type SignerSet } from "./signers.js";
export { type TableHistory, type TableVersion, versionInForce } from "./tables.js";
export type { ProvenTransaction } from "./transaction.js";
export { type Pin, readTrust, type Trust, trustFingerprint } from "./trust.js";
