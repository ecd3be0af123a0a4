/** The orientation in an Exif block, which is the only Exif value that a stored photo keeps. */

const ORIENTATION_TAG = 0x0112;
/** The size of a directory's entry: a tag, a type, a count and a value. */
const ENTRY_BYTES = 12;
const SHORT_TYPE = 3;
const LONG_TYPE = 4;

/** The text before an Exif block in a JPEG file. Some programs also write it in a PNG file. */
export const EXIF_PREFIX = "Exif\0\0";

export const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

export const bytesOf = (text: string): number[] => [...text].map((it) => it.charCodeAt(0));

export const startsWith = (bytes: Uint8Array, text: string): boolean =>
  bytesOf(text).every((it, index) => bytes[index] === it);

/** Returns the orientation, from 1 to 8. Without a readable tag, viewers show the pixels as stored, which is 1. */
function orientationOf(block: Uint8Array): number {
  const view = viewOf(block);
  const isLittleEndian = startsWith(block, "II");
  if (block.length < 8) return 1;
  const directory = view.getUint32(4, isLittleEndian);
  if (directory + 2 > block.length) return 1;
  const end = Math.min(block.length, directory + 2 + view.getUint16(directory, isLittleEndian) * ENTRY_BYTES);
  for (let entry = directory + 2; entry + ENTRY_BYTES <= end; entry += ENTRY_BYTES) {
    if (view.getUint16(entry, isLittleEndian) !== ORIENTATION_TAG) continue;
    const isLong = view.getUint16(entry + 2, isLittleEndian) === LONG_TYPE;
    const value = isLong ? view.getUint32(entry + 8, isLittleEndian) : view.getUint16(entry + 8, isLittleEndian);
    return value >= 1 && value <= 8 ? value : 1;
  }
  return 1;
}

/** Returns a new block that has only the orientation of `block`, or undefined if the photo is stored upright. */
export function onlyOrientation(block: Uint8Array): number[] | undefined {
  const orientation = orientationOf(startsWith(block, EXIF_PREFIX) ? block.subarray(EXIF_PREFIX.length) : block);
  if (orientation === 1) return undefined;
  const header = [...bytesOf("MM\0*"), 0, 0, 0, 8];
  const entry = [ORIENTATION_TAG >> 8, ORIENTATION_TAG & 0xff, 0, SHORT_TYPE, 0, 0, 0, 1, 0, orientation, 0, 0];
  // The directory has one entry, and no directory follows it.
  return [...header, 0, 1, ...entry, 0, 0, 0, 0];
}
