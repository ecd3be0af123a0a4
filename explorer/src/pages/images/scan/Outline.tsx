/** Shapes and their labels, drawn over a pane. */
import type { ReactElement } from "react";
import { type Bounds, boundsOf, clamp, cornersOf, type Point, type Shape } from "./geometry";
import css from "./scan.module.css";
import type { Viewer } from "./viewer";

export type Kind = "plain" | "disputed" | "rejected" | "selected";

export interface LabelledShape {
  shape: Shape;
  kind: Kind;
  colour: string;
  /** The number or title that identifies the shape in the page's list. */
  number: number | string;
  /** The label's text; absent if the scan's owner withholds it. */
  label?: string;
}

/** The width of one character in the labels' monospace font, in screen pixels. */
const CHARACTER_WIDTH = 7.2;
const LINE_HEIGHT = 18;
/** Labels on the image are shortened to this many characters, because a description can be a whole sentence. */
const MAX_LABEL_LENGTH = 32;

const shortened = (text: string): string =>
  text.length > MAX_LABEL_LENGTH ? `${text.slice(0, MAX_LABEL_LENGTH - 1)}…` : text;

/** A small sample of a label's colour. It always appears beside the label's name. */
export function Swatch({ colour }: { colour: string }): ReactElement {
  return <i className={css.swatch} style={{ background: colour }} />;
}

export const pointsText = (points: Point[]): string => points.map(({ x, y }) => `${x},${y}`).join(" ");

export function Outline({
  viewer,
  shape,
  kind,
  colour,
}: { viewer: Viewer } & Omit<LabelledShape, "number">): ReactElement {
  const points = pointsText(cornersOf(shape).map(viewer.toPane));
  // The polygon is drawn twice: a wide dark line for contrast, and the coloured line on top.
  return (
    <g className={css.outline} data-kind={kind} color={colour}>
      <polygon points={points} />
      <polygon points={points} />
    </g>
  );
}

const intersect = (a: Bounds, b: Bounds): boolean =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

/**
 * Draws the labels without overlap. A label that does not fit shrinks to its number, or is omitted until the user zooms
 * in. Shapes that need attention are labelled first, then the smaller shapes, which are usually the threats.
 */
export function Labels({ viewer, items }: { viewer: Viewer; items: LabelledShape[] }): ReactElement[] {
  const { pane, toPane } = viewer;
  const visibleShapes = items
    .map((it) => ({ ...it, ...boundsOf(cornersOf(it.shape).map(toPane)) }))
    .filter((it) => intersect(it, { x: 0, y: 0, ...pane }))
    .sort((a, b) => Number(a.kind === "plain") - Number(b.kind === "plain") || a.width * a.height - b.width * b.height);
  const placedLabels: (Bounds & { text: string; colour: string })[] = [];
  for (const { x, y, colour, number, label = "" } of visibleShapes) {
    const fittingLabel = [`${number} ${shortened(label)}`.trim(), `${number}`]
      .map((text) => {
        const width = text.length * CHARACTER_WIDTH + 8;
        const corner = { x: clamp(x - 1, 0, Math.max(0, pane.width - width)), y: Math.max(0, y - LINE_HEIGHT - 2) };
        return { ...corner, width, height: LINE_HEIGHT, text, colour };
      })
      .find((it) => !placedLabels.some((other) => intersect(it, other)));
    if (fittingLabel) placedLabels.push(fittingLabel);
  }
  return placedLabels.map(({ text, colour, ...bounds }, index) => (
    <g key={index} className={css.tag} color={colour}>
      <rect {...bounds} />
      <text x={bounds.x + 4} y={bounds.y + 13}>
        {text}
      </text>
    </g>
  ));
}

/** Keeps one shape for each number, so that an object gets only one label. */
export const oneShapePerObject = (items: LabelledShape[]): LabelledShape[] => [
  ...new Map(items.map((it) => [it.number, it])).values(),
];

/** Draws shapes that cannot be edited. */
export function Shapes({ viewer, items }: { viewer: Viewer; items: LabelledShape[] }): ReactElement {
  return (
    <>
      {items.map((it, index) => (
        <Outline key={index} viewer={viewer} {...it} />
      ))}
      <Labels viewer={viewer} items={oneShapePerObject(items)} />
    </>
  );
}
