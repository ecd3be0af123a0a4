/** The objects of a scan: the annotations that the node matched across annotators, and what holds for each. */
import type { Annotation, ScanData, ScanObject } from "./record";

export interface Numbered extends ScanObject {
  number: number;
  marks: Annotation[];
  /** The annotations that hold. A record may state several, with different labels. */
  holding: Annotation[];
}

/** Without the node's comparison, every annotation is an object of its own. */
export function objectsOf({ review, annotations }: ScanData): Numbered[] {
  const byId = new Map(annotations.map((it) => [it.id, it]));
  const find = (ids: string[]): Annotation[] => ids.flatMap((id) => byId.get(id) ?? []);
  const single = ({ id, image, review }: Annotation): ScanObject => ({
    ...{ image, annotations: [id], overlap: 1, unanimous: true, settled: true },
    consensus: review === "rejected" ? undefined : id,
  });
  return (review?.objects.length ? review.objects : annotations.map(single)).map((it, at) => ({
    ...it,
    number: at + 1,
    marks: find(it.annotations),
    holding: find(it.annotations.filter((id) => id === it.consensus || review?.consensus.includes(id))),
  }));
}

/** Returns the annotations that hold, or all annotations of an object that is not settled. */
export const standing = ({ marks, settled, holding }: Numbered): Annotation[] => (settled ? holding : marks);

/** Whether the object is settled against this annotation. Another annotator's matching shape is not overruled. */
export const isOverruled = ({ settled, holding }: Numbered, { review, label }: Annotation): boolean =>
  settled && (review === "rejected" || !holding.some((it) => it.label === label));
