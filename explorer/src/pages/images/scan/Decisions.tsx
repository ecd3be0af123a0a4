/**
 * The adjudicator's panel beside the image viewer. It asks for a decision on every object about which the annotators
 * disagree.
 */
import type { ReactElement } from "react";
import { useText } from "../../../text";
import { Check, Input } from "../../../ui/fields";
import { Section } from "../../../ui/layout";
import { type Classes, useClasses } from "./classes";
import { copyOf, isCopiedFrom, isUndecided, chosenShapeOf, keyOf } from "./decision";
import type { EditorDraft } from "./draft";
import { type MatchedObject, objectsOf } from "./matched";
import { SawNothing, ShowButton } from "./Objects";
import { type LabelledShape, Swatch } from "./Outline";
import { type Annotation, isFinal, type ScanData, useAnnotationAuthor } from "./record";
import css from "./scan.module.css";
import type { Viewer } from "./viewer";

interface Props {
  scan: ScanData;
  viewer: Viewer;
  draft: EditorDraft;
}

/** Returns the annotators' shapes in the current view, to be drawn beneath the adjudicator's final shapes. */
export function annotatorShapesOf(
  { scan, viewer, draft }: Props,
  classes: Classes,
  formatNumber: (number: number) => string,
): LabelledShape[] {
  return objectsOf(scan)
    .filter((it) => it.image === viewer.index)
    .flatMap((object) => {
      const annotations = object.marks.filter((it) => !isFinal(scan, it));
      const label = [...new Set(annotations.map((it) => classes.name(it.label)))].join(" / ");
      const kind = isUndecided(object, draft) ? "disputed" : "rejected";
      const number = formatNumber(object.number);
      return annotations.map((annotation): LabelledShape => ({
        shape: annotation.shape,
        colour: classes.colour(annotation.label),
        kind,
        label,
        number,
      }));
    });
}

export function Decisions({ scan, viewer, draft }: Props): ReactElement {
  const t = useText("scan", "common");
  const authorOf = useAnnotationAuthor(scan);
  const classes = useClasses(scan);
  // The draft's `marks` are the adjudicator's shapes. An object's `marks` are its saved annotations.
  const { marks, decided } = draft;
  const objects = objectsOf(scan).filter((it) => it.marks.length > 0 && (!it.unanimous || !chosenShapeOf(it, draft)));
  function choose(object: MatchedObject, mark?: Annotation): void {
    marks.set([...marks.all.filter((it) => !isCopiedFrom(object, it)), ...(mark ? [copyOf(mark)] : [])]);
    marks.select(undefined);
    decided.onChange([...new Set([...decided.value, keyOf(object)])]);
  }
  return (
    <Section title={t("adjudication")}>
      <small>{t(objects.length > 0 ? "adjudicationHint" : "nothingDisputed")}</small>
      <SawNothing scan={scan} />
      <div className={css.choices}>
        {objects.map((object) => {
          const chosenShape = chosenShapeOf(object, draft);
          const radio = { type: "radio", name: `object-${object.number}`, required: true };
          return (
            <fieldset key={keyOf(object)} className={css.choice} data-open={isUndecided(object, draft) || undefined}>
              <legend>
                <ShowButton viewer={viewer} marks={object.marks} text={t("objectNo", { number: object.number })} />
              </legend>
              {object.marks.map((mark) => (
                <Check
                  key={mark.id}
                  {...radio}
                  label={
                    <>
                      <Swatch colour={classes.colour(mark.label)} /> {classes.name(mark.label)}{" "}
                      <small>{authorOf(mark)}</small>
                    </>
                  }
                  checked={chosenShape?.source === mark.id}
                  onChange={() => choose(object, mark)}
                />
              ))}
              <Check
                {...radio}
                label={t("dropObject")}
                checked={!chosenShape && !isUndecided(object, draft)}
                onChange={() => choose(object)}
              />
            </fieldset>
          );
        })}
      </div>
      <Input label={t("reason")} required pattern=".*\S.*" maxLength={500} {...draft.reason} />
    </Section>
  );
}
