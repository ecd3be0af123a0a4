/** Reads records and documents from the verified listings of a proof (docs/FORMATS.md). */
import { type ProvenListing, type RecordType, type RecordVersion, Refused, toHex, type Trust } from "precinto";
import { parseKey, Reader, versionsOf } from "./library";

/** The contract that notarizes each type of record. */
export const CONTRACTS: Record<RecordType, string> = {
  aeo: "aeo-details",
  "control-result": "control-results",
  "reference-data": "reference-data",
  "reference-table": "table-details",
  document: "document-details",
  model: "models",
};

/** The contract of a state key, and the key's components as text or in hexadecimal. */
export function keyOf(key: Uint8Array, trust: Trust): { contract: string | undefined; parts: string[] } {
  const parsed = parseKey(key);
  const printable = (part: Uint8Array): boolean => part.every((byte) => byte >= 0x20 && byte < 0x7f);
  return {
    contract: [...trust.contracts].find(([, id]) => id === parsed?.contract)?.[0],
    parts: parsed?.components.map((it) => (printable(it) ? String.fromCharCode(...it) : toHex(it))) ?? [],
  };
}

/** The versions in a listing of histories (`h`) or of newest versions (`r`). Both include a record's newest version. */
export function versionsIn(listing: ProvenListing, trust: Trust): RecordVersion[] {
  const { contract = "", parts } = keyOf(listing.prefix, trust);
  if (!Object.values(CONTRACTS).includes(contract) || !["h", "r"].includes(parts[0] ?? "")) return [];
  return listing.versions ?? listing.records.flatMap((it) => versionsOf(it));
}

const STATUSES = ["valid", "revoked", "replaced", "surrendered"] as const;

export interface ProvenDocument {
  digest: string;
  issuer: string;
  /** Days since 1970-01-01. */
  validFrom: number;
  validUntil: number | null;
  status: (typeof STATUSES)[number];
}

/** The present state of the documents in a listing of documents (`d`) or of their histories (`h`). */
export function documentsIn(listing: ProvenListing, trust: Trust): ProvenDocument[] {
  const { contract, parts } = keyOf(listing.prefix, trust);
  if (contract !== "documents" || !["d", "h"].includes(parts[0] ?? "")) return [];
  try {
    return listing.records.map(({ value, entries }) => {
      const reader = new Reader(value ?? entries?.at(-1)?.payload ?? new Uint8Array(), "a document", "malformed");
      if (!value) {
        reader.array(2);
        reader.skip(); // action
      }
      reader.array(6, 32);
      const digest = toHex(reader.bytes(32));
      reader.skip(); // kind
      return {
        digest,
        issuer: reader.text(),
        validFrom: reader.number(),
        validUntil: reader.nullable(() => reader.number()),
        status: reader.oneOf(STATUSES),
      };
    });
  } catch (error) {
    // A later version of the contract may write documents that this page cannot describe.
    if (error instanceof Refused) return [];
    throw error;
  }
}
