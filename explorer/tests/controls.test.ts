import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { unzipSync } from "fflate";
import { readTrust, verify } from "precinto";
import type { Locator, Page } from "playwright-core";
import { names } from "../src/records/json";
import { choicesAt, CODE_LISTS, fieldsOf, ruleAt } from "../src/records/schema";
import { csv } from "../src/ui/files";
import { fits } from "../src/ui/xlsx";
import { alter, inspect, login, MARKUP, press, see, story, unique } from "./browser";
import { LOCALES } from "./locales";

const reference = `UY-T-${unique().toUpperCase()}`;
const word = `pallet${unique()}`;
const goods = `=${word} ${MARKUP}`;

/** A container number of PRCU with the check digit of ISO 6346. */
const serial = String(Date.now()).slice(-6);
const checkDigit =
  ([27, 29, 13, 32, ...[...serial].map(Number)].reduce((sum, it, at) => sum + it * 2 ** at, 0) % 11) % 10;
const container = `PRCU${serial}${checkDigit}`;

/**
 * Presses Tab until the field with this label has the focus, then types. In a list, a letter chooses the next entry
 * that starts with it.
 */
async function key(page: Page, label: string, text: string): Promise<void> {
  const focused = "document.activeElement.labels?.[0]?.textContent.trim() ?? ''";
  for (let tabs = 0; !(await page.evaluate<string>(focused)).startsWith(label); tabs++) {
    assert(tabs < 12, `the keyboard does not reach ${label}`);
    await page.keyboard.press("Tab");
  }
  await (text.length > 16 ? page.keyboard.insertText(text) : page.keyboard.type(text));
}

async function downloaded(page: Page, control: Locator): Promise<Buffer> {
  const [download] = await Promise.all([page.waitForEvent("download"), control.click()]);
  return readFileSync(await download.path());
}

/** All pointers of the schema below this one, with the first entry of each list. */
const pointers = (at: string): string[] =>
  (ruleAt(at).items ? [`${at}/0`] : fieldsOf(at)).flatMap((it) => [it, ...pointers(it)]);

story("a control result is entered, found at a partner, corrected, proven and withdrawn", async ({ open, step }) => {
  const uruguay = await open("uy-dna", "inspector", "/controls/new", { timezoneId: "America/Montevideo" });
  const brazil = await open("br-rfb", "analyst", "/controls");
  let path = "";

  await step("every field and code of the schema has a translation", async () => {
    const keys = pointers("").flatMap((it) => {
      const name = /[a-z_]+(?=(\/0)?$)/.exec(it)?.[0];
      const choices = choicesAt(it);
      // Scheme values are abbreviations and need no translation. Their fields have a separate title in each list.
      const parent = /^\/(photos|prompted_by)\/(0\/)?[a-z]/.exec(it)?.[1];
      if (parent) return [`field.${parent}.${it.split("/").at(-1)}`];
      const qualifiedKey = `field.${names(it).slice(-2).join(".")}`;
      return name === "scheme" || name === "amount"
        ? []
        : [
            qualifiedKey in LOCALES.en.resultFields ? qualifiedKey : `field.${name}`,
            ...(choices?.values.map((code) => `${choices.prefix}.${code}`) ?? []),
          ];
    });
    const categories = CODE_LISTS["irregularity-types"].map((it) => `category.${it.category}`);
    assert.deepEqual(
      [...keys, ...categories].filter((it) => !(it in LOCALES.en.resultFields || it in LOCALES.en.codes)),
      [],
    );
  });

  await step("an inspector enters a result by keyboard, and sees the node's faults at their fields", async () => {
    await uruguay.getByLabel("Reference").waitFor();
    for (const [label, text] of [
      ["Reference", reference],
      ["Direction", "I"],
      ["Mode of transport", "S"],
      ["Place", "uymvd"],
      ["Identifier", `PRCU${serial}${(checkDigit + 1) % 10}`],
      ["HS code", "0803.90"],
      ["Description", goods],
      ["Origin", "ec"],
      ["Country of dispatch", "PERÚ"],
      ["Country of destination", "Guine"],
      ["Reason for selection", "I"],
      ["Physical control", " "],
      ["Result", "B"],
      ["Based on", "G"],
      ["Type", "DD"],
      ["Severity", "S"],
      ["Quantity", "62.4"],
      ["Unit", "K"],
      ["Drug", "K"],
      ["Remarks", MARKUP],
    ])
      await key(uruguay, label, text);
    await uruguay.reload();
    const destination = uruguay.getByLabel("Country of destination");
    await see(uruguay, "Country not recognized.");
    assert.equal(await destination.evaluate((it: HTMLInputElement) => it.validity.valid), false);
    await destination.fill("cote d'ivoire");
    await see(uruguay, "Were the goods seized?");
    assert(!(await uruguay.getByLabel("Seized", { exact: true }).isChecked()));
    await uruguay.getByLabel("Reference").press("Enter");
    await see(uruguay.getByRole("alert"), "Irregularity 1 › Drug › Form: Required.");
    await see(uruguay.getByRole("group", { name: "Identifier 1" }), "Wrong check digit.");
    await inspect(uruguay, "controls-entry");
    // The first invalid field has the focus.
    await uruguay.keyboard.press("Control+a");
    await key(uruguay, "Identifier", container);
    await uruguay.keyboard.press("Enter");
    await uruguay.getByLabel("Form", { exact: true }).and(uruguay.locator(":focus")).waitFor();
    await key(uruguay, "Form", "P");
    await uruguay.keyboard.press("Control+Enter");
    await see(uruguay, /Uruguay found: .*, 62\.4 kg\. Peru → Côte d’Ivoire/);
    await see(uruguay.getByRole("region", { name: "Assessment" }), login("uy-dna", "inspector").name);
    await see(uruguay.getByRole("region", { name: "Assessment" }), MARKUP);
    path = new URL(uruguay.url()).pathname;
  });

  assert(path, "the other steps need the result");

  await step("an export has all matching rows, or writes no file", async () => {
    const page = await open("br-rfb", "analyst", "/controls?member=uy-dna");
    const LIST = /records\/control-result\?.*limit=1000/;
    const button = "Export all matching rows (CSV)";
    const files: string[] = [];
    page.on("download", (it) => files.push(it.suggestedFilename()));
    await page.getByRole("row").nth(50).waitFor();
    // Smaller pages make the export follow several cursors.
    let next: "continue" | "abort" | "hold" = "hold";
    await page.route(LIST, async (route) => {
      const url = route.request().url().replace("limit=1000", "limit=100");
      assert.match(url, /outline=true/, "an export reads no documents");
      if (next === "continue" || !url.includes("cursor=")) await route.continue({ url });
      else if (next === "abort") await route.abort();
    });
    await press(page, button);
    await see(page, "Exporting: 100 rows read");
    await inspect(page, "controls-exporting");
    await press(page, "Cancel the export");
    next = "abort";
    await press(page, button);
    await see(page, "No file was written.");

    next = "continue";
    await press(page, /^Filters/);
    await page.getByLabel("Finding", { exact: true }).selectOption("conforming");
    const query = "outline=true&member=uy-dna&finding=conforming";
    const lines = String(await downloaded(page, page.getByText(button)))
      .trim()
      .split("\r\n");
    const all = await (await page.request.get(`/v1/records/control-result?${query}&limit=1000`)).json();
    assert(!all.next && all.records.length > 200, `${all.records.length} records`);
    assert.deepEqual(
      lines.slice(1).map((it) => it.split('"')[1]),
      all.records.map((it: { reference: string }) => it.reference),
    );

    await alter(page, LIST, ({ records }) => ({ records: Array(100_001).fill({ id: records[0].id }) }));
    await press(page, button);
    await see(page, "More than 100,000 rows match");
    assert.deepEqual(files, ["control-results.csv"]);
  });

  await step("a partner finds it in the list and by its container, without the withheld fields", async () => {
    await inspect(brazil, "controls-list");
    const [listed] = await Promise.all([brazil.waitForResponse(/records\/control-result\?/), brazil.reload()]);
    const documents = (await listed.json()).records.map((it: { record?: object }) => it.record);
    assert.deepEqual(documents, Array(50).fill(undefined), "a list reads no documents");
    const partners = await open("br-rfb", "analyst", "/controls?member=uy-dna");
    const first = partners.getByRole("row").nth(1);
    const code = /\d{4}\.\d\d/;
    assert.doesNotMatch(await first.innerText(), code, "a partner’s goods are shown only as a reported read");
    await see(first, "Partner’s details hidden");
    assert.equal(await partners.locator("main :is(input, select):visible").count(), 1);
    await press(partners, /^Filters/);
    await partners.getByLabel("Show partners’ operators").check();
    await first.getByText(code).waitFor();
    await alter(partners, /records\/control-result\?/, (it) => ({
      ...it,
      records: (it.records as { member: string; subject?: object }[]).map((it) =>
        it.member === "uy-dna"
          ? { ...it, withheld: ["/operators"], subject: it.subject && { ...it.subject, operators: [] } }
          : it,
      ),
    }));
    await partners.goto("/controls?subjects=true");
    await partners.getByRole("cell", { name: "Not shared" }).first().waitFor();
    const table = partners.getByRole("group").filter({ has: partners.getByRole("table") });
    assert(await table.evaluate((it) => it.scrollWidth <= it.clientWidth), "the last column is cut");
    await inspect(partners, "controls-subjects");
    const arrived = `/v1/records/control-result?outline=true&reference=${reference}`;
    await until(async () => (await (await brazil.request.get(arrived)).json()).records.length > 0);
    await press(brazil, /^Filters/);
    await brazil.getByLabel("Category").selectOption({ label: "Narcotics" });
    await brazil.getByLabel("Container, MRN").fill(container.toLowerCase());
    await brazil.getByLabel("Words").fill(word);
    await brazil.keyboard.press("Enter");
    await see(brazil.getByRole("row", { name: reference }), "0803.90");
    const exported = String(await downloaded(brazil, brazil.getByText("Export all matching rows (CSV)")));
    assert.match(exported, new RegExp(`"${reference}","20[^"]+","uy-dna","Irregularity","Narcotics","08"`));
    const parts = unzipSync(await downloaded(brazil, brazil.getByText("Export all matching rows (XLSX)")));
    const sheet = new TextDecoder().decode(parts["xl/worksheets/sheet1.xml"]);
    assert.match(sheet, /<c r="F2" s="1" t="inlineStr"><is><t [^>]+>08</, "a code keeps its zero");
    assert.deepEqual(
      [32_767, 32_768].map((length) => fits([["x".repeat(length)]])),
      [true, false],
    );
    assert.equal(csv([[goods]]).trim(), `"'${goods.replaceAll('"', '""')}"`, "a spreadsheet gets text, not a formula");
    assert.equal(csv([["a;=6*7", -1]]).trim(), `"a;'=6*7",-1`, "also if it splits the file at semicolons");

    await brazil.getByRole("searchbox").fill(container);
    await brazil.keyboard.press("Enter");
    await see(brazil, `Results for “${container}”`);
    await brazil.getByRole("link", { name: reference }).click();
    await see(brazil, "62.4 kg");
    await see(brazil, goods);
    await see(brazil, "Not shared by the owner: Author");
    await see(brazil, "Verified in this browser");
    assert.equal(await brazil.locator("main img").count(), 0);
    assert.equal(await brazil.getByRole("button", { name: "Prove chosen fields" }).count(), 0);
    await inspect(brazil, "control-partner");
  });

  await step("a correction is a new version, and a new entry cannot replace the result", async () => {
    await uruguay.getByRole("link", { name: "Correct", exact: true }).click();
    await uruguay.getByLabel("Quantity (optional)").fill("1064.5");
    await uruguay.getByLabel("Seized", { exact: true }).check();
    await press(uruguay, "File the correction");
    await see(uruguay, /Uruguay made a seizure: .*, 1,064\.5 kg\./);
    const version = uruguay.getByRole("row", { name: "Version 2" });
    await see(version, "Irregularity 1 › Quantity: 62.4 1,064.5");
    assert.equal(await version.getByRole("listitem").count(), 2);
    await see(uruguay.getByRole("region", { name: "Holders and readers" }), "Brazil");
    await inspect(uruguay, "control-own");

    await uruguay.goto("/controls/new");
    assert.equal(await uruguay.getByLabel("Place").inputValue(), "UYMVD");
    await uruguay.getByLabel("Reference").fill(reference);
    for (const [label, code] of Object.entries({ "Reason for selection": "random", Result: "A1", "Based on": "goods" }))
      await uruguay.getByLabel(label, { exact: true }).selectOption(code);
    await uruguay.getByLabel("Physical control").check();
    await press(uruguay, "File the result");
    await see(uruguay, "A result with this reference is already on record.");
  });

  const supervisor = await open("uy-dna", "supervisor", `${path}?version=1`);

  await step("a proof discloses only the chosen fields", async () => {
    await see(supervisor, /This version no longer applies\. Version 1 stated: .*62\.4 kg/);
    await press(supervisor, "Prove chosen fields");
    await supervisor.getByRole("checkbox", { name: "Quantity" }).check();
    await inspect(supervisor, "control-disclose");
    const proof = await downloaded(supervisor, supervisor.getByRole("button", { name: "Download the proof" }));
    const trust = readTrust(await (await supervisor.request.get("/v1/trust")).body());
    assert.deepEqual(Object.fromEntries(verify(new Uint8Array(proof), trust).disclosed?.disclosure.fields ?? []), {
      "/irregularities/0/quantity/amount": "62.4",
      "/irregularities/0/quantity/unit": "KGM",
      "/reference": reference,
      "/result": "B1",
    });
  });

  await step("a supervisor withdraws the result", async () => {
    await supervisor.getByRole("link", { name: "Show the current version" }).click();
    await press(supervisor, "Withdraw");
    await supervisor.getByLabel("Reason", { exact: true }).selectOption({ label: "Duplicate" });
    await press(supervisor.getByRole("dialog"), "Withdraw");
    await see(supervisor, /Uruguay withdrew this result on .* Duplicate\./);
    assert.doesNotMatch(await supervisor.getByText("withdrew this result").locator("..").innerText(), /kg|Peru/);
    await see(supervisor, "Verified in this browser");
  });

  await step("where the node requires it, a supervisor reviews and approves a result", async () => {
    const example = "../schemas/records/control-result/examples/good/cocaine-in-reefer.json";
    const records = [{ ...JSON.parse(readFileSync(example, "utf8")), reference }];
    const inspector = await open("cl-sna", "inspector", "/favicon.svg");
    const headers = { Origin: login("cl-sna", "inspector").url };
    assert((await inspector.request.post("/v1/records/control-result", { data: { records }, headers })).ok());
    const chile = await open("cl-sna", "supervisor", "/controls");
    await chile.getByRole("link", { name: "Awaiting approval" }).click();
    await press(chile, "Review");
    await see(chile.getByRole("dialog"), "In the cooling unit");
    await inspect(chile, "controls-approvals");
    await press(chile, "Approve");
    await see(chile, "No proposal awaits approval.");
    await chile.goto(`/search?q=${reference}`);
    await see(chile.getByRole("main"), "Chile");
  });

  await step("the charts keep random and targeted controls apart", async () => {
    await brazil.goto("/controls/charts");
    await see(brazil, /found in [\d.]+% of targeted controls and in [\d.]+% of random controls/);
    await see(brazil, "Most frequent category of irregularity");
    await see(brazil, /, by month$/);
    await inspect(brazil, "controls-charts");
  });

  await step("the seized quantities are rounded, and a month without a seizure is zero", async () => {
    const cocaine = { type: "drugs", drug: "cocaine", unit: "KGM", count: 1 };
    await alter(brazil, /control-result\/summary/, (it) => ({
      ...it,
      seized_by_route: [{ ...cocaine, amount: "2422.950016", departure: "VC", destination: "CD" }],
      seized_by_month: [
        { ...cocaine, amount: "0.000008", month: "2026-02" },
        { ...cocaine, amount: "2422.950008", month: "2025-12" },
      ],
    }));
    await brazil.setViewportSize({ width: 390, height: 800 });
    await brazil.goto("/controls/charts?from=2025-11&until=2026-03");
    await see(brazil, /^St\.? Vincent .* → Congo - Kinshasa$/);
    assert.match(
      await brazil.getByRole("figure").filter({ hasText: "by month" }).innerText(),
      /Nov 2025\s+0 kg\s+Dec 2025\s+2,423 kg\s+Jan 2026\s+0 kg\s+Feb 2026\s+0\.000008 kg\s+Mar 2026\s+0 kg/,
    );
    await inspect(brazil, "controls-months");
  });
});

/** Repeats a request until replication has made its condition true. */
async function until(condition: () => Promise<boolean>): Promise<void> {
  const deadline = Date.now() + 60_000;
  while (!(await condition())) {
    assert(Date.now() < deadline, "the partner did not receive the result");
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
}
