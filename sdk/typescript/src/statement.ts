/** Statements: the content of a transaction that its author signs. */
import { concat, tagged, toHex, utf8 } from "./bytes.js";
import { decode, encode, type CborReader } from "./cbor.js";
import { type Role, ROLES } from "./leaves.js";

const MAX_STATEMENT_BYTES = 61_440;
const TAGGED_ARRAY_OF_4 = Uint8Array.of(0xd2, 0x84);
const EMPTY_MAP = Uint8Array.of(0xa0);
/**
 * The bytes of the protected header that precede the key id. The whole header is `{ 1: -8, 3: content type,
 * 4: key id, 15: { 1: issuer, 2: subject } }`.
 */
const PROTECTED_HEADER_START = concat([
  Uint8Array.of(0xa4, 0x01, 0x27, 0x03),
  encode("application/precinto-call+cbor"),
  Uint8Array.of(0x04),
]);
/** The header's bytes that precede the issuer: `15: { 1:`. */
const CLAIMS = Uint8Array.of(0x0f, 0xa2, 0x01);
/** The map key that precedes the subject. */
const SUBJECT = Uint8Array.of(0x02);

export interface Statement {
  /** The transaction's id. */
  id: Uint8Array;
  contract: string;
  contractVersion: number;
  method: string;
  /** The encoded arguments, whose format the method defines. */
  args: Uint8Array;
  expiresMs: bigint;
  /** The officer for whom a node signed; null if the author signed for itself. */
  onBehalf: { pseudonym: string; role: Role } | null;
  /** The bytes that `signature` covers. */
  signed: Uint8Array;
  signature: Uint8Array;
}

/** Reads a statement of canonical form; its signature is not checked. */
export function readStatement(bytes: Uint8Array): Statement {
  return decode(bytes, "the statement", (reader) => {
    if (bytes.length > MAX_STATEMENT_BYTES) reader.fail("the statement is too large");
    reader.literal(TAGGED_ARRAY_OF_4, "a signed message");
    const header = reader.bytes();
    reader.literal(EMPTY_MAP, "an empty unprotected header");
    const payload = reader.bytes();
    const signature = reader.bytes(64);
    const signed = encode(["Signature1", header, new Uint8Array(), payload]);
    const call = decode(payload, "the statement's payload", readCall);
    decode(header, "the statement's header", (it) => readHeader(it, call.contract));
    return { id: tagged("precinto/transaction", signed), ...call, signed, signature };
  });
}

/**
 * Checks the protected header. Its claims must repeat the author's key id and the contract's name as text
 * (RFC 9943).
 */
function readHeader(reader: CborReader, contract: string): void {
  reader.literal(PROTECTED_HEADER_START, "algorithm, content type and key id");
  const author = toHex(reader.bytes(32));
  reader.literal(CLAIMS, "claims");
  if (reader.text() !== author) reader.fail("the key id is expected as issuer");
  reader.literal(SUBJECT, "a subject");
  if (reader.text() !== contract) reader.fail("the contract is expected as subject");
}

function readCall(reader: CborReader): Omit<Statement, "id" | "signed" | "signature"> {
  const fieldCount = reader.array(7, 8);
  reader.bytes(32); // channel
  const contract = readName(reader);
  const contractVersion = reader.number();
  const method = readName(reader);
  const args = reader.bytes();
  reader.bytes(16); // nonce
  const expiresMs = reader.u64();
  return {
    contract,
    contractVersion,
    method,
    args,
    expiresMs,
    onBehalf: fieldCount === 8 ? readOfficer(reader) : null,
  };
}

function readOfficer(reader: CborReader): { pseudonym: string; role: Role } {
  reader.array(2);
  return { pseudonym: toHex(reader.bytes(16)), role: reader.oneOf(ROLES) };
}

function readName(reader: CborReader): string {
  const name = reader.text();
  const length = utf8(name).length;
  return length >= 1 && length <= 64 ? name : reader.fail("a name of 1 to 64 bytes is expected");
}

export function keyId(key: Uint8Array): Uint8Array {
  return tagged("precinto/key-id", key);
}
