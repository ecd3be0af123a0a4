/**
 * Measures the time from opening the gallery until all 50 previews of a page are loaded, in Chromium.
 *
 * Run it with `npm test -- bench/gallery.ts`. Each first visit is to 50 new scans at Brazil's node, in a new browser
 * profile. IMAGE sets their size in pixels; ROUNDS sets the number of rounds.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { encode } from "fast-png";
import type { Page } from "playwright-core";
import { login, story, unique } from "../tests/browser";

const { IMAGE = "2048x768", ROUNDS = "3" } = process.env;
const [width, height] = IMAGE.split("x").map(Number);
assert(width > 0 && height > 0 && Number(ROUNDS) > 0, "IMAGE must look like 2048x768, and ROUNDS must be positive");

const MEMBER = "br-rfb";
const SCANS = 50;
const CHUNK_BYTES = 262_144;
/** High enough for the whole page: the browser loads only the previews near the window. */
const viewport = { width: 1920, height: 3200 };

/** Generates a 16-bit PNG image of vertical bands, with 6 bits of noise. */
function picture(): Buffer {
  const noise = createHash("shake256", { outputLength: width * height }).digest();
  const data = Uint16Array.from(noise, (it, at) => 30_000 + 20_000 * Math.sin((at % width) / 90) + (it >> 2));
  return Buffer.from(encode({ width, height, depth: 16, channels: 1, data }));
}

async function fileScans(page: Page, image: Buffer, prefix: string): Promise<void> {
  const headers = { Origin: login(MEMBER, "annotator").url };
  const { pseudonym } = await (await page.request.get("/v1/session")).json();
  // The node renders the thumbnails of the newest scans in advance.
  const time = new Date().toISOString().replace(/\.\d+/, "");
  const records = [];
  for (let number = 0; number < SCANS; number++) {
    const reference = `${prefix}/${number}`;
    // Bytes after the last chunk of a PNG file change only its digest.
    const file = Buffer.concat([image, Buffer.from(reference)]);
    const sha256 = createHash("sha256").update(file).digest("hex");
    for (let at = 0; at < file.length; at += CHUNK_BYTES) {
      const response = await page.request.put(`/v1/files/${sha256}/${at / CHUNK_BYTES}?bytes=${file.length}`, {
        headers: { ...headers, "Content-Type": "application/octet-stream" },
        data: file.subarray(at, at + CHUNK_BYTES),
      });
      assert(response.ok(), await response.text());
    }
    records.push({
      ...{ reference, nature: "synthetic", captured: time, entered: time, goods: {}, author: pseudonym },
      images: [{ sha256, bytes: file.length, format: "png", width, height, bit_depth: 16 }],
      device: { maker: "Precinto", model: "benchmark" },
      anonymization: { images: "none-there", metadata: "none-there", by: pseudonym },
      licence: { use: "open" },
    });
  }
  const response = await page.request.post("/v1/records/reference-data?wait=committed", { headers, data: { records } });
  const answer = await response.json();
  assert(
    answer.results?.every((it: { outcome: string }) => it.outcome === "filed"),
    JSON.stringify(answer),
  );
}

/** Waits until all previews are loaded, and returns the page's `performance.now()` at that moment. */
async function loaded(page: Page): Promise<number> {
  const time = await page.waitForFunction(
    (scans) =>
      [...document.images].filter((it) => it.complete && it.naturalWidth > 0).length === scans && performance.now(),
    SCANS,
    { polling: 10 },
  );
  return Number(await time.jsonValue());
}

/** Opens the gallery as a link within the running explorer does. */
async function follow(page: Page, path: string): Promise<number> {
  const began = await page.evaluate((path) => (history.pushState(null, "", path), performance.now()), path);
  return (await loaded(page)) - began;
}

/** Loads the whole application again. The page's clock starts with the navigation. */
async function reload(page: Page): Promise<number> {
  await page.reload({ waitUntil: "commit" });
  return loaded(page);
}

story("a gallery page of 50 previews", async ({ open }) => {
  const image = picture();
  const direct: number[] = [];
  const later: number[] = [];
  const reloaded: number[] = [];
  for (let round = 0; round < Number(ROUNDS); round++)
    for (const first of [direct, later]) {
      const page = await open(MEMBER, "annotator", "/", { viewport });
      const prefix = `BENCH-${unique()}`;
      await fileScans(page, image, prefix);
      if (first === later) await page.waitForTimeout(15_000);
      first.push(await follow(page, `/images?reference=${prefix}`));
      if (first === later) reloaded.push(await reload(page));
      await page.context().close();
    }
  const times = {
    "first visit, 15 s after the filing": later,
    "first visit, directly after the filing": direct,
    "reload of the whole application": reloaded,
  };
  console.log(
    `| 50 previews of 16-bit PNG files, ${IMAGE}, ${Math.round(image.length / 1000)} KB each | median ms | slowest ms | under 1 s |`,
  );
  console.log("| --- | --- | --- | --- |");
  for (const [name, list] of Object.entries(times)) {
    const sorted = list.map(Math.round).sort((a, b) => a - b);
    const median = sorted[sorted.length >> 1];
    console.log(`| ${name} | ${median} | ${sorted.at(-1)} | ${median < 1000 ? "reached" : "missed"} |`);
  }
});
