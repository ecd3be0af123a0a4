/** The state of an adjudication: the initial shapes, and the objects that are still undecided. */
import type { Drafted, Work } from "./draft";
import { type Numbered, objectsOf } from "./matched";
import type { Annotation, ScanData } from "./record";

/**
 * Identifies an object by its annotations. Adding or removing an annotation changes the key, which discards an earlier
 * decision on the object.
 */
export const keyOf = ({ annotations }: Numbered): string => annotations.toSorted().join(" ");

export const copyOf = ({ id, image, label, shape }: Annotation): Drafted => ({ image, label, shape, source: id });

/**
 * Returns the initial state of an adjudication, with the shapes that are already accepted. All other objects are
 * undecided, unless an earlier adjudication rejected them.
 */
export function proposalFor(scan: ScanData): { marks: Drafted[]; decided: string[] } {
  const objects = objectsOf(scan);
  return {
    marks: objects.flatMap((it) => it.holding.map(copyOf)),
    decided: objects.filter((it) => it.holding.length > 0 || scan.review?.state === "adjudicated").map(keyOf),
  };
}

export const isFrom = ({ annotations }: Numbered, { source }: Drafted): boolean =>
  source !== undefined && annotations.includes(source);

/** Returns the final shape that the adjudicator chose for an object, if any. */
export const keptOf = (object: Numbered, { marks }: Work): Drafted | undefined =>
  marks.all.find((it) => isFrom(object, it));

export const isOpen = (object: Numbered, work: Work): boolean =>
  !keptOf(object, work) && !work.decided.value.includes(keyOf(object));
