import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { annexFields, covers, GROUPS, NOTES, PHOTOS, SCAN_MARKS, withGroup } from "../src/shared/fieldGroups";
import { alter, cli, COMMITTED, exportedRows, inspect, login, MARKUP, press, see, story, unique } from "./browser";
import { inDays } from "./days";

const id = unique();
const [reference, answer] = [`UY-S-${id}`, `BR-A-${id}`].map((it) => it.toUpperCase());
const exporter = String(7e8 + (parseInt(id, 36) % 9e7));
const carrier = String(Number(exporter) + 1);
const now = new Date().toISOString().replace(/\.\d+/, "");

/** Returns a container's number with its check digit (ISO 6346), plus `error`. */
function containerNumber(error = 0): string {
  const serial = exporter.slice(-6);
  // These are the values of the letters CSQU.
  const sum = [13, 30, 28, 32, ...[...serial].map(Number)].reduce((sum, it, at) => sum + it * 2 ** at, 0);
  return `CSQU${serial}${((sum % 11) + error) % 10}`;
}
const container = containerNumber();

/** A file with a text after its image. */
const PHOTO = {
  name: "bricks.png",
  mimeType: "image/png",
  buffer: Buffer.concat([readFileSync("../docs/guides/images/share-records.png"), Buffer.from("Inspector Ana")]),
};

const seizure = {
  ...JSON.parse(readFileSync("../schemas/records/control-result/examples/good/cocaine-in-reefer.json", "utf8")),
  reference,
  controlled: now,
  entered: now,
  identifiers: [
    { scheme: "ucr", value: `6UY${id.toUpperCase()}` },
    { scheme: "container", value: container },
  ],
  operators: [
    { role: "exporter", scheme: "duns", value: exporter },
    { role: "carrier", scheme: "duns", value: carrier },
  ],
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
    const patterns = [
      PHOTOS,
      "/file_name",
      "/answers",
      ...SCAN_MARKS,
      ...annexFields(type),
      ...GROUPS[type].flatMap((it) => it.fields),
    ];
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
  const supervisor = await open("br-rfb", "supervisor", "/favicon.svg");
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
    await see(uruguay, /Withheld: Remarks and notes, Vehicles, .* Firms known only by name\./);
    await see(uruguay, "The purposes permit flags");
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

  await step("the second signer is warned of an agreement that permits no flags", async () => {
    const terms = { shares: [{ type: "control-result" }], purposes: ["risk-model-training"], valid_from: inDays(0) };
    await post(uruguay, `/v1/agreements?${COMMITTED}`, { id: `t-${id}`, parties: ["br-rfb", "uy-dna"], terms });
    await supervisor.goto(`/sharing/agreements/t-${id}`);
    await press(supervisor, "Sign");
    await see(supervisor.getByRole("dialog"), "The purposes permit no flags");
    await inspect(supervisor, "sharing-no-flags");
    await post(uruguay, `/v1/agreements/t-${id}/leave?${COMMITTED}`, {});
  });

  await step("Today names the seizure, and the search finds it by its route", async () => {
    const inspector = await open("uy-dna", "inspector", "/favicon.svg");
    result = (await post(inspector, `/v1/records/control-result?${COMMITTED}`, { records: [seizure] })).results[0].id;
    await brazil.goto("/");
    for (const text of ["62.4 kg", "Suriname → Brazil", "Our country"]) await see(row(brazil, reference), text);
    await inspect(brazil, "today-seizure");
    await brazil.goto(`/controls?text=${exporter}`);
    await brazil.getByRole("link", { name: `Search firms and identifiers for “${exporter}”` }).waitFor();
    for (const q of [container, "cocaína contêiner Suriname"]) {
      await brazil.goto(`/search?q=${q}`);
      await see(brazil.getByRole("row", { name: reference }), /Seizure\s+Cocaine or crack, 62.4 kg/);
    }
    await inspect(brazil, "search-seizure");
    await brazil.goto("/controls?departure=SR");
    await press(brazil, /^Filters/);
    await brazil.getByLabel("Drug", { exact: true }).selectOption("cocaine");
    await see(brazil.getByRole("row", { name: reference }), "62.4 kg");
    await brazil.getByRole("link", { name: reference }).click();
    await brazil.getByRole("status").getByRole("link", { name: exporter }).waitFor();
  });

  const lookouts = async (): Promise<Record<string, string | number>[]> =>
    (await (await brazil.request.get("/v1/lookouts")).json()).lookouts.filter((it: { reason: string }) =>
      it.reason.includes(id),
    );

  await step("an officer sets lookouts, and Today and a request for access name them", async () => {
    const dialog = brazil.getByRole("dialog");
    await press(brazil, "Set a lookout");
    await dialog.getByLabel("Lookout on").selectOption({ label: `Container ${container}` });
    await dialog.getByLabel("Reason").fill(`Vrunkel ${id} ${MARKUP}`);
    await dialog.getByLabel("Last day").fill(inDays(400));
    await press(dialog, "Set a lookout");
    await see(dialog, "Choose a last day between today and a year from today.");
    await inspect(brazil, "lookout-form");
    await dialog.getByLabel("Last day").fill(inDays(7));
    await press(dialog, "Set a lookout");
    await dialog.waitFor({ state: "detached" });
    const [{ identifier, author, until_ms }] = await lookouts();
    assert.deepEqual(
      [identifier, author, until_ms],
      [container, login("br-rfb", "officer").name, Date.parse(inDays(8)) - 1],
    );

    await brazil.goto("/controls/lookouts");
    await press(brazil, "Set a lookout");
    await dialog.getByLabel("Kind of identifier").selectOption("duns");
    await dialog.getByLabel("Identifier", { exact: true }).fill(exporter);
    await dialog.getByLabel("Reason").fill(`Front firm ${id}`);
    await press(dialog, "Set a lookout");
    await see(brazil.getByRole("row", { name: exporter }), `Front firm ${id}`);
    await inspect(brazil, "lookouts");
    await brazil.goto("/");
    await see(row(brazil, reference), "Our lookout");

    await supervisor.goto("/audit/request");
    await supervisor.getByLabel("Name or other words").fill(`Vrunkel ${id}`);
    await press(supervisor, "Find all mentions");
    await see(supervisor, `Container ${container}: “Vrunkel ${id} ${MARKUP}”`);
    await inspect(supervisor, "request-lookouts");
    await supervisor.close();
  });

  await step("the list check takes the container, and names roles and lookouts", async () => {
    await brazil.goto("/operators/check");
    await brazil.getByLabel("Paste the list").fill([containerNumber(1), `duns ${carrier}`].join("\n"));
    await press(brazil, "Check");
    await see(brazil, "2 entries have serious findings. 1 entry has a lookout.");
    await see(brazil.getByRole("row", { name: carrier }), "In the consignment: Carrier");
    await inspect(brazil, "list-container");
    const [box, firm] = await exportedRows(brazil, "Export the results (CSV)");
    assert.deepEqual(
      [box.Container, box.Eligible, firm["Roles in the findings"], firm.Lookouts],
      [container, "", "Carrier", ""],
    );
    assert(box.Lookouts.includes(MARKUP));
    await brazil.getByRole("row", { name: container }).getByRole("link", { name: "1 finding" }).click();
    await brazil.getByRole("link", { name: reference }).waitFor();
  });

  await step("declarations are screened without a model, even if they are mistyped or refused", async () => {
    // Brazil's only model is a candidate, which the node uses only if a request names it.
    await alter(brazil, /records\/model(\?.*)?$/, (it) => ({ ...it, records: [] }));
    await brazil.goto("/analytics/score?input=file");
    await see(brazil, "Declarations get no score, but are still screened");
    const common = `${now},import,1,2022,080390`;
    const table = [
      "reference,accepted,direction,transport_mode,hs_edition,hs,net_mass,seller,seller_scheme,carrier,carrier_scheme," +
        "identifiers/0/scheme,identifiers/0/value",
      `SELLER,${common},10,${exporter},duns,,,,`,
      `MISTYPED,${common},10,,,,,container,${containerNumber(1)}`,
      `REFUSED,${common},heavy,${exporter},duns,,,,`,
      `CARRIED,${common},10,,,${carrier},duns,,`,
      `STRANGER,${common},10,,,,,,`,
    ];
    await brazil.getByLabel("Or paste").fill(table.join("\n"));
    const indexing = { status: 503, json: { code: "index-incomplete", detail: "", retryable: true } };
    await brazil.route(/v1\/analytics\/score/, (route) => route.fulfill(indexing), { times: 1 });
    await press(brazil, "Score");
    await see(brazil, "3 declarations are flagged. 4 declarations were screened. 1 is not valid.");
    const flagged = brazil.getByRole("region", { name: "Flagged declarations" });
    const link = flagged.getByRole("row", { name: "REFUSED" }).getByRole("link");
    assert.equal(await link.getAttribute("href"), `/controls/uy-dna/${result}`);
    await inspect(brazil, "analytics-screening");
    const rows = await exportedRows(brazil, "Export the screening (CSV)");
    assert.deepEqual(
      rows.map((it) => `${it["Declaration no."]} ${it.Flagged}`),
      ["SELLER Yes", "MISTYPED Yes", "CARRIED No", "STRANGER No", "REFUSED Yes"],
    );
    const [seller, mistyped, carried, , refused] = rows;
    assert.match(seller.Flags, /Uruguay.*Seller here, Exporter in the finding.*Lookout · Seller.*Front firm/);
    assert.match(mistyped.Flags, /Same container.*Lookout · Container/);
    assert.match(mistyped["Invalid values"], /^\/identifiers\/0\/value: /);
    assert.match(carried["Related findings"], /Carrier here, Carrier in the finding/);
    assert.match(refused["Drawn for a random control"], /^(Yes|No)$/);
    assert.match(refused.Problem, /^Line 4: net_mass: /);

    await brazil.goto("/controls/lookouts");
    for (const target of [container, exporter]) {
      await press(brazil.getByRole("row", { name: target }), /^End/);
      await press(brazil.getByRole("dialog"), "End the lookout");
      await brazil.getByRole("dialog").waitFor({ state: "detached" });
    }
    assert.deepEqual(await lookouts(), []);
  });

  await step("the partner's control answers it, and only the sender sees the link and the photo", async () => {
    await brazil.goto(`/controls/uy-dna/${result}`);
    await brazil.getByRole("link", { name: "Enter a control that this result prompted" }).click();
    await brazil.getByLabel("Reference", { exact: true }).fill(answer);
    await brazil.getByLabel("Physical control").check();
    const choices = { Direction: "import", "Mode of transport": "1", Result: "B1", "Based on": "goods" };
    for (const [label, code] of Object.entries({ ...choices, Type: "tobacco", Severity: "major" }))
      await brazil.getByLabel(label, { exact: true }).selectOption(code);
    await brazil.getByLabel("Place").fill("BRSSZ");
    await brazil.getByLabel("Add photos").setInputFiles({ ...PHOTO, buffer: Buffer.from("\0\0\0\x18ftypheic") });
    await see(brazil, "is in the format HEIC");
    await brazil.getByLabel("Add photos").setInputFiles(PHOTO);
    await see(brazil, "the stored file differs from the original");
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
    const address = await uruguay.getByRole("link", { name: /^Download: / }).getAttribute("href");
    const stored = await (await uruguay.request.get(String(address))).body();
    assert.deepEqual([stored.includes("IEND"), stored.includes("Inspector Ana")], [true, false]);
    await inspect(uruguay, "control-answer");

    const peru = await open("pe-sunat", "officer", path);
    await see(peru, /Not shared by the owner: .*Photos/);
    assert.doesNotMatch(await peru.locator("main").innerText(), /prompted this control/);
  });

  await step("the charts show the seized quantities of a period", async () => {
    const month = now.slice(0, 7);
    await brazil.goto(`/controls/charts?from=${month}&until=${month}&goods=drugs.cocaine.KGM`);
    await see(brazil, "Suriname → Brazil");
    await inspect(brazil, "controls-seized");
  });

  await step("a withdrawal and the end of the agreement reach a unit that has handled the seizure", async () => {
    await brazil.goto("/");
    const isListed = async (): Promise<boolean> =>
      (await cli("--at", "br-rfb", "--account", "supervisor", "aeo", "changes")).results.some(
        (it: { id: string }) => it.id === result,
      );
    assert(await isListed());
    await press(row(brazil, reference), /^Mark as handled/);
    await press(brazil.getByRole("dialog"), "Mark as handled for the whole unit");
    await row(brazil, reference).waitFor({ state: "detached" });
    assert(!(await isListed()), "the result leaves a colleague's list too");
    await post(uruguay, `/v1/records/control-result/${result}/withdraw?${COMMITTED}`, { reason: "overturned" });
    await see(row(brazil, reference), "Withdrawn: Finding overturned");
    await see(row(brazil, reference), `${login("br-rfb", "officer").name} handled an earlier version`);
    await press(row(brazil, reference), /^Mark as handled/);
    await see(brazil.getByRole("dialog"), "The result no longer flags declarations.");
    await press(brazil.getByRole("dialog"), "Cancel");
    await press(row(brazil, reference), /^Dismiss/);
    await cli("--at", "uy-dna", "--account", "supervisor", "agreement", "leave", `s-${id}`);
    await see(brazil, `Uruguay left the sharing agreement s-${id}.`);
  });
});

story(
  "a truck's plate reaches a partner only under an annex, and then flags its declaration",
  async ({ open, step }) => {
    const truck = `UY-T-${id}`.toUpperCase();
    const plate = `T7 ${id}`.toUpperCase();
    const otherSpelling = `t7-${id}`;
    const inspector = await open("uy-dna", "inspector", "/controls/new");
    const uruguay = await open("uy-dna", "supervisor", "/favicon.svg");
    const partner = await open("cl-sna", "officer", "/favicon.svg");
    const terms = { shares: [{ type: "control-result" }], purposes: ["joint-operation"], valid_from: inDays(0) };
    await post(uruguay, `/v1/agreements?${COMMITTED}`, { id: `old-${id}`, parties: ["cl-sna", "uy-dna"], terms });
    await cli("--at", "cl-sna", "--account", "supervisor", "agreement", "sign", `old-${id}`);
    // The sample agreement `pool` has an annex, so it must not apply during this story.
    const changePool = (change: string) =>
      cli("--at", "cl-sna", "--account", "supervisor", "agreement", change, "pool");
    await changePool("suspend");
    let path = "";

    await step("the form offers the plate, shows the node's errors, and warns before and after filing", async () => {
      const field = (label: string) => inspector.getByLabel(label, { exact: true });
      await field("Reference").fill(truck);
      await inspector.getByLabel("Physical control").check();
      const choices = { Direction: "export", "Mode of transport": "3", "Reason for selection": "random", Result: "B1" };
      for (const [label, code] of Object.entries({
        ...choices,
        "Based on": "goods",
        Type: "tobacco",
        Severity: "serious",
      }))
        await field(label).selectOption(code);
      await inspector.getByLabel("Place").fill("UYRVY");
      await press(inspector, "Add a vehicle");
      await field("Number plate").last().fill("N/A");
      await inspector.getByLabel("Country of registration").last().fill("uy");
      await press(inspector, "Add a vessel");
      await press(inspector, "Add a seal number");
      await inspector.getByRole("textbox", { name: "Seal number 1" }).fill(`S1-${id}`);
      await press(inspector, "File the result");
      await see(inspector, "Vehicle 1 › Number plate: Wrong format.");
      assert.equal(await field("Number plate").getAttribute("aria-invalid"), "true");
      await field("Number plate").fill(plate);
      await press(inspector, "File the result");
      await see(inspector.getByRole("alert"), /are not shared with .*Chile/);
      await inspector.setViewportSize({ width: 390, height: 800 });
      await inspect(inspector, "truck-warning");
      await press(inspector, "File with these values");
      await see(inspector, "The result is on the ledger.");
      await see(inspector, /are not shared with .*Chile/);
      await inspector.getByRole("link", { name: "Continue" }).click();
      await see(inspector, `${plate} (Uruguay)`);
      path = new URL(inspector.url()).pathname;
      const { record } = await (
        await inspector.request.get(`/v1/records/control-result/${path.split("/").at(-1)}`)
      ).json();
      assert.deepEqual(
        [record.vehicles, record.vessels, record.seal_numbers],
        [[{ plate, country: "UY" }], undefined, [`S1-${id}`]],
      );
    });

    await step("the partner lacks the plate until it signs a successor", async () => {
      await partner.goto(path);
      await see(partner, /cannot see whether this record has them: .*Vehicles/);
      assert(!(await partner.locator("main").innerText()).includes(plate));
      await uruguay.goto(`/sharing/propose?replaces=old-${id}`);
      await uruguay.getByLabel("Short name").fill(`new-${id}`);
      await uruguay.getByRole("checkbox", { name: "Vehicles, vessels" }).check();
      await uruguay.getByRole("checkbox", { name: "Operators involved" }).uncheck();
      await see(uruguay, "so this field is withheld too: Firms known only by name.");
      await see(uruguay, "shared fields: Vehicles, Vessels, Seal numbers and Transport documents");
      await press(uruguay, "Propose and sign");
      await see(uruguay, "Withheld: Operators involved and Firms known only by name.");
      const signer = await open("cl-sna", "supervisor", `/sharing/agreements/new-${id}`);
      await press(signer, "Sign");
      await see(signer.getByRole("dialog"), "Shared under the annex: Vehicles,");
      await press(signer.getByRole("dialog"), "Sign");
      await see(signer, "In force between Chile and Uruguay.");
      // The copy is fetched again without a ledger event.
      const hasPlate = async (): Promise<boolean> =>
        (await (await partner.request.get(`/v1/search?q=${otherSpelling}`)).json()).records.length > 0;
      for (let attempt = 0; attempt < 120 && !(await hasPlate()); attempt++) await partner.waitForTimeout(500);
      await partner.goto(`/controls?kind=plate&identifier=${otherSpelling}`);
      await partner.getByRole("link", { name: truck }).click();
      await see(partner, `${plate} (Uruguay)`);
    });

    await step("the plate flags the partner's declaration, and can be a lookout", async () => {
      const dialog = partner.getByRole("dialog");
      await press(partner, "Set a lookout");
      await dialog.getByLabel("Reason").fill(`Truck ${id}`);
      await press(dialog, "Set a lookout");
      await dialog.waitFor({ state: "detached" });
      await partner.goto("/analytics/score");
      await partner.getByLabel("Declaration no.").fill("TRUCK");
      await partner.getByLabel("Mode of transport").selectOption("3");
      await partner.getByLabel("HS code").fill("080390");
      await partner.getByLabel("Number plate").fill(otherSpelling);
      await press(partner, "Score");
      await see(partner, /Uruguay.*Same number plate/);
      await see(partner, `Lookout · Number plate ${plate.replace(" ", "")} (Uruguay)`);
      await partner.goto("/operators/check");
      await partner.getByLabel("Paste the list").fill(`plate ${otherSpelling}`);
      await press(partner, "Check");
      await see(partner, "1 entry has serious findings. 1 entry has a lookout.");
      await partner.getByRole("link", { name: "1 finding" }).click();
      await partner.getByRole("link", { name: truck }).waitFor();
    });

    await changePool("resume");
    const { lookouts } = await (await partner.request.get("/v1/lookouts")).json();
    for (const it of lookouts) if (it.reason.includes(id)) await post(partner, "/v1/lookouts", { end: it.id });
    await post(uruguay, `/v1/records/control-result/${path.split("/").at(-1)}/withdraw?${COMMITTED}`, {
      reason: "overturned",
    });
    await post(uruguay, `/v1/agreements/new-${id}/leave?${COMMITTED}`, {});
  },
);
