/** Links an identifier to an operator, through the lookup key or the details that the issuer disclosed. */
import { hmac } from "@noble/hashes/hmac.js";
import type { Proven } from "./bundle.js";
import { concat, equal, sha256, toHex, uint, utf8 } from "./bytes.js";
import type { Disclosure } from "./commitment.js";
import { describeKey } from "./listing.js";
import { versionsOf } from "./notarized.js";
import { Refused } from "./refused.js";
import { matchesIdentifier, normalizeEntry } from "./spelling.js";
import type { Trust } from "./trust.js";

export type Identifier = [scheme: string, identifier: string];

/** The holder of an authorization, according to the issuer's own record at the time of the proof. */
export interface Holder {
  issuer: string;
  number: string;
  /** The legal name; null if it is not disclosed. */
  name: string | null;
  identifiers: Identifier[];
}

/**
 * Returns the holders that the disclosures describe.
 *
 * @throws {Refused} if a disclosure does not match any current record in `claims`
 */
export function checkDetails(details: Disclosure[], claims: Proven["claims"], trust: Trust): Holder[] {
  if (details.length === 0) return [];
  const currentVersions = claims.flatMap((claim) => {
    if (claim.kind !== "listing") return [];
    const { contract, parts } = describeKey(claim.prefix, trust);
    const [record, ...otherRecords] = claim.records;
    // The key component "r" marks the state entry that stores a record's newest version.
    if (parts[0] !== "r" || !record?.value || otherRecords.length > 0) return [];
    const number = contract === "aeo-details" ? claim.versions?.[0]?.facts["number"] : undefined;
    return versionsOf(record).flatMap((version) => (version.withdrawn ? [] : { version, number }));
  });
  return details.flatMap(({ recordType, commitment, fields }) => {
    const matches = currentVersions.filter(
      (it) => recordType === "aeo" && equal(it.version.commitment, commitment),
    );
    if (matches.length === 0) {
      throw new Refused("unproven", "the issuer's details do not belong to a current record in the bundle");
    }
    const text = (pointer: string): string | null => {
      const value = fields.get(pointer);
      return typeof value === "string" ? value : null;
    };
    const identifiers = [...fields.keys()].flatMap((pointer): Identifier[] => {
      const itemPointer = /^(\/identifiers\/\d+)\/scheme$/.exec(pointer)?.[1];
      const scheme = text(pointer);
      const value = text(`${itemPointer}/value`);
      return itemPointer && scheme !== null && value !== null ? [[scheme, value]] : [];
    });
    return matches.flatMap(({ version, number }) =>
      typeof number === "string"
        ? { issuer: version.member, number, name: text("/names/0/name"), identifiers }
        : [],
    );
  });
}

export function holderOf(
  holders: Holder[],
  authorization: { member: string; number: string },
): Holder | null {
  return (
    holders.find((it) => it.issuer === authorization.member && it.number === authorization.number) ?? null
  );
}

/** Whether the text `entry` matches a disclosed identifier. Separators in the identifier are ignored. */
export function matchesDisclosed(entry: string, [scheme, value]: Identifier): boolean {
  return matchesIdentifier(entry, scheme, normalizeEntry(value).replace(/[ .-]/g, ""));
}

/**
 * Checks that `tag` is the identifier's lookup tag under `key`.
 *
 * @throws {Refused} if the tags differ
 */
export function checkTag(key: Uint8Array, tag: string, [scheme, identifier]: Identifier): void {
  const name = utf8(scheme);
  const text = concat([utf8("precinto/lookup-tag"), uint(name.length, 4), name, utf8(identifier)]);
  if (toHex(hmac(sha256, key, text)) !== tag) {
    throw new Refused("unproven", `the lookup tag ${tag} is not that of the stated identifier`);
  }
}
