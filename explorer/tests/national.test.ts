import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { alter, cli, inspect, login, press, see, story, unique } from "./browser";
import { DAY_MS, inDays, shownDay } from "./days";
import { LOCALES } from "./locales";

const id = unique().toUpperCase();
const number = (at: number): string => `PE-N${id}-${at}`;
const duns = (at: number): string => String(1e8 + (parseInt(id, 36) % 8e6) * 100 + 90 + at);
const pe = (line: string) => cli("--at", "pe-sunat", ...line.split(" "));

const file = (name: string, text: string) => ({ name, mimeType: "text/plain", buffer: Buffer.from(text) });
const choose = (page: Page, name: string, text: string): Promise<void> =>
  page.getByLabel("File", { exact: true }).setInputFiles(file(name, text));

const list = (statuses: string[], day = "2026-01-01"): string =>
  [
    "scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish,name,status",
    ...statuses.map((it, at) => `duns,${duns(at)},${number(at)},AEOS,exporter,${day},,yes,no,Lanas ${id} ${at},${it}`),
  ].join("\n");

story("the national list is imported with its statuses", async ({ open, step }) => {
  const page = await open("pe-sunat", "officer", "/operators/import", { timezoneId: "America/Lima" });
  const headers = { Origin: login("pe-sunat", "officer").url };
  const days = page.getByLabel("Order in dates").first();
  const standing = async (at: number): Promise<string | undefined> =>
    (await (await page.request.get(`/v1/aeo/numbers/pe-sunat/${number(at)}`)).json()).authorization?.standing;

  await step("the template fits, and an open decision appears as a question and at its column", async () => {
    const [saved] = await Promise.all([page.waitForEvent("download"), press(page, "Download a template (CSV)")]);
    await choose(page, "template.csv", readFileSync(await saved.path(), "utf8"));
    await see(page, "Other columns of the file");
    await press(page, "Show the preview");
    await see(page, "1 of 1 row can be imported");
    await see(page, "still has the template’s example row");
    await press(page, "Back");
    await choose(page, "list.csv", list(["valid", "valid", "valid"], "04/03/2026"));
    await see(page.getByRole("row", { name: /^valid_from/ }), "See the option “Order in dates”.");
    await see(page, "Does the day or the month come first");
    await see(page.locator("main p[data-tone]").first(), /1 question needs your answer\.\s+Order in dates\./);
    assert.doesNotMatch(await page.locator("main").innerText(), /--[a-z]/);
    await days.selectOption("day-first");
  });

  await step("the templates have Portuguese headings, and fit", async () => {
    const other = await open("pe-sunat", "officer", "/favicon.svg", { locale: "pt-BR" });
    let template = "";
    for (const [path, heading, verdict] of [
      ["/operators/import", "Tipo de identificador", "Confira 13 propostas e confirme."],
      ["/controls/import", "Referência", "Não há perguntas pendentes."],
    ] as const) {
      await other.goto(path);
      const [saved] = await Promise.all([other.waitForEvent("download"), press(other, "Baixar um modelo (CSV)")]);
      template = readFileSync(await saved.path(), "utf8");
      assert.equal(template.split('"')[1], heading);
      await other.getByLabel("Arquivo", { exact: true }).setInputFiles(file("modelo.csv", template));
      await see(other, verdict);
      await press(other, /ostrar a prévia$/);
      await see(other, "É possível importar 1 de 1 linha");
    }
    await press(other, "Voltar");
    const uninspected = template.replace('"A2"', '"A1"').replace('"documents"', '"goods"');
    await other.getByLabel("Arquivo", { exact: true }).setInputFiles(file("a1.csv", uninspected));
    await see(other, "Algumas linhas têm erros nestes campos: Avaliação › Com base em.");
    await press(other, "Mostrar a prévia");
    await see(other, "O resultado A1");
    assert.doesNotMatch(await other.locator("main").innerText(), /controls\/0|goods/);
    const [errors] = await Promise.all([other.waitForEvent("download"), press(other, "Baixar os erros (CSV)")]);
    assert.match(readFileSync(await errors.path(), "utf8"), /"Avaliação › Com base em","Mercadorias"/);
    await other.close();
  });

  await step("a saved mapping replaces a colleague's only after a confirmation", async () => {
    await page.request.post("/v1/mappings/authorizations", { data: { name: id, mapping: {} }, headers });
    await press(page, "Save the mapping at the node");
    await page.getByLabel("Name of the mapping").fill(id);
    await press(page, "Save");
    await see(page, "This name has a mapping that you have not loaded.");
    await inspect(page, "mapping-conflict");
    await press(page, "Replace that mapping");
    await see(page, `Mapping “${id}” saved`);
    await press(page, "Reset the mapping");
    assert.equal(await days.inputValue(), "");
    await press(page, "Use this mapping");
    await see(page, `Mapping “${id}” loaded`);
    assert.equal(await days.inputValue(), "day-first");
    await press(page, "Delete");
    await press(page.getByRole("dialog"), "Delete");
    await see(page, `Mapping “${id}” deleted`);
    await press(page, "Show the preview");
    await press(page, "Import 3 rows");
    await see(page, "3 rows were imported.");
  });

  await step("statuses apply only on request, as the preview shows them, also after a lost response", async () => {
    await pe(`aeo suspend ${number(1)} --reason security`);
    await press(page, "Import another file");
    await choose(page, "list.csv", list(["suspended", "valid", "revoked", "suspended", "revoked"], "2026-03-04"));
    await see(page, "Other columns of the file");
    await press(page, "Show the preview");
    await see(page, "No row can be imported.");
    await see(page, /The status differs from the ledger\..* Recorded value: Suspended\./);
    await press(page, "Back");
    await page.getByLabel("Apply the statuses of this list").check();
    assert.equal(await page.getByText("The status differs from the ledger.").count(), 0);
    await press(page, "Show the preview");
    await see(page, "Choose a reason.");
    await page.getByLabel("Reason for the changes").selectOption("criteria");
    await press(page, "Show the preview");
    // A person suspended this row's operator, and the row has no date.
    await see(page, "The row has no date, and would end a suspension");
    const decision = page.getByLabel(`Decision on ${number(1)}`);
    await decision.selectOption("keep_suspended");
    await press(page, "Update the preview");
    await see(page, "Stays suspended");
    await decision.selectOption("reinstate");
    await press(page, "Update the preview");
    const changes = page.getByRole("region", { name: "Changes of status" });
    await see(changes, "Ends the suspension of");
    assert.deepEqual(await changes.locator("tbody td:nth-child(2)").allInnerTexts(), [
      "To suspend",
      "To reinstate",
      "To propose for revocation",
      "To grant and suspend",
    ]);
    await inspect(page, "import-statuses");
    // The page retries the grant automatically. The node then loses its idempotency keys before the status changes are
    // sent.
    let requests = 0;
    await page.route("**/v1/aeo/authorizations/batch?*", async (route) => {
      const response = await route.fetch();
      if (++requests === 3) await page.route("**/v1/idempotency", (it) => it.fulfill({ json: { remembered_ms: 0 } }));
      await (requests === 2 ? route.fulfill({ response }) : route.abort());
    });
    await press(page, "Import 4 rows");
    await see(page.getByRole("alert"), `was not confirmed after the grant: ${number(3)}.`);
    await press(page, "Continue the import");
    await see(page, "Suspended: 2. Reinstated: 1.");
    await see(page, "1 revocation awaits a second person.");
    await inspect(page, "import-statuses-result");
    assert.equal(requests, 3);
    await page.unrouteAll();
    const standings = await Promise.all([0, 1, 2, 3, 4].map(standing));
    assert.deepEqual(standings, ["suspended", "valid", "suspended", "suspended", undefined]);
    // Other stories expect no pending proposal.
    const { pending } = await (await page.request.get("/v1/aeo/pending")).json();
    const { proposal } = pending.find((it: { number: string }) => it.number === number(2));
    await pe(`--account supervisor aeo decline ${number(2)} --proposal ${proposal}`);
  });

  await step("changes, conflicts and a form's errors are in the page's language", async () => {
    const spanish = await open("pe-sunat", "officer", "/operators/import", { locale: "es-PE" });
    const [headings, first, second] = list(["suspended", "valid"], "2026-03-04").split("\n");
    const year = new Date().getUTCFullYear() + 10;
    const text = [headings, first.replace(",,yes", `,${year}-06-30,no`), second.replace("03-04", "03-05")].join("\n");
    await spanish.locator("input[type=file]").first().setInputFiles(file("lista.csv", text));
    await see(spanish, "Otras columnas del archivo");
    await press(spanish, LOCALES.es.import.preview);
    await see(spanish, new RegExp(`: [^→]+ → 30 jun\\.? ${year}`));
    await see(spanish, ": Sí → No");
    await see(spanish.getByRole("row", { name: number(1) }), "El primer día de vigencia difiere del registrado");
    const [errors] = await Promise.all([spanish.waitForEvent("download"), press(spanish, /errores \(CSV\)/)]);
    const exported = readFileSync(await errors.path(), "utf8");
    assert.match(exported, /"Columna","Valor","Explicación"\r\n.*Valor registrado: 4 mar/);
    assert.doesNotMatch(exported, /ledger/);
    const english = spanish.locator("main [lang=en]").filter({ visible: true });
    assert.deepEqual(await english.allInnerTexts(), []);

    await spanish.goto(`/operators/pe-sunat/${number(1)}`);
    await press(spanish, "Suspender");
    const dialog = spanish.getByRole("dialog");
    const reason = dialog.locator("[data-field=class]");
    await press(dialog, "Suspender");
    assert.equal(await reason.evaluate((it: HTMLSelectElement) => it.validationMessage), LOCALES.es.causes.required);
    await reason.selectOption("criteria");
    await dialog.locator("[data-field=reference]").fill("RES 7");
    await press(dialog, "Suspender");
    await see(dialog.locator("[aria-invalid=true]:focus + strong"), "Escriba la referencia sin espacios");
    assert.doesNotMatch(await dialog.innerText(), /invalid-field|must have/);
  });

  await step("a list names what it lacks, and suspends that only after a confirmation", async () => {
    await page.goto("/operators/import");
    await choose(page, "list.csv", list(["suspended"], "2026-03-04"));
    await page.getByLabel("Suspend the authorizations that this list lacks").check();
    await page.getByLabel("Reason for these suspensions").selectOption("criteria");
    await press(page, "Show the preview");
    await see(page, "The file may be truncated");
    await inspect(page, "import-missing");
    // Other stories need the member's other authorizations.
    await alter(page, "**/v1/aeo/authorizations/missing", (it) => ({
      ...it,
      authorizations: (it.authorizations as { number: string }[]).filter((it) => it.number === number(1)),
    }));
    await press(page, /^The list is complete/);
    await press(page, "Suspend 1 missing authorization");
    await see(page, "Suspended: 1. Reinstated: 0.");
    assert.equal(await standing(1), "suspended");
  });

  await step("the issuer corrects the first day, and begins a new period", async () => {
    // An amendment reaches back at most 366 days.
    const lastDay = inDays(-90);
    await pe(`aeo amend ${number(3)} --until ${lastDay}`);
    await page.goto(`/operators/pe-sunat/${number(3)}`);
    const dialog = page.getByRole("dialog");
    await press(page, "More actions");
    await press(page, "Correct the first day");
    await dialog.getByLabel("Valid from").fill("2026-02-03");
    await press(dialog, "Correct the first day");
    await see(page, /Valid from \(UTC\): .* → .*Feb/);
    await press(page, "Renew");
    await press(dialog, "Begin a new period");
    await dialog.getByLabel("Valid from").fill(inDays(-60));
    await press(dialog, "Begin a new period");
    await see(page, "Suspended by Peru");
    await page.getByLabel("Status on").fill(inDays(-75));
    await see(page, `has been expired since ${shownDay(Date.parse(lastDay) + DAY_MS)}`);
    await page.getByText("Verifying…").waitFor({ state: "detached" });
    await inspect(page, "operator-periods");
  });

  await step("the ledger names the operator", async () => {
    await page.goto("/ledger?member=pe-sunat&contract=aeo");
    await page
      .getByRole("cell", { name: `Peru suspends Lanas ${id} 0` })
      .getByRole("link", { name: "Lanas" })
      .click();
    await page.waitForURL(`**/operators/pe-sunat/${number(0)}`);
  });

  await step("a new identifier holds back no suspension, and is resolved as a merger or a typing error", async () => {
    const [headings, ...rows] = list(Array(8).fill("valid")).split("\n");
    // Without a name, the node has no record of the second identifier.
    const first = [headings, rows[5], rows[6].replace(/Lanas[^,]*/, "")].join("\n");
    const later = first
      .replace(duns(5), duns(8))
      .replace(duns(6), duns(9))
      .replaceAll(/,valid$/gm, ",suspended");
    async function preview(text: string): Promise<void> {
      await page.goto("/operators/import");
      await choose(page, "list.csv", text);
      await page.getByLabel("Apply the statuses of this list").check();
      await page.getByLabel("Reason for the changes").selectOption("criteria");
      await press(page, "Show the preview");
    }
    await preview(first);
    await press(page, "Import 2 rows");
    await see(page, "2 rows were imported.");
    await preview(later);
    await see(page, "Only suspensions can be recorded.");
    await page.getByLabel("Skip the 2 rows").check();
    await inspect(page, "import-identifiers");
    await press(page, "Import 2 rows");
    await see(page, "Suspended: 2.");

    const taken = page.getByRole("region", { name: "Numbers with another identifier" });
    const merged = taken.getByRole("row", { name: number(5) });
    const mistyped = taken.getByRole("row", { name: number(6) });
    const dialog = page.getByRole("dialog");
    // The row has the identifier of another authorization.
    await preview(later.replace(duns(8), duns(0)));
    await see(page, `Recorded value: DUNS ${duns(5)}.`);
    await press(merged, "Same firm");
    for (const text of [`${number(0)}, Lanas`, "even while its own authorization is suspended"])
      await see(dialog, text);
    await press(dialog, "Add the identifier");
    await dialog.getByLabel("belong to the same firm").and(page.locator(":invalid:focus")).waitFor();

    await preview(later);
    await press(mistyped, "Same firm");
    await dialog.getByLabel("Recorded identifier").fill(duns(5));
    await press(dialog, "Add the identifier");
    await see(dialog, `${number(6)} was not granted to this identifier.`);
    await press(dialog, "Cancel");
    await press(mistyped, "Mistyped identifier");
    await press(dialog, "Propose annulment");
    await dialog.waitFor({ state: "detached" });
    const { pending } = await (await page.request.get("/v1/aeo/pending")).json();
    const { proposal } = pending.find((it: { number: string }) => it.number === number(6));
    await pe(`--account supervisor aeo approve ${number(6)} --proposal ${proposal}`);
    await see(merged, duns(5));
    await press(merged, "Same firm");
    const unconfirmed = { status: 202, json: { id: "ab".repeat(32), status: "pending" } };
    await page.route(/aeo\/aliases\?/, (route) => route.fulfill(unconfirmed), { times: 1 });
    await press(dialog, "Add the identifier");
    await see(dialog, "The change was sent but is not confirmed yet.");
    await press(dialog, "Add the identifier");
    await see(page, `${number(6)} → ${number(6)}-R1`);
    // No record has the added identifier until the import has finished.
    await page.goto(`/operators/pe-sunat/${number(5)}`);
    await press(page, "More actions");
    await press(page, "Undo “Same firm”");
    await dialog.locator(`[data-field=added][value="${duns(8)}"]`).waitFor();
    await preview(later);
    await press(page, "Import 2 rows");
    await see(page, "Suspended: 1.");
  });

  await step("a form shows the cause at its field, and control results get the browser's zone", async () => {
    await page.goto("/operators");
    await press(page, "Certify an operator");
    const form = page.getByRole("dialog");
    for (const label of ["Legal name", "City", "Authorization no."]) await form.getByLabel(label).fill(`X${id}`);
    for (const label of ["Security and safety", "Carrier"]) await form.getByLabel(label).check();
    await form.getByLabel("Identifier", { exact: true }).fill("20100070971");
    await press(form, "Certify an operator");
    await form.locator("[aria-invalid=true]:focus + strong", { hasText: "The check digit does not fit." }).waitFor();
    await page.keyboard.press("Backspace");
    await form.locator("[aria-invalid=true]").waitFor({ state: "detached" });
    await page.goto("/controls/import");
    await choose(page, "results.csv", "reference,controlled\nA,2026-03-04 09:30");
    await see(page, "In which time zone");
    assert.equal(await page.getByLabel("Time zone", { exact: true }).first().inputValue(), "America/Lima");
  });
});
