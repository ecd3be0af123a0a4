import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { encode } from "fast-png";
import type { Page } from "playwright-core";
import { inspect, login, MARKUP, press, see, story, unique } from "./browser";

const [WIDTH, HEIGHT] = [1200, 480];
/** A dense block hides an object. Their values differ by less than one step of 8 bits over the image's range. */
const [AIR, DENSE, HIDDEN] = [60_000, 1_040, 1_000];
const within = (x: number, y: number, [left, top, right, bottom]: number[]): boolean =>
  x >= left && x < right && y >= top && y < bottom;
const data = Uint16Array.from({ length: WIDTH * HEIGHT }, (_, at) => {
  const [x, y] = [at % WIDTH, Math.floor(at / WIDTH)];
  if (within(x, y, [570, 220, 630, 260])) return HIDDEN;
  if (within(x, y, [440, 150, 760, 330])) return DENSE;
  return within(x, y, [60, 60, 1140, 420]) ? 30_000 + 4_000 * (Math.floor(x / 120) % 4) : AIR;
});
const png = Buffer.from(encode({ width: WIDTH, height: HEIGHT, depth: 16, channels: 1, data }));
const small = Buffer.from(encode({ width: 40, height: 20, channels: 1, data: new Uint8Array(800).fill(128) }));
const uff = Buffer.from("a scanner's own format");
const damaged = png.subarray(0, 100);

const digest = (file: Buffer): string => createHash("sha256").update(file).digest("hex");
const view = (file: Buffer, format: string, bit_depth: number) => ({
  ...{ sha256: digest(file), bytes: file.length, format, bit_depth },
  ...{ width: WIDTH, height: HEIGHT },
});

async function send(page: Page, method: string, path: string, data: unknown) {
  const response = await page.request.fetch(path, { method, data, headers: { Origin: login("uy-dna", "admin").url } });
  assert(response.ok(), await response.text());
  return response.json();
}

/** Files a scan of Uruguay without annotations, and returns its id. */
async function fileScan(page: Page): Promise<string> {
  for (const file of [png, uff, small, damaged])
    await send(page, "PUT", `/v1/files/${digest(file)}/0?bytes=${file.length}`, file);
  const example = "../schemas/records/reference-data/examples/good/drugs-in-bananas.json";
  const record = {
    ...JSON.parse(readFileSync(example, "utf8")),
    ...{ annotations: undefined, agreement: undefined, consensus: undefined, taxonomy: undefined },
    reference: `UY-X-${unique().toUpperCase()}`,
    images: [view(png, "png", 16), view(uff, "uff", 16), view(small, "png", 8), view(damaged, "png", 16)],
  };
  const { results } = await send(page, "POST", "/v1/records/reference-data?wait=committed", { records: [record] });
  assert.equal(results[0].outcome, "filed", JSON.stringify(results));
  return results[0].id;
}

/** Returns the position on the screen of a point of the image. */
async function onScreen(page: Page, x: number, y: number): Promise<[number, number]> {
  await page.getByRole("application").scrollIntoViewIfNeeded();
  const box = await page.locator("canvas").boundingBox();
  assert(box);
  return [box.x + (x * box.width) / WIDTH, box.y + (y * box.height) / HEIGHT];
}

async function drag(page: Page, [x, y, toX, toY]: number[]): Promise<void> {
  const [from, to] = [await onScreen(page, x, y), await onScreen(page, toX, toY)];
  await page.mouse.move(...from);
  await page.mouse.down();
  await page.mouse.move(...to, { steps: 2 });
  await page.mouse.up();
}

const grey = (page: Page, x: number, y: number): Promise<number> =>
  page.evaluate(`document.querySelector("canvas").getContext("2d").getImageData(${x}, ${y}, 1, 1).data[0]`);

async function annotate(page: Page): Promise<void> {
  await press(page, "Annotate");
  await page.getByRole("button", { name: "Polygon", exact: true }).waitFor();
  // The choice appears only if the network has several label tables.
  for (const choice of await page.getByLabel("Label table").all()) await choice.selectOption("cargo-labels 2026-1");
}

const BOX = { x: "570", y: "220", width: "60", height: "40" };
const TRIANGLE = [
  { x: "460", y: "170" },
  { x: "540", y: "180" },
  { x: "490", y: "250" },
];

story("a scan is examined, annotated twice, adjudicated, and agreed by a partner", async ({ open, step }) => {
  const first = await open("uy-dna", "annotator", "/favicon.svg");
  const id = await fileScan(first);
  const path = `/images/uy-dna/${id}`;
  const stored = async () => (await (await first.request.get(`/v1/records/reference-data/${id}`)).json()).record;
  const shapes = async () =>
    (await stored()).annotations.map(({ label, shape }: { label: string; shape: object }) => [label, shape]);

  const account = { name: `second.${unique()}`, password: `password-${unique()}-${unique()}` };
  const second = await open("uy-dna", "admin", "/favicon.svg");
  await send(second, "POST", "/v1/users", { ...account, roles: ["annotator"] });
  await send(second, "POST", "/v1/session/cookie", account);

  await step("contrast separates 16-bit values that 8 bits would merge", async () => {
    await first.goto(path);
    await see(first, "This scan has no annotations.");
    await see(first, "Window 1,000 to 60,000");
    assert.equal(await grey(first, 500, 240), await grey(first, 600, 240));
    await first.mouse.move(...(await onScreen(first, 600, 240)));
    await first.mouse.wheel(0, -700);
    await see(first, /^[34]\d\d%$/);
    await press(first, "Auto");
    await see(first, /Window (999|1,000) to 1,04[01]/);
    assert((await grey(first, 500, 240)) > 240 && (await grey(first, 600, 240)) < 15);
    await press(first, "Invert");
    assert((await grey(first, 500, 240)) < 15 && (await grey(first, 600, 240)) > 240);
    await press(first, "Reset");
    // The sliders reach the same values.
    await first.getByLabel("Brightness").press("End");
    await first.getByLabel("Contrast").fill("90");
    assert((await grey(first, 500, 240)) - (await grey(first, 600, 240)) > 80);
    await press(first, "Reset");
  });

  await step("views without a usable preview say why, and the original can be downloaded", async () => {
    const views = first.getByLabel("View", { exact: true }).and(first.locator("select"));
    await views.selectOption("View 2");
    await see(first, "The explorer cannot display UFF files.");
    const [download] = await Promise.all([
      first.waitForEvent("download"),
      first.getByText("Download the original", { exact: true }).click(),
    ]);
    assert.deepEqual(readFileSync(await download.path()), uff);
    await views.selectOption("View 3");
    await see(first, "The record states 1200 × 480 pixels, but the file’s preview has 40 × 20.");
    await views.selectOption("View 4");
    await see(first, "[no-preview]");
    await views.selectOption("View 1");
  });

  await step("the second annotator enters shapes with the keyboard, and the draft survives a reload", async () => {
    await second.goto(path);
    await annotate(second);
    await second.getByRole("button", { name: "Add a box" }).press("Enter");
    for (const text of ["t", "572", "220", "60", "400"]) {
      await second.keyboard.type(text);
      await second.keyboard.press("Tab");
    }
    await see(second, "The shape must lie inside the image of 1200 × 480 pixels.");
    await second.keyboard.press("Shift+Tab");
    await second.keyboard.type("40");
    await second.reload();
    assert.equal(await second.getByLabel("Left").inputValue(), "572");
  });

  await step("the first annotator draws a box and a polygon on a zoomed and panned image", async () => {
    await annotate(first);
    await first.getByRole("application").focus();
    for (const key of ["+", "+", "ArrowLeft", "5"]) await first.keyboard.press(key);
    await drag(first, [560, 210, 600, 240]);
    await first.keyboard.press("v");
    await drag(first, [580, 225, 590, 235]);
    await drag(first, [610, 250, 630, 260]);
    for (const key of ["p", "2"]) await first.keyboard.press(key);
    for (const { x, y } of [...TRIANGLE, TRIANGLE[0]])
      await first.mouse.click(...(await onScreen(first, Number(x), Number(y))));
    await first.keyboard.press("v");
    await first.mouse.click(...(await onScreen(first, 495, 195)));
    await inspect(first, "scan-annotate");
    await first.keyboard.press("Delete");
    await first.getByRole("group", { name: "Shape 2" }).waitFor({ state: "detached" });
    await first.keyboard.press("Control+z");
    await press(first, "Save the annotations");
    await see(first, "The annotations await a second person’s review.");
    assert.deepEqual(await shapes(), [
      ["weapon.pistol", { box: BOX }],
      ["narcotics.bricks", { polygon: TRIANGLE }],
    ]);
    await see(first.getByRole("row", { name: "Object 1" }), login("uy-dna", "annotator").name);
  });

  await step("a concurrent save is refused without loss, and the second save shows the disagreement", async () => {
    await press(second, "Save the annotations");
    await see(second.getByRole("alert"), "Somebody saved a new version of this scan in the meantime.");
    await see(second, "Other annotators’ shapes are hidden");
    assert.deepEqual(await second.locator("[data-pane] text").allTextContents(), ["1 tobacco.cartons"]);
    await press(second, "Save the annotations");
    await see(second, "The annotators disagree on 2 of 2 objects.");
    assert.deepEqual((await shapes()).at(-1), ["tobacco.cartons", { box: { ...BOX, x: "572" } }]);
    await press(second, "Compare and adjudicate");
    await see(second, "You drew one of the disputed shapes, so you cannot decide.");
  });

  await step("an officer compares the annotators side by side, and adjudicates", async () => {
    const officer = await open("uy-dna", "officer", `${path}?mode=compare`);
    const objects = officer.getByRole("group", { name: /^Object \d$/ });
    const [box, polygon] = ["weapon.pistol", "narcotics.bricks"].map((hasText) => objects.filter({ hasText }));
    await box.getByRole("button").click();
    await press(officer, "Auto");
    const placed = await officer.locator("canvas").evaluateAll((all) => all.map((it) => it.style.transform));
    assert.deepEqual(placed, [placed[0], placed[0]]);
    await see(officer.getByRole("row", { name: "tobacco.cartons" }), "94%");
    await box.getByLabel("weapon.pistol").check();
    await polygon.getByLabel("Nothing there").check();
    await officer.getByLabel("Reason").fill(MARKUP);
    await inspect(officer, "scan-compare");
    await press(officer, "Record the decision");
    await see(officer, `Decided by ${login("uy-dna", "officer").name}`);
    const { consensus, annotations } = await stored();
    assert.deepEqual(consensus, [annotations.find((it: { label: string }) => it.label === "weapon.pistol").id]);
  });

  await step("a partner sees the result and agrees; a member without an agreement sees no image", async () => {
    const peru = await open("pe-sunat", "annotator", "/favicon.svg", { viewport: { width: 390, height: 800 } });
    const scan = `/v1/library/scans/${id}?member=uy-dna`;
    for (let tries = 0; (await (await peru.request.get(scan)).json()).review?.state !== "adjudicated"; tries++) {
      assert(tries < 300, "the partner did not receive the adjudication");
      await peru.waitForTimeout(200);
    }
    await peru.goto(path);
    await see(peru, MARKUP);
    await see(peru.getByRole("application"), "weapon.pistol");
    assert.equal(await peru.locator("[data-pane] text").count(), 1);
    assert.equal(await peru.getByRole("button", { name: "Annotate" }).count(), 0);
    await press(peru, "Agree with the annotations");
    await press(peru, "Record the agreement");
    await see(peru, "Peru agreed with the annotations.");
    await see(peru, "Verified in this browser");
    await inspect(peru, "scan-partner");
    await see(await open("br-rfb", "analyst", path), "This node does not hold the content");
  });

  await step("a change that drops the adjudication and the agreement needs a confirmation", async () => {
    await second.goto(`${path}?mode=annotate`);
    await see(second, "drops the earlier adjudication. Saving a change ends the agreement of Peru");
    await second.getByLabel("Label", { exact: true }).selectOption("weapon.pistol");
    await press(second, "Save the annotations");
    await second.locator("input:invalid:focus").check();
    assert((await stored()).adjudication);
    await press(second, "Save the annotations");
    await see(second, "The annotators disagree on 1 of 2 objects.");
    assert.equal((await stored()).adjudication, undefined);
  });

  await step("an earlier version shows its own annotations, and a withdrawn scan has no image", async () => {
    await second.getByRole("link", { name: "Version 2" }).click();
    await see(second, "This is version 2, not the current one.");
    await see(second.getByRole("application"), "narcotics.bricks");
    const supervisor = await open("uy-dna", "supervisor", "/favicon.svg");
    await send(supervisor, "POST", `/v1/records/reference-data/${id}/withdraw?wait=committed`, { reason: "duplicate" });
    await first.goto(`${path}?mode=annotate`);
    await see(first, /Uruguay withdrew this scan on .* Duplicate\./);
    await see(first, "This image is no longer available");
  });

  await step("a noisy sample scan has the same pixels as in the browser's own decoder", async () => {
    const { scans } = await (await first.request.get("/v1/library/scans?member=uy-dna&reference=XR-000016")).json();
    await first.goto(`/images/uy-dna/${scans[0].id}`);
    await see(first.getByRole("application"), "weapon.pistol");
    const differences = await first.evaluate(`(async () => {
      const image = await createImageBitmap(await (await fetch(document.querySelector("a[download]").href)).blob());
      const native = new OffscreenCanvas(image.width, image.height).getContext("2d");
      native.drawImage(image, 0, 0);
      const [expected, shown] = [native, document.querySelector("canvas").getContext("2d")]
        .map((it) => it.getImageData(0, 0, image.width, image.height).data);
      return expected.filter((value, at) => value !== shown[at]).length;
    })()`);
    assert.equal(differences, 0);
    await press(first, "Compare and adjudicate");
    await see(first.getByRole("application").last(), "tool.drill");
    // Both annotators drew eight pallets, and only the threat is disputed.
    const kinds = await first
      .locator("[data-pane] g:has(> polygon)")
      .evaluateAll((all) => all.map((it) => it.dataset.kind));
    assert.deepEqual(kinds.sort(), [...Array(2).fill("disputed"), ...Array(16).fill("plain")]);
  });
});
