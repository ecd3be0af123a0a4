/**
 * Opens the page of each guide in the state that the guide describes. The story submits no change, and uses only
 * samples.
 *
 * With GUIDE_IMAGES set, it also writes the screenshots of the guides and of the README, which needs pngquant.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import type { Locator, Page } from "playwright-core";
import { cli, press, see, story } from "./browser";
import { inDays } from "./days";

/** A sample authorization with two past suspensions. */
const OPERATOR = "/operators/uy-dna/UY-OEA-0060";

const TODAY = inDays(0);

const MANIFEST = [
  "Frigorífico Arrayán Nevado S.R.L.",
  "RUT 229943580014",
  "UY-OEA-0052",
  "Pesquera Rio Safiro",
  "RUT 229992960012",
];

const NATIONAL_LIST = [
  "Name,Scheme,Identifier,Number,Type,Roles,Valid from,Valid until,Consent,Publish",
  "Lanas del Cuareim S.A.,duns,315369934,UY-OEA-0101,AEOS,exporter,2026-03-01,,yes,no",
  "Cítricos Salto Chico S.R.L.,duns,324176528,UY-OEA-0102,AEOS,exporter,2026-05-15,,yes,no",
  "Repuestos La Teja S.A.,duns,362918745,UY-OEA-0103,AEOC,importer,2026-08-01,,no,no",
];

const DECLARATIONS = [
  "Reference,Date,HS code,Origin,Net weight,Value (USD)",
  `D1,${TODAY},0803.90,EC,1250.5,900`,
  `D2,${TODAY},8517.13,CN,40,12000`,
  `D3,${TODAY},6404.11,VN,800,1500`,
];

const file = (name: string, content: string | Buffer) => ({
  name,
  mimeType: "application/octet-stream",
  buffer: Buffer.from(content),
});

/** Goes to a path without a reload, which costs less. */
const go = (page: Page, path: string): Promise<void> => page.evaluate((it) => history.pushState(null, "", it), path);

const follow = (page: Page, name: string): Promise<void> =>
  page.getByRole("link", { name, exact: true }).first().click();

async function tick(within: Page | Locator, ...names: string[]): Promise<void> {
  for (const name of names) await within.getByRole("checkbox", { name }).first().check();
}

async function saved(page: Page, control: Locator): Promise<Buffer> {
  const [download] = await Promise.all([page.waitForEvent("download"), control.click()]);
  return readFileSync(await download.path());
}

/** Writes a screenshot below `docs`, if that is asked for. `top` is scrolled to the top of the window. */
async function shoot(page: Page, name: string, top?: Locator): Promise<void> {
  if (!process.env.GUIDE_IMAGES) return;
  await page.locator("[data-loading]").first().waitFor({ state: "detached" });
  await page.evaluate("document.activeElement.blur(), scrollTo(0, 0), document.fonts.ready");
  await top?.evaluate((it) => scrollBy(0, it.getBoundingClientRect().top - 90));
  await page.mouse.move(0, 0);
  const options = ["--nofs", "--strip", "--force", "--output", `../docs/${name}.png`, "-"];
  execFileSync("pngquant", options, { input: await page.screenshot() });
}

story("each guide's page shows what the guide promises", async ({ open, step }) => {
  /** `body` prepares the page, and may return the element that the screenshot starts with. */
  const guide = (name: string, page: Page, path: string, body: () => Promise<Locator | undefined>): Promise<void> =>
    step(name, async () => {
      await go(page, path);
      await shoot(page, `guides/images/${name}`, await body());
    });
  const heading = (page: Page, name: string): Locator => page.getByRole("heading", { name, exact: true });
  const dialog = (page: Page): Locator => page.getByRole("dialog");
  let proof: Buffer = Buffer.alloc(0);

  const brazil = await open("br-rfb", "officer", OPERATOR);
  await guide("check-operator", brazil, OPERATOR, async () => {
    for (const text of [
      "Authorized by Uruguay",
      "Eligible for MRA benefits.",
      "Give a proof",
      "Verified in this browser",
    ])
      await see(brazil, text);
    await shoot(brazil, "images/operator");
  });

  await guide("follow-seizure", brazil, "/", async () => {
    await see(brazil.getByRole("table", { name: "Partners’ findings" }), "Serious");
    return heading(brazil, "Partners’ findings");
  });

  await guide("give-proof", brazil, OPERATOR, async () => {
    await press(brazil, "Give a proof");
    proof = await saved(brazil, dialog(brazil).getByText("Download the proof", { exact: true }));
    for (const text of ["Download the offline verifier", "Download the current trust file"])
      await see(dialog(brazil), text);
  });

  await guide("verify-proof", brazil, "/audit", async () => {
    const drop = brazil.getByRole("group", { name: "Proof file or exported record" });
    await drop.locator("input").setInputFiles(file("UY-OEA-0060.precinto", proof));
    for (const text of ["Pesquera Guayacán Boreal", "Trust fingerprint"]) await see(brazil, text);
  });

  await step("write-report", async () => {
    const trust = await saved(brazil, brazil.getByText("Download the current trust file"));
    const other = await brazil.request.get("/v1/aeo/operators/uy-rut/229992960011?proof=bundle");
    const names = await saved(brazil, brazil.getByText("Download the members’ names"));
    const verifier = await open("br-rfb", null, "/verify.html");
    await verifier
      .getByLabel("1. Trust file")
      .setInputFiles([file("trust.json", trust), file("members.precinto", names)]);
    await verifier
      .getByLabel("2. Files to verify")
      .setInputFiles([
        file("UY-OEA-0060.precinto", proof),
        file("UY-OEA-0001.precinto", await other.body()),
        file("damaged.precinto", proof.subarray(0, -1)),
      ]);
    await see(verifier, "2 of 3 files verified");
    assert.doesNotMatch(await verifier.innerText("main"), /uy-dna|br-rfb|ledger|Block/);
    await verifier.getByLabel("Checked by").fill("Internal audit");
    await see(verifier, "Print the report");
    await shoot(verifier, "guides/images/write-report", verifier.getByText(/^Answers: /).first());
    await verifier.close();
  });

  await guide("check-list", brazil, "/operators/check", async () => {
    await brazil.getByLabel("Paste the list").fill(MANIFEST.join("\n"));
    await press(brazil, "Check");
    for (const text of ["2 of 5 entries", "Export the results", "Download the proof"]) await see(brazil, text);
    await see(brazil.getByRole("row", { name: MANIFEST[3] }), "Unconfirmed");
    await see(brazil.getByRole("row", { name: MANIFEST[4] }), "Invalid entry");
  });

  await guide("outage", brazil, "/operators/check", async () => {
    // The shared network must stay connected, so the browser gets the header of a node that is cut off.
    const header = `${Date.now() - 40 * 60_000}; now=${Date.now()}`;
    await brazil.route(/\/v1\/(?!events)/, async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, headers: { ...response.headers(), "precinto-cut-off": header } });
    });
    await brazil.route("/readyz", (route) => route.fulfill({ status: 503, json: {} }));
    await brazil.goto(OPERATOR);
    for (const text of ["cut off from the network since", "Authorized by Uruguay"]) await see(brazil, text);
  });
  // A list that was checked during the outage stays unconfirmed afterwards, on the page and in its export.
  await brazil.goto("/operators/check");
  await brazil.getByLabel("Paste the list").fill("UY-OEA-0052");
  await press(brazil, "Check");
  await see(brazil, "Export the results");
  await brazil.unrouteAll({ behavior: "ignoreErrors" });
  await brazil.getByText("cut off from the network since").waitFor({ state: "hidden" });
  await see(brazil, "Not confirmed by the network");
  const [exported] = await Promise.all([brazil.waitForEvent("download"), press(brazil, "Export the results (CSV)")]);
  assert.match(readFileSync(await exported.path(), "utf8"), /Node cut off since \(UTC\)/);
  await brazil.close();

  const officer = await open("uy-dna", "officer", "/operators");
  await guide("import-list", officer, "/operators", async () => {
    await follow(officer, "Import a list");
    await officer.locator("input[type=file]").setInputFiles(file("list.csv", NATIONAL_LIST.join("\n")));
    await press(officer, /how the preview$/);
    await see(officer, "3 of 3 rows can be imported");
  });

  await guide("change-status", officer, OPERATOR, async () => {
    await press(officer, "More actions");
    await see(officer, "Propose revocation");
    await press(officer, "Suspend");
    await dialog(officer).getByLabel("Reason").selectOption("examination");
    await dialog(officer).getByLabel("Reference of the decision").fill("RES-114/2026");
    await see(dialog(officer), "Partners see the suspension immediately.");
  });

  await guide("renew", officer, "/operators/uy-dna/UY-OEA-0052", async () => {
    await press(officer, "Renew");
    for (const text of ["Extend the end date", "Begin a new period", "New authorization"])
      await see(dialog(officer), text);
  });

  await guide("enter-results", officer, "/controls", async () => {
    await follow(officer, "Enter a result");
    await officer.getByLabel("Reference", { exact: true }).fill("ACTA-2026/0412");
    await officer.getByLabel("HS code").fill("640411");
    await officer.getByLabel("Description").fill("Sports shoes");
    await officer.getByLabel("Direction").selectOption("import");
    await officer.getByLabel("Mode of transport").selectOption("1");
    for (const text of ["Controls performed", "Add an irregularity", "File the result"]) await see(officer, text);
  });

  const idOf = async (type: string, reference: string): Promise<string> => {
    const found = await cli("--at", "uy-dna", "record", "find", type, "--member", "uy-dna", "--reference", reference);
    return found.records[0].id;
  };
  await guide("annotate-scans", officer, "/images", async () => {
    await go(officer, `/images/uy-dna/${await idOf("reference-data", "SAMPLE-1/XR-000024")}?list=?review=none`);
    for (const text of ["Correct the facts", "Link a control result"]) await see(officer, text);
    await officer.getByText("Annotate", { exact: true }).click();
    await see(officer, "Save “I see nothing” and next");
    await press(officer, /Pistol$/);
    await press(officer, /^Box/);
    await officer.locator("[data-loading]").first().waitFor({ state: "detached" });
    await officer.getByRole("application").scrollIntoViewIfNeeded();
    const image = await officer.locator("canvas").boundingBox();
    assert(image);
    await officer.mouse.move(image.x + image.width * 0.635, image.y + image.height * 0.55);
    await officer.mouse.down();
    await officer.mouse.move(image.x + image.width * 0.7, image.y + image.height * 0.69, { steps: 2 });
    await officer.mouse.up();
    for (const text of ["Shape 1", "Save the annotations", "Save and next"]) await see(officer, text);
  });

  await guide("score-spreadsheet", officer, "/analytics/score?model=demo/1", async () => {
    await officer.getByLabel("Input").selectOption({ label: "A file or pasted text" });
    await officer.getByLabel("File", { exact: true }).setInputFiles(file("march.csv", DECLARATIONS.join("\n")));
    const defaults = officer.getByRole("group", { name: "Values for all rows" });
    await defaults.getByLabel("Direction").selectOption("import");
    await defaults.getByLabel("Mode of transport").selectOption("1");
    await defaults.getByLabel("edition").fill("2022");
    await officer.getByText("No column supplies these fields").waitFor({ state: "detached" });
    await press(officer, "Score");
    await see(officer, "3 declarations were scored");
    return heading(officer, "Scores, highest first");
  });
  await officer.close();

  const supervisor = await open("uy-dna", "supervisor", "/operators");
  await guide("conclude-arrangement", supervisor, "/operators/arrangements", async () => {
    await press(supervisor, "Propose an arrangement");
    await supervisor.getByLabel("Short name").fill("uy-cl");
    await tick(dialog(supervisor), "Chile", "AEOS", "Importer", "Exporter");
    await see(dialog(supervisor), "Benefits need the holder’s consent");
  });

  await guide("withhold-benefits", supervisor, "/operators/br-rfb/BR-OEA-0001", async () => {
    await press(supervisor, "Withhold benefits");
    await dialog(supervisor).getByLabel("Reason", { exact: true }).selectOption("security");
    await see(dialog(supervisor), "The reason, the reference and the control result stay with your administration.");
  });

  await guide("share-records", supervisor, "/sharing", async () => {
    await see(supervisor, "Your administration shares records with");
    await shoot(supervisor, "images/sharing");
    await follow(supervisor, "Propose an agreement");
    await supervisor.getByLabel("Short name").fill("names-2027");
    await tick(supervisor, "Brazil", "Operator details", "Mutual recognition");
    for (const text of ["Fields to share", "Propose and sign"]) await see(supervisor, text);
  });

  await guide("erase-record", supervisor, "/controls/charts", async () => {
    await see(supervisor, "Irregularities were found in");
    await shoot(supervisor, "images/controls");
    await go(supervisor, `/controls/uy-dna/${await idOf("control-result", "SAMPLE-1/CR-000900")}`);
    await see(supervisor, "Holders and readers");
    await press(supervisor, "Withdraw");
    await dialog(supervisor).getByLabel("Reason").selectOption({ label: "Right to erasure" });
    await see(dialog(supervisor), "also erased at your administration");
  });

  await guide("answer-request", supervisor, "/audit/request", async () => {
    await supervisor.getByLabel("Name or other words").fill("Pesquera Guayacán Boreal");
    await press(supervisor, "Find all mentions");
    for (const text of ["Holders of the record", "Export the answer"]) await see(supervisor, text);
  });

  await guide("train-model", supervisor, "/analytics", async () => {
    await follow(supervisor, "demo/1");
    for (const text of ["Model demo/1", "On all own controls", "Random choice"]) await see(supervisor, text);
  });

  await guide("check-model", supervisor, "/analytics", async () => {
    await follow(supervisor, "demo/1");
    const { card } = await cli("--at", "uy-dna", "model", "show", "demo/1");
    await supervisor.getByLabel("Controls from").fill(card.evaluation.from);
    await see(supervisor, "The node tested");
    return heading(supervisor, "Since training");
  });
  await supervisor.close();

  const auditor = await open("uy-dna", "auditor", "/audit");
  await guide("find-readers", auditor, "/audit/reads", async () => {
    await auditor.getByPlaceholder("uy-dna/UY-1").fill("uy-dna/UY-OEA-0060");
    await auditor.keyboard.press("Enter");
    await see(auditor, "Only entries that name this subject are listed.");
    await see(auditor.getByRole("table"), "UY-OEA-0060");
  });

  const admin = await open("uy-dna", "admin", "/admin");
  await guide("connect-system", admin, "/admin/tokens", async () => {
    await press(admin, "Create a token");
    await admin.getByLabel("Token name").fill("feed");
    await dialog(admin).getByLabel("Account").selectOption("officer");
    await tick(dialog(admin), "Officer");
    const page = await (await admin.request.get("/v1/feed?limit=1")).json();
    assert.deepEqual([page.items[0].kind, page.more, typeof page.next], ["reset", true, "string"]);
  });
});
