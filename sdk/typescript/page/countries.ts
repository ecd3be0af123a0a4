/** The members' countries. A member id need not begin with its country, and a JSON trust file has none. */
import { Reader } from "../src/cbor.js";
import type { Proven } from "../src/index.js";
import { unlessRefused } from "../src/refused.js";

function readMember(reader: Reader): [id: string, country: string] {
  reader.array(4);
  const id = reader.text();
  reader.text(); // name
  const country = reader.text();
  reader.bytes(32); // root key
  return [id, country];
}

/** The founders, if the trust file is a genesis. */
export function founders(trustFile: Uint8Array): [id: string, country: string][] {
  const reader = new Reader(trustFile, "the genesis", "trust");
  const read = unlessRefused(() => {
    reader.array(8);
    reader.number(); // protocol version
    reader.text(); // name
    reader.u64(); // created_ms
    return reader.list(() => readMember(reader));
  });
  return read ?? [];
}

/** The former members whose registry entries a proof lists. */
export function formerMembers({ claims }: Proven): [id: string, country: string][] {
  return claims.flatMap((claim) => {
    const value = claim.kind === "listing" && claim.formerMember && claim.records[0]?.value;
    if (!value) return [];
    const reader = new Reader(value, "a former member", "malformed");
    reader.array(2);
    return unlessRefused(() => [readMember(reader)]) ?? [];
  });
}
