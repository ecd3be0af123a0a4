/** The verifier's trust anchor, which comes from a trust file or from the network's genesis. */
import { compare, tagged, toHex, utf8 } from "./bytes.js";
import { arrayOf, decode, encode, type CborReader } from "./cbor.js";
import { Fields } from "./fields.js";
import { Refused } from "./refused.js";
import { FIRST_ROOT_SIGNER, type Signer, type SignerSet, signerSetHash } from "./signers.js";

/**
 * The first byte of a genesis: the CBOR header of an array with 8 elements. No UTF-8 text starts with it.
 */
const GENESIS_FIRST_BYTE = 0x88;
/** The highest protocol version that this verifier accepts in a genesis. */
const NEWEST_PROTOCOL = 3;

export interface Trust {
  /** The genesis hash, which identifies the network. */
  channel: Uint8Array;
  /** The initial signer set, from the genesis. */
  signers: SignerSet;
  /**
   * The number of members that must have signed, at least 1. Null requires more than half of the members.
   */
  members: number | null;
  /**
   * Contract ids by name. A genesis lists only the initial contracts. A node's trust file also lists those installed
   * later.
   */
  contracts: ReadonlyMap<string, number>;
  pin: Pin | null;
  /**
   * The encoded changes of the signer set, each with the block in which it took effect. A short proof omits these
   * seals, so it can be verified only if the trust file has them.
   */
  seals?: readonly { seal: Uint8Array; height: bigint; timeMs: bigint }[];
  /**
   * Earlier states of the pinned log. Proofs of these states are accepted although they are older than the
   * pin.
   */
  linked?: readonly { size: bigint; root: Uint8Array }[];
}

/**
 * The state that an earlier bundle proved. With a pin, the verifier refuses a bundle that is older, has a
 * different log of the same size, or leads to different signers. `Proven` contains the pin for the next
 * verification.
 */
export interface Pin {
  version: bigint;
  /** Hash of the signer set. */
  signers: Uint8Array;
  /** The number of leaves in the log. */
  size: bigint;
  /** The root of the log; null if an older trust file does not store it. */
  root: Uint8Array | null;
}

/** Reads a trust file or a network's genesis (`genesis.cbor`). The format is detected from the content. */
export function readTrust(file: Uint8Array): Trust {
  return file[0] === GENESIS_FIRST_BYTE
    ? decode(file, "the genesis", (reader) => fromGenesis(reader, file), "trust")
    : fromJson(new TextDecoder().decode(file));
}

/**
 * Returns a trust file's fingerprint, in hex. Users compare it with the fingerprint of another member's
 * current trust file.
 */
export function trustFingerprint({ channel, signers, members, seals = [], contracts }: Trust): string {
  const content = arrayOf([
    ...[channel, signerSetHash(signers), members].map(encode),
    arrayOf(seals.map((it) => arrayOf([it.seal, encode(it.height), encode(it.timeMs)]))),
    encode([...contracts].sort(([a], [b]) => compare(utf8(a), utf8(b)))),
  ]);
  return toHex(tagged("precinto/trust", content));
}

function fromJson(text: string): Trust {
  const file = new Fields(parse(text), "", [
    "channel",
    "attest_members",
    "signers",
    "members",
    "contracts",
    "pin",
    "seals",
    "linked",
  ]);
  const signers = file
    .objects("signers", ["node", "member", "key"])
    .map((it) => ({ node: it.number("node"), member: it.text("member"), key: it.hash("key") }));
  const contracts = file.has("contracts") ? file.fields("contracts") : null;
  const pin = file.has("pin") ? file.fields("pin", ["version", "signers", "size", "root"]) : null;
  return {
    channel: file.hash("channel"),
    signers: {
      version: 1n,
      attestMembers: file.has("attest_members") ? file.number("attest_members") : null,
      signers,
    },
    members: file.has("members") ? Number(file.number("members")) : null,
    contracts: new Map(contracts?.names().map((name) => [name, Number(contracts.number(name))])),
    pin: pin && {
      version: pin.number("version"),
      signers: pin.hash("signers"),
      size: pin.number("size"),
      root: pin.has("root") ? pin.hash("root") : null,
    },
    ...(file.has("seals") && {
      seals: file.objects("seals", ["seal", "height", "time_ms"]).map((entry) => ({
        seal: entry.base64("seal"),
        height: entry.number("height"),
        timeMs: entry.number("time_ms"),
      })),
    }),
    ...(file.has("linked") && {
      linked: file
        .objects("linked", ["size", "root"])
        .map((it) => ({ size: it.number("size"), root: it.hash("root") })),
    }),
  };
}

function parse(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    throw new Refused("trust", "the file is neither a trust file nor a genesis");
  }
}

/**
 * Reads the trust anchor from a genesis. Validates only the fields that a verifier needs, because the network's nodes
 * have already validated the whole genesis.
 */
function fromGenesis(reader: CborReader, genesis: Uint8Array): Trust {
  reader.array(8);
  const version = reader.number();
  if (version < 1 || version > NEWEST_PROTOCOL) {
    throw new Refused("trust", `the genesis has protocol version ${version}, which needs a newer verifier`);
  }
  reader.text(); // name
  reader.u64(); // created_ms
  const members = reader.list(() => readMember(reader));
  const nodes = reader.list(() => readNode(reader));
  const membersWithNodes = new Set(nodes.map(({ member }) => member));
  const rootSigners = members
    .filter(({ member }) => membersWithNodes.has(member))
    .map((root, index) => ({ node: FIRST_ROOT_SIGNER + BigInt(index), ...root }));
  const signers = version === 1 ? nodes : [...nodes, ...rootSigners];
  reader.list(() => skipIdentity(reader));
  const contracts = new Map(reader.list(() => readContract(reader)));
  const parameters = new Map(reader.list(() => readParameter(reader)));
  const attestMembers = parameters.get("attest-members") ?? null;
  return {
    channel: tagged("precinto/genesis", genesis),
    signers: { version: 1n, attestMembers, signers },
    members: null,
    contracts,
    pin: null,
  };
}

/** A member with its root key. */
function readMember(reader: CborReader): Omit<Signer, "node"> {
  reader.array(4);
  const member = reader.text();
  reader.text(); // name
  reader.text(); // country
  return { member, key: reader.bytes(32) };
}

function readNode(reader: CborReader): Signer {
  reader.array(8);
  const node = reader.u64();
  const member = reader.text();
  reader.number(); // role
  reader.bytes(32); // identity key
  reader.bytes(32); // network key
  const key = reader.bytes(32);
  reader.list(() => reader.text()); // addresses
  reader.bytes(16); // storage id
  return { node, member, key };
}

function skipIdentity(reader: CborReader): void {
  reader.array(6);
  reader.bytes(32); // public key
  reader.text(); // member
  reader.list(() => reader.number()); // roles
  reader.u64(); // valid from
  reader.u64(); // valid until
  reader.variant<unknown>([0, () => null]); // active
}

function readContract(reader: CborReader): [name: string, id: number] {
  reader.array(5);
  const id = reader.number();
  const name = reader.text();
  reader.number(); // version
  reader.bytes(32); // code hash
  reader.list(() => {
    reader.array(2);
    return [reader.text(), reader.text()]; // method, policy
  });
  return [name, id];
}

function readParameter(reader: CborReader): [name: string, value: bigint] {
  reader.array(2);
  return [reader.text(), reader.u64()];
}
