import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { encode } from "fast-png";
import type { Locator, Page } from "playwright-core";
import { alter, cli, COMMITTED, inspect, MARKUP, NETWORK, press, see, story, unique } from "./browser";
import { digest, send } from "./scans";

const DESKTOP = { width: 1440, height: 900 };
const PHONE = { width: 390, height: 800 };
const PLATE = "sba-4471";
/** No other story has this container, because a finding in it would mark the scans. */
const CONTAINER = "MSKU1234565";
const PARCEL = { scheme: "parcel", value: "RR123456785UY" };
const PISTOL = { image: 0, label: "weapon.pistol", shape: { box: { x: "10", y: "10", width: "20", height: "20" } } };
const TAXONOMY = { table: "cargo-labels", version: "2026-1" };

/** An image that is taller than the window. Its text chunk makes the file new to the node. */
function tall(text: string): Buffer {
  const data = Uint8Array.from({ length: 60 * 120 }, (_, at) => 100 + (at % 60));
  return Buffer.from(encode({ width: 60, height: 120, channels: 1, data, text: { Comment: text } }));
}

async function isInWindow(control: Locator): Promise<boolean> {
  const box = await control.boundingBox();
  return box !== null && box.y >= 0 && box.y + box.height <= DESKTOP.height;
}

/** Whether the middle of an element is in the window, with nothing on top of it. */
const isUncovered = (locator: Locator): Promise<boolean> =>
  locator.evaluate((element) => {
    const { x, y, width, height } = element.getBoundingClientRect();
    return element.contains(element.ownerDocument.elementFromPoint(x + width / 2, y + height / 2));
  });

story("an image unit records clean scans, adjudicates a list, and links a seizure", async ({ open, step }) => {
  const prefix = `U${unique()}/`;
  const directory = mkdtempSync(join(tmpdir(), "precinto-annotation-"));
  process.once("exit", () => rmSync(directory, { recursive: true }));
  const annotator = await open("uy-dna", "annotator", "/images/new", { viewport: DESKTOP });
  const officer = await open("uy-dna", "officer", "/favicon.svg", { viewport: DESKTOP });
  const dialog = officer.getByRole("dialog");
  const image = tall(prefix);
  const scanOf = (id: string) => send(annotator, "GET", `/v1/library/scans/${id}`);
  const stored = async (id: string) => (await scanOf(id)).record.record;
  const fact = (page: Page, name: string): Locator => page.locator(`dt:text-is("${name}") + dd`);
  async function file(type: string, record: object): Promise<string> {
    const { results } = await send(officer, "POST", `/v1/records/${type}?${COMMITTED}`, { records: [record] });
    assert.equal(results[0].outcome, "filed", JSON.stringify(results));
    return results[0].id;
  }
  async function answer(page: Page, id: string, annotations: object[]): Promise<void> {
    const body = { version: (await scanOf(id)).record.version, taxonomy: TAXONOMY, annotations };
    await send(page, "PUT", `/v1/library/scans/${id}/annotations?${COMMITTED}`, body);
  }
  /** Submits the open dialog with a wrong check digit, and then empties that field. */
  async function refusesContainer(submit: string): Promise<void> {
    const field = dialog.getByLabel("Container no.");
    await field.fill("MSKU1234560");
    await press(dialog, submit);
    await see(field.and(officer.locator("[aria-invalid=true]")).locator(".."), "The check digit does not fit.");
    await field.fill("");
  }
  let clean = "";

  await step("an upload is not examined unless the user says otherwise", async () => {
    await annotator.getByLabel("Image files").setInputFiles({ name: "a.png", mimeType: "image/png", buffer: image });
    await see(annotator, "PNG, 60 × 120");
    await annotator.getByLabel("Reference").fill(`${prefix}clean`);
    await annotator.getByLabel("Nature").selectOption("real");
    await annotator.getByLabel("Captured at").fill("2026-03-14T09:30");
    for (const field of ["maker", "model"]) await annotator.getByLabel(`Scanner ${field}`).fill("T2");
    for (const part of ["images", "metadata"])
      await annotator.getByLabel(`Personal data in the ${part}`).selectOption("none-there");
    await annotator.getByLabel("Licence", { exact: true }).selectOption("customs");
    await press(annotator, "File the scan");
    await see(fact(annotator, "Threats"), "Not known");
    clean = new URL(annotator.url()).pathname.split("/").at(-1) ?? "";
    assert.equal((await stored(clean)).goods.irregularities, undefined);
  });

  await step("“I see nothing” needs the image but no label table, and the answer stays hidden", async () => {
    await alter(annotator, "**/v1/library/labels", () => ({ tables: [] }));
    let show = (): void => undefined;
    const shown = new Promise<void>((resolve) => (show = resolve));
    await annotator.route(`**/files/${digest(image)}?*`, (route) => shown.then(() => route.continue()));
    await annotator.goto(`/images/uy-dna/${clean}?mode=annotate`);
    await press(annotator, "Save “I see nothing”");
    await see(annotator, "Nothing was saved, because the image had not loaded.");
    show();
    await see(annotator, "This node has no label table.");
    await annotator.getByRole("application").waitFor();
    for (const viewport of [PHONE, DESKTOP]) {
      await annotator.setViewportSize(viewport);
      await annotator.evaluate("scrollTo(0, 0)");
      assert(await isUncovered(annotator.getByRole("alert")));
    }
    await press(annotator, "Save “I see nothing”");
    await see(annotator, "One person saw nothing. The scan awaits review.");
    assert.equal((await stored(clean)).answers.length, 1);
    await annotator.unroute("**/v1/library/labels");
    await annotator.goto(`/images?reference=${prefix}&review=proposed`);
    for (const text of [/^0 scans$/, "that you have answered yourself are not listed"]) await see(annotator, text);

    await officer.goto(`/images?reference=${prefix}&review=proposed`);
    await officer.getByRole("link", { name: `${prefix}clean` }).click();
    await see(officer, "One person has answered.");
    assert.doesNotMatch(await officer.innerText("main"), /nothing/i);
  });

  await step(
    "the buttons and a tall image fit the window, and a second empty answer completes the review",
    async () => {
      await press(officer, "Annotate");
      const save = officer.getByRole("button", { name: "Save “I see nothing” and next" });
      await officer.getByRole("application").waitFor();
      await officer.evaluate("scrollTo(0, 0)");
      assert((await isInWindow(save)) && (await isInWindow(officer.getByRole("application"))));
      await save.click();
      await see(officer, "You have reached the end of the list.");
      const { review } = await scanOf(clean);
      assert.deepEqual([review.state, review.clean, review.annotators], ["reviewed", true, 2]);
      await officer.goto(`/images/uy-dna/${clean}`);
      await see(officer, "Reviewed: nothing was found.");
      await see(fact(officer, "Threats"), "None");
    },
  );

  await step("the proof covers the image, and the seal refuses a page with another digest", async () => {
    await press(officer, /Verified in this browser/);
    await see(dialog, "--genesis genesis.cbor --document IMAGE");
    const [download] = await Promise.all([officer.waitForEvent("download"), press(dialog, "Download the proof")]);
    const copy = join(directory, "a.png");
    writeFileSync(copy, image);
    await cli("verify", await download.path(), "--genesis", join(NETWORK, "genesis.cbor"), "--document", copy);
    await officer.clock.install();
    await alter(officer, `**/v1/library/scans/${clean}?*`, (body) => {
      body.record.record.images[0].sha256 = digest(Buffer.of());
      return body;
    });
    await officer.reload();
    // The seal repeats a failed check for some seconds, in case the page is newer than the proof.
    const refused = officer.getByText("Not verified");
    for (let seconds = 0; !(await refused.isVisible()); seconds++) {
      assert(seconds < 600, "the seal did not refuse the page");
      await officer.clock.runFor(1_000);
    }
    await officer.unroute(`**/v1/library/scans/${clean}?*`);
  });

  // The gallery lists the newest capture first.
  const contested: string[] = [];
  for (const day of [13, 12]) {
    const id = await file("reference-data", {
      ...(await stored(clean)),
      ...{ answers: undefined, agreement: undefined, taxonomy: undefined },
      reference: `${prefix}${day}`,
      captured: `2026-03-${day}T09:30:00Z`,
      file_name: `lane 2/${prefix}truck-${day}.png`,
      identifiers: [PARCEL],
      goods: { declared: [{ description: MARKUP }] },
    });
    await answer(annotator, id, []);
    await answer(officer, id, [PISTOL]);
    contested.push(id);
  }
  const [seized, empty] = contested;

  await step("a third person adjudicates a list of contested scans", async () => {
    const account = { name: `chief.${unique()}`, password: `password-${unique()}-${unique()}` };
    const chief = await open("uy-dna", "admin", "/favicon.svg", { viewport: PHONE });
    await send(chief, "POST", "/v1/users", { ...account, roles: ["annotator"] });
    await send(chief, "POST", "/v1/session/cookie", account);
    await chief.goto(`/images?reference=${prefix}truck&review=contested`);
    await see(chief, `lane 2/${prefix}truck-12.png`);
    await chief.getByRole("link", { name: `${prefix}13` }).click();
    await press(chief, "Adjudicate");
    await see(chief, /^Annotator \d saw nothing/);
    await chief.getByRole("radio", { name: "Pistol" }).check();
    await chief.getByLabel("Reason").fill("The grip is visible.");
    await inspect(chief, "scan-adjudicate-phone");
    await press(chief, "Record and next");
    await chief.getByRole("heading", { name: `${prefix}12` }).waitFor();
    await chief.getByRole("application").waitFor();
    await chief.getByLabel("Keep no shape").check();
    await chief.getByLabel("Reason").fill("A hinge.");
    await press(chief, "Record “Nothing there” and next");
    await see(chief, "You have reached the end of the list.");
    const reviews = [(await scanOf(seized)).review, (await scanOf(empty)).review];
    assert.deepEqual(
      reviews.map((it) => [it.state, it.consensus.length, it.clean]),
      [
        ["adjudicated", 1, false],
        ["adjudicated", 0, true],
      ],
    );
    await chief.close();
  });

  await step("a scan moves only to a table that gives its labels the same meaning", async () => {
    const name = `labels-${unique()}`;
    for (const [label, description] of Object.entries({ 1: "Banknotes", 2: "Pistol" })) {
      const table = join(directory, "labels.csv");
      writeFileSync(table, `code,description\nweapon.pistol,${description}\n`);
      const options = `--name ${name} --kind labels --label ${label} --from 2026-01-0${label}`.split(" ");
      await cli("--at", "uy-dna", "table", "publish", table, ...options);
    }
    const reviewed = await file("reference-data", {
      ...(await stored(clean)),
      ...{ answers: undefined, taxonomy: undefined, reference: `${prefix}moved` },
    });
    for (const page of [annotator, officer]) await answer(page, reviewed, [PISTOL]);
    await officer.goto(`/images/uy-dna/${reviewed}?mode=annotate`);
    await officer.getByRole("application").waitFor();
    await file("reference-data", { ...(await stored(reviewed)), place: "UYPDP" });
    const outdated = officer.getByRole("status").filter({ hasText: "This page may be out of date." });
    assert(await isUncovered(outdated));
    await press(outdated, "Refresh");
    await outdated.waitFor({ state: "detached" });
    const label = officer.getByRole("group", { name: "Shape 1" }).getByLabel("Label");
    await officer.getByLabel("Label table").selectOption(`${name} 1`);
    await see(officer, "meant “Pistol”. In the chosen table it means “Banknotes”.");
    await press(officer, "Save the annotations");
    assert.equal(await label.and(officer.locator(":invalid:focus")).inputValue(), "");
    await label.selectOption("weapon.pistol");
    await see(officer.getByRole("application"), "Banknotes");
    await press(officer, "Save the annotations");
    await see(officer.getByRole("alert"), "weapon.pistol");
    await officer.getByLabel("Label table").selectOption(`${name} 2`);
    await see(officer, "meant “Banknotes”. In the chosen table it means “Pistol”.");
    await label.selectOption("weapon.pistol");
    await press(officer, "Save the annotations");
    await see(fact(officer, "Label table"), `${name} 2`);
    assert.deepEqual((await stored(reviewed)).taxonomy, { table: name, version: "2" });
    await see(fact(officer, "Threats"), "Not known");
    await see(fact(officer, "Agreed objects"), "Pistol (1)");
  });

  await step("a correction of the facts keeps every other field, also a colleague's change", async () => {
    const before = await stored(seized);
    await officer.goto(`/images/uy-dna/${seized}`);
    await press(officer, "Correct the facts");
    await dialog.getByLabel("Content known by").selectOption("opened");
    await press(dialog, "Add a vehicle");
    await dialog.getByLabel("Number plate").fill("N/A");
    await press(dialog, "Save the facts");
    await dialog.getByLabel("Number plate").and(officer.locator("[aria-invalid=true]")).fill(PLATE);
    await refusesContainer("Save the facts");
    await file("reference-data", { ...before, place: "UYMVD" });
    await press(dialog, "Save the facts");
    await see(dialog, "Somebody saved a new version of this scan in the meantime.");
    await press(dialog, "Save the facts");
    await see(fact(officer, "Content known by"), "Physical inspection");
    const goods = { ...before.goods, confirmed: "opened" };
    assert.deepEqual(await stored(seized), { ...before, place: "UYMVD", goods, vehicles: [{ plate: PLATE }] });
    await see(fact(officer, "Vehicles"), PLATE);
    await see(officer, "Corrected: Vehicles");
  });

  const samples = readFileSync(join(NETWORK, "samples/uy-dna/control-results.jsonl"), "utf8").split("\n");
  const result = await file("control-result", {
    ...JSON.parse(samples.find((it) => it.includes('"result":"B1"')) ?? ""),
    reference: `${prefix}seizure`,
    selection: { reason: "random" },
    identifiers: [{ scheme: "container", value: CONTAINER }],
    vehicles: [{ plate: "TR 991" }],
    vessels: undefined,
    seal_numbers: ["ML-77812"],
    transport_documents: undefined,
    irregularities: [{ type: "firearms", severity: "serious", concealment: "reefer-unit" }],
  });
  const results = officer.getByRole("region", { name: "Controls of this consignment" });
  const scans = officer.getByRole("region", { name: "Scans of this consignment" });

  await step("an officer links a scan to a seizure, whose findings become the scan's facts", async () => {
    const before = await stored(seized);
    await press(results, "Link a control result");
    await dialog.getByLabel("Reference of the control result").fill(`${prefix}seizure`);
    await press(dialog, "Find");
    await press(dialog, "Link");
    assert.equal(await dialog.getByLabel("Container no.").inputValue(), CONTAINER);
    await inspect(officer, "scan-link");
    await press(dialog, "Save the link and the facts");
    await see(results.getByRole("row", { name: `${prefix}seizure` }), "An officer");
    await see(fact(officer, "Threats"), "Weapons");
    assert.deepEqual(await stored(seized), {
      ...before,
      control_result: result,
      identifiers: [PARCEL, { scheme: "container", value: CONTAINER }],
      // The scan keeps its own vehicle.
      seal_numbers: ["ML-77812"],
      goods: { ...before.goods, irregularities: ["firearms"], concealment: "reefer-unit" },
    });
  });

  await step("the result's page lists a scan once, finds another by its file name, and unlinks", async () => {
    await results.getByRole("link", { name: `${prefix}seizure` }).click();
    await see(scans.getByRole("row", { name: `${prefix}13` }), "An officer");
    assert.equal(await scans.getByRole("link", { name: `${prefix}13` }).count(), 1);
    await press(scans, "Link a scan");
    await dialog.getByLabel("Reference or file name").fill(`${prefix}truck-12`);
    await press(dialog, "Find");
    await press(dialog, "Link");
    await press(dialog, "Save the link and the facts");
    await press(scans.getByRole("row", { name: `${prefix}12` }), "Unlink");
    assert.equal((await stored(empty)).control_result, result);
    await dialog.getByLabel("Threat").selectOption({ label: "Not examined" });
    await refusesContainer("Remove the link");
    await press(dialog, "Remove the link");
    await dialog.waitFor({ state: "detached" });
    const { control_result, goods, identifiers } = await stored(empty);
    assert.deepEqual(
      [control_result, goods, identifiers],
      [undefined, { declared: [{ description: MARKUP }] }, [PARCEL]],
    );
  });

  await step("a scan shows that its control result is withdrawn", async () => {
    const supervisor = ["--at", "uy-dna", "--account", "supervisor"];
    await cli(...supervisor, "record", "withdraw", "control-result", result, "--reason", "duplicate");
    await officer.goto(`/images/uy-dna/${seized}`);
    await see(results.getByRole("row", { name: `${prefix}seizure` }), "Withdrawn: Duplicate");
    await see(results, "Check the scan’s facts");
    await inspect(officer, "scan-linked");
  });

  await step("a scan in which nobody saw the recorded threat does not look clean", async () => {
    const before = await stored(clean);
    await file("reference-data", { ...before, goods: { ...before.goods, irregularities: ["firearms"] } });
    await officer.goto(`/images/uy-dna/${clean}`);
    await see(officer, "The annotators saw nothing, although a threat is recorded.");
  });
});
