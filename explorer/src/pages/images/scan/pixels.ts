/**
 * Decodes an image's grey values and maps them to the screen. The browser's decoder is not used, because it would
 * reduce them to 8 bits.
 */
// Do not upgrade to fast-png 8. It inflates with fflate, which loses data in runs of more than 128 KiB of literals, and
// noisy scans have such runs.
import { decode, type DecodedPng } from "fast-png";
import { api, ok } from "../../../api/client";
import { type } from "../../../records/scans/scans";
import { type Bounds, clamp, type Point, type Size } from "./geometry";
import { type Id, type View } from "./record";

/**
 * The limits for the size of a requested preview. The node renders previews up to `MAX_WIDTH` pixels wide, and every
 * browser can draw a canvas of up to `MAX_PIXELS` pixels.
 */
const MAX_WIDTH = 8192;
const MAX_PIXELS = 16_000_000;
const WHITE = 65_535;
/** The share of the pixels that may exceed the recorded bit depth, such as those of defective detector cells. */
const MAX_OUTLIER_SHARE = 0.01;
/** Automatic levels ignore this fraction of the pixels at the dark end, and the same fraction at the bright end. */
const TRIMMED_SHARE = 0.0001;

export interface Pixels extends DecodedPng {
  /** Before any adjustment, the value `low` is shown as black and `high` as white. */
  low: number;
  high: number;
  /** Whether the values need more bits than the record states. */
  exceedsDepth: boolean;
  /** Whether the file's size or proportions differ from those in the record. */
  hasSizeMismatch: boolean;
}

export interface Levels {
  /** The value that appears as middle grey, from 0 (`low`) to 1 (`high`). */
  centre: number;
  /** The contrast. Each increase of 10 halves the range of values between black and white. */
  contrast: number;
  invert: boolean;
}

export const NEUTRAL: Levels = { centre: 0.5, contrast: 0, invert: false };
export const MAX_CONTRAST = 120;

export async function loadPixels({ member, id }: Id, view: View): Promise<Pixels> {
  const width = clamp(Math.floor(Math.sqrt((MAX_PIXELS * view.width) / view.height)), 16, MAX_WIDTH);
  const params = { path: { type, id, sha256: view.sha256 }, query: { member, width, depth: 16 } };
  const png = decode(await ok(api.GET("/v1/records/{type}/{id}/files/{sha256}", { params, parseAs: "arrayBuffer" })));
  // Compare with the expected preview size. The node never enlarges an image, and rounds the height when it scales one
  // down.
  const hasSizeMismatch =
    png.width !== Math.min(width, view.width) || Math.abs(png.height - (png.width * view.height) / view.width) >= 1;
  return { ...png, ...rangeOf(png, view.bit_depth), hasSizeMismatch };
}

/** Counts the samples of an area by their value. */
function histogram({ data, width, channels, depth }: DecodedPng, area: Bounds): Uint32Array {
  const counts = new Uint32Array(2 ** depth);
  for (let row = area.y; row < area.y + area.height; row++) {
    const start = (row * width + area.x) * channels;
    const end = start + area.width * channels;
    for (let offset = start; offset < end; offset++) {
      const value = data[offset] ?? 0;
      counts[value] = (counts[value] ?? 0) + 1;
    }
  }
  return counts;
}

const sum = (counts: Uint32Array): number => counts.reduce((total, it) => total + it, 0);

/**
 * Returns the lowest and the highest value. A few outliers at each end are ignored, because they may come from
 * defective detector cells.
 */
function extremes(counts: Uint32Array): [low: number, high: number] {
  const total = sum(counts);
  const outlierCount = total > 100 ? Math.ceil(total * TRIMMED_SHARE) : 0;
  let below = 0;
  let above = 0;
  return [
    counts.findIndex((it) => (below += it) > outlierCount),
    counts.findLastIndex((it) => (above += it) > outlierCount),
  ];
}

/**
 * Returns the values to show as black and white, such as 0 and 4095 for 12 bits. The range follows from the recorded
 * bit depth. If too many pixels lie outside that range, another depth is used. The node's thumbnails use the same rule.
 */
function rangeOf(png: DecodedPng, recordedBits = 0): Pick<Pixels, "low" | "high" | "exceedsDepth"> {
  if (png.depth < 16) return { low: 0, high: 255, exceedsDepth: false };
  const counts = histogram(png, { x: 0, y: 0, width: png.width, height: png.height });
  // Ignore saturated pixels, because they are possible at every bit depth.
  counts[0] = counts[WHITE] = 0;
  const fits = ({ low, high }: { low: number; high: number }): boolean =>
    sum(counts) - sum(counts.subarray(low, high + 1)) <= MAX_OUTLIER_SHARE * png.data.length;
  const rangeForBits = (bits: number) => ({ low: 0, high: 2 ** bits - 1 });
  // Try the recorded depth at both ends of the 16-bit range. In some TIFF files zero means white, and the node inverts
  // their values over all 16 bits. For example, the 12-bit values 0 to 4095 then lie between 61440 and 65535.
  const recordedRanges =
    recordedBits > 0 && recordedBits < 16
      ? [rangeForBits(recordedBits), { low: WHITE + 1 - 2 ** recordedBits, high: WHITE }]
      : [];
  // Also try 12 bits: many records state the file's depth of 16 bits, although the detector uses only 12.
  const range =
    [...recordedRanges, rangeForBits(12), ...(recordedBits === 16 ? [] : [rangeForBits(14)])].find(fits) ??
    rangeForBits(16);
  return { ...range, exceedsDepth: recordedRanges.length > 0 && !recordedRanges.includes(range) };
}

/** Converts a point in the original image to a pixel of the preview, which may be smaller. */
const toPreviewPixel = (pixels: Pixels, image: Size, { x, y }: Point): Point => ({
  x: clamp(Math.floor((x * pixels.width) / image.width), 0, pixels.width - 1),
  y: clamp(Math.floor((y * pixels.height) / image.height), 0, pixels.height - 1),
});

/** Returns the grey value, or the red, green and blue values. */
export function valuesAt(pixels: Pixels, image: Size, point: Point): number[] {
  const { x, y } = toPreviewPixel(pixels, image, point);
  const offset = (y * pixels.width + x) * pixels.channels;
  return [...pixels.data.subarray(offset, offset + pixels.channels)];
}

/** Returns the levels that stretch the values in a rectangle over the full range from black to white. */
export function levelsFor(pixels: Pixels, image: Size, topLeft: Point, bottomRight: Point): Omit<Levels, "invert"> {
  const from = toPreviewPixel(pixels, image, topLeft);
  const to = toPreviewPixel(pixels, image, bottomRight);
  const counts = histogram(pixels, { ...from, width: to.x - from.x + 1, height: to.y - from.y + 1 });
  const [low, high] = extremes(counts.fill(0, 0, pixels.low).fill(0, pixels.high + 1));
  // `low` is -1 if the rectangle has no value between `pixels.low` and `pixels.high`.
  if (low < 0) return { centre: NEUTRAL.centre, contrast: NEUTRAL.contrast };
  const range = pixels.high - pixels.low;
  return {
    centre: ((low + high) / 2 - pixels.low) / range,
    contrast: Math.min(Math.floor(10 * Math.log2(range / Math.max(high - low, 1))), MAX_CONTRAST),
  };
}

/** Returns the display window. Values outside this range appear as pure black or white. */
export function windowOf({ low, high }: Pixels, { centre, contrast }: Levels): [from: number, to: number] {
  const middle = low + centre * (high - low);
  const half = (high - low) / 2 ** (contrast / 10 + 1);
  return [middle - half, middle + half];
}

export function paint(canvas: HTMLCanvasElement, pixels: Pixels, levels: Levels): void {
  const [from, to] = windowOf(pixels, levels);
  const lookup = new Uint8ClampedArray(2 ** pixels.depth).map(
    (_, value) => (255 * (levels.invert ? to - value : value - from)) / (to - from),
  );
  const { data, channels } = pixels;
  const image = new ImageData(pixels.width, pixels.height);
  const rgba = image.data;
  const channelStep = channels < 3 ? 0 : 1;
  let target = 0;
  for (let source = 0; source < data.length; source += channels, target += 4) {
    rgba[target] = lookup[data[source] ?? 0] ?? 0;
    rgba[target + 1] = lookup[data[source + channelStep] ?? 0] ?? 0;
    rgba[target + 2] = lookup[data[source + 2 * channelStep] ?? 0] ?? 0;
    rgba[target + 3] = 255;
  }
  canvas.getContext("2d")?.putImageData(image, 0, 0);
}
