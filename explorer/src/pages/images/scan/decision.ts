/** The state of an adjudication: the initial shapes, and the objects that are still undecided. */
import type { DraftMark, EditorDraft } from "./draft";
import { type MatchedObject, objectsOf } from "./matched";
import type { Annotation, ScanData } from "./record";

/**
 * Identifies an object by its annotations. Adding or removing an annotation changes the key, which discards an earlier
 * decision on the object.
 */
export const keyOf = ({ annotations }: MatchedObject): string => annotations.toSorted().join(" ");

export const copyOf = ({ id, image, label, shape }: Annotation): DraftMark => ({ image, label, shape, source: id });

/**
 * Returns the initial state of an adjudication. An object with an accepted annotation starts as decided, with a copy of
 * that shape. An object without an accepted annotation starts as undecided, unless the scan was adjudicated before. In
 * that case the earlier adjudication rejected the object, so it starts as decided, without a shape.
 */
export function initialAdjudication(scan: ScanData): { marks: DraftMark[]; decided: string[] } {
  const objects = objectsOf(scan);
  return {
    marks: objects.flatMap((it) => it.accepted.map(copyOf)),
    decided: objects.filter((it) => it.accepted.length > 0 || scan.review?.state === "adjudicated").map(keyOf),
  };
}

/** Whether the adjudicator copied a draft shape from one of the object's annotations. */
export const isCopiedFrom = ({ annotations }: MatchedObject, { source }: DraftMark): boolean =>
  source !== undefined && annotations.includes(source);

/** Returns the final shape that the adjudicator chose for an object, if any. */
export const chosenShapeOf = (object: MatchedObject, { marks }: EditorDraft): DraftMark | undefined =>
  marks.all.find((it) => isCopiedFrom(object, it));

export const isUndecided = (object: MatchedObject, draft: EditorDraft): boolean =>
  !chosenShapeOf(object, draft) && !draft.decided.value.includes(keyOf(object));
