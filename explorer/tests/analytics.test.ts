import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { strFromU8, unzipSync } from "fflate";
import type { Page } from "playwright-core";
import { ordersOf, ranked } from "../src/pages/analytics/ranking";
import type { ScoredEntry } from "../src/pages/analytics/requests";
import { xlsx } from "../src/ui/xlsx";
import { alter, cli, inspect, login, MARKUP, press, see, story, unique } from "./browser";
import { inDays } from "./days";
import { LOCALES } from "./locales";

const as = (account: string): string[] => ["--at", "uy-dna", "--account", account];

const declaration = (reference: string, more: object = {}): string =>
  JSON.stringify({
    reference,
    accepted: `${inDays(-293)}T09:30:00-03:00`,
    direction: "import",
    transport_mode: "1",
    hs_edition: "2022",
    lines: [{ line: 1, hs: "851713", origin: "CN", net_mass: "120" }],
    ...more,
  });

async function choose(page: Page, name: string, content: string | Buffer): Promise<void> {
  const file = { name, mimeType: "application/octet-stream", buffer: Buffer.from(content) };
  await page.getByLabel("File", { exact: true }).setInputFiles(file);
  await see(page, name);
}

async function saved(page: Page, button: string): Promise<Buffer> {
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, button)]);
  return readFileSync(await download.path());
}

test("amounts are ranked only within one currency", () => {
  const scored = [
    ["9.50", "USD", 0.1],
    ["900000.00", "CLP", 0.2],
    [undefined, undefined, 0.3],
    ["10.00", "USD", 0.05],
  ].map(([amount, currency, score]) => ({ score, at_stake: amount && { amount, currency } }) as ScoredEntry);
  const orders = ordersOf(scored).map((it) => [it.key, ...ranked(scored, it).map((row) => scored.indexOf(row))]);
  assert.deepEqual(orders, [
    ["overall", 2, 1, 0, 3],
    ["USD", 3, 0, 2, 1],
    ["CLP", 1, 2, 0, 3],
  ]);
});

test("the translated warnings state the node's thresholds", () => {
  const source = readFileSync("../node/analytics/src/training.rs", "utf8");
  for (const [name, keys] of [
    ["FEW_FINDINGS", ["warning.few-findings"]],
    ["FEW_RANDOM_FINDINGS", ["warning.few-random-controls", "tooFewRandom"]],
  ] as const) {
    const threshold = new RegExp(`const ${name}: u64 = (\\d+);`).exec(source)?.[1];
    const texts = Object.values(LOCALES).flatMap(({ analytics }) => keys.map((key) => analytics[key]));
    for (const text of texts) assert.match(text, new RegExp(` ${threshold}\\b`));
  }
});

story("a risk model is trained, compared, activated, used and retired", async ({ open, step }) => {
  const family = `web-${unique()}`;
  const name = `${family}/1`;
  const analyst = await open("uy-dna", "analyst", "/analytics", { timezoneId: "America/Montevideo" });
  const page = await open("uy-dna", "supervisor", "/analytics");
  async function train(trees: string, depth: string): Promise<void> {
    await press(analyst, "Train a model");
    await analyst.getByLabel("Name").fill(family);
    await analyst.getByLabel("Trees").fill(trees);
    await analyst.getByLabel("Depth").fill(depth);
    await analyst.getByLabel("Learning rate").fill("0.3");
    await analyst.getByLabel("Window").selectOption("60");
    await analyst.getByLabel("Do not wait").check();
    await inspect(analyst, "analytics-train");
    await press(analyst, "Start training");
  }

  await step("a running job survives a reload, is seen by a colleague, and is cancelled", async () => {
    await train("2000", "10");
    await see(analyst, "A model is being trained.");
    await analyst.reload();
    await analyst.getByRole("progressbar").waitFor();
    await see(page, `A model is being trained. Started by ${login("uy-dna", "analyst").name}`);
    assert.equal(await page.getByRole("button", { name: /training|Train/ }).count(), 0);
    await press(analyst, "Cancel the training");
    await press(analyst.getByRole("dialog"), "Cancel the training");
    await see(analyst, "The last training was cancelled.");
  });

  await step("an analyst trains a model and compares it with another", async () => {
    await train("10", "2");
    // A job has a low priority, so it gets a few percent of a core while other tests run.
    await analyst.getByText(/^The last training (has finished|failed)/).waitFor({ timeout: 600_000 });
    const { job } = await (await analyst.request.get("/v1/analytics/training")).json();
    assert.deepEqual([job.status, job.error], ["done", undefined]);
    // This model is trained without the newest cases, so the node evaluates the model itself and not its holdout model.
    const until = inDays(-120);
    await cli(
      ...as("analyst"),
      "model",
      "train",
      "--name",
      `${family}-old`,
      "--until",
      until,
      "--trees",
      "3",
      "--depth",
      "2",
      "--incomplete",
    );
    await analyst.getByRole("link", { name: "Compare it with another model" }).click();
    await analyst.getByLabel("Compared with").selectOption(`${family}-old/1`);
    // The samples have a model in use, and too few random controls with a finding for the holdout model to win.
    await see(analyst, "Its holdout model cannot stand in");
    await see(analyst.getByRole("row", { name: "Window" }), "60 months");
    const query = new URLSearchParams({ model: name, against: `${family}-old/1` });
    const { needed } = await (await analyst.request.get(`/v1/analytics/evaluation?${query}`)).json();
    await see(analyst, `The node cannot compare ${name} with ${family}-old/1.`);
    await see(analyst, `about ${needed.random_controls.toLocaleString("en")} more random controls`);
    assert.equal(await analyst.getByRole("cell", { name: /^(AUC|Verdict|Found in)/ }).count(), 0);
    await inspect(analyst, "analytics-abstain");

    // On some days, the fair cases have no finding at all, so the card supplies the figures.
    const { evaluation, threats } = (await cli(...as("analyst"), "model", "show", name)).card;
    const figures = {
      evaluation,
      threats: { revenue: threats.find((it: { evaluation?: object }) => it.evaluation).evaluation },
    };
    await alter(analyst, /analytics\/evaluation.*against=/, (it) => ({
      ...it,
      models: it.models.map((model: object) => ({ ...model, ...figures })),
      needed: undefined,
      difference: { auc: { value: "0.1", low: "0.05", high: "0.15" } },
    }));
    await analyst.reload();
    await see(analyst, `${name} ranks the cases clearly better than ${family}-old/1.`);
    await analyst.getByRole("group", { name: "On random controls" }).getByRole("columnheader", { name }).waitFor();
    await see(analyst.getByRole("group", { name: /^Threats/ }), "with a finding");
    assert.equal(await analyst.getByRole("button", { name: /Activate/ }).count(), 0);
    await inspect(analyst, "analytics-compare");
    await analyst.setViewportSize({ width: 360, height: 800 });
    const second = await analyst
      .getByRole("columnheader", { name: `${family}-old/1` })
      .first()
      .boundingBox();
    assert(second && second.x + second.width <= 360, "a phone shows both models");
    await analyst.setViewportSize({ width: 1280, height: 800 });
  });
  const { models } = await cli(...as("analyst"), "model", "list");
  const model = models.find((it: { card: { reference: string } }) => it.card.reference === name);

  await step("a supervisor reads the card and activates the model with a reason", async () => {
    await page.getByRole("link", { name: `Read the card of ${name}` }).click();
    await see(page, "In the top 5%, this model finds");
    const sections = await page.getByRole("heading", { level: 2 }).allTextContents();
    await see(page.getByRole("region", { name: "Since training" }), `too few cases to tell whether model ${name}`);
    assert.deepEqual(sections.slice(0, 5), [
      "Since training",
      "On random controls",
      "On all own controls",
      "Thresholds",
      "Calibration",
    ]);
    await see(page.getByRole("region", { name: "Thresholds" }), `${model.card.thresholds.cases} cases`);
    const { random, segments, cases, findings } = model.card.evaluation;
    await see(page, `The test period has ${random.cases} random controls, ${random.findings} with a finding.`);
    const origins = page.getByRole("region", { name: "Results by origin" });
    const china = segments.find((it: { origin?: string }) => it.origin === "CN");
    await origins.getByText("Show as a table").click();
    const cells = await origins.getByRole("row", { name: "China" }).getByRole("cell").allTextContents();
    const ratios = [china.findings / findings, china.selected / Math.ceil(cases / 20)].map(
      (it) => (it * cases) / china.cases,
    );
    assert(
      ratios.every((it, at) => Math.abs(it - Number(cells[3 + 2 * at])) < 0.051),
      `${ratios} ${cells}`,
    );

    const own = model.card.data.sources.find((it: { member: string }) => it.member === "uy-dna");
    const share = Math.round((100 * own.findings) / own.results);
    await see(page.getByRole("row", { name: "Own data" }), `${own.findings} (${share}%)`);

    await press(page, `Activate ${name}`);
    await page.getByLabel("Reason for the activation").fill("  ");
    await press(page.getByRole("dialog"), "Activate");
    assert.equal(await page.locator("dialog input:invalid").count(), 1);
    await page.getByLabel("Reason for the activation").fill(MARKUP);
    await press(page.getByRole("dialog"), "Activate");
    await see(page, "Active since");
    await see(page.getByRole("region", { name: "History" }), login("uy-dna", "supervisor").name);
    await see(page.getByRole("region", { name: "History" }), MARKUP);
    await page.getByLabel("Share of cases inspected").selectOption("10");
    await see(page, "In the top 10%, this model finds");
    await inspect(page, "analytics-card");
    await page.getByRole("link", { name: "Analytics" }).click();
    await see(page, `The active model is ${name}.`);
    await see(page.getByRole("row", { name }), "Too few cases");
    await see(page.getByRole("row", { name }), "possibly biased");
  });

  await step("the active model is tested on a chosen period", async () => {
    const section = page.getByRole("region", { name: "Since training" });
    let tested = { random: { months: {}, calibration: [] }, selected: { months: {}, calibration: [] } };
    // The samples have so few findings that on some days no month has an AUC.
    await alter(page, /analytics\/evaluation.*from=/, (it) => {
      it.models[0].evaluation ??= model.card.evaluation;
      const [{ selected, evaluation }] = ([tested] = it.models);
      selected.months[Object.keys(selected.months)[0]].auc ??= evaluation.methods[0].metrics.auc;
      return it;
    });
    await section.getByLabel("Controls from").fill(model.card.evaluation.from);
    await see(section, `${name} was trained on these cases`);
    const { random, selected } = tested;
    for (const [chart, rows] of [
      ["the AUC on", Object.keys(random.months).length + Object.keys(selected.months).length],
      ["a mean score of", random.calibration.length + selected.calibration.length],
    ] as const) {
      const figure = section.getByRole("figure").filter({ hasText: chart });
      await figure.locator("circle").first().waitFor();
      assert.equal(await figure.locator("tbody tr").count(), rows);
    }
    await section.getByText("All figures of this period").click();
    await see(section, "In the top 5%, this model finds");
    await inspect(page, "analytics-models");
  });

  await step("a failed job, changed data and an earlier card are explained", async () => {
    const other = await open("uy-dna", "supervisor", "/", { locale: "es" });
    const error = { code: "one-class", message: "all results are clean", hint: "file findings" };
    await alter(other, /analytics\/training$/, ({ job }) => ({
      job: { ...job, status: "failed", model: undefined, error },
    }));
    const weak = { code: "not-better-than-random", message: "It is like a coin." };
    let requests = 0;
    await alter(other, /\/health$/, (it) => ({
      ...it,
      since_training: { verdict: requests++ === 0 ? "pending" : weak.code, summary: "" },
      warnings: [weak, { code: "new-members", message: "Peru has joined." }],
    }));
    function age(it: { record?: typeof model.card }): object {
      if (it.record?.reference !== "demo/1") return it;
      const evaluation = { ...it.record.evaluation, from: "2020-01-01", random: undefined, money: undefined };
      const absent = { threats: undefined, calibration: undefined, currency: undefined, warnings: [weak] };
      return { ...it, record: { ...it.record, ...absent, feature_version: 1, evaluation } };
    }
    await alter(other, /records\/model(\?.*)?$/, (it) => ({ ...it, records: it.records.map(age) }));
    await alter(other, /records\/model\/\w+$/, age);
    await other.goto("/analytics");
    await see(other, "Todos los controles tienen el mismo resultado");
    await see(other, "all results are clean; file findings [one-class]");
    await see(other.getByRole("row", { name: "demo/1" }), "nuevos socios");
    for (const it of [name, "demo/1"]) await see(other.getByRole("row", { name: it }), "Sin ventaja clara");
    await other.getByRole("link", { name: "demo/1", exact: true }).click();
    await see(other, "La ficha de este modelo anterior no tiene cifras");
    await see(other, "el modelo demo/1 no fue claramente mejor");
    await see(other, "Las tasas incluyen ahora administraciones");
    await other.getByRole("link", { name: "Comparar" }).click();
    await press(other, "Activar demo/1");
    await see(other.getByRole("dialog"), "Peru has joined.");
    await see(other.getByRole("dialog"), "El nodo probó ambos modelos con los mismos controles");
    assert.equal(await other.getByRole("dialog").getByText(weak.message).count(), 1);
    await inspect(other, "analytics-activate-es");
  });

  await step("a typed declaration gets a score with reasons", async () => {
    await page.getByRole("link", { name: "Score declarations" }).click();
    await page.getByLabel("Declaration no.").fill("2026/77");
    await page.getByLabel("Mode of transport").selectOption({ label: "Sea" });
    await page.getByLabel("HS code").fill("8517.13");
    await page.getByLabel("Country of origin").fill("cn");
    await page.getByLabel("Customs value").fill("1250.50");
    await page.keyboard.press("Enter");
    await see(page, /^Declaration 2026\/77 scores 0\.\d+\./);
    await page
      .getByRole("region", { name: "Threats" })
      .getByRole("img", { name: /the score$/ })
      .first()
      .waitFor();
    await see(page, /Not stated: .*(importer|exporter|net mass)/);
    await see(page, /Money at stake: USD\s[\d.,]+$/);
    await see(page, new RegExp(`too few cases to tell whether .*${name} still works`));
    await see(page, "It is not flagged.");
    const lookout = { scheme: "container", identifier: "MSKU9070323", reason: "A tip" };
    const headers = { Origin: login("uy-dna", "supervisor").url };
    assert((await page.request.post("/v1/lookouts", { data: lookout, headers })).ok());
    await page.getByLabel("Container").fill("MSKU9070324");
    await page.keyboard.press("Enter");
    await see(page, /^Declaration 2026\/77 scores 0\.\d+\. It is flagged/);
    await see(page.getByRole("region", { name: "Flags" }), "Container MSKU9070323: “A tip”");
    await see(page, "The check digit");
    await inspect(page, "analytics-score");
  });

  await step("a file is bounded, and an invalid declaration does not stop the others", async () => {
    await page.getByLabel("Input").selectOption("file");
    await page.getByLabel("Or paste").fill(`${declaration("A")}\n{`);
    await press(page, "Score");
    await see(page, "line 2 is not valid");
    const score = async (lines: string[]): Promise<void> => {
      await choose(page, `<b>${lines.length}.jsonl`, lines.join("\r\n"));
      await press(page, "Score");
    };
    await score(Array(50_001).fill("{}"));
    await see(page, "more than 50,000 declarations");
    // Declarations with the operators of earlier findings get a reason that cites a rate of findings.
    const found = await page.request.get(
      `/v1/records/control-result?member=uy-dna&finding=discrepancy&limit=10&until=${inDays(-1)}`,
    );
    const known: string[] = (await found.json()).records.map((it: { record?: { operators: unknown } }, at: number) =>
      declaration(`K${at}`, { operators: it.record?.operators }),
    );
    const identifiers = [{ scheme: "container", value: "MSKU9070323" }];
    known.push(declaration("TIP", { identifiers }));
    await score([declaration("B", { [MARKUP]: 1, identifiers }), ...known]);
    const flagged = page.getByRole("region", { name: "Flagged declarations" });
    await see(flagged.getByRole("row", { name: /^1 B Flagged/ }), "A tip");
    await see(flagged.getByRole("row", { name: /TIP Flagged.* 0\.\d+/ }), "A tip");
    await see(page, /in the rates, \d+ of \d+ import controls? had a finding/);
    await see(page, `${known.length} declarations were scored. 1 is not valid.`);
    await page
      .getByRole("region", { name: "Declarations to correct" })
      .getByRole("cell", { name: /^B Flagged/ })
      .waitFor();
    assert.match((await saved(page, "Download the errors (CSV)")).toString(), /"reference","line",.*\r\n"B",1,/);
    await page.getByLabel("Sort by").selectOption({ label: "Revenue" });
    await see(page, /had a finding on revenue/);
    await page.getByLabel("Sort by").selectOption("overall");
    await see(page, "<img src=x onerror=alert(1)>");
    assert.equal(await page.locator("main img").count(), 0);
    await inspect(page, "analytics-file");
    await page.getByRole("link", { name: "Controls of this operator" }).first().click();
    await see(page, "SAMPLE-1/CR-");
  });

  await step("an analyst scores a spreadsheet, sorts it and exports every score", async () => {
    // More declarations than one request takes. The first has two rows, and row 4 has no valid mass.
    const rows = Array.from({ length: 1_004 }, (_, at) => [
      ...[`D${Math.max(at, 1)}`, "2025-03-14 09:30", ["851713", "240220", "080390"][at % 3], ["CN", "PY"][at % 2]],
      ...[at === 2 ? "heavy" : 100 + at, 2_000 + 7 * at, at % 100 === 50 ? "KWD" : "USD", "green"],
    ]);
    const table = [["Reference", "Date", "HS code", "Origin", "Net weight", "Value", "Currency", "Lane"], ...rows];
    await analyst.goto("/analytics/score?input=file");
    await choose(analyst, "day.xlsx", Buffer.from(await xlsx(table).arrayBuffer()));
    await see(analyst, "No column supplies these fields");
    await inspect(analyst, "analytics-columns");
    const defaults = analyst.getByRole("group", { name: "Values for all rows" });
    await defaults.getByLabel("Direction").selectOption("import");
    await defaults.getByLabel("Mode of transport").selectOption("1");
    await see(analyst, "No column supplies these fields: HS edition.");
    await defaults.getByLabel("edition").fill("2022");
    await analyst.getByText("No column supplies these fields").waitFor({ state: "detached" });
    const loading = { status: 503, json: { code: "rates-loading", detail: "", retryable: true } };
    // The node loads its rates, and then refuses a large batch, as it does for a large model.
    let refusal: object = loading;
    await analyst.route(/v1\/analytics\/score/, async (route) => {
      const { declarations } = route.request().postDataJSON();
      if (declarations.length > 600) return route.fulfill(refusal);
      // Only the first batch has a warning.
      if (declarations[0].reference !== "D1") return route.continue();
      const warnings = [{ code: "unknown-values", message: "No importer is known." }];
      return route.fulfill({ json: { ...(await (await route.fetch()).json()), warnings } });
    });
    await press(analyst, "Score");
    await see(analyst, "Scoring continues automatically");
    refusal = { status: 413, json: { code: "too-many-items", detail: "" } };
    await see(analyst, "1,002 declarations were scored. 1 is not valid.");
    await see(analyst, "No importer is known.");
    await see(analyst, "Columns that are not read: Lane.");
    await see(analyst, "Net weight: 100 is read as 100 kg; the largest is 1,103 kg.");
    await see(analyst, "Times without a zone are read in America/Montevideo.");
    await see(analyst.getByRole("row", { name: /^4 D2 .*Net weight/ }), "heavy");
    await see(analyst, "These scores are not a fair test");

    /** Returns a column of the exported CSV file. */
    async function exported(...titles: string[]): Promise<string[][]> {
      const lines = (await saved(analyst, "Export all 1,002 scores (CSV)")).toString().slice(1).trim().split("\r\n");
      const fields = (line: string) => [...line.matchAll(/(?:^|,)(?:"([^"]*)"|([^,]*))/g)].map((it) => it[1] ?? it[2]);
      const [headings, ...rows] = lines.map(fields);
      const refused = rows.pop() ?? [];
      assert.deepEqual([refused[0], refused[headings.indexOf("Score")]], ["D2", ""]);
      assert.match(refused[headings.indexOf("Problem")], /^Line 4: Net weight: /);
      assert.equal(rows.length, 1_002);
      assert.deepEqual([headings.at(-1), refused.length], ["Warnings", headings.length]);
      return titles.map((title) => rows.map((row) => row[headings.indexOf(title)]));
    }
    const falls = (values: string[]): boolean => values.every((it, at) => Number(it) <= Number(values[at - 1] ?? it));
    const [overall, warnings] = await exported("Score", "Warnings");
    assert(falls(overall));
    assert(warnings.every((it) => it.includes("the scores can be far too low")));
    await analyst.getByLabel("Sort by").selectOption({ label: "Revenue" });
    await see(analyst, "Reasons (Revenue)");
    assert(falls((await exported("Revenue: Score"))[0]));
    await analyst.getByLabel("Sort by").selectOption("USD");
    await see(analyst, "10 declarations have no amount, or one of another currency,");
    const [amounts, currencies, bases] = await exported("Money at stake", "Currency", "Basis of the amount");
    assert.equal(bases[0], "of customs value");
    assert(falls(amounts.slice(0, -10)));
    assert.deepEqual(currencies.slice(-11), ["USD", ...Array(10).fill("KWD")]);
    const sheet = unzipSync(await saved(analyst, "Export all 1,002 scores (XLSX)"))["xl/worksheets/sheet1.xml"];
    assert.equal(strFromU8(sheet).match(/<row/g)?.length, 1_004);
    await analyst.getByText("Reasons of the other scores").first().click();
    await see(analyst, "Overall score: 0.");
    await inspect(analyst, "analytics-spreadsheet");
    const scores = analyst.getByRole("group", { name: "Score", exact: true });
    assert(await scores.evaluate((it) => it.scrollWidth <= it.clientWidth), "the reasons are in view");

    await choose(
      analyst,
      "day.csv",
      table
        .slice(0, 3)
        .map((it) => it.join(";"))
        .join("\n"),
    );
    await see(analyst, "CSV (semicolons)");
    // The values for all rows of the earlier file apply only on request.
    await see(analyst, "No column supplies these fields");
    await press(analyst, "Use the choices made for “day.xlsx”");
    await analyst.getByText("No column supplies these fields").waitFor({ state: "detached" });
    await press(analyst, "Score");
    await see(analyst, "Declaration D1 scores");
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

  await step("an evaluation that never ends does not block an activation; a supervisor retires the model", async () => {
    const running = { status: 503, json: { code: "evaluation-running", detail: "", retryable: true } };
    await page.route(/analytics\/evaluation/, (route) => route.fulfill(running));
    await page.goto("/analytics/compare?model=demo/1");
    await press(page, "Activate demo/1");
    await page.getByLabel("Reason for the activation").fill("A trial");
    await see(page.getByRole("dialog"), "Loading…");
    await press(page.getByRole("dialog"), "Activate");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await page.getByRole("link", { name: "demo/1", exact: true }).click();
    await press(page, "Retire");
    await see(page, "No model will be active");
    await press(page.getByRole("dialog"), "Retire");
    await see(page, "Retired on");
  });

  await step("an administration without models learns how to train one", async () => {
    const chile = await open("cl-sna", "analyst", "/analytics");
    await see(chile, "Your administration has no risk model yet.");
    await chile.getByRole("button", { name: "Train a model" }).waitFor();
    await inspect(chile, "analytics-empty");

    // A colleague's first model arrives while the dialog is open.
    await press(chile, "Train a model");
    const { records } = await (await page.request.get("/v1/records/model")).json();
    await alter(chile, /records\/model(\?.*)?$/, (it) => ({ ...it, records }));
    const { job } = await (await page.request.get("/v1/analytics/training")).json();
    await alter(chile, /analytics\/training$/, () => ({ job }));
    await see(chile, "No model is active.");
    assert(await chile.getByRole("dialog").isVisible());
  });
});

story("an external model is tested, compared and approved, and a result names it", async ({ open, step }) => {
  const family = `own-${unique()}`;
  const tested = `${family}/1`;
  const untested = `${family}/2`;
  const page = await open("uy-dna", "supervisor", "/");
  // A test needs a finding among the random controls, which the samples do not guarantee.
  const time = `${inDays(-30)}T12:00:00Z`;
  const finding = {
    ...{ reference: `${family}-random`, kind: "control", controlled: time, entered: time, direction: "import" },
    ...{ transport_mode: "1", hs_edition: "2022", selection: { reason: "random" }, controls: ["40"], result: "A5" },
    irregularities: [{ type: "other", severity: "major" }],
    author: { pseudonym: "1".repeat(32), method: "goods" },
  };
  const results = [];
  for (let cursor = ""; ;) {
    const { records, next } = await (
      await page.request.get(`/v1/records/control-result?member=uy-dna&limit=100${cursor}`)
    ).json();
    results.push(...records.filter((it: { record?: object; withdrawn?: string }) => it.record && !it.withdrawn));
    if (!next) break;
    cursor = `&cursor=${encodeURIComponent(next)}`;
  }
  results.sort((a, b) => a.record.controlled.localeCompare(b.record.controlled));
  const directory = mkdtempSync(join(tmpdir(), "precinto-model-"));
  function write(name: string, lines: string[]): string {
    writeFileSync(join(directory, name), lines.join("\n"));
    return join(directory, name);
  }
  try {
    await cli("--at", "uy-dna", "record", "file", "control-result", write("finding.jsonl", [JSON.stringify(finding)]));
    const trainingRecords = results
      .slice(0, 5)
      .map(({ member, id, version, public: { commitment } }) => JSON.stringify({ member, id, version, commitment }));
    const scores = results
      .slice(5)
      .map(({ record }, at) => `${record.reference},0.${(record.irregularities ? 30 : 10) + (at % 50)}`);
    const register = [...as("analyst"), "model", "register", "--engine", "Example", "--name", family];
    register.push("--records", write("records.jsonl", trainingRecords));
    const scoresFile = write("scores.csv", ["reference,score", `${finding.reference},0.9`, ...scores]);
    await cli(...register, "--external", write("first.txt", [tested]), "--scores", scoresFile);
    await cli(...register, "--external", write("second.txt", [untested]));
  } finally {
    rmSync(directory, { recursive: true });
  }
  const { evaluation } = (await cli(...as("analyst"), "model", "show", tested)).card;
  const { auc } = evaluation.methods[0].metrics;
  const figure = Number(auc.value).toLocaleString("en", { minimumFractionDigits: 2, maximumFractionDigits: 2 });
  const dialog = page.getByRole("dialog");

  await step("the list, the card and the approval show the tested AUC", async () => {
    await page.goto("/analytics");
    for (const text of [figure, "Too few cases"]) await see(page.getByRole("row", { name: tested }), text);
    await see(page.getByRole("row", { name: untested }), "Untested");
    await inspect(page, "analytics-external-list");
    await page.getByRole("link", { name: tested, exact: true }).click();
    await see(page, `model ${tested} has an AUC of ${figure}`);
    await see(page.getByRole("region", { name: "On all fair cases" }), "Random choice");
    await inspect(page, "analytics-external-card");
    await press(page, `Approve ${tested}`);
    await see(dialog, `model ${tested} has an AUC of ${figure}`);
    await dialog.getByLabel("Reason for the approval").fill("Tested");
    await inspect(page, "analytics-external-approve");
    await press(dialog, "Approve");
    await see(page, "Approved on");
  });

  await step("an external model is compared, and the approval of an untested one says so", async () => {
    await page.getByRole("link", { name: "Compare", exact: true }).click();
    await page.getByLabel("Compared with").selectOption("demo/1");
    await see(page, `The node cannot compare ${tested} with demo/1.`);
    await see(page, `only if its result has the score of ${tested}`);
    assert.equal(await page.getByText("AUC").count(), 0);
    await inspect(page, "analytics-external-compare");
    await page.goto(`/analytics/compare?model=${untested}&with=${tested}`);
    await see(page, `The node cannot compare ${untested} with ${tested}.`);
    await see(page, "these two models have no common cases");
    await press(page, `Approve ${untested}`);
    await see(dialog, `Model ${untested} is untested`);
    await inspect(page, "analytics-external-untested");
  });
  for (const name of [tested, untested]) await cli(...as("supervisor"), "model", "retire", name);

  await step("the form and the import warn of a result that names a retired model", async () => {
    const inspector = await open("uy-dna", "inspector", "/controls/new");
    await inspector.getByLabel("Reference").fill(family);
    const codes = { Direction: "import", "Mode of transport": "1", "Reason for selection": "model" };
    for (const [label, code] of Object.entries({ ...codes, Result: "A1", "Based on": "goods" }))
      await inspector.getByLabel(label, { exact: true }).selectOption(code);
    await inspector.getByLabel("Model", { exact: true }).fill(tested);
    await inspector.getByLabel("Physical control").check();
    await press(inspector, "File the result");
    for (const text of ["The result is on the ledger.", "names a model that is unknown or retired", tested])
      await see(inspector, text);
    await inspect(inspector, "controls-model-warning");
    await inspector.getByRole("link", { name: "Continue" }).click();
    await inspector.getByRole("heading", { name: family }).waitFor();

    const { records } = await (await inspector.request.get(`/v1/records/control-result?reference=${family}`)).json();
    const content = JSON.stringify({ ...records[0].record, reference: `${family}-2` });
    await inspector.goto("/controls/import");
    await inspector
      .getByLabel("File", { exact: true })
      .setInputFiles({ name: "results.jsonl", mimeType: "application/json", buffer: Buffer.from(content) });
    await inspector.locator("[aria-busy=true]").waitFor({ state: "detached" });
    await press(inspector, "Show the preview");
    for (const text of ["names a model that is unknown or retired", tested]) await see(inspector, text);
    await inspect(inspector, "import-model-warning");
  });
});
