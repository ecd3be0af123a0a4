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
  readonly #listed = new Map<string, FileListing>();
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
        this.#listed.set(toHex(prefix), { key: toHex(prefix), records, file, rank });
        if (formerMember) this.#removals.set(formerMember.member, prefix);
      }
    });
    this.#keys = [...this.#listed.keys()].sort();
    this.#timeMs = bundles.at(-1)?.proven.timeMs ?? 0n;
  }

  /**
   * Returns a copy of `own` with the newest records under these prefixes, and the file from which each
   * listing comes.
   */
  refreshed(own: Proven, prefixes: Uint8Array[]): { proven: Proven; files: Map<ProvenListing, string> } {
    const aliases = prefixes.flatMap((it) => this.#listing(it)?.listing.aliases?.found ?? []);
    const targets = aliases.map((it) => operatorKey(this.trust, "h", it.operator));
    const all = [...prefixes, ...targets, ...this.#removals.values()].flatMap(
      (it) => this.#listing(it) ?? [],
    );
    const files = new Map(all.map((it) => [it.listing, it.file]));
    const claims = [...files.keys()].sort((a, b) => compare(a.prefix, b.prefix));
    const signers = { ...own.signers, signers: [...this.#signers.values()] };
    const removals = applyRemovals(claims, signers);
    return { proven: { ...own, timeMs: this.#timeMs, signers, claims, removals }, files };
  }

  /**
   * Merges the records under a prefix from all files, and names the newest file that contributes. Returns
   * null if no single file covers the whole prefix.
   */
  #listing(prefix: Uint8Array): { listing: ProvenListing; file: string } | null {
    const key = toHex(prefix);
    if (this.#merged.has(key)) return this.#merged.get(key) ?? null;
    const all = [...prefix].flatMap((_, at) => this.#listed.get(key.slice(0, 2 * at + 2)) ?? []);
    if (all.length === 0) return null;
    for (let at = this.#after(key); this.#keys[at]?.startsWith(key); at++) {
      all.push(this.#listed.get(this.#keys[at] as string) as FileListing);
    }
    let records: StateRecord[] = [];
    for (const listed of all.sort((a, b) => a.rank - b.rank)) {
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
      file: all.at(-1)?.file ?? "",
    };
    this.#merged.set(key, merged);
    return merged;
  }

  /** Returns the index of the first key that is greater than `key`. */
  #after(key: string): number {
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
