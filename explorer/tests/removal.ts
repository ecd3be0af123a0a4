/** Removes Chile from the network, permanently. `run.ts` runs this file after all others. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { readTrust, trustFingerprint } from "precinto";
import { cli, COMMITTED, inspect, login, press, see, story } from "./browser";

story("pages and proofs follow the removal of a member", async ({ open, step }) => {
  const number = "CL-LEFT";
  const document = randomBytes(32).toString("hex");
  const chile = await open("cl-sna", "officer", "about:blank");
  async function post(path: string, data: object): Promise<void> {
    const headers = { Origin: login("cl-sna", "officer").url };
    const response = await chile.request.post(`${path}?${COMMITTED}`, { data, headers });
    assert(response.ok(), await response.text());
  }
  const terms = { types: ["AEOS"], roles: ["importer"], valid_from: "2026-01-01" };
  await post("/v1/aeo/authorizations", { scheme: "aeo", identifier: number, number, ...terms });
  await post("/v1/documents", { document, kind: "other", valid_from: "2026-01-01" });

  const page = await open("uy-dna", "officer", `/operators/cl-sna/${number}`);
  const get = async (path: string): Promise<Buffer> => (await page.request.get(path)).body();
  const proof = (kind: string): Promise<Buffer> => get(`/v1/aeo/numbers/cl-sna/${number}?proof=${kind}`);
  await see(page, "Verified in this browser");
  const older = await proof("bundle");
  const firstTrust = await get("/v1/trust");

  await step("an open page says that the issuer has left, and proves it", async () => {
    const admin = (member: string, ...args: string[]) => cli("--at", member, "--account", "admin", "proposal", ...args);
    await admin("uy-dna", "new", "--reason", "Withdrawal", "--remove-member", "cl-sna");
    const [{ id }] = JSON.parse(String(await get("/v1/proposals"))).proposals;
    for (const member of ["uy-dna", "br-rfb", "pe-sunat"]) await admin(member, "vote", String(id), "yes");
    await see(page, "Not in force: Chile (former member) left the network on");
    await see(page, /Signed by \d of 3/);
    await inspect(page, "removal-operator");
  });

  await step("the QR code holds the short proof, and the trust file has the seal", async () => {
    await page.goto("/operators/uy-dna/UY-OEA-0001");
    await press(page, /Verified in this browser/);
    await page.getByText("The proof as a QR code").click();
    await see(page.getByRole("dialog"), "This code holds the short proof");
    const [file] = await Promise.all([page.waitForEvent("download"), press(page, "Download the current trust file")]);
    const trust = readTrust(readFileSync(await file.path()));
    assert.equal(trust.seals?.length, 1);
    assert.deepEqual(trust, readTrust(await get("/v1/trust?seals=true")));
    await page.getByRole("dialog").getByText("Technical details").click();
    await see(page, trustFingerprint(trust));
    await inspect(page, "removal-proof");
  });

  await step("earlier days, lists and documents name the former member", async () => {
    for (const [path, ...texts] of [
      [`/operators/cl-sna/${number}?on=2026-01-02`, "Authorized by Chile", "The issuer left", "Verified in this"],
      ["/operators?member=cl-sna&standing=issuer-left", "Left the network on"],
      [`/search?q=${number}`, "Issuer has left", "Left the network on"],
      ["/documents?issuer=cl-sna&standing=issuer-left", "Left the network on"],
      [`/documents/${document}`, "Not in force: Chile", "Verified in this"],
    ]) {
      await page.goto(path);
      for (const text of texts) await see(page, text);
    }
  });

  await step("an older and a short proof verify with the current trust file", async () => {
    const choose = (at: number, buffer: Buffer): Promise<void> =>
      page.locator("input[type=file]").nth(at).setInputFiles({ name: "file", mimeType: "text/plain", buffer });
    await page.goto("/audit");
    await choose(0, older);
    await see(page, "The signers of this proof were replaced on");
    await choose(0, await proof("short"));
    await see(page, "Issuer has left");
    assert.equal(await page.locator("main [data-tone=valid]").count(), 0);
    await inspect(page, "removal-audit");
    await choose(1, firstTrust);
    await see(page, "Obtain the current trust file");
  });
});
