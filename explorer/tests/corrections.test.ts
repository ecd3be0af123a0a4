import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { merge } from "../src/records/merge";
import { readNumber } from "../src/text/numbers";
import { inspect, press, see, story, unique } from "./browser";
import { LOCALES } from "./locales";

test("a typed number has one reading, two, or none", () => {
  for (const [language, text, expected] of [
    ["es", "1.250", ["1.250", "1250"]],
    ["es", "1,250", ["1250", "1.250"]],
    ["pt", "1.250", ["1.250", "1250"]],
    ["pt", "1,250", ["1.250"]],
    ["en", "1.250", ["1.250"]],
    ["en", "1,250", ["1250", "1.250"]],
    ["es", "62,4", ["62.4"]],
    ["es", "0.250", ["0.250"]],
    ["en", "1.250,50", ["1250.50"]],
    ["fr", " 1\u202f250,5 ", ["1250.5"]],
    ["es", "123.456.789.012.345.678", ["123456789012345678"]],
    ["en", ".5", ["0.5"]],
    ["en", "007", ["7"]],
  ] as const)
    assert.deepEqual(readNumber(text, LOCALES[language].language), expected, `${language} ${text}`);
  for (const text of ["", ",", "1,", "1.25.0", "12 50", "1e3", "-1", "5 kg"])
    assert.deepEqual(readNumber(text), [], text);
});

test("a merge keeps both edits, or reports that it cannot", () => {
  const a = { type: "a" };
  const b = { type: "b" };
  const c = { type: "c" };
  const noted = { ...a, note: "x" };
  assert.deepEqual(
    merge(
      { list: [a], controls: ["1", "2"] },
      { list: [noted, b], controls: ["2"] },
      { list: [a, c], controls: ["1", "2", "3"] },
    ),
    {
      document: { list: [noted, c, b], controls: ["2", "3"] },
      clashes: [],
    },
  );
  // An edit must not move to the entry that has taken the place of a removed one.
  assert.deepEqual(merge({ list: [a, b] }, { list: [noted, b] }, { list: [b, c] }).clashes, ["/list"]);
  const weight = (amount: string, unit: string) => ({ quantity: { amount, unit } });
  assert.deepEqual(merge(weight("1", "KGM"), weight("2", "KGM"), weight("1", "GRM")).clashes, ["/quantity"]);
});

const reference = `ACTA-${unique().toUpperCase()}`;
const HEADINGS =
  "reference,kind,controlled,direction,transport_mode,selection/reason,controls/0,result,author/method," +
  "irregularities/0/type,irregularities/0/severity,irregularities/0/quantity/amount,irregularities/0/quantity/unit";
const quantity = (page: Page): Locator => page.getByLabel(/^(Quantity|Cantidad) \(/);

async function preview(page: Page, ...references: string[]): Promise<void> {
  const rows = references.map(
    (it) => `${it},control,2026-06-02T10:30:00-03:00,import,1,officer,40,B1,goods,other,serious,62.4,kg`,
  );
  const buffer = Buffer.from([HEADINGS, ...rows].join("\n"));
  await page.goto("/controls/import");
  await page.locator("input[type=file]").first().setInputFiles({ name: "results.csv", mimeType: "text/csv", buffer });
  // The draft proposes the code KGM, and this story needs the unit as it is written.
  await page.getByText("Other columns of the file").click();
  await press(page, /^Edit the conversion: .*Unit$/);
  await page.getByLabel("Read as 1").fill("kg");
  await press(page, "Apply");
  await press(page, "Show the preview");
}

story("no correction is lost, and no number is misread", async ({ open, step }) => {
  const inspector = await open("uy-dna", "inspector", "/favicon.svg");
  const officer = await open("uy-dna", "officer", "/favicon.svg");
  async function stored() {
    const { records } = await (await officer.request.get(`/v1/records/control-result?reference=${reference}`)).json();
    return { ...records[0], ...records[0].record.irregularities[0].quantity };
  }
  await preview(officer, reference, `${reference}-2`);
  await see(officer, "you probably mean the code KGM");
  await press(officer, "Import 2 rows");
  await see(officer, "2 rows were imported.");
  const path = `/controls/uy-dna/${(await stored()).id}`;
  async function file(page: Page, button = "File the correction"): Promise<void> {
    await press(page, button);
    await page.waitForURL(`**${path}`);
  }
  async function weigh(amount: string): Promise<void> {
    await inspector.goto(`${path}/correct`);
    await quantity(inspector).fill(amount);
    await file(inspector);
  }

  await step("the later of two corrections shows the earlier one, and keeps both", async () => {
    await officer.goto(`${path}/correct`);
    await officer.getByLabel("Remarks").fill("Seen by the officer.");
    // The colleague's correction arrives while the officer's request is on its way.
    await officer.route(/records\/control-result\?wait/, (route) => weigh("640").then(() => route.fallback()), {
      times: 1,
    });
    await press(officer, "File the correction");
    await see(officer.getByRole("alert"), "Quantity: 62.4 640");
    await officer.reload();
    await see(officer.getByRole("alert"), "Quantity: 62.4 640");
    await file(officer);
    const { version, amount, unit, record } = await stored();
    assert.deepEqual([version, amount, unit, record.author.remarks], [3, "640", "KG", "Seen by the officer."]);
  });

  await step("a field that both changed needs a decision", async () => {
    await officer.goto(`${path}/correct`);
    await quantity(officer).fill("650");
    await weigh("660");
    await officer.reload();
    await see(officer, "Your value: 650 KG. The colleague’s value: 660 KG.");
    await officer.getByLabel("Replace the colleague’s values").and(officer.locator(":invalid")).waitFor();
    await inspect(officer, "controls-conflict");
    await press(officer, "Use the colleague’s value");
    assert.equal(await quantity(officer).inputValue(), "660");
  });

  await step("a Spanish page asks about 1.250, and a draft keeps its number in another language", async () => {
    const speak = async (language: string): Promise<void> => {
      await officer.evaluate(`localStorage.setItem("language", "${language}")`);
      await officer.reload();
    };
    await speak("es");
    await quantity(officer).fill("62,4");
    await speak("en");
    assert.equal(await quantity(officer).inputValue(), "62.4");
    await speak("es");
    await quantity(officer).fill("1.250");
    await speak("en");
    await quantity(officer).and(officer.locator(":invalid")).waitFor();
    await inspect(officer, "controls-number");
    await press(officer, "1250 (whole number)");
    await officer.getByLabel("Unit", { exact: true }).selectOption({ label: "Kilograms" });
    await officer.getByLabel("Replace the colleague’s values").check();
    await file(officer);
    const { amount, unit } = await stored();
    assert.deepEqual([amount, unit], ["1250", "KGM"]);
  });

  await step("importing the file again skips the corrected row", async () => {
    await preview(officer, reference, `${reference}-2`, `${reference}-3`);
    await see(officer, "1 of 3 rows can be imported: 1 new.");
    await see(officer, "Rows that are not imported: 1 unchanged, 1 with an earlier version.");
    await see(officer.getByRole("row", { name: "Earlier version" }), "Quantity: 1,250 62.4");
    await inspect(officer, "import-earlier");
    await press(officer, "Import 1 row");
    await see(officer, "The values of an earlier version were not restored.");
    assert.equal((await stored()).amount, "1250");
  });

  await step("consent restores the row, but only over the version that the preview showed", async () => {
    for (const [meanwhile, outcome] of [
      ["700", "A colleague made a change after the preview."],
      ["", "1 row was imported."],
    ]) {
      await preview(officer, reference);
      await officer.getByLabel("Restore the earlier versions").check();
      if (meanwhile) await weigh(meanwhile);
      await press(officer, "Import 1 row");
      await see(officer, outcome);
      assert.equal((await stored()).amount, meanwhile || "62.4");
    }
  });
});
