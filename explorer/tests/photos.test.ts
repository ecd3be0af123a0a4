/** The removal of a photo's metadata. These tests need no network. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { formatOf, withoutMetadata } from "../src/records/photos/metadata";

const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
const hex = (digits: string): string => Buffer.from(digits.replaceAll(" ", ""), "hex").toString("latin1");
const size = (value: number, width: number): string => hex(value.toString(16).padStart(2 * width, "0"));

function cleaned(file: string, format: "jpeg" | "png"): string | undefined {
  const result = withoutMetadata(bytes(file), format);
  return result && Buffer.from(result).toString("latin1");
}

/** A little-endian Exif block with an author and an orientation. */
const exif = (orientation: number): string =>
  hex(`49492a00 08000000 0200 3b01 0200 04000000 416e6100 1201 0300 01000000 0${orientation}000000 00000000`);
const onlyOrientation = (orientation: number): string =>
  hex(`4d4d002a 00000008 0001 0112 0003 00000001 000${orientation}0000 00000000`);

const segment = (marker: string, content: string): string => hex(`ff${marker}`) + size(content.length + 2, 2) + content;
const PROFILE = segment("e2", "ICC_PROFILE\0colours");
const SCAN = segment("c4", "table") + segment("da", "head") + hex("12 ff00 34 ffffd3 56");
const jpeg = (...parts: string[]): string => hex("ffd8") + parts.join("") + hex("ffd9");

test("a JPEG file keeps only its scans, its colours and its orientation", () => {
  const jfif = "JFIF\0" + hex("0101 00 0001 0001");
  for (const orientation of [1, 2, 3, 4, 5, 6, 7, 8]) {
    const metadata = [
      segment("e0", jfif + hex("0101 aabbcc")),
      segment("e1", `Exif\0\0${exif(orientation)}`),
      segment("e1", "http://ns.adobe.com/xap/1.0/\0GPSLatitude"),
      segment("e2", "MPF\0"),
      segment("ed", "Photoshop 3.0\0Ana"),
    ];
    const appended = jpeg(segment("e1", `Exif\0\0${exif(1)}`), SCAN);
    const file = jpeg(...metadata, PROFILE, SCAN, segment("fe", "Ana"), SCAN) + appended;
    const kept = orientation > 1 ? segment("e1", `Exif\0\0${onlyOrientation(orientation)}`) : "";
    const expected = jpeg(segment("e0", jfif + hex("0000")), kept, PROFILE, SCAN, SCAN);
    assert.equal(cleaned(file, "jpeg"), expected);
    assert.equal(cleaned(expected, "jpeg"), expected);
  }
});

const chunk = (type: string, content: string, crc = "crc!"): string => size(content.length, 4) + type + content + crc;
const png = (...chunks: string[]): string =>
  `\x89PNG\r\n\x1a\n${chunk("IHDR", "head")}${chunks.join("")}${chunk("IDAT", "pixels")}${chunk("IEND", "")}`;

test("a PNG file keeps only its pixels, its colours and its orientation", () => {
  const profile = chunk("iCCP", "colours");
  const file = `${png(chunk("tEXt", "Author\0Ana"), profile, chunk("eXIf", exif(6)), chunk("tIME", "now"))}more`;
  assert.equal(cleaned(file, "png"), png(profile, chunk("eXIf", onlyOrientation(6), hex("d6674b69"))));
});

test("an incomplete file is refused, and another format is named", () => {
  for (const [file, format] of [
    [jpeg(segment("e1", `Exif\0\0${exif(6)}`), SCAN), "jpeg"],
    [png(chunk("eXIf", exif(6))), "png"],
  ] as const) {
    assert.equal(formatOf(bytes(file)), format);
    for (let length = 0; length < file.length; length++)
      assert.equal(cleaned(file.slice(0, length), format), undefined, `${format} ${length}`);
  }
  const others = ["\0\0\0\x18ftypheic", "RIFF\0\0\0\0WEBP", "%PDF-1.7"];
  assert.deepEqual(
    others.map((it) => formatOf(bytes(it))),
    ["heic", "webp", undefined],
  );
});
