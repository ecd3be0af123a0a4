/** Draws, moves and resizes shapes with the pointer. If this layer does not handle a press, the pane pans the image. */
import { type PointerEvent, type ReactElement, useState } from "react";
import type { Classes } from "./classes";
import type { Marks } from "./draft";
import {
  boundsOf,
  boxAround,
  cornersOf,
  distance,
  MAX_CORNERS,
  moveShape,
  type Point,
  polygonThrough,
  problemOf,
  moveCorner,
  type Shape,
  snap,
} from "./geometry";
import { oneShapePerObject, type Kind, type LabelledShape, Labels, Outline, pointsText } from "./Outline";
import { positionIn } from "./Pane";
import css from "./scan.module.css";
import type { Tools } from "./tools";
import type { Viewer } from "./viewer";

/** A pointer movement of at most this many screen pixels counts as a click. */
const CLICK_TOLERANCE_PX = 3;
/** A click within this many screen pixels of a corner hits the corner. */
const HIT_RADIUS_PX = 7;

interface Gesture {
  /** The index of the edited shape; absent for a new box. */
  markIndex?: number;
  from: Point;
  /** The latest pointer position; absent until the pointer has moved too far for a click. */
  to?: Point;
  shapeAt: (to: Point, from: Point) => Shape;
}

interface Props {
  viewer: Viewer;
  /** The shapes that the user can edit, with the selection. */
  marks: Marks;
  tools: Tools;
  classes: Classes;
  /** Other people's shapes, which cannot be edited. Only the disputed ones have a label. */
  backgroundShapes: LabelledShape[];
}

export function Drawing({ viewer, marks, tools, classes, backgroundShapes }: Props): ReactElement {
  const { tool, corners, setCorners } = tools;
  const { view, scale, toPane } = viewer;
  const [gesture, setGesture] = useState<Gesture>();
  const [cursor, setCursor] = useState<Point>();
  const imagePointOf = (event: PointerEvent): Point => viewer.toImage(positionIn(event.currentTarget, event));
  const draggedShape = gesture?.to && gesture.shapeAt(gesture.to, gesture.from);

  /**
   * Wraps a handler so that it consumes a press of the main button. With Shift or the middle button, the press pans
   * instead.
   */
  const onMainPress = (action: (event: PointerEvent) => void) => (event: PointerEvent) => {
    if (event.button !== 0 || event.shiftKey) return;
    event.stopPropagation();
    action(event);
  };
  function beginGesture(event: PointerEvent, markIndex: number | undefined, shapeAt: Gesture["shapeAt"]): void {
    event.currentTarget.closest("[data-drawing]")?.setPointerCapture(event.pointerId);
    marks.select(markIndex);
    setGesture({ markIndex, from: imagePointOf(event), shapeAt });
  }
  function trackPointer(event: PointerEvent): void {
    const to = imagePointOf(event);
    if (corners.length > 0) setCursor(to);
    if (gesture && (gesture.to || distance(to, gesture.from) * scale > CLICK_TOLERANCE_PX))
      setGesture({ ...gesture, to });
  }
  function endGesture(event: PointerEvent): void {
    setGesture(undefined);
    if (!gesture || (!gesture.to && distance(imagePointOf(event), gesture.from) * scale <= CLICK_TOLERANCE_PX)) return;
    const shape = gesture.shapeAt(imagePointOf(event), gesture.from);
    if (problemOf(shape, view)) return;
    if (gesture.markIndex === undefined) tools.add(shape);
    else marks.update(gesture.markIndex, { shape });
  }
  function draw(event: PointerEvent): void {
    if (tool === "box")
      return beginGesture(event, undefined, (to, from) => boxAround([snap(from, view), snap(to, view)]));
    const point = snap(imagePointOf(event), view);
    // A click near the first or last corner closes the polygon. This includes the second click of a double click.
    if ([corners[0], corners.at(-1)].some((it) => it && distance(it, point) * scale <= HIT_RADIUS_PX))
      return tools.closePolygon();
    marks.select(undefined);
    setCursor(point);
    if (corners.length < MAX_CORNERS) setCorners([...corners, point]);
  }

  function handles(index: number, shape: Shape): ReactElement[] {
    const points = cornersOf(shape);
    const handle = (key: string, point: Point, radius: number, press: (event: PointerEvent) => void): ReactElement => {
      const { x, y } = toPane(point);
      return <circle key={key} className={css.handle} cx={x} cy={y} r={radius} onPointerDown={onMainPress(press)} />;
    };
    return points.flatMap((point, corner) => {
      const next = points[(corner + 1) % points.length] ?? point;
      const cornerHandle = handle(`corner ${corner}`, point, 5, (event) => {
        if (event.altKey && shape.polygon && points.length > 3)
          marks.update(index, { shape: { polygon: shape.polygon.toSpliced(corner, 1) } });
        else beginGesture(event, index, (to) => moveCorner(shape, corner, snap(to, view), view));
      });
      if (shape.box || points.length >= MAX_CORNERS || distance(point, next) * scale < 4 * HIT_RADIUS_PX)
        return [cornerHandle];
      const middle = { x: (point.x + next.x) / 2, y: (point.y + next.y) / 2 };
      const insert = (to: Point): Shape =>
        polygonThrough(points.toSpliced(corner + 1, 0, to).map((it) => snap(it, view)));
      return [cornerHandle, handle(`edge ${corner}`, middle, 3.5, (event) => beginGesture(event, index, insert))];
    });
  }

  const area = (shape: Shape): number => {
    const { width, height } = boundsOf(cornersOf(shape));
    return width * height;
  };
  const kindOf = (index: number): Kind => (index === marks.selected ? "selected" : "plain");
  // Smaller shapes lie on top, so that a shape inside another can be picked.
  const visibleShapes = marks.all
    .map((it, index) => ({
      ...it,
      markIndex: index,
      number: index + 1,
      kind: kindOf(index),
      shape: (gesture?.markIndex === index && draggedShape) || it.shape,
    }))
    .filter((it) => it.image === viewer.index)
    .map((it) => ({ ...it, label: classes.name(it.label), colour: classes.colour(it.label) }))
    .toSorted((a, b) => area(b.shape) - area(a.shape));
  const selected = visibleShapes.find((it) => it.markIndex === marks.selected);
  const colour = classes.colour(tools.label ?? "");
  const firstCorner = corners[0] && toPane(corners[0]);
  return (
    <g
      className={css.drawing}
      data-drawing={tool}
      onPointerMove={trackPointer}
      onPointerUp={endGesture}
      onPointerCancel={() => setGesture(undefined)}
    >
      <rect
        width="100%"
        height="100%"
        onPointerDown={tool === "select" ? () => marks.select(undefined) : onMainPress(draw)}
      />
      {backgroundShapes.map((it, index) => (
        <Outline key={index} viewer={viewer} {...it} />
      ))}
      {visibleShapes.map(({ markIndex: index, shape, kind, colour }) => (
        <g
          key={index}
          className={css.movable}
          onPointerDown={onMainPress((event) =>
            beginGesture(event, index, (to, from) => moveShape(shape, { x: to.x - from.x, y: to.y - from.y }, view)),
          )}
        >
          <Outline {...{ viewer, shape, kind, colour }} />
        </g>
      ))}
      <Labels
        viewer={viewer}
        items={[...oneShapePerObject(backgroundShapes.filter((it) => it.kind === "disputed")), ...visibleShapes]}
      />
      {draggedShape && gesture.markIndex === undefined && (
        <Outline viewer={viewer} shape={draggedShape} kind="selected" colour={colour} />
      )}
      {selected && handles(selected.markIndex, selected.shape)}
      {firstCorner && (
        <g className={css.outline} data-kind="selected" color={colour}>
          {/* The line is drawn twice: a wide dark line for contrast, and the coloured line on top. */}
          {[0, 1].map((layer) => (
            <polyline key={layer} points={pointsText([...corners, ...(cursor ? [cursor] : [])].map(toPane))} />
          ))}
          <circle className={css.handle} cx={firstCorner.x} cy={firstCorner.y} r={5} />
        </g>
      )}
    </g>
  );
}
