/** Boxes and polygons, in image pixels. The record stores their coordinates as decimal strings. */

export type Point = { x: number; y: number };
export type Size = { width: number; height: number };
export type Bounds = Point & Size;
export type Box = Record<keyof Bounds, string>;
export type Shape = { box: Box; polygon?: undefined } | { polygon: Record<keyof Point, string>[]; box?: undefined };

/** Limits of the record's schema. */
export const MAX_CORNERS = 1000;
export const DECIMAL = /^(0|[1-9]\d{0,6})(\.\d{1,9})?$/;

export const clamp = (value: number, low: number, high: number): number => Math.min(Math.max(value, low), high);
export const distance = (a: Point, b: Point): number => Math.hypot(a.x - b.x, a.y - b.y);

/** Rounds a point to whole pixels, and clamps it to the image. */
export const snap = ({ x, y }: Point, image: Size): Point => ({
  x: clamp(Math.round(x), 0, image.width),
  y: clamp(Math.round(y), 0, image.height),
});

/** Returns a shape's corners. For a box, they are in clockwise order from the top left. */
export function cornersOf({ box, polygon }: Shape): Point[] {
  if (polygon) return polygon.map(({ x, y }) => ({ x: Number(x), y: Number(y) }));
  const x = Number(box.x);
  const y = Number(box.y);
  const right = x + Number(box.width);
  const bottom = y + Number(box.height);
  return [
    { x, y },
    { x: right, y },
    { x: right, y: bottom },
    { x, y: bottom },
  ];
}

export function boundsOf(points: Point[]): Bounds {
  const xs = points.map((it) => it.x);
  const ys = points.map((it) => it.y);
  const x = Math.min(...xs);
  const y = Math.min(...ys);
  return { x, y, width: Math.max(...xs) - x, height: Math.max(...ys) - y };
}

export function boxAround(points: Point[]): Shape {
  const { x, y, width, height } = boundsOf(points);
  return { box: { x: String(x), y: String(y), width: String(width), height: String(height) } };
}

export const polygonThrough = (points: Point[]): Shape => ({
  polygon: points.map(({ x, y }) => ({ x: String(x), y: String(y) })),
});

/** Moves a shape, at most to the edge of the image. */
export function moveShape(shape: Shape, offset: Point, image: Size): Shape {
  const corners = cornersOf(shape);
  const { x, y, width, height } = boundsOf(corners);
  const dx = clamp(offset.x, -x, image.width - x - width);
  const dy = clamp(offset.y, -y, image.height - y - height);
  const points = corners.map((it) => snap({ x: it.x + dx, y: it.y + dy }, image));
  return shape.box ? boxAround(points) : polygonThrough(points);
}

/** Moves one corner. In a box, the opposite corner stays in place. */
export function moveCorner(shape: Shape, corner: number, to: Point, image: Size): Shape {
  if (shape.polygon) return { polygon: shape.polygon.with(corner, { x: String(to.x), y: String(to.y) }) };
  return boxAround([snap(cornersOf(shape)[(corner + 2) % 4] ?? to, image), to]);
}

/** Returns the reason for which the node would refuse a shape. */
export function problemOf(shape: Shape, image: Size): "outside" | "flat" | undefined {
  const corners = cornersOf(shape);
  // Allow a small tolerance, because floating-point rounding can put `x + width` just beyond the edge.
  if (corners.some(({ x, y }) => x > image.width + 1e-9 || y > image.height + 1e-9)) return "outside";
  // The shape has an area only if some corner `c` is off the line through two distinct corners, `a` and `b`.
  const [a] = corners;
  const b = a && corners.find((it) => distance(it, a) > 0);
  return b && corners.some((c) => (b.x - a.x) * (c.y - a.y) !== (b.y - a.y) * (c.x - a.x)) ? undefined : "flat";
}

export const cornersText = ({ polygon = [] }: Shape): string => polygon.map(({ x, y }) => `${x},${y}`).join(" ");

/** Parses the format of `cornersText`. */
export function parseCorners(text: string): Shape | undefined {
  const pairs = text
    .trim()
    .split(/\s+/)
    .map((it) => it.split(","));
  const valid = pairs.every((pair) => pair.length === 2 && pair.every((it) => DECIMAL.test(it)));
  if (!valid || pairs.length < 3 || pairs.length > MAX_CORNERS) return undefined;
  return { polygon: pairs.map(([x = "", y = ""]) => ({ x, y })) };
}
