/**
 * Removes the metadata from a JPEG or PNG file without encoding the image again. The result has only the parts that a
 * viewer needs to show the same picture, so a kind of metadata that this module does not know is removed too.
 */
import { bytesOf, EXIF_PREFIX, onlyOrientation, startsWith, viewOf } from "./exif";

type Part = Uint8Array | number[];

const START_OF_SCAN = 0xda;
const END_OF_IMAGE = 0xd9;
const COMMENT = 0xfe;
const APP0 = 0xe0;
const APP1 = 0xe1;
const APP15 = 0xef;

/** The application segments that describe the colours, each with its marker and the text that it starts with. */
const COLOUR_SEGMENTS: Record<number, string> = { 0xe2: "ICC_PROFILE\0", 0xee: "Adobe" };

/** The size of a JFIF segment's content before the size of its thumbnail. */
const JFIF_BYTES = 12;

const PNG_SIGNATURE = "\x89PNG\r\n\x1a\n";
/** The chunks that hold the pixels and describe their colours. */
const PNG_CHUNKS = "IHDR PLTE IDAT IEND tRNS gAMA cHRM sRGB iCCP cICP mDCV cLLI sBIT bKGD pHYs".split(" ");

const segment = (marker: number, content: number[]): number[] => [0xff, marker, 0, content.length + 2, ...content];

/** Returns the position of the first marker after a scan's compressed data, or -1. */
function endOfScan(file: Uint8Array, start: number): number {
  // A zero follows each byte 0xff of the data. Restart markers divide the data, and 0xff can pad any marker.
  const continuesScan = (next = 0): boolean => next === 0 || next === 0xff || (next >= 0xd0 && next <= 0xd7);
  let position = file.indexOf(0xff, start);
  while (position >= 0 && continuesScan(file[position + 1])) position = file.indexOf(0xff, position + 1);
  return position;
}

function jpegParts(file: Uint8Array): Part[] | undefined {
  const parts: Part[] = [file.subarray(0, 2)];
  let hasExif = false;
  let hasScan = false;
  // Viewers skip stray bytes between two segments.
  for (let position = file.indexOf(0xff, 2); position >= 0; position = file.indexOf(0xff, position)) {
    const marker = file[position + 1] ?? 0;
    // Phones append further images and videos after the end of the image, with metadata of their own.
    if (marker === END_OF_IMAGE) return hasScan ? [...parts, [0xff, marker]] : undefined;
    if (marker === 0xff || marker === 0) {
      position += 1;
      continue;
    }
    if (position + 4 > file.length) break;
    let end = position + 2 + viewOf(file).getUint16(position + 2);
    if (marker === START_OF_SCAN) end = endOfScan(file, end);
    if (end < position + 4 || end > file.length) break;
    const content = file.subarray(position + 4, end);
    const colourPrefix = COLOUR_SEGMENTS[marker];
    const isImageData = marker !== COMMENT && (marker < APP0 || marker > APP15);
    if (isImageData || (colourPrefix && startsWith(content, colourPrefix))) parts.push(file.subarray(position, end));
    else if (marker === APP0 && startsWith(content, "JFIF\0") && content.length >= JFIF_BYTES)
      parts.push(segment(marker, [...content.subarray(0, JFIF_BYTES), 0, 0]));
    else if (marker === APP1 && startsWith(content, EXIF_PREFIX) && !hasExif) {
      const exif = onlyOrientation(content);
      if (exif) parts.push(segment(marker, [...bytesOf(EXIF_PREFIX), ...exif]));
      hasExif = true;
    }
    hasScan ||= marker === START_OF_SCAN;
    position = end;
  }
  return undefined;
}

function crc32(bytes: number[]): number {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc;
}

function chunk(type: string, content: number[]): number[] {
  const bigEndian = (value: number): number[] => [24, 16, 8, 0].map((shift) => (value >>> shift) & 0xff);
  const body = [...bytesOf(type), ...content];
  return [...bigEndian(content.length), ...body, ...bigEndian(crc32(body))];
}

function pngParts(file: Uint8Array): Part[] | undefined {
  let position = PNG_SIGNATURE.length;
  const parts: Part[] = [file.subarray(0, position)];
  while (position + 12 <= file.length) {
    const type = String.fromCharCode(...file.subarray(position + 4, position + 8));
    const end = position + 12 + viewOf(file).getUint32(position);
    if (PNG_CHUNKS.includes(type)) parts.push(file.subarray(position, end));
    // A first letter in upper case marks a chunk without which the image cannot be shown.
    else if (!/^[a-z]/.test(type)) break;
    const exif = type === "eXIf" && onlyOrientation(file.subarray(position + 8, end - 4));
    if (exif) parts.push(chunk(type, exif));
    if (type === "IEND") return parts;
    position = end;
  }
  return undefined;
}

/** Returns the format that a file's first bytes show, if it is one that cameras and phones write. */
export function formatOf(file: Uint8Array): string | undefined {
  if (startsWith(file, "\xff\xd8\xff")) return "jpeg";
  if (startsWith(file, PNG_SIGNATURE)) return "png";
  if (startsWith(file, "II*\0") || startsWith(file, "MM\0*")) return "tiff";
  const brand = String.fromCharCode(...file.subarray(4, 12));
  if (/^ftyp(hei[cx]|hevc|m[is]f1)/.test(brand)) return "heic";
  if (brand === "ftypavif") return "avif";
  return startsWith(file, "RIFF") && brand.endsWith("WEBP") ? "webp" : undefined;
}

/** Returns the file without its metadata, or undefined if the file is damaged or incomplete. */
export function withoutMetadata(file: Uint8Array, format: "jpeg" | "png"): Uint8Array<ArrayBuffer> | undefined {
  const parts = format === "jpeg" ? jpegParts(file) : pngParts(file);
  if (!parts) return undefined;
  const result = new Uint8Array(parts.reduce((size, it) => size + it.length, 0));
  let position = 0;
  for (const part of parts) {
    result.set(part, position);
    position += part.length;
  }
  return result;
}
