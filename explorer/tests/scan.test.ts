import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { encode } from "fast-png";
import type { Page } from "playwright-core";
import { COMMITTED, inspect, login, MARKUP, press, see, story, unique } from "./browser";
import { digest, send, store } from "./scans";

const WIDTH = 1200;
const HEIGHT = 480;
/** A dense block hides an object. Their values differ by less than one step of 8 bits over the image's range. */
const DENSE = 1_040;
const HIDDEN = 1_000;
const AIR = 60_000;
const within = (x: number, y: number, [left, top, right, bottom]: number[]): boolean =>
  x >= left && x < right && y >= top && y < bottom;
const data = Uint16Array.from({ length: WIDTH * HEIGHT }, (_, at) => {
  const x = at % WIDTH;
  const y = Math.floor(at / WIDTH);
  if (within(x, y, [570, 220, 630, 260])) return HIDDEN;
  if (within(x, y, [440, 150, 760, 330])) return DENSE;
  return within(x, y, [60, 60, 1140, 420]) ? 30_000 + 4_000 * (Math.floor(x / 120) % 4) : AIR;
});
const png = Buffer.from(encode({ width: WIDTH, height: HEIGHT, depth: 16, channels: 1, data }));
const small = Buffer.from(encode({ width: 40, height: 20, channels: 1, data: new Uint8Array(800).fill(128) }));
const colour = Buffer.from(
  encode({ width: WIDTH, height: HEIGHT, channels: 3, data: Buffer.alloc(WIDTH * HEIGHT * 3, "f08020", "hex") }),
);
/**
 * The same grey values as an uncompressed TIFF: the header, the pixels, and a directory of tags with one value each.
 */
const TAGS = { 256: WIDTH, 257: HEIGHT, 258: 16, 259: 1, 262: 1, 273: 8, 278: HEIGHT, 279: data.byteLength };
const words = (...values: number[]): Buffer => Buffer.from(Uint16Array.from(values).buffer);
const tiff = Buffer.concat([
  words(0x4949, 42, 8 + data.byteLength, (8 + data.byteLength) >> 16),
  Buffer.from(data.buffer),
  words(8, ...Object.entries(TAGS).flatMap(([tag, value]) => [Number(tag), 4, 1, 0, value, value >> 16]), 0, 0),
]);
const uff = Buffer.from("a scanner's own format");
const damaged = png.subarray(0, 100);

const view = (file: Buffer, format: string, bit_depth: number) => ({
  ...{ sha256: digest(file), bytes: file.length, format, bit_depth },
  ...{ width: WIDTH, height: HEIGHT },
});

/** Files or proposes a scan without annotations, and returns its id. The last view's file is never uploaded. */
async function fileScan(page: Page): Promise<string> {
  for (const file of [png, uff, small, damaged, tiff, colour]) await store(page, file);
  const example = "../schemas/records/reference-data/examples/good/drugs-in-bananas.json";
  const record = {
    ...JSON.parse(readFileSync(example, "utf8")),
    ...{ annotations: undefined, agreement: undefined, consensus: undefined, taxonomy: undefined },
    reference: `UY-X-${unique().toUpperCase()}`,
    images: [
      view(png, "png", 16),
      view(uff, "uff", 16),
      view(small, "png", 8),
      view(damaged, "png", 16),
      view(tiff, "tiff", 16),
      view(colour, "png", 8),
      view(Buffer.from(unique()), "png", 8),
    ],
  };
  const { results } = await send(page, "POST", `/v1/records/reference-data?${COMMITTED}`, { records: [record] });
  assert.match(results[0].outcome, /filed|proposed/, JSON.stringify(results));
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
  const from = await onScreen(page, x, y);
  const to = await onScreen(page, toX, toY);
  await page.mouse.move(...from);
  await page.mouse.down();
  await page.mouse.move(...to, { steps: 2 });
  await page.mouse.up();
}

const grey = (page: Page, x: number, y: number, channel = 0): Promise<number> =>
  page.evaluate(`document.querySelector("canvas").getContext("2d").getImageData(${x}, ${y}, 1, 1).data[${channel}]`);

async function annotate(page: Page): Promise<void> {
  await press(page, "Annotate");
  await page.getByRole("button", { name: "Polygon", exact: true }).waitFor();
  await see(page.getByRole("group", { name: "Labels" }), "Bricks of narcotics");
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
    await see(first, "Window 0 to 65,535");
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
    await first.getByLabel("Contrast").fill("95");
    await first.getByLabel("Brightness").fill("96.875");
    assert((await grey(first, 500, 240)) - (await grey(first, 600, 240)) > 80);
    await press(first, "Reset");
  });

  const views = first.getByLabel("View", { exact: true }).and(first.locator("select"));
  await step("views without a usable preview say why, and the original can be downloaded", async () => {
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
    await see(first, "The node cannot show this file");
    await views.selectOption("View 7");
    await see(first, "This node does not have the file of this view.");
  });

  await step("a TIFF view keeps its 16 bits, and an RGB view its colours", async () => {
    await views.selectOption("View 5");
    await see(first, "Window 0 to 65,535");
    await first.mouse.move(...(await onScreen(first, 600, 240)));
    await see(first, `: ${HIDDEN}`);
    await views.selectOption("View 6");
    await see(first, "Window 0 to 255");
    assert.deepEqual([await grey(first, 9, 9), await grey(first, 9, 9, 1), await grey(first, 9, 9, 2)], [240, 128, 32]);
    await views.selectOption("View 1");
  });

  await step("the second annotator enters shapes with the keyboard, and the draft survives a reload", async () => {
    await second.goto(path);
    await annotate(second);
    await second.getByRole("button", { name: "Add a box" }).press("Enter");
    for (const text of ["c", "572", "220", "60", "400"]) {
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
    // A corner is pulled out of the first edge, and removed again.
    await drag(first, [500, 175, 505, 155]);
    const corners = first.locator("[data-pane] circle[r='5']");
    assert.equal(await corners.count(), 4);
    await corners.nth(1).click({ modifiers: ["Alt"] });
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
    await see(second, "Other annotators’ answers are hidden");
    assert.deepEqual(await second.locator("[data-pane] text").allTextContents(), ["1 Cartons of cigarettes"]);
    await press(second, "Save the annotations");
    await see(second, "The annotators disagree on 2 of 2 objects.");
    assert.deepEqual((await shapes()).at(-1), ["tobacco.cartons", { box: { ...BOX, x: "572" } }]);
    await see(second, "can adjudicate after two other people have answered");
    assert.equal(await second.getByRole("button", { name: "Adjudicate" }).count(), 0);
  });

  await step("an officer compares the annotators side by side, and adjudicates in the editor", async () => {
    const officer = await open("uy-dna", "officer", `${path}?mode=compare`, { viewport: { width: 1440, height: 900 } });
    await press(officer.getByRole("row", { name: "weapon.pistol" }), /^Object/);
    await press(officer, "Auto");
    const placed = await officer.locator("canvas").evaluateAll((all) => all.map((it) => it.style.transform));
    assert.deepEqual(placed, [placed[0], placed[0]]);
    await see(officer.getByRole("row", { name: "tobacco.cartons" }), "94%");
    await inspect(officer, "scan-compare");
    await press(officer, "Adjudicate");
    await press(officer, "Reset");
    const objects = officer.getByRole("group", { name: /^Object \d$/ });
    await objects.getByLabel("Pistol").check();
    await officer.getByLabel("Reason").fill(MARKUP);
    // The object that only one annotator drew is neither kept nor dropped without a choice.
    await press(officer, "Record the decision");
    await objects.filter({ hasText: "Bricks" }).locator("input:invalid").first().waitFor();
    assert.equal((await stored()).adjudication, undefined);
    await inspect(officer, "scan-adjudicate");
    await objects.filter({ hasText: "Bricks" }).getByLabel("Keep no shape").check();
    // The adjudicator moves the kept shape, and adds an object that both annotators missed.
    await officer.getByRole("group", { name: "Shape 1" }).getByLabel("Left").fill("571");
    await press(officer, "Box");
    await press(officer, /Drill$/);
    await drag(officer, [100, 100, 200, 200]);
    await press(officer, "Record the decision");
    await see(officer, `Decided by ${login("uy-dna", "officer").name}`);
    const { consensus, annotations, adjudication } = await stored();
    const final = annotations.filter((it: { id: string }) => consensus.includes(it.id));
    assert.deepEqual(
      final.map((it: { label: string }) => it.label),
      ["weapon.pistol", "tool.drill"],
    );
    assert.deepEqual([final[0].shape, adjudication.reason], [{ box: { ...BOX, x: "571" } }, MARKUP]);
    await see(officer.getByRole("row", { name: "tool.drill" }), "Adjudicated");
    await see(officer.getByRole("row", { name: "narcotics.bricks" }), "Nothing there");
    await see(officer, "2 annotators");
    await see(officer, "Pistol (1), Drill (1)");
    await inspect(officer, "scan-adjudicated");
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
    await see(peru.getByRole("application"), "Pistol");
    const colours = await peru
      .locator("[data-pane] g:has(> polygon)")
      .evaluateAll((all) => all.map((it) => it.getAttribute("color")));
    assert.deepEqual([colours.length, new Set(colours).size], [2, 2]);
    assert.equal(await peru.getByRole("button", { name: "Annotate" }).count(), 0);
    await press(peru, "Agree with the annotations");
    await press(peru, "Record the agreement");
    await see(peru, "Peru agreed with the annotations.");
    await see(peru, "Verified in this browser");
    await see(peru, "this proof covers each image’s digest");
    await inspect(peru, "scan-partner");
    const brazil = await open("br-rfb", "analyst", path);
    await see(brazil, "This node does not hold the content");
    await see(brazil, "The images and annotations: this proof covers the scan’s nature");
  });

  await step(
    "an adjudicated scan takes no answer, and a change that ends the agreement needs a confirmation",
    async () => {
      await second.goto(`${path}?mode=annotate`);
      await press(second, "Correct the facts");
      await see(second.getByRole("dialog"), "Saving a change ends the agreement of Peru");
      await second.getByRole("dialog").locator("input[type=checkbox]:invalid").waitFor();
      await press(second.getByRole("dialog"), "Cancel");
      assert.equal(await second.getByRole("button", { name: /^(Annotate|Save)/ }).count(), 0);
    },
  );

  await step("an earlier version shows its own annotations, and a withdrawn scan has no image", async () => {
    await second.getByRole("link", { name: "Version 2" }).click();
    await see(second, "This is version 2, not the current one.");
    await see(second.getByRole("application"), "narcotics.bricks");
    const supervisor = await open("uy-dna", "supervisor", path);
    await see(supervisor.getByRole("region", { name: "Holders and readers" }), "Peru");
    await inspect(supervisor, "scan-own");
    async function withdraw(action: string, label: string): Promise<void> {
      await press(supervisor, action);
      await supervisor.getByLabel("Reason", { exact: true }).selectOption({ label });
      await press(supervisor.getByRole("dialog"), action);
    }
    await withdraw("Withdraw", "Duplicate");
    await see(supervisor, "This image is no longer available");
    await first.goto(`${path}?mode=annotate`);
    await see(first, /Uruguay withdrew this scan on .* Duplicate\./);
    await see(first, "This image is no longer available");
    await withdraw("Erase the content", "Right to erasure");
    await see(supervisor, "The content of this version is erased.");
    await inspect(supervisor, "scan-erased");
  });

  await step("with four-eyes approval, a second annotator works blind and sees nothing", async () => {
    const annotator = await open("cl-sna", "annotator", "/favicon.svg");
    const supervisor = await open("cl-sna", "supervisor", "/favicon.svg");
    const id = await fileScan(annotator);
    async function approve(): Promise<void> {
      const { pending } = await (await supervisor.request.get("/v1/records/reference-data/pending")).json();
      const proposals = [{ id, proposal: pending.find((it: { id: string }) => it.id === id).proposal }];
      await send(supervisor, "POST", `/v1/records/reference-data/approve?${COMMITTED}`, { proposals });
    }
    await approve();
    await annotator.goto(`/images/cl-sna/${id}`);
    await annotate(annotator);
    await annotator.keyboard.press("5");
    await drag(annotator, [570, 220, 630, 260]);
    await press(annotator, "Save the annotations");
    await see(annotator.getByRole("main"), "Your change awaits a supervisor’s approval.");
    await see(annotator, "This scan has no annotations.");
    await approve();

    const officer = await open("cl-sna", "officer", `/images/cl-sna/${id}`);
    await see(officer, "The first answer is hidden");
    await inspect(officer, "scan-blind");
    assert.equal(await officer.getByText("Pistol").count(), 0);
    await press(officer, "Show the first answer");
    await see(officer.getByRole("application"), "Pistol");
    await annotate(officer);
    await see(officer, "Views 2, 3, 4, 5, 6 and 7 have not been displayed here.");
    await press(officer, "Save “I see nothing”");
    await officer.locator("input[type=checkbox]:invalid").check();
    await press(officer, "Save “I see nothing”");
    await see(officer.getByRole("main"), "Your change awaits a supervisor’s approval.");
    await approve();
    await officer.reload();
    await see(officer, "The annotators disagree on 1 of 1 object.");
    await press(officer, "Compare annotators");
    await see(officer.getByRole("region", { name: "Light table" }), `${login("cl-sna", "officer").name} saw nothing.`);
  });

  await step("a noisy sample scan has the same pixels as in the browser's own decoder", async () => {
    const { scans } = await (await first.request.get("/v1/library/scans?member=uy-dna&reference=XR-000016")).json();
    await first.goto(`/images/uy-dna/${scans[0].id}`);
    await see(first.getByRole("application"), "Pistol");
    const differences = await first.evaluate(`(async () => {
      const image = await createImageBitmap(await (await fetch(document.querySelector("a[download]").href)).blob());
      const native = new OffscreenCanvas(image.width, image.height).getContext("2d");
      native.drawImage(image, 0, 0);
      const [expected, shown] = [native, document.querySelector("canvas").getContext("2d")]
        .map((it) => it.getImageData(0, 0, image.width, image.height).data);
      return expected.filter((value, at) => value !== shown[at]).length;
    })()`);
    assert.equal(differences, 0);
    await press(first, "Compare annotators");
    await see(first.getByRole("application").last(), "Drill");
    // Both annotators drew eight pallets, and only the threat is disputed.
    const kinds = await first
      .locator("[data-pane] g:has(> polygon)")
      .evaluateAll((all) => all.map((it) => it.dataset.kind));
    assert.deepEqual(kinds.sort(), [...Array(2).fill("disputed"), ...Array(16).fill("plain")]);
  });
});
