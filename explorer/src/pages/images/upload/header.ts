/** Reads the format, size and bit depth of an image file. */
import { decode } from "tiff";

/** The properties of an image, as form values. The user must type those that could not be read from the file. */
export interface Header {
  format: string;
  width: string;
  height: string;
  bit_depth: string;
}

export const UNKNOWN_HEADER: Header = { format: "", width: "", height: "", bit_depth: "" };

/**
 * The largest TIFF file to parse. The whole file must be loaded, because its image file directory can be at any offset.
 */
const MAX_TIFF_BYTES = 256 << 20;
/**
 * A PNG or JPEG file is decoded to detect damage only if it has at most this many pixels. The node's previews have the
 * same limit.
 */
const MAX_PIXELS = 64_000_000;
const PNG_HEADER_BYTES = 25;

function buildHeader(format: string, ...dimensions: [width: number, height: number, depth: number]): Header {
  if (!dimensions.every((it) => Number.isInteger(it) && it > 0)) throw new RangeError("the header has no size");
  const [width = "", height = "", bit_depth = ""] = dimensions.map(String);
  return { format, width, height, bit_depth };
}

/**
 * The maximum number of segments (metadata, colour profiles and tables) to skip before the frame header of a JPEG file.
 */
const MAX_JPEG_SEGMENTS = 1_000;
/**
 * Whether a JPEG marker starts a frame header. These are C0 to CF, except C4 and CC (coding tables) and C8 (reserved).
 */
const isFrame = (marker: number): boolean => marker >> 4 === 0xc && ![0xc4, 0xc8, 0xcc].includes(marker);

/** The highest frame marker that browsers can decode. C0 is baseline, C1 is extended and C2 is progressive. */
const PROGRESSIVE = 0xc2;

/**
 * Reads a JPEG file's frame header. Annotations refer to the dimensions stored there, whereas a browser's decoder would
 * rotate the image according to its orientation tag.
 */
async function readJpegFrame(file: File): Promise<Record<"marker" | "width" | "height" | "depth", number>> {
  let offset = 2;
  for (let count = 0; count < MAX_JPEG_SEGMENTS; count++) {
    const segment = new DataView(await file.slice(offset, offset + 9).arrayBuffer());
    const marker = segment.getUint8(1);
    if (segment.getUint8(0) !== 0xff) break;
    if (isFrame(marker))
      return { marker, width: segment.getUint16(7), height: segment.getUint16(5), depth: segment.getUint8(4) };
    // A marker can be padded with FF.
    offset += marker === 0xff ? 1 : 2 + segment.getUint16(2);
  }
  throw new RangeError("the file has no frame header");
}

/**
 * Reads an image's header. The format is detected from the content, not from the name. Throws if a PNG, JPEG or TIFF
 * file is damaged.
 */
export async function readHeader(file: File): Promise<Header> {
  const firstBytes = new Uint8Array(await file.slice(0, PNG_HEADER_BYTES).arrayBuffer());
  const text = String.fromCharCode(...firstBytes);
  if (text.startsWith("\x89PNG\r\n\x1a\n")) {
    // Read the header chunk (IHDR) directly; it is always the first chunk. The library fast-png would decode the whole
    // image to read this chunk, which would block the page.
    if (text.slice(12, 16) !== "IHDR") throw new RangeError("the file has no IHDR chunk");
    const fields = new DataView(firstBytes.buffer);
    const width = fields.getUint32(16);
    const height = fields.getUint32(20);
    if (width * height <= MAX_PIXELS) (await createImageBitmap(file)).close();
    return buildHeader("png", width, height, fields.getUint8(24));
  }
  if (text.startsWith("\xff\xd8\xff")) {
    const { marker, width, height, depth } = await readJpegFrame(file);
    // Decode the file to detect damage, but only if browsers support this kind of JPEG. Scanners also write 12-bit and
    // lossless files. These are valid, although a browser cannot decode them.
    if (marker <= PROGRESSIVE && depth === 8 && width * height <= MAX_PIXELS) (await createImageBitmap(file)).close();
    return buildHeader("jpeg", width, height, depth);
  }
  const magicNumber = text.slice(0, 4);
  const isClassicTiff = ["II*\0", "MM\0*"].includes(magicNumber);
  const isBigTiff = ["II+\0", "MM\0+"].includes(magicNumber);
  if (!isClassicTiff && !isBigTiff) return UNKNOWN_HEADER;
  // The TIFF decoder does not support BigTIFF.
  if (isBigTiff || file.size > MAX_TIFF_BYTES) return { ...UNKNOWN_HEADER, format: "tiff" };
  const [page] = decode(await file.arrayBuffer(), { pages: [0], ignoreImageData: true });
  // BitsPerSample is 1 by default.
  return buildHeader("tiff", page?.width ?? 0, page?.height ?? 0, page?.bitsPerSample ?? 1);
}
