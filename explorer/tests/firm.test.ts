import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { cli, COMMITTED, inspect, press, see, story, unique } from "./browser";

const id = unique();
const word = `Queguay${id.replace(/\d/g, (it) => "ghjkmnprst"[Number(it)] ?? "")}`;
const name = `Mieles ${word} S.A.`;
const number = `UY-F-${id.toUpperCase()}`;
const [duns, alias] = [0, 1].map((at) => String(3e8 + (parseInt(id, 36) % 5e7) * 10 + at));

async function post(page: Page, path: string, data: object) {
  const response = await page.request.post(path, { data, headers: { Origin: new URL(page.url()).origin } });
  assert(response.ok(), await response.text());
  return response.json();
}

const result = (reference: string, scheme: string, value: string) => ({
  ...{ reference, kind: "control", direction: "import", transport_mode: "1", controlled: "2026-06-02T09:00:00Z" },
  ...{ selection: { reason: "officer" }, controls: ["40"], result: "A1", author: { method: "goods" } },
  operators: [{ role: "exporter", scheme, value }],
});

story("a firm is one, whatever names it", async ({ open, step }) => {
  const officer = await open("uy-dna", "officer", "/favicon.svg");
  const write = (path: string, data: object) => post(officer, `${path}${COMMITTED}`, data);
  const terms = { types: ["AEOS"], roles: ["exporter"], valid_from: "2026-01-01", consent: true };
  await write("/v1/aeo/authorizations?", { scheme: "duns", identifier: duns, number, ...terms });
  const details = {
    number,
    names: [{ kind: "legal", name }],
    addresses: [{ kind: "registered", street: "Rambla 199", city: "Montevideo", country: "UY" }],
    contacts: [{ name: "AEO office" }],
    identifiers: [{ scheme: "duns", value: duns }],
  };
  await write("/v1/records/aeo?", { records: [details] });
  await cli("--at", "uy-dna", "aeo", "alias", "declare", "duns", duns, "duns", alias, "--mode", "common");
  const records = [result(`${number}/1`, "aeo", number), result(`${number}/2`, "duns", alias)];
  assert.equal((await write("/v1/records/control-result?complete=true&", { records })).good, 2);

  await step("one field takes a number or a name, and shows the firm", async () => {
    await officer.goto("/controls/new");
    const firm = officer.getByLabel("Firm");
    for (const text of [number.toLowerCase(), name]) {
      await firm.fill(text);
      await firm.blur();
      await firm.and(officer.locator(`[value="${duns}"]`)).waitFor();
      await see(officer, "Recorded as: ");
      await see(officer, `${name}, ${number}`);
    }
    await firm.fill(word);
    await see(officer, "Choose the firm");
    await inspect(officer, "controls-firm");
    await officer.getByLabel("Reference").fill(`${number}/3`);
    for (const label of ["Direction", "Mode of transport", "Reason for selection", "Result", "Based on"])
      await officer.getByLabel(label, { exact: true }).selectOption({ index: 1 });
    await press(officer, "File the result");
    await see(officer.locator("[aria-invalid=true]:focus + strong"), "Check this firm");
    await press(officer, `${name}, ${number}`);
    assert.equal(await firm.inputValue(), duns);
    await officer.getByLabel("Role", { exact: true }).selectOption("exporter");
    await officer.getByLabel("Result", { exact: true }).selectOption("B1");
    await officer.getByLabel("End of the control").fill("2999-01-01T09:00");
    await press(officer, "File the result");
    await see(officer.getByRole("alert"), "This time is in the future.");
    assert.doesNotMatch(await officer.getByRole("alert").innerText(), /Earlier than the end/);
    for (const label of ["Physical control", "Type"])
      assert.equal(await officer.getByLabel(label, { exact: true }).getAttribute("aria-invalid"), "true", label);
  });

  await step("the operator's page and the search have the result that names its number", async () => {
    for (const path of [`/operators/uy-dna/${number}`, `/search?q=${duns}`]) {
      await officer.goto(path);
      await see(officer, `${number}/1`);
      await see(officer, "an unpublished identifier that this node does not know");
    }
    await officer.goto(`/controls?text=${number}/2`);
    await officer.getByRole("link", { name: `${number}/2` }).waitFor();
  });

  await step("a request by name finds both results, unless the firm is a namesake", async () => {
    const supervisor = await open("uy-dna", "supervisor", "/audit/request");
    await supervisor.getByLabel("Name or other words").fill(word);
    await press(supervisor, "Find all mentions");
    for (const text of [`${number}/1`, `${number}/2`, `duns ${duns}`]) await see(supervisor, text);
    await inspect(supervisor, "request-added");
    await press(supervisor, "Leave out this namesake");
    await see(supervisor, "Left out: the firms of");
    assert.equal(await supervisor.getByText(number).count(), 0);

    const found = await cli("--at", "uy-dna", "--account", "supervisor", "record", "mentions", word);
    assert.equal(found.mentions.length, 3);
    assert.deepEqual(found.added, [[`aeo ${number.replaceAll("-", "")}`, `duns ${duns}`]]);
  });

  await step("undoing “Same firm” removes the added identifier, and no other", async () => {
    const identifiers = [...details.identifiers, { scheme: "duns", value: alias }];
    await write("/v1/records/aeo?", { records: [{ ...details, identifiers }] });
    async function matches(): Promise<string[]> {
      const { rows } = await post(officer, "/v1/aeo/check", { entries: [duns, alias], scheme: "duns" });
      return rows.map((it: { match: string }) => it.match);
    }
    assert.deepEqual(await matches(), ["identifier", "identifier"]);
    await officer.goto(`/operators/uy-dna/${number}`);
    await press(officer, "More actions");
    await press(officer, "Undo “Same firm”");
    const added = officer.getByLabel("Added identifier");
    assert.equal(await added.inputValue(), alias);
    const error = officer.locator("[aria-invalid=true]:focus + strong");
    await added.fill("12");
    await press(officer, "Remove the identifier");
    await error.waitFor();
    await added.fill(duns);
    await press(officer, "Remove the identifier");
    await see(error, `has not added this identifier to ${number}.`);
    await inspect(officer, "operator-unlink");
    await added.fill(alias);
    await press(officer, "Remove the identifier");
    await added.waitFor({ state: "detached" });
    assert.deepEqual(await matches(), ["identifier", "none"]);
  });

  await step("a result's first lines name its firms on a phone, and an answer starts with them", async () => {
    const stranger = String(Number(alias) + 1);
    const seizure = {
      ...result(`${number}/4`, "duns", duns),
      result: "B1",
      operators: [
        { role: "carrier", scheme: "duns", value: stranger },
        { role: "exporter", scheme: "duns", value: duns },
      ],
      named_operators: [{ role: "consignee", name: `Frutas ${word}` }],
      route: { departure: "UY", via: ["BR"], destination: "BE" },
      irregularities: [{ type: "tobacco", severity: "major", quantity: { amount: "120", unit: "KGM" } }],
      measures: ["seized"],
    };
    const [filed] = (await write("/v1/records/control-result?complete=true&", { records: [seizure] })).results;
    const path = `/controls/uy-dna/${filed.id}`;
    const phone = await open("uy-dna", "officer", path, { locale: "pt-BR", viewport: { width: 390, height: 800 } });
    const verdict = phone.getByRole("status").filter({ hasText: "fez uma apreensão" });
    for (const text of ["120 kg", "Uruguai → Brasil → Bélgica", name, `Frutas ${word}`, stranger])
      await see(verdict, text);
    const box = await verdict.boundingBox();
    assert(box && box.y + box.height <= 400, JSON.stringify(box));
    await inspect(phone, "control-phone");
    await phone.goto(`${path}/answer`);
    for (const value of [duns, stranger, `Frutas ${word}`]) await phone.locator(`input[value="${value}"]`).waitFor();
    await phone.close();
  });
});
