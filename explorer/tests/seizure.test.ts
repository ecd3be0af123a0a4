import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { covers, GROUPS, NOTES, PHOTOS, withGroup } from "../src/shared/fieldGroups";
import { cli, COMMITTED, inspect, MARKUP, press, see, story, unique } from "./browser";

const id = unique();
const [reference, answer] = [`UY-S-${id}`, `BR-A-${id}`].map((it) => it.toUpperCase());
const exporter = String(7e8 + (parseInt(id, 36) % 9e7));

const PHOTO = {
  name: "bricks.png",
  mimeType: "image/png",
  buffer: readFileSync("../docs/guides/images/share-records.png"),
};

const seizure = {
  ...JSON.parse(readFileSync("../schemas/records/control-result/examples/good/cocaine-in-reefer.json", "utf8")),
  reference,
  identifiers: [{ scheme: "ucr", value: `6UY${id.toUpperCase()}` }],
  operators: [{ role: "exporter", scheme: "duns", value: exporter }],
  route: { departure: "SR", destination: "BR" },
};

interface Rule {
  $ref?: string;
  items?: Rule;
  properties?: Record<string, Rule>;
  $defs?: Record<string, Rule>;
}

/** Returns the pointers of a schema's values. */
function leaves(schema: Rule, rule: Rule, at: string): string[] {
  const { items, properties } = { ...schema.$defs?.[rule.$ref?.split("/").at(-1) ?? ""], ...rule };
  if (items) return leaves(schema, items, `${at}/0`);
  return properties ? Object.entries(properties).flatMap(([name, it]) => leaves(schema, it, `${at}/${name}`)) : [at];
}

test("the groups of the agreement form cover every field", () => {
  for (const type of ["aeo", "control-result", "reference-data", "document"]) {
    const version = Math.max(...readdirSync(`../schemas/records/${type}`).map((name) => parseInt(name) || 0));
    const schema = JSON.parse(readFileSync(`../schemas/records/${type}/${version}.json`, "utf8"));
    // The node never delivers a file name, and withholds the answers together with the annotations.
    const patterns = [PHOTOS, "/file_name", "/answers", ...GROUPS[type].flatMap((it) => it.fields)];
    const fields = leaves(schema, schema, "");
    assert(fields.length > 10, type);
    assert.deepEqual(
      fields.filter((it) => !patterns.some((pattern) => covers(pattern, it))),
      [],
    );
  }
});

test("sharing one group keeps the notes that a wider pattern withheld", () => {
  const groups = GROUPS["control-result"];
  const assessment = groups.find((it) => it.name === "group.assessment");
  assert(assessment);
  assert.deepEqual(withGroup(groups, ["/author", "/place"], assessment, true), [NOTES[0], "/place"]);
});

async function post(page: Page, path: string, data: object) {
  const response = await page.request.post(path, { data, headers: { Origin: new URL(page.url()).origin } });
  assert(response.ok(), await response.text());
  return response.json();
}

story("a seizure reaches a partner, is answered with a photo, and is withdrawn", async ({ open, step }) => {
  const uruguay = await open("uy-dna", "supervisor", "/sharing/propose");
  const brazil = await open("br-rfb", "officer", "/favicon.svg");
  const box = (name: string) => uruguay.getByRole("checkbox", { name });
  const row = (page: Page, text: string) =>
    page.getByRole("table", { name: "Partners’ findings" }).getByRole("row").filter({ hasText: text });
  let result = "";

  await step("the form withholds notes by default, and a successor starts from the old terms", async () => {
    await uruguay.getByLabel("Short name").fill(`s-${id}`);
    for (const name of ["Brazil", "Control results", "Joint operations", "Photos"]) await box(name).check();
    assert.deepEqual(
      [await box("Remarks and notes").isChecked(), await box("descriptions").isChecked()],
      [false, true],
    );
    await press(uruguay, "Propose and sign");
    await see(uruguay, "Withheld: Remarks and notes.");
    await cli("--at", "br-rfb", "--account", "supervisor", "agreement", "sign", `s-${id}`);
    await uruguay.getByRole("link", { name: "Propose a successor" }).click();
    await see(uruguay, "The terms stay the same.");
    await box("Remarks and notes").check();
    await box("Photos").uncheck();
    const changes = uruguay.getByRole("region", { name: "Changes from" });
    await see(changes, "shared fields: Photos");
    assert.match(await changes.innerText(), /Adds\s+.*Remarks and notes\s+Removes\s+.*Photos/);
    await inspect(uruguay, "sharing-successor");
  });

  await step("Today names the seizure, and the search finds it by its route", async () => {
    const inspector = await open("uy-dna", "inspector", "/favicon.svg");
    result = (await post(inspector, `/v1/records/control-result?${COMMITTED}`, { records: [seizure] })).results[0].id;
    await brazil.goto("/");
    for (const text of ["62.4 kg", "Suriname → Brazil", "Our country"]) await see(row(brazil, reference), text);
    await inspect(brazil, "today-seizure");
    await brazil.goto(`/controls?text=${exporter}`);
    await brazil.getByRole("link", { name: `Search for the firm “${exporter}”` }).waitFor();
    await brazil.goto("/controls?departure=SR");
    await press(brazil, /^Filters/);
    await brazil.getByLabel("Drug", { exact: true }).selectOption("cocaine");
    await see(brazil.getByRole("row", { name: reference }), "62.4 kg");
    await brazil.getByRole("link", { name: reference }).click();
    await brazil.getByRole("status").getByRole("link", { name: exporter }).waitFor();
  });

  await step("the partner's control answers it, and only the sender sees the link and the photo", async () => {
    await brazil.getByRole("link", { name: "Enter a control that this result prompted" }).click();
    await brazil.getByLabel("Reference", { exact: true }).fill(answer);
    await brazil.getByLabel("Physical control").check();
    const choices = { Direction: "import", "Mode of transport": "1", Result: "B1", "Based on": "goods" };
    for (const [label, code] of Object.entries({ ...choices, Type: "tobacco", Severity: "major" }))
      await brazil.getByLabel(label, { exact: true }).selectOption(code);
    await brazil.getByLabel("Place").fill("BRSSZ");
    await brazil.getByLabel("Add photos").setInputFiles(PHOTO);
    await brazil.getByLabel("Caption of photo 1").fill(MARKUP);
    await press(brazil, "File the result");
    await brazil.waitForURL("**/controls/br-rfb/*");
    await see(brazil, "A result of Uruguay prompted this control.");
    const path = new URL(brazil.url()).pathname;

    await uruguay.goto("/");
    await row(uruguay, answer).getByRole("link", { name: "Our information led to this finding" }).click();
    await see(uruguay.getByRole("row", { name: answer }), "Prompted by this result");
    await uruguay.goto(path);
    const photo = uruguay.getByRole("img", { name: MARKUP });
    await photo.scrollIntoViewIfNeeded();
    await photo.evaluate((it: HTMLImageElement) => it.decode());
    await inspect(uruguay, "control-answer");

    const peru = await open("pe-sunat", "officer", path);
    await see(peru, /Not shared by the owner: .*Photos/);
    assert.doesNotMatch(await peru.locator("main").innerText(), /prompted this control/);
  });

  await step("the charts show the seized quantities of a period", async () => {
    await brazil.goto("/controls/charts?from=2026-03&until=2026-03&goods=drugs.cocaine.KGM");
    await see(brazil, "Suriname → Brazil");
    await inspect(brazil, "controls-seized");
  });

  await step("a withdrawal and the end of the agreement reach an officer who dismissed the seizure", async () => {
    await brazil.goto("/");
    await press(row(brazil, reference), /^Dismiss/);
    await row(brazil, reference).waitFor({ state: "detached" });
    await post(uruguay, `/v1/records/control-result/${result}/withdraw?${COMMITTED}`, { reason: "overturned" });
    await see(row(brazil, reference), "Withdrawn: Finding overturned");
    await press(row(brazil, reference), /^Dismiss/);
    await cli("--at", "uy-dna", "--account", "supervisor", "agreement", "leave", `s-${id}`);
    await see(brazil, `Uruguay left the sharing agreement s-${id}.`);
  });
});
