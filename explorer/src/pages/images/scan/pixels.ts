/** The grey values of a view, and their mapping to the screen. A browser's own decoder would reduce them to 8 bits. */
// fast-png 8 inflates with fflate, which loses data in runs of more than 128 KiB of literals. Noisy scans have such runs.
import { decode, type DecodedPng } from "fast-png";
import { api, ok } from "../../../api/client";
import { type } from "../library";
import { type Bounds, clamp, type Point, type Size } from "./geometry";
import { type Id, type View } from "./record";

/** The node's widest preview, and the largest canvas that every browser draws. */
const MAX_WIDTH = 8192;
const MAX_PIXELS = 16_000_000;

export interface Pixels extends DecodedPng {
  /** The values that are black and white before any adjustment. */
  low: number;
  high: number;
  /** Whether the file's size or proportions differ from those in the record. */
  contradicts: boolean;
}

export interface Levels {
  /** The value that appears as middle grey, from 0 (`low`) to 1 (`high`). */
  centre: number;
  /** Every 10 steps halve the range of values between black and white. */
  contrast: number;
  invert: boolean;
}

export const NEUTRAL: Levels = { centre: 0.5, contrast: 0, invert: false };
export const MAX_CONTRAST = 120;

export async function loadPixels({ member, id }: Id, view: View): Promise<Pixels> {
  const width = clamp(Math.floor(Math.sqrt((MAX_PIXELS * view.width) / view.height)), 16, MAX_WIDTH);
  const params = { path: { type, id, sha256: view.sha256 }, query: { member, width, depth: 16 } };
  const png = decode(await ok(api.GET("/v1/records/{type}/{id}/files/{sha256}", { params, parseAs: "arrayBuffer" })));
  const [low, high] = png.depth === 16 ? extremes(png, { x: 0, y: 0, width: png.width, height: png.height }) : [0, 255];
  // The node never enlarges a file, and rounds the height of a reduced one.
  const contradicts =
    png.width !== Math.min(width, view.width) || Math.abs(png.height - (png.width * view.height) / view.width) >= 1;
  return { ...png, low, high: Math.max(high, low + 1), contradicts };
}

function extremes({ data, width, channels }: DecodedPng, area: Bounds): [low: number, high: number] {
  let [low, high] = [65_535, 0];
  for (let row = area.y; row < area.y + area.height; row++) {
    const start = (row * width + area.x) * channels;
    for (let at = start, end = start + area.width * channels; at < end; at++) {
      const value = data[at] ?? 0;
      if (value < low) low = value;
      if (value > high) high = value;
    }
  }
  return [low, high];
}

/** Returns the preview's pixel at a point of the record. */
const locate = (pixels: Pixels, image: Size, { x, y }: Point): Point => ({
  x: clamp(Math.floor((x * pixels.width) / image.width), 0, pixels.width - 1),
  y: clamp(Math.floor((y * pixels.height) / image.height), 0, pixels.height - 1),
});

/** Returns the grey value, or the red, green and blue values. */
export function valuesAt(pixels: Pixels, image: Size, point: Point): number[] {
  const { x, y } = locate(pixels, image, point);
  const at = (y * pixels.width + x) * pixels.channels;
  return [...pixels.data.subarray(at, at + pixels.channels)];
}

/** Returns the levels that spread the values between two corners from black to white. */
export function levelsFor(pixels: Pixels, image: Size, topLeft: Point, bottomRight: Point): Omit<Levels, "invert"> {
  const [from, to] = [locate(pixels, image, topLeft), locate(pixels, image, bottomRight)];
  const [low, high] = extremes(pixels, { ...from, width: to.x - from.x + 1, height: to.y - from.y + 1 });
  const range = pixels.high - pixels.low;
  return {
    centre: ((low + high) / 2 - pixels.low) / range,
    contrast: Math.min(Math.floor(10 * Math.log2(range / Math.max(high - low, 1))), MAX_CONTRAST),
  };
}

/** Returns the lowest and highest values that the screen tells apart. */
export function windowOf({ low, high }: Pixels, { centre, contrast }: Levels): [from: number, to: number] {
  const [middle, half] = [low + centre * (high - low), (high - low) / 2 ** (contrast / 10 + 1)];
  return [middle - half, middle + half];
}

export function paint(canvas: HTMLCanvasElement, pixels: Pixels, levels: Levels): void {
  const [from, to] = windowOf(pixels, levels);
  const lookup = new Uint8ClampedArray(2 ** pixels.depth).map(
    (_, value) => (255 * (levels.invert ? to - value : value - from)) / (to - from),
  );
  const { data, channels } = pixels;
  const image = new ImageData(pixels.width, pixels.height);
  const [rgba, next] = [image.data, channels < 3 ? 0 : 1];
  for (let source = 0, target = 0; source < data.length; source += channels, target += 4) {
    rgba[target] = lookup[data[source] ?? 0] ?? 0;
    rgba[target + 1] = lookup[data[source + next] ?? 0] ?? 0;
    rgba[target + 2] = lookup[data[source + 2 * next] ?? 0] ?? 0;
    rgba[target + 3] = 255;
  }
  canvas.getContext("2d")?.putImageData(image, 0, 0);
}
