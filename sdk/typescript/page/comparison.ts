/** Compares the chosen documents with the proofs that were chosen with them, by their SHA-256. */
import { below } from "../src/describe/index.js";
import { sanitize } from "../src/describe/model.js";
import type { Description, Words } from "../src/index.js";
import type { Item } from "./files.js";
import { listingsOf } from "./newest.js";

/**
 * Returns the digests of the documents that a verified proof is about. Anyone can add claims about other documents to
 * a proof, so a stored question decides alone.
 */
function provenDigests({ checked }: Item): string[] {
  const proven = checked.result === "verified" && checked.proven;
  if (!proven) return [];
  const subject = proven.question?.subject;
  if (subject) return subject.kind === "document" ? [subject.digest] : [];
  return listingsOf(proven).flatMap((it) => it.documents?.digest ?? []);
}

const isProofOfDocument = (item: Item): boolean => provenDigests(item).length > 0;

/** Whether a file is none of Precinto's own, and could be read completely. */
const mayBeDocument = ({ checked, digest }: Item): boolean =>
  checked.result === "not-checked" && checked.kind === "unknown" && digest !== "";

/**
 * Returns the earlier choice with which to compare a single new file. A document is compared with the last proof. A
 * proof is compared with the last document only if that document had no proof yet.
 */
export function counterpart(earlier: Item[], chosen: Item[]): Item | undefined {
  const [item, ...others] = chosen;
  if (!item || others.length > 0 || earlier.length !== 1) return undefined;
  if (mayBeDocument(item)) return earlier.find(isProofOfDocument);
  return isProofOfDocument(item) ? earlier.find(mayBeDocument) : undefined;
}

/**
 * Attaches each document to its proofs, and returns the files that remain to be shown. If a proof comes with one
 * other file, that file is taken for its document even if it differs.
 */
export function compareDocuments(items: Item[]): Item[] {
  if (!items.some(isProofOfDocument)) return items;
  const candidates = items.filter(mayBeDocument);
  const proven = new Set(items.flatMap(provenDigests));
  const soleDocument = items.length === 2 && candidates[0];
  return items.flatMap((item): Item | Item[] => {
    if (mayBeDocument(item))
      return soleDocument || proven.has(item.digest) ? [] : { ...item, comparison: { result: "no-proof" } };
    const digests = provenDigests(item);
    const documents = candidates.filter((it) => digests.includes(it.digest));
    if (documents.length > 0) return { ...item, comparison: { result: "same", documents } };
    return soleDocument ? { ...item, comparison: { result: "different", document: soleDocument } } : item;
  });
}

/** Adds the result of the comparison to a file's description. Nothing is green if the document differs. */
export function withComparison(words: Words, { comparison }: Item, content: Description): Description {
  const values = ({ path, digest }: Item) => ({ file: sanitize(path), digest });
  if (!comparison) return content;
  if (comparison.result === "different") {
    const detail = words.t("comparison.different", values(comparison.document));
    const verdict = words.answer("comparison.another", "ended", detail);
    return { ...content, verdict, asks: {}, sections: below(verdict, content.sections) };
  }
  const notices =
    comparison.result === "same"
      ? comparison.documents.map((it) => words.t("comparison.same", values(it)))
      : [words.t("comparison.noProof")];
  return { ...content, notices: [...notices, ...content.notices] };
}
