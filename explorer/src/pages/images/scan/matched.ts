/** The objects in a scan. An object is a group of annotations that the node has matched across annotators. */
import type { Annotation, ScanData, ScanObject } from "./record";

export interface MatchedObject extends ScanObject {
  /** The object's position in the scan's list of objects, from 1. */
  number: number;
  /** All annotations of the object. The inherited field `annotations` has only their ids. */
  marks: Annotation[];
  /** The accepted annotations. A record may accept several, with different labels. */
  accepted: Annotation[];
}

/** Returns the scan's objects. If the node has not matched the annotations, each annotation is a separate object. */
export function objectsOf({ review, annotations }: ScanData): MatchedObject[] {
  const byId = new Map(annotations.map((it) => [it.id, it]));
  const annotationsWithIds = (ids: string[]): Annotation[] => ids.flatMap((id) => byId.get(id) ?? []);
  const asSeparateObject = ({ id, image, review }: Annotation): ScanObject => ({
    ...{ image, annotations: [id], overlap: 1, unanimous: true, settled: true },
    consensus: review === "rejected" ? undefined : id,
  });
  return (review?.objects.length ? review.objects : annotations.map(asSeparateObject)).map((object, index) => ({
    ...object,
    number: index + 1,
    marks: annotationsWithIds(object.annotations),
    accepted: annotationsWithIds(
      object.annotations.filter((id) => id === object.consensus || review?.consensus.includes(id)),
    ),
  }));
}

/** Returns the accepted annotations of an object, or all of its annotations while the object is undecided. */
export const effectiveMarks = ({ marks, settled, accepted }: MatchedObject): Annotation[] =>
  settled ? accepted : marks;

/**
 * Whether the decision on a settled object goes against this annotation. That is the case if the annotation was
 * explicitly rejected, or if no accepted annotation has the same label.
 */
export const isOverruled = ({ settled, accepted }: MatchedObject, { review, label }: Annotation): boolean =>
  settled && (review === "rejected" || !accepted.some((it) => it.label === label));
