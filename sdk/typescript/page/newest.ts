/** Merges the listings of several verified files, to find the newest signed data (docs/assurance/FORMATS.md). */
import { hexToBytes } from "@noble/hashes/utils.js";
import { compare, toHex } from "../src/bytes.js";
import { applyRemovals } from "../src/former.js";
import type { Proven, ProvenListing, StateRecord, Trust } from "../src/index.js";
import { listingOf } from "../src/listing.js";
import { stateKey } from "../src/state.js";

/** One file's proven entries of the ledger's state (its `records`) under a key prefix. */
interface FileListing {
  /** The prefix, in hex. */
  key: string;
  records: StateRecord[];
  file: string;
  /** The bundle's position in ledger order. A higher rank is newer. */
  rank: number;
}

export const listingsOf = ({ claims }: Proven): ProvenListing[] =>
  claims.filter((it) => it.kind === "listing");

/** Returns the state key prefix of a lookup tag's authorization histories ("h") or aliases ("i"). */
export const operatorKey = (trust: Trust, kind: "h" | "i", tag: string): Uint8Array =>
  stateKey(trust.contracts.get("aeo") ?? 0, kind, hexToBytes(tag));

export class NewestState {
  readonly #listingsByPrefix = new Map<string, FileListing>();
  readonly #sortedPrefixes: string[];
  /** For each member, the prefix of the listing that shows whether the member was removed. */
  readonly #memberStatusPrefixes = new Map<string, Uint8Array>();
  readonly #signers = new Map<string, Proven["signers"]["signers"][number]>();
  readonly #mergeCache = new Map<string, { listing: ProvenListing; file: string } | null>();
  readonly #timeMs: bigint;

  constructor(
    bundles: { proven: Proven; file: string }[],
    readonly trust: Trust,
  ) {
    bundles.sort(({ proven: a }, { proven: b }) => Number(a.epoch - b.epoch || a.height - b.height));
    bundles.forEach(({ proven, file }, rank) => {
      for (const it of proven.signers.signers) this.#signers.set(it.member, it);
      for (const { prefix, records, formerMember } of listingsOf(proven)) {
        this.#listingsByPrefix.set(toHex(prefix), { key: toHex(prefix), records, file, rank });
        if (formerMember) this.#memberStatusPrefixes.set(formerMember.member, prefix);
      }
    });
    this.#sortedPrefixes = [...this.#listingsByPrefix.keys()].sort();
    this.#timeMs = bundles.at(-1)?.proven.timeMs ?? 0n;
  }

  /**
   * Returns a copy of `original` whose listings contain the newest records under `prefixes`. Also returns the source
   * file of each listing.
   */
  withNewestRecords(
    original: Proven,
    prefixes: Uint8Array[],
  ): { proven: Proven; files: Map<ProvenListing, string> } {
    const aliases = prefixes.flatMap((it) => this.#mergedListing(it)?.listing.aliases?.found ?? []);
    const aliasTargets = aliases.map((it) => operatorKey(this.trust, "h", it.operator));
    const listings = [...prefixes, ...aliasTargets, ...this.#memberStatusPrefixes.values()].flatMap(
      (it) => this.#mergedListing(it) ?? [],
    );
    const files = new Map(listings.map((it) => [it.listing, it.file]));
    const claims = [...files.keys()].sort((a, b) => compare(a.prefix, b.prefix));
    const signers = { ...original.signers, signers: [...this.#signers.values()] };
    const removals = applyRemovals(claims, signers);
    return { proven: { ...original, timeMs: this.#timeMs, signers, claims, removals }, files };
  }

  /**
   * Merges the records under a prefix from all files, and returns them with the name of the newest contributing file.
   * Returns null if no single file covers the whole prefix.
   */
  #mergedListing(prefix: Uint8Array): { listing: ProvenListing; file: string } | null {
    const key = toHex(prefix);
    if (this.#mergeCache.has(key)) return this.#mergeCache.get(key) ?? null;
    // Collect the listings that cover the whole prefix. The loop below adds those that cover a part of it.
    const listings = [...prefix].flatMap(
      (_, index) => this.#listingsByPrefix.get(key.slice(0, 2 * index + 2)) ?? [],
    );
    if (listings.length === 0) return null;
    for (
      let position = this.#firstIndexAfter(key);
      this.#sortedPrefixes[position]?.startsWith(key);
      position++
    ) {
      listings.push(this.#listingsByPrefix.get(this.#sortedPrefixes[position] as string) as FileListing);
    }
    let records: StateRecord[] = [];
    // Apply the oldest listing first. Each listing replaces all earlier records under its own prefix.
    for (const fileListing of listings.sort((a, b) => a.rank - b.rank)) {
      records = records.filter((it) => !toHex(it.key).startsWith(fileListing.key));
      records = records.concat(fileListing.records.filter((it) => toHex(it.key).startsWith(key)));
    }
    // Copy the entries: `applyRemovals` modifies them, and the page still shows the originals.
    const copies = records.map((it) => ({
      ...it,
      entries: it.entries?.map((entry) => ({ ...entry })) ?? null,
    }));
    const sorted = copies.sort((a, b) => compare(a.key, b.key));
    const merged = {
      listing: listingOf(prefix, sorted, this.trust.contracts),
      file: listings.at(-1)?.file ?? "",
    };
    this.#mergeCache.set(key, merged);
    return merged;
  }

  /** Returns the index of the first entry of `#sortedPrefixes` that is greater than `key`. */
  #firstIndexAfter(key: string): number {
    let low = 0;
    let high = this.#sortedPrefixes.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#sortedPrefixes[middle] as string) <= key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
