import { readFileSync } from "node:fs";
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { readTrust, type Trust } from "../src/index.js";

/** The directory of the vectors, relative to the compiled tests in `dist/tests`. */
const VECTORS = new URL("../../../../schemas/vectors/", import.meta.url);

/** An untyped JSON document. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- A missing field fails its test.
export type Json = any;

export function vectors(name: string): Json {
  return JSON.parse(readFileSync(new URL(`${name}.json`, VECTORS), "utf8"));
}

export const hex = hexToBytes;

export interface Bundle {
  name: string;
  bytes: Uint8Array;
  trust: Trust;
  /** The file from which `trust` was read. */
  trustFile: Uint8Array;
  proves: Json;
}

export function toBundle({ name, why, bundle, trust, proves }: Json): Bundle {
  const trustFile = utf8ToBytes(JSON.stringify(trust));
  const bytes = Uint8Array.from(Buffer.from(bundle, "base64"));
  return { name: name ?? why, bytes, trust: readTrust(trustFile), trustFile, proves };
}

const proof = vectors("proof");
export const accepted: Bundle[] = proof.accepted.map(toBundle);
export const refused: Bundle[] = proof.refused.map(toBundle);

const benefit = vectors("benefit");
export const benefitProofs: Bundle[] = benefit.proofs.map((it: Json) =>
  toBundle({ ...it, trust: benefit.trust, proves: it }),
);

export const withholding = vectors("withholding");
export const withholdingProofs: Bundle[] = withholding.proofs.map((it: Json) =>
  toBundle({ ...it, name: `${it.name} with withholdings`, trust: withholding.trust, proves: it }),
);

export const governance = vectors("governance");

/** A bundle of governance.json, with the channel's trust file and the case's pin. */
export function governed(vector: Json): Bundle {
  return toBundle({ ...vector, trust: { ...governance.trust, pin: vector.pin } });
}

export const chain = vectors("chain");
const chained: Bundle[] = [
  ...chain.bundles.map((it: Json) => toBundle({ ...it, trust: chain.trusts[it.trust].file })),
  ...chain.former.proofs.map((it: Json) => toBundle({ ...it, trust: chain.former.trust })),
];

/** Returns the bundle of the vector with this name. */
export function bundle(name: string): Bundle {
  const found = [...accepted, ...benefitProofs, ...chained].find((it) => it.name === name);
  if (found === undefined) throw new Error(`no vector is named ${name}`);
  return found;
}
