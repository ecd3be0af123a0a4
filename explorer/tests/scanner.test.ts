import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { encode } from "fast-png";
import { tallyOf } from "../src/pages/images/practice/tally";
import { COMMITTED, inspect, press, see, story, unique } from "./browser";
import { digest, send, store } from "./scans";

const CONTAINER = "TCLU7654320";
const TAXONOMY = { table: "cargo-labels", version: "2026-1" };
const at = (x: number, image = 0) => ({
  ...{ image, label: "weapon.pistol" },
  shape: { box: { x: String(x), y: "10", width: "20", height: "20" } },
});

test("each shape of an answer finds at most one object, in its own view", () => {
  assert.deepEqual(tallyOf([at(8), at(0), at(100)], [at(0), at(50)]), { hits: 1, misses: 1, falseAlarms: 2 });
  assert.deepEqual(tallyOf([at(12), at(50, 1)], [at(0), at(50)]), { hits: 1, misses: 1, falseAlarms: 1 });
});

story("the library helps an officer at the scanner", async ({ open, step }) => {
  const prefix = `S${unique().toUpperCase()}`;
  const officer = await open("uy-dna", "officer", "/favicon.svg", { viewport: { width: 1440, height: 900 } });
  const example = (name: string) => JSON.parse(readFileSync(`../schemas/records/${name}.json`, "utf8"));
  const scanOf = (id: string) => send(officer, "GET", `/v1/library/scans/${id}`);
  async function file(type: string, record: object): Promise<string> {
    const { results } = await send(officer, "POST", `/v1/records/${type}?${COMMITTED}`, { records: [record] });
    assert.equal(results[0].outcome, "filed", JSON.stringify(results));
    return results[0].id;
  }
  async function fileScan(name: string, captured: string, fields: object): Promise<string> {
    const data = Uint8Array.from({ length: 120 * 60 }, (_, index) => 60 + (index % 120));
    const png = Buffer.from(encode({ width: 120, height: 60, channels: 1, data, text: { Comment: prefix + name } }));
    await store(officer, png);
    const { device, anonymization, licence, author } = example("reference-data/examples/good/drugs-in-bananas");
    return file("reference-data", {
      ...{ device, anonymization, licence, author, captured, entered: captured, nature: "real", goods: {} },
      reference: `${prefix}-${name}`,
      images: [{ sha256: digest(png), bytes: png.length, format: "png", width: 120, height: 60, bit_depth: 8 }],
      identifiers: [{ scheme: "container", value: CONTAINER }],
      ...fields,
    });
  }
  const answers = ["a", "b"].map((it) => ({ author: it.repeat(32), review: "proposed" }));
  const earlier = await fileScan("EARLIER", "2025-01-01T10:00:00Z", {});
  const seized = await fileScan("SEIZED", "2025-06-01T10:00:00Z", { answers });

  await step("two scans of a container share their zoom and contrast", async () => {
    await officer.goto(`/images/uy-dna/${seized}`);
    await press(officer.getByRole("row", { name: `${prefix}-EARLIER` }), "Show side by side");
    const other = officer.getByRole("region", { name: "Light table of the other scan" });
    await press(other, "Zoom in");
    await other.getByLabel("Contrast").fill("30");
    const panes = await officer
      .locator("canvas")
      .evaluateAll((all: HTMLCanvasElement[]) => all.map((it) => [it.style.transform, it.toDataURL()]));
    assert.deepEqual(panes, [panes[0], panes[0]]);
    await inspect(officer, "scan-beside");
  });

  await step("a seizure puts its scan on a work list, until an officer dismisses or links it", async () => {
    await file("control-result", {
      ...{ reference: `${prefix}-R`, kind: "control", direction: "import", transport_mode: "1", result: "B1" },
      ...{ controlled: "2025-06-01T15:00:00Z", entered: "2025-06-01T15:00:00Z", controls: ["40"] },
      ...{
        hs_edition: "2022",
        selection: { reason: "random" },
        author: { pseudonym: "a".repeat(32), method: "goods" },
      },
      identifiers: [{ scheme: "container", value: CONTAINER }],
      irregularities: [{ type: "firearms", severity: "major" }],
    });
    const isMarked = async (value: boolean): Promise<void> => {
      for (let tries = 0; Boolean((await scanOf(seized)).record.record.open_finding) !== value; tries++) {
        assert(tries < 300, "the node did not change the mark");
        await officer.waitForTimeout(200);
      }
    };
    await isMarked(true);
    await officer.goto("/images");
    await officer.getByRole("link", { name: "an open finding" }).click();
    await officer.getByRole("link", { name: `${prefix}-SEIZED` }).click();
    await see(officer, "A control of this cargo found something that the images may show.");
    const findings = officer.getByRole("region", { name: "Findings in this cargo" });
    await see(findings, "Firearms");
    await inspect(officer, "scan-finding");
    await press(findings, "Not in the images");
    await press(officer.getByRole("dialog"), "Dismiss the finding");
    await see(officer, "Reviewed: nothing was found.");
    await isMarked(false);
    await officer.reload();
    await press(findings, "Reopen");
    await press(officer.getByRole("dialog"), "Reopen the finding");
    await isMarked(true);
    await officer.reload();
    await press(findings, "Link the finding");
    await officer.getByRole("dialog").locator("button[type=submit]").click();
    await see(findings, "Stated in the scan");
    assert.deepEqual((await scanOf(seized)).record.record.goods.irregularities, ["firearms"]);
  });

  await step("a proposal appears after the annotator's own answer, and can be accepted", async () => {
    const body = {
      version: 1,
      taxonomy: TAXONOMY,
      tool: "detector 1",
      annotations: [{ ...at(30), confidence: "0.31" }],
    };
    await send(officer, "PUT", `/v1/library/scans/${earlier}/annotations?${COMMITTED}`, body);
    await officer.goto(`/images/uy-dna/${earlier}`);
    await see(officer, "This scan has no annotations.");
    await press(officer, "Annotate");
    await officer.getByRole("application").waitFor();
    assert.equal(await officer.getByText("detector 1").count(), 0);
    await press(officer, "Save “I see nothing”");
    await see(officer.getByRole("row", { name: "detector 1" }), "31%");
    await press(officer, "Annotate");
    await press(officer.getByRole("row", { name: "detector 1" }), "Accept");
    await inspect(officer, "scan-proposal");
    await press(officer, "Save the annotations");
    await see(officer, "The annotations await a second person’s review.");
    const { review, record } = await scanOf(earlier);
    const methods = record.record.annotations.map((it: { method: string }) => it.method);
    assert.deepEqual([review.annotators, methods], [1, ["person", "tool"]]);
  });

  await step("practice counts the misses, and sends nothing", async () => {
    const writes: string[] = [];
    officer.on("request", (it) => it.method() !== "GET" && writes.push(it.url()));
    await officer.goto("/images/practice");
    const [drawn] = await Promise.all([officer.waitForResponse(/practice=/), press(officer, "Start practising")]);
    const [first] = (await drawn.json()).scans;
    const { review } = await send(officer, "GET", `/v1/library/scans/${first.id}?member=${first.member}`);
    await press(officer, "I see nothing");
    const objects = review.objects.filter((it: { consensus?: string }) => it.consensus);
    await see(
      officer.getByRole("status").filter({ hasText: "This scan shows" }),
      `Hits: 0. Misses: ${objects.length}.`,
    );
    await inspect(officer, "scan-practice");
    assert.deepEqual(writes, []);
  });
});
