import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Locator, Page } from "playwright-core";
import { cli, inspect, MARKUP, openMore, press, see, story, unique } from "./browser";

const id = unique().toUpperCase();

const choose = (page: Page, name: string, buffer: Buffer): Promise<void> =>
  page.getByLabel("File", { exact: true }).setInputFiles({ name, mimeType: "text/csv", buffer });

const follow = (page: Page, name: string): Promise<void> => page.getByRole("link", { name, exact: true }).click();
const rowOf = (page: Page, line: number): Locator =>
  page.getByRole("row").filter({ has: page.getByRole("cell", { name: String(line), exact: true }) });

const fieldOf = (page: Page, column: string): Locator =>
  page.getByLabel(`Field of the column ${column}`, { exact: true });
const constant = (page: Page, field: string): Locator => page.getByLabel(`Constant for ${field}`, { exact: true });
const translation = (page: Page, value: string): Locator => page.getByLabel(`Read “${value}” as`);

async function takeEarlierChoices(page: Page, name: string): Promise<void> {
  await press(page, `Use the choices made for “${name}”`);
  await page.locator("[aria-busy=true]").waitFor({ state: "detached" });
}

async function saved(page: Page, button: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, button)]);
  return readFileSync(await download.path(), "utf8");
}

story("files are mapped, previewed and imported", async ({ open, step }) => {
  const directory = mkdtempSync(join(tmpdir(), "precinto-import-"));
  const officer = await open("pe-sunat", "officer", "/operators");

  // More rows than one page of the preview. Line 5 has a day that does not exist.
  const name = (at: number): string => (at === 0 ? `Ñandú ${MARKUP}` : `Compañía ${at}`);
  const duns = (at: number): string => String(1e8 + (parseInt(id, 36) % 8e6) * 100 + at);
  const rows = Array.from({ length: 53 }, (_, at) => {
    const day = at === 1 ? "31/02/2026" : "04/03/2026";
    return `"${name(at).replaceAll('"', '""')}";${duns(at)};PE ${id}/${at};AEOF;Importación;${day};;Sí;planta baja`;
  });
  const headings = "Razón social;DUNS;Certificado;Tipo;Actividad;Válido desde;Válido hasta;Consentimiento;Oficina";
  const list = Buffer.from(["Operadores autorizados 2026", "", headings, ...rows].join("\r\n"), "latin1");

  await step("a Spanish list is mapped, and the mapping survives a wrong file and a reload", async () => {
    await follow(officer, "Import a list");
    await choose(officer, "lista.pdf", Buffer.from("%PDF-1.7\n\0\0\0"));
    await see(officer.getByRole("alert"), /cannot read this file/);
    await see(officer.getByRole("alert"), "PDF");
    await choose(officer, "lista.csv", list);
    for (const text of ["CSV (semicolons)", "windows-1252", "Does the day or the month"]) await see(officer, text);
    assert.equal(await fieldOf(officer, "Razón social").inputValue(), "name");
    await press(officer, "Confirm the proposals and show the preview");
    await see(officer, /Fields without a column: .*Publish the identifier/);
    // The counters of previews and of files are equal here. The note must still disappear.
    await press(officer, "Confirm the proposals and show the preview");
    await see(officer, /Fields without a column: .*Publish the identifier/);
    await constant(officer, "Publish the identifier permanently").selectOption("No");
    await officer.getByText("The columns do not fit yet").waitFor({ state: "detached" });
    await constant(officer, "Kind of identifier").selectOption("DUNS");
    await officer.getByText("Other columns of the file").click();
    await fieldOf(officer, "DUNS").selectOption("identifier");
    await fieldOf(officer, "Certificado").selectOption("number");
    await fieldOf(officer, "Actividad").selectOption("roles");
    await press(officer, "Convert values: Roles in the supply chain");
    await press(officer, "Add the sample values");
    await officer.getByLabel("Read as 1").fill("importer");
    await inspect(officer, "import-conversion");
    await press(officer, "Apply");
    await officer.getByLabel("Order in dates").first().selectOption("day-first");
    await officer.reload();
    await choose(officer, "lista.csv", list);
    await takeEarlierChoices(officer, "lista.csv");
    await see(officer, "windows-1252");
    await inspect(officer, "import-columns");
    assert.match(await saved(officer, "Download this mapping"), /^draft = true$/m);
    assert.equal(await officer.getByRole("button", { name: "Confirm" }).count(), 1);
    await press(officer, "Confirm the proposals and show the preview");
    await press(officer, "Back");
  });

  await step("the preview marks the bad row, and the command line takes the mapping", async () => {
    const file = join(directory, "lista.csv");
    const mapping = join(directory, "mapping.toml");
    writeFileSync(file, list);
    writeFileSync(mapping, await saved(officer, "Download this mapping"));
    const options = ["--mapping", mapping, "--dry-run", "--skip-bad"];
    assert.equal((await cli("--at", "pe-sunat", "aeo", "import", file, ...options)).rows, 52);

    await press(officer, "Show the preview");
    await see(officer, "52 of 53 rows can be imported: 52 new.");
    await see(officer, "Rows that are not imported: 1 with errors.");
    await see(officer, "it is unknown which authorizations the list lacks");
    assert.equal(await officer.getByText("To suspend them").count(), 0);
    for (const text of [name(0), `PE-${id}-0`, "4 Mar 2026", "AEOC+AEOS"]) await see(rowOf(officer, 4), text);
    for (const text of ["Invalid", "Válido desde", "31/02/2026"]) await see(rowOf(officer, 5), text);
    assert.equal(await officer.locator("main img").count(), 0);
    await press(officer, "Next");
    await see(rowOf(officer, 56), name(52));
    await inspect(officer, "import-preview");
    await officer.getByLabel("Show only rows with errors").check();
    assert.equal(await officer.getByRole("group", { name: "Preview" }).locator("tbody tr").count(), 1);
    assert.match(await saved(officer, "Download the errors (CSV)"), /\r\n5,"Válido desde","31\/02\/2026",/);
  });

  await step("an import continues after a lost response, and a second import changes nothing", async () => {
    await press(officer, "Import 52 rows");
    await see(officer, "52 of 53 rows can be imported");
    await officer.getByLabel("Skip the row that cannot be imported").check();
    await press(officer, "Import 52 rows");
    await see(officer, "The encoding was guessed.");
    await see(officer, "planta baja");
    await officer.getByLabel("Ignore this column.").check();
    // Simulate an older node without idempotency keys. The page must then not retry a write automatically.
    await officer.route("**/v1/idempotency", (route) => route.fulfill({ status: 404 }), { times: 1 });
    await officer.route(
      "**/v1/aeo/authorizations/batch?*",
      async (route) => {
        await route.fetch();
        await route.abort();
      },
      { times: 1 },
    );
    await press(officer, "Import 52 rows");
    await see(officer, "52 rows are not confirmed.");
    await inspect(officer, "import-interrupted");
    await press(officer, "Continue the import");
    await see(officer, "52 rows were imported. 1 was skipped.");
    await see(rowOf(officer, 5), "31/02/2026");
    await inspect(officer, "import-result");

    await press(officer, "Import another file");
    await choose(officer, "lista.csv", list);
    await takeEarlierChoices(officer, "lista.csv");
    await press(officer, "Show the preview");
    await see(officer, "Rows that are not imported: 1 with errors, 52 unchanged.");
    await officer.goto(`/operators/pe-sunat/PE-${id}-0`);
    await officer.getByRole("heading", { name: name(0), exact: true }).waitFor();
  });

  await step("the certify form takes an irregular RFC on request, and a number with a slash", async () => {
    await follow(officer, "Operators");
    await press(officer, "Certify an operator");
    const form = officer.getByRole("dialog");
    await form.getByLabel("Legal name").fill("Transportes del Norte");
    await form.getByLabel("City").fill("Lima");
    await form.getByLabel("Kind of identifier").selectOption("mx-rfc");
    await form.getByLabel("Identifier", { exact: true }).fill("QWE010203AB0");
    await form.getByLabel("Authorization no.").fill(`mx ${id}/26`);
    for (const label of ["Security and safety", "Carrier"]) await form.getByLabel(label).check();
    await press(form, "Certify an operator");
    await see(form.getByRole("alert"), "check digit");
    await form.getByLabel("Accept this RFC").check();
    await press(form, "Certify an operator");
    await officer.waitForURL(`**/operators/pe-sunat/MX-${id}-26`);
  });

  const inspector = await open("pe-sunat", "inspector", "/operators/import");
  await step("an inspector imports a national table of control results with a mapping file", async () => {
    await see(inspector.getByRole("alert"), "does not have the role for this page");
    await follow(inspector, "Controls");
    await follow(inspector, "Import results");
    const table = [
      "Acta;Día;Hora;Partida;País;Kilos (aprox);Dictamen",
      `${id}-1;04/03/2026;09:30;0901.11.90;co;24.000;Sin novedad`,
      `${id}-1;04/03/2026;09:30;1801.00.19;ec;310,5;Sin novedad`,
      `${id}-2;05/03/2026;10:00;6403.99.90;cn;80;En trámite`,
    ];
    await choose(inspector, "actas.csv", Buffer.from(table.join("\n")));
    await inspector.getByText("Other columns of the file").click();
    const load = (text: string): Promise<void> =>
      inspector
        .locator("input[accept='.toml']")
        .setInputFiles({ name: "actas.toml", mimeType: "text/plain", buffer: Buffer.from(text) });
    await load(`zome = "America/Lima"`);
    await see(inspector, "zome is an unknown key");
    await load(`
      days = "day-first"
      zone = "America/Lima"
      decimal = "comma"
      [fields]
      reference = "Acta"
      controlled = "Día"
      kind = { value = "control" }
      direction = { value = "import" }
      transport_mode = { value = "1" }
      hs_edition = { value = "2022" }
      controls = { value = "40" }
      "selection/reason" = { value = "officer" }
      "author/method" = { value = "goods" }
      result = { column = "Dictamen", codes = { "Sin novedad" = "A1" } }
      "lines/hs" = { column = "Partida", take = 6 }
      "lines/origin" = "País"`);
    await see(inspector, "Mapping loaded");
    await fieldOf(inspector, "Kilos (aprox)").selectOption("lines/0/net_mass");
    await inspector.getByLabel("Numbers of “Kilos (aprox)”").selectOption("24.000 kg");
    await press(inspector, "Convert values: End of the control");
    await inspector.getByLabel("Column to join as part 2").selectOption("Hora");
    await press(inspector, "Apply");
    await see(inspector, "1 value needs a translation.");
    await inspector.locator("[aria-busy=true]").waitFor({ state: "detached" });
    await press(inspector, "Show the preview");
    await see(inspector, "2 of 3 rows can be imported: 2 new.");
    for (const text of [
      "4 Mar 2026, 09:30 UTC-05:00",
      "0901.11 · Colombia · 24,000 kg",
      "1801.00 · Ecuador · 310.5 kg",
      "Kilos (aprox): 24.000 is read as 24,000 kg; the largest is 24,000 kg.",
    ])
      await see(inspector, text);
    for (const text of ["Dictamen", "En trámite", "has no translation"]) await see(rowOf(inspector, 4), text);
    await inspect(inspector, "import-preview-results");
    await inspector.getByLabel("Skip the row").check();
    await press(inspector, "Import 2 rows");
    await see(inspector, "2 rows were imported. 1 was skipped.");
    await follow(inspector, "Show the list");
    await inspector.waitForURL("**/controls?member=pe-sunat");
    const query = new URLSearchParams({ reference: `${id}-1` });
    const { records } = await (await inspector.request.get(`/v1/records/control-result?${query}`)).json();
    const masses = records[0].record.lines.map((it: { net_mass: string }) => it.net_mass);
    assert.deepEqual(masses, ["24000", "310.5"]);
  });

  await step("a table of seizures without references is filed from its draft", async () => {
    const office = `Rivera${id}`;
    const table = [
      "Aduana;Fecha;Procedencia;Droga;Cantidad;Unidad",
      `${office};18/03/2026;Brasil;cocaína;1.027,5;gramos`,
      `${office};04/05/2026;España;éxtasis;350;pastillitas`,
      ...Array(2).fill(`${office};04/05/2026;Paraguay;marihuana;12,4;kg`),
    ];
    await follow(inspector, "Import results");
    await choose(inspector, "incautaciones.csv", Buffer.from(table.join("\n")));
    await see(inspector, "In which time zone");
    await inspector.getByLabel("Time zone", { exact: true }).first().selectOption("America/Lima");
    await see(inspector, "Derive the reference from these columns");
    assert.equal(await translation(inspector, "España").inputValue(), "=ES");
    await translation(inspector, "pastillitas").selectOption("Items");
    const constants = {
      Kind: "control",
      Direction: "import",
      "Mode of transport": "3",
      "Selection › Reason for selection": "risk-rule",
      "Controls performed": "40",
      Result: "B1",
      "Assessment › Based on": "goods",
      "Irregularity 1 › Severity": "serious",
      "Irregularity 1 › Drug › Form": "other",
    };
    for (const [field, code] of Object.entries(constants)) await constant(inspector, field).selectOption(`=${code}`);
    await constant(inspector, "Selection › Risk rule").fill("R-7");
    await inspect(inspector, "import-draft");
    await press(inspector, "Confirm the proposals and show the preview");
    await see(inspector, "Country of dispatch: Spain");
    await press(inspector, "Import 4 rows");
    await see(inspector, "4 rows were imported.");
    const found = await inspector.request.get(
      "/v1/records/control-result?member=pe-sunat&irregularity=drugs&limit=100",
    );
    const records: ReturnType<typeof JSON.parse>[] = (await found.json()).records;
    const stored = records.flatMap(({ record }) => {
      if (record.office !== office) return [];
      const [{ drug, quantity }] = record.irregularities;
      return [record.controlled, record.route.departure, drug.type, quantity.amount, quantity.unit].join(" ");
    });
    assert.deepEqual(stored.sort(), [
      "2026-03-18T00:00:00-05:00 BR cocaine 1027.5 GRM",
      "2026-05-04T00:00:00-05:00 ES mdma 350 NAR",
      ...Array(2).fill("2026-05-04T00:00:00-05:00 PY cannabis-herb 12.4 KGM"),
    ]);
  });

  await step("a new mapping states its units, and a preview shows an error of many rows once", async () => {
    const headings = "reference,kind,controlled,direction,transport_mode,hs_edition,selection/reason,controls/0,result";
    const row = (at: number, result: string): string =>
      `${id}-T${at},control,2026-06-02T10:30:00Z,import,1,2022,officer,40,${result},goods,100630,${412 * at}`;
    const rows = [row(1, "A1"), row(2, "Z9"), row(3, "Z9")];
    const table = ["Weights in tonnes", "", `${headings},author/method,lines/0/hs,Net weight`, ...rows];
    await press(inspector, "Import another file");
    await choose(inspector, "tonnes.csv", Buffer.from(table.join("\n")));
    await see(inspector, "The file says: Weights in tonnes");
    const unit = inspector.getByLabel("Numbers of “Net weight”");
    assert.equal(await unit.inputValue(), "");
    await unit.selectOption("Another unit, such as pounds");
    await inspect(inspector, "import-units");
    await press(inspector, /how the preview$/);
    await see(inspector, "No row can be imported.");
    await see(rowOf(inspector, 4), "The unit of this column is open.");
    await press(inspector, "Back");
    await press(inspector, "Save the mapping at the node");
    await inspector.getByLabel("Name of the mapping").fill(`Tonnes ${id}`);
    await press(inspector, "Save");
    await see(inspector, "First say what the numbers mean");
    await press(inspector.getByRole("dialog"), "Cancel");
    await unit.selectOption("412 tonnes");
    assert.match(await saved(inspector, "Download this mapping"), /^stated_units = true$[^]*^scale = 3$/m);
    await press(inspector, /how the preview$/);
    await see(inspector, "Net weight: 412 is read as 412,000 kg; the largest is 412,000 kg.");
    await see(inspector, "2 rows have this error, from line 5.");
    await see(rowOf(inspector, 6), "See the errors above the table.");
    await inspect(inspector, "import-amounts");
    await inspector.getByLabel("Skip the 2 rows").check();
    await press(inspector, "Import 1 row");
    await see(inspector, "1 row was imported.");
    await see(inspector, "412 is read as 412,000 kg");
  });

  await step(
    "the constants for one file apply to the next only on request, and replace none of its columns",
    async () => {
      const headings = "reference,kind,controlled,transport_mode,selection/reason,controls/0,result,author/method";
      const row = `${id}-3,control,2026-06-02T10:30:00-03:00,4,officer,10,A2,documents`;
      await press(inspector, "Import another file");
      await choose(inspector, "actas.csv", Buffer.from(`${headings}\n${row}`));
      assert.equal(await constant(inspector, "Direction").inputValue(), "");
      await constant(inspector, "Direction").selectOption("=import");
      await choose(inspector, "exportaciones.csv", Buffer.from(`${headings},direction\n${row},export`));
      await takeEarlierChoices(inspector, "actas.csv");
      await press(inspector, /how the preview$/);
      await press(inspector, "Import 1 row");
      await see(inspector, "1 row was imported.");
      const { records } = await (await inspector.request.get(`/v1/records/control-result?reference=${id}-3`)).json();
      const { direction, transport_mode, controls, result } = records[0].record;
      assert.deepEqual([direction, transport_mode, controls, result], ["export", "4", ["10"], "A2"]);
    },
  );

  await step(
    "a reference table with a bad code needs the publisher's consent, and a good table is published",
    async () => {
      await openMore(officer, "Tables");
      await follow(officer, "Publish a version");
      await choose(officer, "paises.csv", Buffer.from("Código;Nombre\npe;Perú\nUruguay;Uruguay\n"));
      await officer.getByLabel("Name of the table").fill("countries");
      await officer.getByLabel("Content").selectOption("codes");
      await officer.getByLabel("Version", { exact: true }).fill("2026");
      await inspect(officer, "import-table");
      await press(officer, "Show the preview");
      await see(officer, "This file cannot be published.");
      await see(rowOf(officer, 3), "Invalid");
      await inspect(officer, "import-table-refused");
      await officer.getByLabel("Accept all invalid rows.").check();
      await press(officer, "Update the preview");
      await see(officer, "The accepted invalid rows admit no code.");
      await see(officer, "can be published");

      // The file is longer than one chunk of an upload.
      const offices = `code,text\n${Array.from({ length: 12_000 }, (_, at) => `${at},Office ${id} ${at}\n`).join("")}`;
      await press(officer, "Back");
      await choose(officer, "aduanas.csv", Buffer.from(offices));
      await see(officer, "aduanas.csv");
      await officer.getByLabel("Name of the table").fill(`offices-${id.toLowerCase()}`);
      await officer.getByText("Sheet and columns").click();
      await officer.getByLabel("Column of the codes").fill("code");
      await press(officer, "Show the preview");
      await see(officer, "can be published, with 12,000 rows.");
      await press(officer, "Publish this version");
      await see(officer, "No agreement shares it with another administration.");
      await see(officer, "Version 2026 is in force today.");
      await see(officer, "columns: [1]");
      assert.equal(await saved(officer, "Download this version"), offices);
    },
  );
  rmSync(directory, { recursive: true });
});
