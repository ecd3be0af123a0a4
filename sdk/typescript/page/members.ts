/**
 * Reads the names of the network and its members. A JSON trust file has no names, and a member's id does
 * not always start with its country code.
 */
import { CborReader } from "../src/cbor.js";
import type { Proven } from "../src/index.js";
import { unlessRefused } from "../src/refused.js";
import { GOVERNANCE, parseKey } from "../src/state.js";

export interface Member {
  id: string;
  name: string;
  country: string;
}

function readMember(reader: CborReader): Member {
  reader.array(4);
  const member = { id: reader.text(), name: reader.text(), country: reader.text() };
  reader.bytes(32); // root key
  return member;
}

/** Returns the network's name and its founders; null if the file is not a genesis. */
export function readNames(file: Uint8Array): { network: string; founders: Member[] } | null {
  const reader = new CborReader(file, "the genesis", "trust");
  return unlessRefused(() => {
    reader.array(8);
    reader.number(); // protocol version
    const network = reader.text();
    reader.u64(); // created_ms
    return { network, founders: reader.list(() => readMember(reader)) };
  });
}

/** The present and former members whose registry entries a proof lists. */
export function provenMembers({ claims }: Proven): Member[] {
  const records = claims.flatMap((claim) => (claim.kind === "listing" ? claim.records : []));
  return records.flatMap(({ key, value }) => {
    const parsed = parseKey(key);
    const kind = parsed?.contract === GOVERNANCE && new TextDecoder().decode(parsed.components[0]);
    if (!value || (kind !== "member" && kind !== "former-member")) return [];
    const reader = new CborReader(value, "a member", "malformed");
    if (kind === "former-member") reader.array(2);
    return unlessRefused(() => [readMember(reader)]) ?? [];
  });
}

/** Returns each member's name with its country, by id. */
export function memberNames(members: Member[], locale: string): Map<string, string> {
  const regions = new Intl.DisplayNames(locale, { type: "region" });
  return new Map(
    members.map(({ id, name, country }) => [
      id,
      `${name || id} (${/^[A-Z]{2}$/.test(country) ? regions.of(country) : id})`,
    ]),
  );
}
