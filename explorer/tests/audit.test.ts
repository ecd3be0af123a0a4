import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { toQrText } from "precinto";
import { cli, inspect, login, MARKUP, press, see, story, unique } from "./browser";

story("proofs and records are verified in the browser, and an auditor reads the trails", async ({ open, step }) => {
  const { url, name } = login("pe-sunat", "officer");
  const page = await open("pe-sunat", "officer", "/audit");
  const number = `PE-A-${unique().toUpperCase()}`;
  const duns = String(Date.now()).slice(-9);
  async function post(path: string, data: object) {
    const response = await page.request.post(`${path}?wait=attested`, { data, headers: { Origin: url } });
    assert(response.ok(), await response.text());
    const answer = await response.json();
    // A proof needs more members than an attestation does. Until they have signed, proofs show an older state.
    const proof = `/v1/transactions/${answer.id ?? answer.results[0].transaction.id}?proof=bundle`;
    for (let tries = 0; !(await page.request.get(proof)).ok(); tries++) {
      assert(tries < 300, `the node has no ${proof}`);
      await page.waitForTimeout(200);
    }
    return answer;
  }
  const terms = { types: ["AEOS"], roles: ["importer"], valid_from: "2026-01-01" };
  await post("/v1/aeo/authorizations", { scheme: "duns", identifier: duns, number, ...terms });
  const record = {
    number,
    names: [{ kind: "legal", name: MARKUP }],
    addresses: [{ kind: "registered", city: "Callao", country: "PE" }],
    identifiers: [{ scheme: "duns", value: duns }],
  };
  const { id } = (await post("/v1/records/aeo", { records: [record] })).results[0];
  const bundle = async (path: string): Promise<Buffer> => (await page.request.get(path)).body();
  const proof = await bundle(`/v1/aeo/numbers/pe-sunat/${number}?proof=bundle`);

  const choose = (name: string, content: Buffer | string, at = 0): Promise<void> =>
    page
      .locator("input[type=file]")
      .nth(at)
      .setInputFiles({ name, mimeType: "application/octet-stream", buffer: Buffer.from(content) });
  /** `content` is an expression that the page evaluates. */
  async function drop(content: string): Promise<void> {
    const dataTransfer = await page.evaluateHandle(
      `{ const it = new DataTransfer(); it.items.add(new File([${content}], "dropped")); it }`,
    );
    await page.getByRole("group", { name: "Proof file" }).dispatchEvent("drop", { dataTransfer });
  }
  async function verify(content: Buffer | string, ...texts: (string | RegExp)[]): Promise<void> {
    const name = `file-${unique()}`;
    await choose(name, content);
    for (const text of [name, ...texts]) await see(page, text);
  }

  await step("a proof says what is proven, and a changed one is refused", async () => {
    assert.equal(await page.getByRole("link", { name: "Read trail" }).count(), 0);
    await verify(
      proof,
      "signed its data as of",
      `${number}, issued by Peru`,
      "Question (not signed)",
      "does not prove",
    );
    await inspect(page, "audit-proof");
    await press(page, "Verify another file");
    await page.getByText(number).first().waitFor({ state: "detached" });
    const changed = Buffer.from(proof);
    changed[100] ^= 1;
    await verify(changed, "This file proves nothing.", "modified or truncated");
    await drop("new Uint8Array(20_000_001)");
    await see(page, "larger than 20 MB");
  });

  await step("a proof that an officer saves answers what the page showed, and names the holder", async () => {
    const officer = await open("pe-sunat", "officer", `/operators/pe-sunat/${number}?on=2025-12-01`);
    await press(officer, /Verified in this browser/);
    const [saved] = await Promise.all([officer.waitForEvent("download"), press(officer, "Download the proof")]);
    await verify(readFileSync(await saved.path()), /^NOT YET VALID/, "Status on 1 Dec 2025", MARKUP);
    await inspect(page, "audit-saved");
  });

  await step("a proof of a benefit states the eligibility, and only that is green", async () => {
    const { trust, proofs } = JSON.parse(readFileSync("../schemas/vectors/benefit.json", "utf8"));
    const vector = (name: string): Buffer =>
      Buffer.from(proofs.find((it: { name: string }) => it.name.startsWith(name)).bundle, "base64");
    await choose("vectors.json", JSON.stringify(trust), 1);
    await verify(
      vector("h/alias"),
      "No question in this file",
      "has not consented",
      "Arrangement south",
      "leaves from",
      "Alias of",
    );
    assert.equal(await page.locator("main [data-tone=valid]").count(), 0);
    await inspect(page, "audit-benefit");
    await verify(
      vector("h/valid"),
      "Eligible at Brazil and Chile,",
      "(AEOS), as Exporter",
      "The arrangement has ended.",
    );
    await page.getByText("Ask another question").click();
    const own = page.getByRole("region", { name: "Your own question" });
    await page.getByLabel("Role", { exact: true }).selectOption("broker");
    await see(own, /^NOT ELIGIBLE/);
    await page.getByLabel("Role", { exact: true }).selectOption("exporter");
    await see(own, /^ELIGIBLE/);
    await page.getByLabel("Status on").fill("2001-01-01");
    await see(own, /^NOT ELIGIBLE/);
    await press(page, "Use the stored trust file");
    const question = `mra=absent&partner=pe-sunat&scheme=duns&identifier=${duns}&role=importer&type=AEOS`;
    await verify(
      await bundle(`/v1/aeo/benefit?${question}&proof=bundle`),
      "under arrangement absent",
      "does not exist",
    );
  });

  await step("scanned text and a dropped file are verified too", async () => {
    await page.getByText("Paste the text of a QR code").click();
    await page.getByLabel("Scanned text").fill(toQrText(proof));
    await press(page, "Verify the text");
    await see(page, `${number}, issued by Peru`);
    await page.getByText("Paste the text of a QR code").click();
    const fields = await bundle(`/v1/records/aeo/${id}?proof=bundle&fields=/addresses`);
    await drop(`Uint8Array.of(${[...fields]})`);
    for (const text of ["The other fields stay hidden.", "Callao"]) await see(page, text);
  });

  await step("proofs of a document, a transaction and a table are put in words", async () => {
    const digest = randomBytes(32).toString("hex");
    const issued = await post("/v1/documents", { document: digest, kind: "other", valid_from: "2026-01-01" });
    await verify(await bundle(`/v1/documents/${digest}?proof=bundle`), /^VALID/, digest);
    await verify(await bundle(`/v1/transactions/${issued.id}?proof=bundle`), "Peru issues a document", "Committed");
    const table = { name: `t-${unique()}`, kind: "codes", label: "First edition", effective: "2026-01-01", digest };
    await post("/v1/tables", table);
    await verify(
      await bundle(`/v1/tables/pe-sunat/${table.name}?proof=bundle`),
      `Table ${table.name} of Peru`,
      /^IN FORCE/,
      table.label,
    );
  });

  await step("the proof of a common table answers its question", async () => {
    await verify(await bundle("/v1/tables/common/cargo-labels?proof=bundle"), "Common table cargo-labels", /^IN FORCE/);
  });

  await step("an exported record is compared field by field", async () => {
    const directory = mkdtempSync(join(tmpdir(), "precinto-export-"));
    await cli("--at", "pe-sunat", "record", "export", "aeo", id, "--to", join(directory, "record.json"));
    const text = readFileSync(join(directory, "record.json"), "utf8");
    rmSync(directory, { recursive: true });
    await verify(text, "complete and unchanged", MARKUP);
    await inspect(page, "audit-record");
    await verify(text.replace("Callao", "Lima"), "Fields that differ: 1", "Lima", "Callao");
    await inspect(page, "audit-altered");
    // JSON.parse keeps the last of two equal names, but a person reads the first.
    await verify(text.replace('"city"', '"city": "Lima", "city"'), "REFUSED", "repeated");
    await verify(text.replace("{", '{"record": {},'), "REFUSED", "repeated");
    const file = JSON.parse(text);
    await verify(JSON.stringify({ ...file, member: "uy-dna" }), "does not show this version");
    await verify(JSON.stringify({ ...file, secret: "0".repeat(64) }), "fields are left out, or the secret");
  });

  await step("another trust file is pointed out, and decides the result", async () => {
    const trust = await (await page.request.get("/v1/trust")).json();
    await verify(proof, "This file is genuine");
    await choose("other.json", JSON.stringify({ ...trust, channel: "0".repeat(64) }), 1);
    for (const text of ["The chosen trust file differs", "belongs to a different network"]) await see(page, text);
    await press(page, "Use the stored trust file");
    await see(page, "This file is genuine");
  });

  await step("an auditor sees the officer's read and login", async () => {
    const auditor = await open("pe-sunat", "auditor", "/audit");
    await auditor.getByRole("link", { name: "Read trail" }).click();
    await auditor.getByLabel("Account", { exact: true }).selectOption(name);
    await see(auditor.getByRole("row", { name }), number);
    await inspect(auditor, "audit-reads");
    await auditor.getByRole("link", { name: "Account trail" }).click();
    await see(auditor.getByRole("row", { name }), "Login");
    await inspect(auditor, "audit-accounts");
    await page.goto("/audit/reads");
    await see(page, "Your account does not have the role");
  });
});
