/** The newest signed data in a set of files (docs/assurance/FORMATS.md). */
import { hexToBytes } from "@noble/hashes/utils";
import { compare, toHex } from "../src/bytes.js";
import { applyRemovals } from "../src/former.js";
import type { Proven, ProvenListing, StateRecord, Trust } from "../src/index.js";
import { listingOf } from "../src/listing.js";
import { stateKey } from "../src/state.js";

interface FileListing {
  /** The prefix, in hex. */
  key: string;
  records: StateRecord[];
  file: string;
  rank: number;
}

export const listingsOf = ({ claims }: Proven): ProvenListing[] =>
  claims.filter((it) => it.kind === "listing");

export const operatorKey = (trust: Trust, kind: "h" | "i", tag: string): Uint8Array =>
  stateKey(trust.contracts.get("aeo") ?? 0, kind, hexToBytes(tag));

export class NewestState {
  readonly #listingsByPrefix = new Map<string, FileListing>();
  readonly #keys: string[];
  readonly #removals = new Map<string, Uint8Array>();
  readonly #signers = new Map<string, Proven["signers"]["signers"][number]>();
  readonly #merged = new Map<string, { listing: ProvenListing; file: string } | null>();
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
        if (formerMember) this.#removals.set(formerMember.member, prefix);
      }
    });
    this.#keys = [...this.#listingsByPrefix.keys()].sort();
    this.#timeMs = bundles.at(-1)?.proven.timeMs ?? 0n;
  }

  /**
   * Returns a copy of `original` whose listings contain the newest records under `prefixes`. Also returns the source
   * file of each listing.
   */
  refreshed(
    original: Proven,
    prefixes: Uint8Array[],
  ): { proven: Proven; files: Map<ProvenListing, string> } {
    const aliases = prefixes.flatMap((it) => this.#listing(it)?.listing.aliases?.found ?? []);
    const targets = aliases.map((it) => operatorKey(this.trust, "h", it.operator));
    const listings = [...prefixes, ...targets, ...this.#removals.values()].flatMap(
      (it) => this.#listing(it) ?? [],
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
  #listing(prefix: Uint8Array): { listing: ProvenListing; file: string } | null {
    const key = toHex(prefix);
    if (this.#merged.has(key)) return this.#merged.get(key) ?? null;
    const listings = [...prefix].flatMap(
      (_, index) => this.#listingsByPrefix.get(key.slice(0, 2 * index + 2)) ?? [],
    );
    if (listings.length === 0) return null;
    for (let at = this.#firstIndexAfter(key); this.#keys[at]?.startsWith(key); at++) {
      listings.push(this.#listingsByPrefix.get(this.#keys[at] as string) as FileListing);
    }
    let records: StateRecord[] = [];
    for (const listed of listings.sort((a, b) => a.rank - b.rank)) {
      records = records.filter((it) => !toHex(it.key).startsWith(listed.key));
      records = records.concat(listed.records.filter((it) => toHex(it.key).startsWith(key)));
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
    this.#merged.set(key, merged);
    return merged;
  }

  /** Returns the index of the first key that is greater than `key`. */
  #firstIndexAfter(key: string): number {
    let low = 0;
    let high = this.#keys.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#keys[middle] as string) <= key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
