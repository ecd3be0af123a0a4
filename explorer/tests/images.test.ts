import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decode, encode } from "fast-png";
import type { Locator, Page } from "playwright-core";
import type { Schemas } from "../src/api/client";
import { cli, inspect, MARKUP, press, see, story, unique } from "./browser";

const NARROW = { width: 360, height: 800 };
const sha256 = (bytes: Buffer): string => createHash("sha256").update(bytes).digest("hex");
const file = (name: string, buffer: Buffer) => ({ name, buffer, mimeType: "application/octet-stream" });
const tiles = (page: Page): Locator => page.getByRole("list", { name: "Scans" }).getByRole("listitem");
const supervise = (at: string, ...args: string[]) => cli("--at", at, "--account", "supervisor", "agreement", ...args);
const json = async (page: Page, path: string) => (await page.request.get(path)).json();

/** A 16-bit image of noise, which needs two chunks. Its text chunk makes the file new to the node. */
function png(text: string): Buffer {
  const width = 640;
  const height = 256;
  const noise = createHash("shake256", { outputLength: 2 * width * height }).digest();
  const data = Uint16Array.from({ length: width * height }, (_, at) => noise.readUint16BE(2 * at));
  return Buffer.from(encode({ width, height, depth: 16, channels: 1, data, text: { Comment: text } }));
}

/** An uncompressed 8-bit TIFF image of 30 x 20 pixels. */
function tiff(): Buffer {
  const tags = Object.entries({ 256: 30, 257: 20, 258: 8, 259: 1, 262: 1, 273: 128, 278: 20, 279: 600 });
  const bytes = Buffer.alloc(728, 90).fill(0, 0, 128);
  bytes.write("II*\0\x08\0\0\0\x08\0");
  tags.forEach(([tag, value], at) =>
    Buffer.from(Uint16Array.of(+tag, 3, 1, 0, value, 0).buffer).copy(bytes, 10 + 12 * at),
  );
  return bytes;
}

async function fill(page: Page, reference: string): Promise<void> {
  await page.getByLabel("Reference").fill(reference);
  await page.getByLabel("Nature").selectOption("staged");
  await page.getByLabel("Captured at").fill("2026-03-14T09:30");
  await page.getByLabel("Scanner maker").fill(MARKUP);
  await page.getByLabel("Scanner model").fill("T1");
  await page.getByLabel("Threat").selectOption("drugs");
  await page.getByLabel("Personal data in the images").selectOption("none-there");
  await page.getByLabel("Personal data in the metadata").selectOption("removed");
  await page.getByLabel("Licence", { exact: true }).selectOption("customs");
}

async function addRawFile(page: Page, name: string): Promise<void> {
  await page.getByLabel("Image files").setInputFiles(file("scan.uff", Buffer.from(name)));
  await page.getByLabel("Format").selectOption("uff");
  await page.getByLabel("Width in pixels").fill("2000");
  await page.getByLabel("Height in pixels").fill("900");
  await page.getByLabel("Bit depth", { exact: true }).fill("16");
}

/** Waits until the first image within the element has been decoded, and returns its width. */
const shown = (within: Locator): Promise<number> =>
  within
    .locator("img")
    .first()
    .evaluate((it: HTMLImageElement) => it.decode().then(() => it.naturalWidth));

story("the X-ray library is browsed, counted and extended", async ({ open, step }) => {
  const reference = `XR/${unique()}`;
  const page = await open("uy-dna", "annotator", "/images");

  await step("the gallery has pages of 50 previews, and its filters are in the address", async () => {
    assert.equal(await shown(tiles(page)), 320);
    assert.equal(await tiles(page).count(), 50);
    const { total } = await json(page, "/v1/library/scans");
    await see(page, `${total} scans`);
    await page.getByRole("link", { name: "Next page" }).click();
    await tiles(page).nth(49).waitFor({ state: "detached" });
    await tiles(page).first().waitFor();
    assert.equal(await tiles(page).count(), total - 50);
    await page.getByRole("link", { name: "Previous page" }).click();
    await tiles(page).nth(49).waitFor();
    await page.getByRole("link", { name: "Next page" }).click();
    // A filter starts again at the first page.
    await press(page, /^Filters/);
    await page.getByLabel("Administration").selectOption({ label: "Peru" });
    await page.getByLabel("Threat", { exact: true }).selectOption({ label: "Narcotics" });
    await page.getByLabel("Scanner").selectOption("Precinto sample portal");
    await page.reload();
    await see(page, /^5 scans$/);
    await shown(tiles(page).last());
    await inspect(page, "images-gallery");
    await page.getByLabel("Reference").fill("xr-000010");
    await page.keyboard.press("Enter");
    await see(page, /^1 scan$/);
    await see(tiles(page), "2 views");
    await press(page, /^Filters/);
    await page.getByLabel("Nature").selectOption("real");
    await see(page, "No scan matches these filters.");
  });

  await step("the report describes the labels, and its counts lead to the scans", async () => {
    await page.getByRole("link", { name: "Library report" }).click();
    await see(page.getByRole("row", { name: "narcotics.bricks" }), "Bricks of narcotics");
    await see(page.getByRole("region", { name: "Images that you cannot use" }), "Brazil");
    await inspect(page, "images-report");
    await page.setViewportSize(NARROW);
    await inspect(page, "images-report-narrow");
    const count = page.getByRole("row", { name: /^Narcotics/ }).getByRole("link");
    const scans = Number(await count.textContent());
    await count.click();
    await see(page, `${scans} scans`);
    assert.equal(await tiles(page).count(), scans);
    await inspect(page, "images-gallery-narrow");
  });

  const brazil = await open("br-rfb", "annotator", "/images/new");
  const side = png(reference);
  const top = tiff();

  await step("the form reads the files, and shows the node's errors before it uploads", async () => {
    const chooser = brazil.getByLabel("Image files");
    await chooser.setInputFiles([file("cut.png", side.subarray(0, 1000)), file("nothing.tif", Buffer.of())]);
    await see(brazil, "cut.png was not added: it is damaged");
    await see(brazil, "nothing.tif was not added: it is empty");
    await chooser.setInputFiles([file("<b>side.png", side), file("top.tif", top)]);
    await see(brazil, "PNG, 640 × 256 pixels, 16-bit");
    await see(brazil, "TIFF, 30 × 20 pixels, 8-bit");
    await brazil.getByLabel("Bit depth of the data").selectOption("14");
    await addRawFile(brazil, reference);
    await fill(brazil, "SAMPLE-1/XR-000001");
    await brazil.getByLabel("Container no.").fill("CSQU3054384");
    await press(brazil, "File the scan");
    await see(brazil, "Container no.: Wrong check digit.");
    assert.equal(await brazil.getByLabel("Container no.").getAttribute("aria-invalid"), "true");
    await inspect(brazil, "images-upload");
    await brazil.getByLabel("Container no.").fill("CSQU3054383");
    await press(brazil, "File the scan");
    await see(brazil, "A record with this reference exists already.");
    assert.equal((await json(brazil, `/v1/files/${sha256(side)}`)).code, "unknown-file");
    await brazil.setViewportSize(NARROW);
    await inspect(brazil, "images-upload-narrow");
  });

  await step("an interrupted upload continues, and the scan opens", async () => {
    await brazil.getByLabel("Reference").fill(reference);
    await brazil.route(/\/v1\/files\/\w+\/1\?/, (route) => route.abort(), { times: 1 });
    await press(brazil, "File the scan");
    await see(brazil, "The node does not respond");
    await press(brazil, "File the scan");
    await brazil.getByRole("heading", { name: reference }).waitFor();
    // The noise fills all 16 bits.
    await see(brazil, "The record states 14 bits, but the file has higher values.");
    await see(brazil, "Window 0 to 65,535");
    const path = new URL(brazil.url()).pathname;
    const { record } = await json(brazil, `/v1/records/reference-data/${path.split("/").at(-1)}`);
    assert.deepEqual(record.images, [
      { sha256: sha256(side), bytes: side.length, format: "png", width: 640, height: 256, bit_depth: 14 },
      { sha256: sha256(top), bytes: top.length, format: "tiff", width: 30, height: 20, bit_depth: 8 },
      {
        sha256: sha256(Buffer.from(reference)),
        bytes: reference.length,
        format: "uff",
        width: 2000,
        height: 900,
        bit_depth: 16,
      },
    ]);
    assert.deepEqual([record.device.maker, record.goods.irregularities], [MARKUP, ["drugs"]]);
    await brazil.goto(`/search?q=${path.split("/").at(-1)}`);
    assert.equal(await brazil.getByRole("link", { name: reference }).getAttribute("href"), path);
  });

  await step("the gallery says why a scan has no preview", async () => {
    await brazil.goto("/images/new");
    await addRawFile(brazil, `${reference}-raw`);
    await fill(brazil, `${reference}-raw`);
    await press(brazil, "File the scan");
    await brazil.getByRole("heading", { name: `${reference}-raw` }).waitFor();
    await brazil.goto("/images/new");
    // The header is intact, but the pixels are missing.
    await brazil.getByLabel("Image files").setInputFiles(file("cut.tif", top.subarray(0, 200)));
    await fill(brazil, `${reference}-cut`);
    await press(brazil, "File the scan");
    await brazil.getByRole("heading", { name: `${reference}-cut` }).waitFor();
    await brazil.setViewportSize({ width: 1280, height: 800 });
    await brazil.goto(`/images?reference=${reference}`);
    await see(brazil, "UFF files have no preview.");
    await see(brazil, "No preview: the file is damaged or too large.");
    await inspect(brazil, "images-no-preview");
  });

  await step("where the node requires it, a supervisor sees and approves a scan", async () => {
    const chile = await open("cl-sna", "annotator", "/favicon.svg");
    for (const outcome of [
      "The scan awaits a supervisor’s approval.",
      "A record with this reference awaits approval.",
    ]) {
      await chile.goto("/images/new");
      await chile.getByLabel("Image files").setInputFiles(file("side.png", side));
      await see(chile, "PNG, 640");
      await chile.getByLabel("Bit depth of the data").selectOption("16");
      await fill(chile, reference);
      await press(chile, "File the scan");
      await see(chile, outcome);
    }
    const supervisor = await open("cl-sna", "supervisor", "/images?nature=staged");
    await supervisor.getByRole("link", { name: "Awaiting approval" }).click();
    await press(supervisor.getByRole("row", { name: reference }), "Review");
    assert.equal(await shown(supervisor.getByRole("dialog")), 640);
    await inspect(supervisor, "images-approval");
    await press(supervisor, "Approve");
    await see(supervisor, "The proposal is approved");
    await supervisor.goto(`/images?reference=${reference}`);
    await see(tiles(supervisor), "Staged");
    await supervisor.goto("/images/new");
    await see(supervisor, "does not have the role for this page");
  });

  await step("an image classifier has a card, and is neither activated nor offered for scoring", async () => {
    const { records } = await json(
      brazil,
      "/v1/records/reference-data?member=br-rfb&purpose=risk-model-training&limit=1",
    );
    const { id, card } = await register(records[0]);
    const supervisor = await open("br-rfb", "supervisor", "/analytics");
    await supervisor.getByRole("link", { name: card.reference, exact: true }).waitFor();
    await inspect(supervisor, "images-models");
    await supervisor.getByRole("link", { name: card.reference, exact: true }).click();
    await see(supervisor, "Its mean AUC is 0.90, against 0.88 for a grey-value histogram.");
    await see(supervisor, MARKUP);
    await see(supervisor.getByRole("row", { name: "Own images · Real" }), "0.70 (0.60–0.80)");
    await supervisor.getByRole("button", { name: "Retire" }).waitFor();
    assert.equal(await supervisor.getByRole("button", { name: "Activate" }).count(), 0);
    await see(supervisor.getByRole("row", { name: "Uruguay" }).first(), "narcotics.bricks (16)");
    assert.equal(await supervisor.getByText("no longer in force").count(), 0);
    const { agreement } = card.classifier.federation;
    await supervise("br-rfb", "leave", agreement);
    await see(supervisor, "no longer in force among all participants");
    await inspect(supervisor, "images-classifier");
    await supervisor.getByRole("link", { name: agreement }).click();
    await see(supervisor, "The parties share no records.");
    await supervisor.getByRole("link", { name: "Today" }).click();
    await see(supervisor, /awaits? your decision/);
    assert.equal(await supervisor.locator(`a[href$="${id}"]`, { hasText: "Review" }).count(), 0);
    await supervisor.goto("/analytics/score");
    await supervisor.getByRole("option", { name: "demo/1" }).waitFor({ state: "attached" });
    assert.equal(await supervisor.getByRole("option", { name: card.reference }).count(), 0);
  });
});

/** A 16-bit file with 12-bit data: a dark object on a grey ground, and one saturated pixel. */
function twelveBit(text: string): Buffer {
  const width = 200;
  const height = 100;
  const data = Uint16Array.from({ length: width * height }, (_, at) => (at % width < 50 ? 1_024 : 3_072)).fill(
    65_535,
    0,
    1,
  );
  return Buffer.from(encode({ width, height, depth: 16, channels: 1, data, text: { Comment: text } }));
}

/** A JPEG image of 120 x 40 stored pixels, whose orientation tag turns it upright. */
async function jpeg(page: Page, text: string): Promise<Buffer> {
  const plain = await page.screenshot({ type: "jpeg", clip: { x: 0, y: 0, width: 120, height: 40 } });
  const exif = Buffer.from("ffe100224578696600004d4d002a00000008000101120003000000010006000000000000", "hex");
  const comment = Buffer.concat([Buffer.of(0xff, 0xfe, 0, text.length + 2), Buffer.from(text)]);
  return Buffer.concat([plain.subarray(0, 2), exif, comment, plain.subarray(2)]);
}

story("a collection is uploaded as a batch, and two people annotate it in turn", async ({ open, step }) => {
  const prefix = `B${unique()}/`;
  const page = await open("br-rfb", "annotator", "/images");
  const row = (name: string): Locator => page.getByRole("row").filter({ has: page.getByText(name, { exact: true }) });
  const listed = async (query = ""): Promise<Schemas["ScanOutline"][]> =>
    (await json(page, `/v1/library/scans?reference=${prefix}${query}`)).scans;
  async function stored(name: string) {
    return (await json(page, `/v1/records/reference-data?reference=${prefix}${name}`)).records[0].record;
  }
  const good = ["a", "b", "c", "d", "e", "f", "Cámara 2 (g)"].map((it) => file(`${it}.png`, twelveBit(prefix + it)));

  await step("a batch beyond the limit is refused whole, and a wrong common fact stops it", async () => {
    await page.getByRole("link", { name: "Upload many scans" }).click();
    await fill(page, prefix);
    await page.getByLabel("Bit depth of the data").selectOption("12");
    await page.getByLabel("Image files").setInputFiles(Array(1_001).fill(file("x.png", Buffer.of(0))));
    await see(page, "No file was added: the batch would have 1,001 files, and the limit is 1,000.");
    await page
      .getByLabel("Image files")
      .setInputFiles([
        ...good,
        file("cut.png", good[0].buffer.subarray(0, 100)),
        file("notes.txt", Buffer.from("notes")),
        file("copy.png", good[0].buffer),
        file("a.tif.png", twelveBit(prefix)),
      ]);
    await page.getByLabel("Reference: a.tif.png").fill(`${prefix}a`);
    await page.getByLabel("Captured at").fill("2999-01-01T00:00");
    await press(page, "File 11 scans");
    await see(page.getByRole("alert"), "The upload has stopped.");
    assert.equal(await page.getByText("Waiting", { exact: true }).count(), 11);
    await page.getByLabel("Captured at").fill("2026-03-14T09:30");
  });

  await step("failed files do not lose the others, and a stopped batch continues", async () => {
    await page.route(`**/v1/files/${sha256(good[1].buffer)}/0?*`, (route) => route.abort(), { times: 1 });
    await page.route(`**/v1/files/${sha256(good[2].buffer)}/0?*`, () => undefined, { times: 1 });
    await press(page, "File 11 scans");
    await see(row("c.png"), "Uploading");
    await see(page, "2 of 11 files processed.");
    await press(page, "Stop");
    await see(page, "1 scan was filed. 1 file failed. 9 files are still waiting.");
    await see(row("b.png"), "The node does not respond");
    await press(page, "File 10 scans");
    await see(page, "7 scans were filed. 1 image was there already, and keeps its earlier facts. 3 files failed.");
    await see(row("cut.png"), "The file is damaged");
    await see(row("notes.txt"), "cannot read an image’s size");
    await see(row("a.tif.png"), "A record with this reference exists already.");
    await row("copy.png")
      .getByRole("link", { name: `${prefix}a` })
      .waitFor();
    await page.setViewportSize(NARROW);
    await inspect(page, "images-batch-narrow");
    await page.setViewportSize({ width: 1280, height: 800 });
    await page.getByLabel("Reference: a.tif.png").fill(`${prefix}h`);
    await press(page, "File 3 scans");
    await see(page, "8 scans were filed.");
    const { images, device } = await stored("Camara-2-g");
    assert.deepEqual([images[0].sha256, images[0].bit_depth, device.maker], [sha256(good[6].buffer), 12, MARKUP]);
  });

  await step("the same files are not filed again, also under another prefix", async () => {
    for (const again of [prefix, `${prefix}again/`]) {
      await page.reload();
      await page.getByLabel("Reference prefix").fill(again);
      await page.getByLabel("Image files").setInputFiles(good.slice(0, 2));
      await press(page, "File 2 scans");
      await see(page, /^2 images were there already/);
    }
    assert.deepEqual(
      (await listed()).map((it) => it.version),
      Array(8).fill(1),
    );
  });

  await step("with four-eyes approval, a repeated batch proposes nothing twice", async () => {
    const chile = await open("cl-sna", "annotator", "/images/batch");
    await fill(chile, prefix);
    await chile.getByLabel("Bit depth of the data").selectOption("12");
    await chile.getByLabel("Use the time at which each file").check();
    for (const outcome of ["1 scan awaits a supervisor’s approval.", "1 image was there already"]) {
      await chile.getByLabel("Image files").setInputFiles(good[0]);
      await press(chile, "File 1 scan");
      await see(chile, outcome);
    }
    const { pending } = await json(chile, "/v1/records/reference-data/pending");
    const times = pending.flatMap(({ record }: { record: Record<string, string> }) =>
      record.reference.startsWith(prefix) ? [record.captured.startsWith("2026-03-14")] : [],
    );
    assert.deepEqual(times, [false]);
  });

  const order = (await listed()).map((it) => it.reference ?? "");
  const at = (page: Page, index: number): Promise<void> =>
    page.getByRole("heading", { name: order[index], exact: true }).waitFor();
  async function start(page: Page): Promise<void> {
    await page.goto(`/images?reference=${prefix}&review=none`);
    await tiles(page).first().getByRole("link").click();
    await press(page, "Annotate");
    await page.getByRole("application").waitFor();
  }
  async function draw(page: Page): Promise<void> {
    // The buttons move when the image appears.
    await page.getByRole("application").waitFor();
    await press(page, "Add a box");
    await page.getByRole("group", { name: "Shape 1" }).getByLabel("Label").selectOption("weapon.pistol");
  }

  await step("white is the top of the recorded bit depth, whatever the brightest pixel", async () => {
    await start(page);
    await see(page, "Window 0 to 4,095");
    const greys = `[10, 100].map((x) => document.querySelector("canvas").getContext("2d").getImageData(x, 9, 1, 1).data[0])`;
    assert.deepEqual(await page.evaluate(greys), [64, 191]);
    await press(page, "Auto");
    const [object, ground] = await page.evaluate<number[]>(greys);
    assert(object < 15 && ground > 240);
  });

  await step("two annotators who meet on a scan lose nothing, and then work on different scans", async () => {
    const officer = await open("br-rfb", "officer", "/favicon.svg");
    await start(officer);
    for (const it of [page, officer]) await draw(it);
    await inspect(page, "scan-queue");
    await press(page, "Save and next");
    await at(page, 1);
    await press(officer, "Save and next");
    await see(officer.getByRole("alert"), "Somebody saved a new version of this scan in the meantime.");
    await press(officer, "Save and next");
    await see(officer, "A colleague works on this part of the list, so you continue 3 scans further down.");
    for (const index of [4, 5]) {
      await at(officer, index);
      await draw(officer);
      await press(officer, "Save and next");
    }
    await at(officer, 6);
    assert.deepEqual(
      (await listed("&review=reviewed")).map((it) => it.reference),
      [order[0]],
    );
  });

  await step("the next scan is the next that still matches, and the list has an end", async () => {
    await page.reload();
    await draw(page);
    // The shortcut does nothing until the image is shown.
    await see(page, "Window 0 to 4,095");
    await page.keyboard.press("Control+Enter");
    await at(page, 2);
    await press(page, "Skip this scan");
    await at(page, 3);
    await draw(page);
    await page.route("**/v1/library/scans?*", (route) => route.abort(), { times: 1 });
    await press(page, "Save and next");
    await see(page, "The next scan could not be opened.");
    await press(page, "Try again");
    // A skipped scan stays in the list, and does not come again.
    await at(page, 6);
    await see(page, "Window 0 to 4,095");
    // The usual shortcut does not record an empty answer.
    await page.keyboard.press("Control+Enter");
    await see(page.getByRole("status"), "Ctrl+Shift+Enter saves an answer without shapes");
    assert.equal((await stored(order[6].slice(prefix.length))).answers, undefined);
    await page.keyboard.press("Control+Shift+Enter");
    await at(page, 7);
    assert.equal((await stored(order[6].slice(prefix.length))).answers.length, 1);
    await draw(page);
    await press(page, "Save and next");
    await see(page, "You have reached the end of the list.");
    await see(page, /^1 scan$/);
    assert.deepEqual(
      (await listed("&review=none")).map((it) => it.reference),
      [order[2]],
    );
  });

  await step("a JPEG file is shown as stored, and 12-bit data in a record of 16 bits as in its thumbnail", async () => {
    const photo = await jpeg(page, prefix);
    // The frame header of a 12-bit file, which the browser cannot decode.
    const deep = Buffer.from(photo);
    deep.set([0xc1, 0, 17, 12], photo.indexOf(Buffer.of(0xff, 0xc0, 0, 17)) + 1);
    await page.goto("/images/batch");
    await fill(page, `J${prefix}`);
    await page.getByLabel("Bit depth of the data").selectOption("");
    const unstated = twelveBit(`J${prefix}`);
    await page
      .getByLabel("Image files")
      .setInputFiles([
        file("photo.jpg", photo),
        file("deep.jpg", deep),
        file("unstated.png", unstated),
        file("cut.jpg", photo.subarray(0, -100)),
      ]);
    await press(page, "File 4 scans");
    await see(page, "2 scans were filed. 2 files failed.");
    await see(row("unstated.png"), "Choose the bit depth of its data");
    await page.getByLabel("Bit depth of the data").selectOption("16");
    await press(page, "File 2 scans");
    await see(page, "3 scans were filed. 1 file failed.");
    await see(row("cut.jpg"), "The file is damaged");
    await page.getByRole("link", { name: "Show the scans without annotations" }).click();
    const tile = tiles(page).filter({ hasText: "photo" });
    assert.equal(await shown(tile), 120);
    await tile.getByRole("link").click();
    await see(page, "JPEG, 120 × 40 · 8");
    await see(page, "Window 0 to 255");
    assert.equal(await page.getByText("The record states").count(), 0);

    await page.goBack();
    const other = tiles(page).filter({ hasText: "unstated" });
    const source = (await other.locator("img").getAttribute("src")) ?? "";
    const { data, width } = decode(await (await page.request.get(source)).body());
    assert.deepEqual([data[9 * width + 10], data[9 * width + 100]], [64, 191]);
    await other.getByRole("link").click();
    await see(page, "PNG, 200 × 100 · 16");
    await see(page, "Window 0 to 4,095");
  });
});

/** Registers a card with invented figures at Brazil's node. Training would need the packages of the Python SDK. */
async function register({ member, id, version, public: { commitment } }: Schemas["RecordAnswer"]) {
  const result = (method: string, nature: string, auc: number, label?: string) => {
    const [low, value, high] = [auc - 0.1, auc, auc + 0.1].map((it) => it.toFixed(2));
    return { method, owner: "own", nature, label, cases: 20, positives: 8, auc: { value, low, high } };
  };
  const agreement = `run-${unique()}`;
  const plan = sha256(Buffer.of());
  const terms = `--party br-rfb --party uy-dna --no-records --text ${plan} --purpose risk-model-training --from 2026-01-01`;
  await supervise("uy-dna", "propose", agreement, ...terms.split(" "));
  await supervise("br-rfb", "sign", agreement);
  const labels = [{ label: "narcotics.bricks", train: 16 }];
  const participants = ["br-rfb", "uy-dna"].map((member) => ({ member, scans: 1, images: 40, labels }));
  const classifier = {
    federation: { agreement, plan, secure_aggregation: false, participants },
    backbone: { name: "timm/resnet18.a1_in1k", sha256: sha256(Buffer.of()) },
    taxonomy: { table: "common/cargo-labels", version: "2026-1" },
    sources: [{ member, real: 30, staged: 0, synthetic: 70 }],
    labels: [{ label: "narcotics.bricks", train: 32, validation: 8 }],
    results: [
      ...[result("pooled", "all", 0.9), result("local", "all", 0.8), result("histogram", "all", 0.88)],
      ...[result("pooled", "real", 0.7), result("pooled", "all", 0.9, "narcotics.bricks")],
    ],
  };
  const warnings = [{ code: "baseline-as-good", message: MARKUP }];
  const directory = mkdtempSync(join(tmpdir(), "precinto-classifier-"));
  try {
    const header = JSON.stringify({
      bias: { dtype: "F32", shape: [1], data_offsets: [0, 4] },
      __metadata__: { run: unique() },
    });
    const length = Buffer.from(BigUint64Array.of(BigInt(header.length)).buffer);
    writeFileSync(join(directory, "model.safetensors"), Buffer.concat([length, Buffer.from(header), Buffer.alloc(4)]));
    writeFileSync(join(directory, "records.jsonl"), `${JSON.stringify({ member, id, version, commitment })}\n`);
    writeFileSync(
      join(directory, "card.json"),
      JSON.stringify({ trained: "2026-03-14T09:30:00Z", engine: "test", classifier, warnings }),
    );
    return await cli("--at", "br-rfb", "--account", "analyst", "model", "register", directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
