import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { toQrTexts } from "precinto";
import { COMMITTED, inspect, login, MARKUP, press, see, story, unique } from "./browser";
import { inDays, shownDay } from "./days";

story("an extract and a checked list can be filed, and verified later", async ({ open, step }) => {
  const headers = (member: string) => ({ Origin: login(member, "officer").url });
  const number = `UY-X-${unique().toUpperCase()}`;
  const duns = String(Date.now()).slice(-9);
  const terms = { number, types: ["AEOS"], roles: ["exporter"], consent: true };
  const uruguay = await open("uy-dna", "officer", "/audit");
  async function post(path: string, data: object): Promise<void> {
    const response = await uruguay.request.post(`/v1/aeo/${path}?${COMMITTED}`, { data, headers: headers("uy-dna") });
    assert(response.ok(), await response.text());
  }
  const firstYear = new Date().getUTCFullYear() + 10;
  let year = firstYear;
  const amendTenTimes = () =>
    Promise.all(
      Array.from({ length: 10 }, () => post("authorizations/amend", { ...terms, valid_until: `${++year}-01-01` })),
    );
  await post("authorizations", { ...terms, scheme: "duns", identifier: duns, valid_from: "2026-01-01" });
  await amendTenTimes();
  // The sample arrangement with Brazil is in force on this day.
  const day = inDays(-300);
  const page = await open("br-rfb", "officer", `/operators/uy-dna/${number}?on=${day}`);
  const fact = (label: string) => page.locator(`dt:text-is("${label}") + dd`).innerText();

  await step("the sheet has its times, its limits and numbered codes", async () => {
    await see(page, /Not covered by the signatures: .*name/);
    const controls = page.getByRole("region", { name: "Controls of this operator" });
    await controls.waitFor();
    await page.emulateMedia({ media: "print" });
    assert(await controls.isHidden(), "the sheet has no control results");
    assert.equal(await fact("Status on (UTC)"), shownDay(day));
    assert.match(await fact("Ledger as of (signed time)"), /\d\d:\d\d UTC$/);
    assert.match(await fact("Proven"), /^The answer on MRA benefits at this border: Brazil\./);
    assert.match(await fact("Not proven"), /name.*findings/);
    for (const text of ["How to verify this sheet", /^QR code 2 of \d$/]) await see(page, text);
    await page.emulateMedia({ media: "screen" });
  });

  await step("the Audit page joins the codes, and reports a wrong order", async () => {
    const request = { data: { rows: [{ number }] }, headers: headers("br-rfb") };
    const proof = await (await page.request.post("/v1/aeo/check/proof", request)).body();
    const [first, second, ...rest] = toQrTexts(proof, 1000);
    await uruguay.getByText("Paste the text of a QR code").click();
    for (const [texts, result] of [
      [[first, ...rest, second], "missing, repeated, misread or out of order"],
      [[first, second, ...rest], `${number}, issued by Uruguay`],
    ] as const) {
      await uruguay.getByLabel("Scanned text").fill(texts.join("\n"));
      await press(uruguay, "Verify the text");
      await see(uruguay, result);
    }
  });

  await step("a list proof shows each row, and which entries are not tied to their result", async () => {
    const entries = [number, `DUNS ${duns}`, "RUT 217770250015", MARKUP, ...Array<string>(99).fill(number)];
    const response = await page.request.post("/v1/aeo/check?proof=bundle", {
      data: { entries },
      headers: headers("br-rfb"),
    });
    assert(response.ok(), await response.text());
    const buffer = await response.body();
    const input = uruguay.locator("input[type=file]").first();
    await input.setInputFiles({ name: "list.precinto", mimeType: "application/octet-stream", buffer });
    const rows = uruguay.getByRole("group", { name: "Checked list" }).locator("tbody tr");
    assert.match(await rows.nth(0).innerText(), /Eligible\s.*Uruguay · Valid.*Proven: authorization number/s);
    assert.match(await rows.nth(1).innerText(), /Eligible\s.*–/s);
    await see(uruguay, "101 eligible, 0 not eligible, 2 not proven");
    await see(uruguay, "Rows without a proven link: 1.");
    await see(rows.nth(2), "Not proven");
    await see(rows.nth(3), MARKUP);
    await press(uruguay, "Next rows");
    await see(uruguay, "Rows 101 to 103 of 103");
    await inspect(uruguay, "audit-list");
    await uruguay.getByLabel("Rows to show").selectOption({ label: "Eligible (101)" });
    await see(uruguay, "Rows 1 to 100 of 101");
    buffer[buffer.length >> 1] ^= 1;
    await input.setInputFiles({ name: "changed.precinto", mimeType: "application/octet-stream", buffer });
    await see(uruguay, "This file proves nothing.");
  });

  await step("printing a very long history saves the proof whose digest is on the sheet", async () => {
    while (year < firstYear + 100) await amendTenTimes();
    await page.reload();
    await see(page, "Printing the page also downloads the proof file");
    await see(page, "Signed by 4 of 4");
    const [file] = await Promise.all([page.waitForEvent("download"), page.pdf()]);
    await page.emulateMedia({ media: "print" });
    const saved = readFileSync(await file.path());
    assert.equal(await fact("File"), file.suggestedFilename());
    assert.equal(await fact("SHA-256 digest"), createHash("sha256").update(saved).digest("hex"));
  });
});
