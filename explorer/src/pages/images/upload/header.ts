/** Reads the format, size and bit depth of an image file. */
import { decode } from "tiff";

/** The fields of an image in a record, as the form holds them. The user types those that are empty. */
export interface Header {
  format: string;
  width: string;
  height: string;
  bit_depth: string;
}

export const UNKNOWN: Header = { format: "", width: "", height: "", bit_depth: "" };

/** A TIFF file's directory can be anywhere, so the whole file is read. */
const MAX_TIFF_BYTES = 256 << 20;
/** Larger PNG files are not decoded. This is also the limit of the node's previews. */
const MAX_PIXELS = 64_000_000;
const PNG_HEADER_BYTES = 25;

function header(format: string, ...figures: [width: number, height: number, depth: number]): Header {
  if (!figures.every((it) => Number.isInteger(it) && it > 0)) throw new RangeError("the header has no size");
  const [width = "", height = "", bit_depth = ""] = figures.map(String);
  return { format, width, height, bit_depth };
}

/** Goes by the file's content, not its name. Throws if a PNG or TIFF file is damaged. */
export async function readHeader(file: File): Promise<Header> {
  const start = new Uint8Array(await file.slice(0, PNG_HEADER_BYTES).arrayBuffer());
  const text = String.fromCharCode(...start);
  if (text.startsWith("\x89PNG\r\n\x1a\n")) {
    // IHDR is always the first chunk. fast-png cannot read it without decoding the image, which would block the page.
    if (text.slice(12, 16) !== "IHDR") throw new RangeError("the file has no IHDR chunk");
    const fields = new DataView(start.buffer);
    const [width, height] = [fields.getUint32(16), fields.getUint32(20)];
    if (width * height <= MAX_PIXELS) (await createImageBitmap(file)).close();
    return header("png", width, height, fields.getUint8(24));
  }
  const [classic, big] = [
    ["II*\0", "MM\0*"],
    ["II+\0", "MM\0+"],
  ].map((it) => it.includes(text.slice(0, 4)));
  if (!classic && !big) return UNKNOWN;
  // The library does not read BigTIFF.
  if (big || file.size > MAX_TIFF_BYTES) return { ...UNKNOWN, format: "tiff" };
  const [page] = decode(await file.arrayBuffer(), { pages: [0], ignoreImageData: true });
  // BitsPerSample is 1 by default.
  return header("tiff", page?.width ?? 0, page?.height ?? 0, page?.bitsPerSample ?? 1);
}
