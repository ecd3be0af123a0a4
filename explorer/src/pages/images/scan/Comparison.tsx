/** Shows the shapes of two annotators side by side. */
import { type ReactElement, useState } from "react";
import { useText } from "../../../text";
import { useClasses } from "./classes";
import { LightTable } from "./LightTable";
import { isOverruled, type MatchedObject, objectsOf } from "./matched";
import { type Kind, Shapes } from "./Outline";
import { type Annotation, type ScanData, useAuthor } from "./record";
import type { Viewer } from "./viewer";

function kindOf(object: MatchedObject, mark: Annotation): Kind {
  if (isOverruled(object, mark)) return "rejected";
  return object.settled || object.unanimous ? "plain" : "disputed";
}

export function Comparison({ scan, viewer }: { scan: ScanData; viewer: Viewer }): ReactElement {
  const t = useText("scan");
  const author = useAuthor(scan);
  const classes = useClasses(scan);
  // Older records count an annotator who found no objects, but do not store that person's pseudonym. An empty string
  // represents that annotator.
  const authors = (scan.review?.annotators ?? 0) > scan.authors.length ? [...scan.authors, ""] : scan.authors;
  const [authorIndexes, setAuthorIndexes] = useState([0, 1]);
  function name(pseudonym = ""): string {
    if (!pseudonym) return t("sawNothing");
    const who = author(pseudonym);
    return scan.annotations.some((it) => it.author === pseudonym) ? who : t("whoSawNothing", { who, count: 1 });
  }
  const objects = objectsOf(scan).filter((it) => it.image === viewer.index);
  const panes = authorIndexes.map((authorIndex, side) => ({
    title:
      authors.length > 2 ? (
        <select
          aria-label={t(side === 0 ? "firstAnnotator" : "secondAnnotator")}
          value={authorIndex}
          onChange={(event) => setAuthorIndexes(authorIndexes.with(side, Number(event.target.value)))}
        >
          {authors.map((pseudonym, value) => (
            <option key={pseudonym} value={value}>
              {name(pseudonym)}
            </option>
          ))}
        </select>
      ) : (
        name(authors[authorIndex])
      ),
    shapes: (
      <Shapes
        viewer={viewer}
        items={objects.flatMap((object) =>
          object.marks
            .filter((it) => it.author === authors[authorIndex])
            // Label only the objects on which the annotators disagree, so that these stand out.
            .map((annotation) => ({
              shape: annotation.shape,
              label: object.unanimous ? "" : classes.name(annotation.label),
              colour: classes.colour(annotation.label),
              kind: kindOf(object, annotation),
              number: object.number,
            })),
        )}
      />
    ),
  }));
  return (
    <>
      <LightTable viewer={viewer} panes={panes} />
      <small>{t("legend")}</small>
    </>
  );
}
