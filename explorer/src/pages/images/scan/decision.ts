/** An adjudicator's decision: the shapes with which it starts, and the objects that are still open. */
import type { Drafted, Work } from "./draft";
import { type Numbered, objectsOf } from "./matched";
import type { Annotation, ScanData } from "./record";

/** The key changes when an annotator joins or leaves the object, so that an earlier decision on it lapses. */
export const keyOf = ({ annotations }: Numbered): string => annotations.toSorted().join(" ");

export const copyOf = ({ id, image, label, shape }: Annotation): Drafted => ({ image, label, shape, source: id });

/** The proposal has the shapes that hold. Every other object is open, unless an adjudicator has rejected it. */
export function proposalFor(scan: ScanData): { marks: Drafted[]; decided: string[] } {
  const objects = objectsOf(scan);
  return {
    marks: objects.flatMap((it) => it.holding.map(copyOf)),
    decided: objects.filter((it) => it.holding.length > 0 || scan.review?.state === "adjudicated").map(keyOf),
  };
}

export const isFrom = ({ annotations }: Numbered, { source }: Drafted): boolean =>
  source !== undefined && annotations.includes(source);

/** Returns the final shape that the adjudicator took from an object. */
export const keptOf = (object: Numbered, { marks }: Work): Drafted | undefined =>
  marks.all.find((it) => isFrom(object, it));

export const isOpen = (object: Numbered, work: Work): boolean =>
  !keptOf(object, work) && !work.decided.value.includes(keyOf(object));
