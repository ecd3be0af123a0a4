import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Page } from "playwright-core";
import { cli, inspect, login, MARKUP, press, see, story, unique } from "./browser";
import { inDays } from "./days";

const word = `Ñandú${unique()}`;
const name = `=${word} ${MARKUP}`;
const number = `UY-T-${unique().toUpperCase()}`;
const path = `/operators/uy-dna/${number}`;
const duns = String(Date.now()).slice(-9);

async function search(page: Page, text: string): Promise<void> {
  await page.keyboard.press("/");
  await page.keyboard.type(text);
  await page.keyboard.press("Enter");
  await see(page, `Results for “${text}”`);
}

async function saved(page: Page, control: string | RegExp, directory: string): Promise<string> {
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.locator("a, button").filter({ hasText: control }).click(),
  ]);
  await download.saveAs(join(directory, download.suggestedFilename()));
  return join(directory, download.suggestedFilename());
}

story("an operator is certified, found, proven, suspended and revoked", async ({ open, step }) => {
  const directory = mkdtempSync(join(tmpdir(), "precinto-downloads-"));
  const uruguay = await open("uy-dna", "officer", "/operators");
  const brazil = await open("br-rfb", "officer", "/operators?member=uy-dna&standing=suspended");

  await step("an officer certifies an operator, and no input is lost on the way", async () => {
    await press(uruguay, "Certify an operator");
    const form = uruguay.getByRole("dialog");
    await form.getByLabel("Legal name").fill(name);
    await uruguay.reload();
    await press(uruguay, "Certify an operator");
    assert.equal(await form.getByLabel("Legal name").inputValue(), name);
    await form.getByLabel("City").fill("Montevideo");
    await form.getByLabel("Identifier", { exact: true }).fill("229992960012");
    await form.getByLabel("Authorization no.").fill(number.toLowerCase());
    await form.getByLabel("Valid from").fill("2026-01-01");
    for (const label of ["Security and safety", "Importer", "The holder consents"])
      await form.getByLabel(label).check();
    await press(form, "Certify an operator");
    await see(form.getByRole("alert"), "wrong check digit");
    await inspect(uruguay, "operators-certify");
    await form.getByLabel("Kind of identifier").selectOption("duns");
    await form.getByLabel("Identifier", { exact: true }).fill(duns);
    await press(form, "Certify an operator");
    await see(uruguay, "Authorized by Uruguay since 1 Jan 2026.");
    await uruguay.getByRole("heading", { name, exact: true }).waitFor();
  });

  await step("a partner finds it by number, unpublished identifier and part of its name", async () => {
    await inspect(brazil, "operators-list");
    assert.deepEqual([...new Set(await brazil.locator("tbody td:nth-child(2)").allInnerTexts())], ["Suspended"]);
    for (const text of [number.toLowerCase(), duns, word.replace("Ñandú", "NANDU").slice(0, -1)]) {
      await search(brazil, text);
      // The name arrives a moment after the authorization, and a search is not repeated automatically.
      const found = brazil.getByRole("link", { name, exact: true });
      for (
        let tries = 0;
        tries < 20 &&
        !(await found.waitFor({ timeout: 3_000 }).then(
          () => true,
          () => false,
        ));
        tries++
      )
        await brazil.reload();
      await found.waitFor();
    }
    await inspect(brazil, "search");
    await brazil.getByRole("link", { name, exact: true }).click();
    await see(brazil, "Eligible for MRA benefits.");
    await see(brazil, "Signed by 4 of 4");
    assert.equal(await brazil.locator("main img").count(), 0);
  });

  await step("a suspension appears at the partner without a reload", async () => {
    await press(uruguay, "Suspend");
    await uruguay.getByLabel("Reason", { exact: true }).selectOption({ label: "Under examination" });
    await press(uruguay.getByRole("dialog"), "Suspend");
    await see(brazil, /^Not eligible for MRA benefits\.\s+Suspended by Uruguay since/);
    await see(brazil, "Verified in this browser");
    assert.equal(await brazil.getByRole("button", { name: "Reinstate" }).count(), 0);
    await inspect(brazil, "operator");
  });

  await step("a past day shows the status of that day", async () => {
    await brazil.getByLabel("Status on").fill(inDays(-300));
    await see(brazil, "Authorized by Uruguay since 1 Jan 2026.");
    await see(brazil, "Verified in this browser");
    await inspect(brazil, "operator-past");
    await brazil.getByLabel("Status on").fill("2025-12-01");
    await see(brazil, "Not yet valid: the authorization by Uruguay starts on 1 Jan 2026.");
    await press(brazil, "Back to today");
    await see(brazil, "Suspended by Uruguay");
  });

  await step("an amendment needs no identifier, and a revocation needs a second person", async () => {
    await press(uruguay, "Amend");
    await uruguay.getByLabel("Exporter").check();
    await press(uruguay.getByRole("dialog"), "Amend");
    await see(brazil, "Importer, Exporter");
    await press(uruguay, "More actions");
    await press(uruguay, "Propose revocation");
    await uruguay.getByLabel("Reason", { exact: true }).selectOption({ label: "Infringement" });
    await press(uruguay.getByRole("dialog"), "Propose revocation");
    await see(uruguay, "A proposal awaits a second person");
    assert.equal(await uruguay.getByRole("button", { name: "Approve" }).count(), 0);
    await inspect(uruguay, "operator-own");

    const supervisor = await open("uy-dna", "supervisor", "/operators/approvals");
    await inspect(supervisor, "operators-approvals");
    await press(supervisor.getByRole("row", { name: word }), "Approve");
    await see(supervisor.getByRole("dialog"), login("uy-dna", "officer").name);
    await press(supervisor.getByRole("dialog"), "Approve");
    await see(brazil, "Revoked by Uruguay");
  });

  await step("the downloaded proof verifies without a network", async () => {
    await press(brazil, /Verified in this browser/);
    await brazil.getByText("The proof as a QR code").click();
    await inspect(brazil, "operator-proof");
    const files = [
      await saved(brazil, "Download the current trust file", directory),
      await saved(brazil, "Download the proof", directory),
    ];
    const verifier = await saved(brazil, "Download the offline verifier", directory);
    const auditor = await open("br-rfb", null, pathToFileURL(verifier).href, { offline: true });
    for (const [at, file] of files.entries()) await auditor.locator("input[type=file]").nth(at).setInputFiles(file);
    await see(auditor, number);
    await see(auditor, /revoked/i);
  });

  await step("the seal refuses a page that differs from the proof", async () => {
    await brazil.route(`**/v1/aeo/numbers/uy-dna/${number}`, async (route) => {
      const answer = await (await route.fetch()).json();
      await route.fulfill({ json: { ...answer, authorization: { ...answer.authorization, standing: "valid" } } });
    });
    await brazil.goto(path);
    await press(brazil, /Not verified/);
    await see(brazil, "The signed ledger does not contain what this page shows");
  });

  await step("an export keeps a name that looks like a formula as text", async () => {
    await uruguay.goto("/operators?member=uy-dna&standing=revoked");
    const exported = readFileSync(await saved(uruguay, /^Export.*CSV/, directory), "utf8");
    assert(exported.includes(`"'${name.replaceAll('"', '""')}","Revoked"`), exported);
  });

  await step(
    "an export has the authorizations that the page has not loaded, and says that names count as reads",
    async () => {
      await uruguay.goto("/operators");
      await see(uruguay, "access report counts each of its operators’ names that you export.");
      const exported = readFileSync(await saved(uruguay, /^Export.*CSV/, directory), "utf8");
      let count = 0;
      for (let query: string | undefined = ""; query !== undefined;) {
        const page = await (await uruguay.request.get(`/v1/aeo/authorizations?limit=100${query}`)).json();
        count += page.authorizations.length;
        query = page.next ? `&cursor=${encodeURIComponent(page.next)}` : undefined;
      }
      assert(count > 50);
      assert.equal(exported.trim().split("\r\n").length - 1, count);
    },
  );

  await step("supervisors conclude an arrangement", async () => {
    const id = `mra-${unique()}`;
    const chile = await open("cl-sna", "supervisor", "/operators/arrangements");
    await press(chile, "Propose an arrangement");
    await chile.getByLabel("Short name").fill(id);
    for (const label of ["Peru", "Security and safety", "Exporter"])
      await chile.getByRole("checkbox", { name: label }).check();
    await press(chile.getByRole("dialog"), "Propose an arrangement");
    await see(chile.getByRole("row", { name: id }), "Not yet accepted");
    await inspect(chile, "operators-arrangements");
    const peru = await open("pe-sunat", "supervisor", "/operators/arrangements");
    await press(peru.getByRole("row", { name: id }), "Accept");
    await press(peru.getByRole("dialog"), "Accept");
    await chile.getByRole("row", { name: id }).getByText("Not yet accepted").waitFor({ state: "detached" });
  });
  rmSync(directory, { recursive: true });
});

story("scheduled and concurrent changes are announced, and never lost", async ({ open, step }) => {
  const number = `UY-S-${unique().toUpperCase()}`;
  const aeo = (...args: string[]) => cli("--at", "uy-dna", "aeo", ...args);
  const stored = async (days: number) => (await aeo("show", number, "--effective", inDays(days))).authorizations[0];
  await aeo(
    "certify",
    "eori",
    `UY${Date.now()}`,
    number,
    "--types=AEOS",
    "--roles=exporter",
    "--from=2026-01-01",
    "--consent",
  );
  const page = await open("uy-dna", "officer", `/operators/uy-dna/${number}`);
  const dialog = page.getByRole("dialog");
  async function submit(label: string): Promise<void> {
    await press(dialog, label);
    await dialog.waitFor({ state: "detached" });
  }

  await step("Cancel discards the input, and a restored draft says so", async () => {
    await press(page, "Amend");
    await dialog.getByLabel("The holder consents").uncheck();
    await page.reload();
    await press(page, "Amend");
    await see(dialog, "This form has your earlier input");
    await submit("Cancel");
    await page.reload();
    await press(page, "Amend");
    assert(await dialog.getByLabel("The holder consents").isChecked());
  });

  await step("a colleague's amendments are shown and kept", async () => {
    await dialog.getByLabel("Manufacturer").check();
    await Promise.all([aeo("amend", number, "--roles=exporter+carrier"), aeo("amend", number, "--consent=false")]);
    await press(dialog, "Amend");
    await see(dialog.getByRole("alert"), "The record has changed in the meantime");
    await see(dialog, "Consent to benefits abroad: Yes → No");
    await inspect(page, "operator-conflict");
    await submit("Amend");
    const { roles, consent } = await stored(0);
    assert.deepEqual([roles, consent], [["manufacturer", "exporter", "carrier"], false]);
  });

  await step("an amendment does not drop a scheduled end date", async () => {
    await aeo("amend", number, "--until", inDays(90), "--effective", inDays(21));
    await see(page, /Scheduled for .*Amendment.*No end date →/);
    await press(page, "Amend");
    await dialog.getByLabel("Importer").check();
    await press(dialog, "Amend");
    await see(dialog, "would undo an amendment that takes effect later");
    await dialog.getByLabel("Effective from").fill(inDays(30));
    await submit("Amend");
    const { roles, valid_until } = await stored(40);
    assert.deepEqual([roles.includes("importer"), valid_until], [true, inDays(90)]);
  });

  await step("a scheduled suspension is cancelled, and another is advanced", async () => {
    const scheduled = page.getByText(/^Scheduled for .* UTC: Suspension$/);
    await aeo("suspend", number, "--reason=examination", "--effective", inDays(2));
    await press(scheduled.locator(".."), "Cancel this change");
    await submit("Cancel this change");
    assert.equal((await stored(5)).standing, "valid");
    await aeo("suspend", number, "--reason=examination", "--effective", inDays(3));
    await scheduled.waitFor();
    await see(page, "Authorized by Uruguay since 1 Jan 2026.");
    await see(page, "Verified in this browser");
    await inspect(page, "operator-scheduled");
    assert.equal((await aeo("show", number)).schedules[0].scheduled[0].action, "suspend");
    await press(page, "Suspend");
    await dialog.getByLabel("Reason", { exact: true }).selectOption("security");
    await submit("Suspend");
    assert.equal((await stored(0)).standing, "suspended");
    await scheduled.waitFor({ state: "detached" });
  });
});
