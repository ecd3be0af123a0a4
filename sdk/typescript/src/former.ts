/** Determines whether the members that a bundle mentions have been removed from the network. */
import { equal } from "./bytes.js";
import { decode } from "./cbor.js";
import type { ProvenListing, StateRecord } from "./listing.js";
import type { SignerSet } from "./signers.js";
import { GOVERNANCE, parseKey } from "./state.js";

/**
 * The time at which a member was removed from the network. The value is "unproven" if the member is not in the signer
 * set and the bundle does not show whether it was removed.
 */
export type Removal = bigint | "unproven";

/** The proven answer to whether one member was removed. `removedMs` is null if the member was not removed. */
export interface FormerMember {
  member: string;
  removedMs: bigint | null;
}

export type IssuerStanding = "issuer-left" | "issuer-unproven";

/** Whether a removal is proven, and took place no later than each of `times`. */
export function hasLeft(removal: Removal | undefined, ...times: bigint[]): removal is bigint {
  return typeof removal === "bigint" && times.every((it) => removal <= it);
}

/** Reads the listing that shows whether one member was removed; null if the listing is of something else. */
export function formerMember(prefix: Uint8Array, records: StateRecord[]): FormerMember | null {
  const key = parseKey(prefix);
  if (key?.contract !== GOVERNANCE) return null;
  const [kind, member, ...extraComponents] = key.components.map((it) =>
    new TextDecoder("utf-8", { ignoreBOM: true }).decode(it),
  );
  if (kind !== "former-member" || member === undefined || extraComponents.length > 0) return null;
  const record = records.find((it) => equal(it.key, prefix));
  if (record === undefined) return { member, removedMs: null };
  return decode(record.value ?? new Uint8Array(), "a former member", (reader) => {
    reader.array(2);
    reader.skip(); // the member as it was registered
    return { member, removedMs: reader.u64() };
  });
}

/**
 * Sets `issuerLeft` of the listings' authorizations and documents. Returns the removal time of each removed member, and
 * "unproven" for each issuer or party whose status the bundle does not show.
 */
export function applyRemovals(listings: ProvenListing[], { signers }: SignerSet): Map<string, Removal> {
  const removals = new Map<string, Removal>();
  const membersWithProvenStatus = new Set(signers.map((it) => it.member));
  for (const { member, removedMs } of listings.flatMap((it) => it.formerMember ?? [])) {
    membersWithProvenStatus.add(member);
    if (removedMs !== null) removals.set(member, removedMs);
  }
  function applyRemoval(member: string, ...issued: ({ issuerLeft?: Removal } | undefined)[]): void {
    if (!membersWithProvenStatus.has(member)) removals.set(member, "unproven");
    const removal = removals.get(member);
    for (const it of issued) if (it && removal !== undefined) it.issuerLeft = removal;
  }
  for (const { authorizations, documents, arrangement, records } of listings) {
    authorizations?.found.forEach((it) => applyRemoval(it.member, it));
    documents?.found.forEach((it, index) => applyRemoval(it.issuer, it, records[index]?.entries?.[0]));
    arrangement?.found?.parties.forEach((it) => applyRemoval(it));
  }
  return removals;
}
