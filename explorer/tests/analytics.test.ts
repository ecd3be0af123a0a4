import assert from "node:assert/strict";
import { cli, inspect, login, MARKUP, press, see, story } from "./browser";

const as = (account: string): string[] => ["--at", "uy-dna", "--account", account];

const declaration = (reference: string, more: object = {}): string =>
  JSON.stringify({
    reference,
    accepted: "2026-03-14T09:30:00-03:00",
    direction: "import",
    transport_mode: "1",
    hs_edition: "2022",
    lines: [{ line: 1, hs: "851713", origin: "CN", net_mass: "120" }],
    ...more,
  });

story("a risk model is read, activated, used and retired", async ({ open, step }) => {
  const model =
    (await cli(...as("analyst"), "model", "list")).models[0] ??
    (await cli(
      ...as("analyst"),
      "model",
      "train",
      "--trees",
      "5",
      "--depth",
      "2",
      "--learning-rate",
      "0.5",
      "--incomplete",
    ));
  const name = model.card.reference;
  if (model.status === "active") await cli(...as("supervisor"), "model", "retire", name);
  const page = await open("uy-dna", "supervisor", "/analytics");

  await step("a supervisor reads the card and activates the model", async () => {
    await page.getByRole("link", { name, exact: true }).click();
    await see(page, "In the top 5%, this model finds");
    await see(page, "Own data only");
    await press(page, "Activate");
    await press(page.getByRole("dialog"), "Activate");
    await see(page, "Active since");
    await see(page.getByRole("region", { name: "History" }), login("uy-dna", "supervisor").name);
    await page.getByLabel("Share of cases inspected").selectOption("10");
    await see(page, "In the top 10%, this model finds");
    await inspect(page, "analytics-card");
    await page.getByRole("link", { name: "Analytics" }).click();
    await see(page, `The active model is ${name}.`);
    await inspect(page, "analytics-models");
  });

  await step("a typed declaration gets a score with reasons", async () => {
    await page.getByRole("link", { name: "Score declarations" }).click();
    await page.getByLabel("Declaration no.").fill("2026/77");
    await page.getByLabel("Mode of transport").selectOption({ label: "Sea" });
    await page.getByLabel("HS code").fill("8517.13");
    await page.getByLabel("Country of origin").fill("cn");
    await page.getByLabel("Customs value").fill("1250.50");
    await page.keyboard.press("Enter");
    await see(page, /^Declaration 2026\/77 scores 0\.\d\d\./);
    await page
      .getByRole("img", { name: /the score$/ })
      .first()
      .waitFor();
    await inspect(page, "analytics-score");
  });

  await step("a file is bounded, and an invalid declaration does not stop the others", async () => {
    await page.getByLabel("Input").selectOption("file");
    await page.getByLabel("Or paste").fill(`${declaration("A")}\n{`);
    await press(page, "Score");
    await see(page, "line 2 is not valid");
    const score = async (lines: string[]): Promise<void> => {
      const buffer = Buffer.from(lines.join("\r\n"));
      await page
        .getByLabel("File", { exact: true })
        .setInputFiles({ name: "<b>.jsonl", mimeType: "text/plain", buffer });
      await press(page, "Score");
    };
    await score(Array(1_001).fill("{}"));
    await see(page, "more than 1,000 declarations");
    await press(page, "Remove");
    // The operators of an earlier finding give a reason with a rate.
    const found = await page.request.get("/v1/records/control-result?member=uy-dna&finding=discrepancy&limit=10");
    const known: string[] = (await found.json()).records.map((it: { record?: { operators: unknown } }, at: number) =>
      declaration(`K${at}`, { operators: it.record?.operators }),
    );
    await score([declaration("B", { [MARKUP]: 1 }), ...known]);
    await see(page, /: \d+ of \d+ controls? had a finding/);
    await see(page, `${known.length} declarations were scored. 1 is not valid.`);
    await see(page, "<img src=x onerror=alert(1)>");
    assert.equal(await page.locator("main img").count(), 0);
    await inspect(page, "analytics-file");
    await page.getByRole("link", { name: "Controls of this operator" }).first().click();
    await see(page, "SAMPLE-1/CR-");
  });

  await step("the card leads to the hit rates, which are those of the command line", async () => {
    await page.goto(`/analytics/models/${model.id}`);
    await page.getByRole("link", { name: "Hit rate" }).click();
    await see(page, `No control that model ${name} selected has an outcome yet.`);
    const { months: rates } = await cli(...as("analyst"), "model", "monitor");
    const selected: Record<string, number>[] = rates.filter((it: { model?: string }) => it.model === "sample-risk/1");
    const [findings, controls] = ["findings", "controls"].map((key) => selected.reduce((sum, it) => sum + it[key], 0));
    await see(
      page,
      new RegExp(`sample-risk/1 has a hit rate of \\d+% \\(${findings} of ${controls}\\), against \\d+%`),
    );
    await page.getByText("Show as a table").click();
    assert.equal(await page.locator("tbody tr").count(), rates.length);
    await inspect(page, "analytics-hit-rate");
  });

  await step("a supervisor retires the model", async () => {
    await page.goto(`/analytics/models/${model.id}`);
    await press(page, "Retire");
    await see(page, "No model will be active");
    await press(page.getByRole("dialog"), "Retire");
    await see(page, "Retired on");
  });

  await step("an administration without models learns how to train one", async () => {
    const chile = await open("cl-sna", "analyst", "/analytics");
    await see(chile, "precinto model train");
    await inspect(chile, "analytics-empty");
  });
});
