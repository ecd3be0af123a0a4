import assert from "node:assert/strict";
import { createHash, randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { cli, inspect, login, MARKUP, openMore, press, see, story, unique } from "./browser";

const id = `test-${unique()}`;

async function confirm(page: Page, action: string): Promise<void> {
  await press(page, action);
  await press(page.getByRole("dialog"), action);
}

const follow = (page: Page, name: string): Promise<void> => page.getByRole("link", { name, exact: true }).click();

async function saved(page: Page, button: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, button)]);
  return download.path();
}

const VERIFIED = "Verified in this browser";

/** Changes fields in the node's responses at `path`, but not in its proofs. The seal must notice. */
async function refusesChange(page: Page, path: string, fields: object): Promise<void> {
  await page.route(
    (url) => url.pathname === path,
    async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()), ...fields } }),
  );
  await page.reload();
  await press(page, /Not verified/);
  await see(page, "The signed ledger does not contain what this page shows.");
  await press(page, "Close");
}

/** Logs an administrator's browser in as a new supervisor. */
async function becomeSupervisor(page: Page, member: string): Promise<void> {
  const account = { name: id, password: randomUUID() };
  const headers = { Origin: login(member, "admin").url };
  for (const [path, data] of [
    ["/v1/users", { ...account, roles: ["supervisor"] }],
    ["/v1/session/cookie", account],
  ] as const) {
    const response = await page.request.post(path, { data, headers });
    assert(response.ok(), await response.text());
  }
}

story("members share under an agreement, check documents and read tables", async ({ open, step }) => {
  const directory = mkdtempSync(join(tmpdir(), "precinto-files-"));
  const chile = await open("cl-sna", "supervisor", "/sharing/propose");
  const peru = await open("pe-sunat", "supervisor", "/sharing/agreements");
  const officer = await open("cl-sna", "officer", "/documents");
  const second = await open("cl-sna", "admin", "/favicon.svg");

  async function propose(name: string, option: () => Promise<unknown>): Promise<void> {
    await chile.getByLabel("Short name").fill(name);
    for (const label of ["Peru", "Document contents", "Joint operations"])
      await chile.getByRole("checkbox", { name: label }).check();
    await chile.getByRole("checkbox", { name: "Parties named" }).uncheck();
    await option();
    await press(chile, /^Propose and/);
  }

  await step("a supervisor proposes an agreement, and the partner signs it", async () => {
    await propose(id, async () => {
      await chile.getByLabel("Retention in days").fill("30");
      await chile.reload();
      await inspect(chile, "sharing-propose");
    });
    await see(chile, "Awaiting signature by Peru.");
    await follow(peru, id);
    await see(peru, "Withheld: Parties named.");
    await see(peru, "Receivers erase a record 30 days after it was recorded");
    await confirm(peru, "Sign");
    await see(chile, "In force between Chile and Peru.");
    await inspect(chile, "sharing-agreement");
  });

  await step("the matrix follows a suspension without a reload", async () => {
    await follow(chile, "Sharing");
    const shared = chile.locator(`td a[href$="/${id}"]`).first();
    await shared.waitFor();
    await inspect(chile, "sharing-matrix");
    await confirm(peru, "Suspend");
    await see(peru, "Suspended by Peru.");
    await shared.waitFor({ state: "detached" });
    await confirm(peru, "Resume");
    await shared.waitFor();
    await confirm(peru, "Leave");
    await see(peru, "Ended: Peru left the agreement.");
    await follow(chile, "Agreements");
    await see(chile.getByRole("row", { name: id }), "Ended");
    await inspect(chile, "sharing-agreements");
  });

  await step("four-eyes approval needs a second supervisor", async () => {
    await follow(chile, "Propose an agreement");
    await propose(`${id}-2`, () => chile.getByLabel("Two supervisors").check());
    await see(chile, "A different supervisor must sign it by");
    await confirm(chile, "Sign");
    await see(chile.getByRole("alert"), "You initialled this agreement.");
    await press(chile, "Cancel");
    await becomeSupervisor(second, "cl-sna");
    await second.goto(`/sharing/agreements/${id}-2`);
    await confirm(second, "Sign");
    await see(chile, "Awaiting signature by Peru.");
    await confirm(chile, "Leave");
    await see(chile, "Ended: Chile left the agreement.");
  });

  await step("a retention period needs two supervisors, and one can cancel it", async () => {
    await follow(chile, "Sharing");
    await follow(chile, "Retention");
    await press(chile, "Change: Document contents");
    await chile.getByLabel("Period in months").fill("1200");
    await see(chile, "every node erases 0 records from before");
    await inspect(chile, "retention-period");
    await press(chile, "Propose the period");
    await see(chile, "a retention period of 1,200 months awaits a second supervisor.");
    await second.goto("/sharing/retention");
    await press(second, "Review: Document contents");
    await see(second, "every node erases 0 records from before");
    await press(second, "Approve the period");
    await see(chile, "a retention period of 1,200 months is approved.");
    await inspect(chile, "retention");
    await press(chile, "Change: Document contents");
    await chile.getByLabel("Keep these records without a limit").check();
    await press(chile, "Apply now");
    await second.getByText("months is approved.").waitFor({ state: "detached" });
  });

  await step("deliveries and access reports are listed by partner", async () => {
    await follow(chile, "Sharing");
    await follow(chile, "Deliveries");
    await see(chile.getByRole("row", { name: "pool" }), "Brazil");
    await see(chile.getByRole("region", { name: "Access reports" }), "Peru");
    await see(chile, "No erasure awaits a partner’s confirmation.");
    await inspect(chile, "sharing-deliveries");
  });

  // Longer than one chunk of the browser's hashing.
  const carnet = { name: `${MARKUP}.pdf`, mimeType: "application/pdf", buffer: Buffer.alloc(2_200_000, id) };
  const digest = createHash("sha256").update(carnet.buffer).digest("hex");

  await step("a file is unknown until an officer issues it", async () => {
    await openMore(peru, "Documents");
    await peru.getByLabel("Or enter its SHA-256 digest").fill("abc");
    await press(peru, "Check");
    await see(peru, "A digest has 64 characters");
    assert.equal(await peru.getByRole("button", { name: "Issue a document" }).count(), 0);
    const dataTransfer = await peru.evaluateHandle(
      ([name, size, fill]) => {
        const dropped = new DataTransfer();
        dropped.items.add(new File(["".padEnd(size, fill)], name));
        return dropped;
      },
      [carnet.name, carnet.buffer.length, id] as const,
    );
    await peru.getByLabel("File", { exact: true }).dispatchEvent("drop", { dataTransfer });
    await see(peru, "Not on record");
    await peru.getByText("Technical details").click();
    await see(peru, digest);
    await see(peru, VERIFIED);

    await press(officer, "Issue a document");
    const form = officer.getByRole("dialog");
    await form.getByLabel("File", { exact: true }).setInputFiles(carnet);
    await see(form, carnet.name);
    await form.getByLabel("Kind of document").selectOption({ label: "ATA carnet" });
    await form.getByLabel("Pieces of each item").fill("3, 1, 20");
    await form.getByLabel("Valid until").fill(`${new Date().getUTCFullYear() + 1}-12-31`);
    await inspect(officer, "documents-issue");
    await press(form, "Issue a document");
    await see(peru, /Valid: issued by Chile on .* The file is unchanged since its issue\./);
    await see(peru, carnet.name);
    await see(peru.getByRole("region", { name: "Location of the goods" }), "20");
    await see(peru, VERIFIED);
    await inspect(peru, "document");
  });

  await step("the page and its proof list a carnet's movements", async () => {
    const expired = createHash("sha256").update(`expired ${id}`).digest("hex");
    const document = (command: string) => cli("--at", "cl-sna", "document", ...command.split(" "));
    await document(`issue ${expired} --kind ata-carnet --from 2026-01-01 --until 2026-06-30 --items 20`);
    await document(`move ${expired} export --day 2026-06-10 --goods 1:10`);
    await document(`move ${expired} re-import --day 2026-07-03 --goods 1:10 --voucher 47`);
    const page = await open("pe-sunat", "officer", `/documents/${expired}`);
    const row = page.getByRole("row", { name: /Re-import, Chile 10 of item 1 47/ });
    await see(row, "Late");
    await document(`cancel-movement ${expired} 2`);
    await see(row, "Cancelled on");
    await see(page, VERIFIED);
    await inspect(page, "document-movements");
    await refusesChange(page, `/v1/documents/${expired}`, { movements: undefined });
  });

  await step("a carnet names the member that recorded no exit, and an ended document can be made void", async () => {
    const digestOf = (name: string): string => createHash("sha256").update(`${name} ${id}`).digest("hex");
    const toured = digestOf("toured");
    const next = digestOf("next");
    const document = (member: string, command: string) => cli("--at", member, "document", ...command.split(" "));
    const terms = "--kind ata-carnet --from 2026-01-01 --until 2026-06-30";
    await document("cl-sna", `issue ${toured} ${terms} --items 2`);
    await document("cl-sna", `move ${toured} export --day 2026-06-10 --goods 1:2`);
    await document("pe-sunat", `move ${toured} import --day 2026-06-11 --goods 1:2`);
    await document("cl-sna", `move ${toured} re-import --day 2026-06-20 --goods 1:2`);
    await document("cl-sna", `issue ${next} ${terms} --replaces ${toured}`);
    const page = await open("cl-sna", "officer", `/documents/${toured}`);
    await see(page, "No exit recorded by Peru: 2 of item 1");
    await see(page, VERIFIED);
    await press(page, "Revoke");
    const reason = page.getByLabel("Reason for revocation");
    await reason.selectOption({ label: "Fraud or forgery" });
    assert.equal(await reason.locator("option[value=lost]").count(), 0);
    await press(page.getByRole("dialog"), "Revoke");
    await see(page, "Revoked by Chile.");
    assert.equal(await page.getByRole("button", { name: "Revoke", exact: true }).count(), 0);
  });

  await step("a revocation reaches the partner, its proof and the list", async () => {
    await press(officer, "Revoke");
    await officer.getByLabel("Reason for revocation").selectOption({ label: "Lost or stolen" });
    await press(officer.getByRole("dialog"), "Revoke");
    await see(peru, "Revoked by Chile.");
    await press(peru, /Verified in this browser/);
    const proof = await saved(peru, "Download the proof");
    const trust = await saved(peru, "Download the current trust file");
    assert.match(
      JSON.stringify(await cli("verify", proof, "--trust", trust, "--document", digest)),
      new RegExp(digest),
    );
    await follow(officer, "Check another document");
    await press(officer, /^Filters/);
    await officer.getByLabel("Status").selectOption({ label: "Revoked" });
    await see(officer.locator(`tr:has(a[href$="${digest}"])`), "Revoked");
    assert(readFileSync(await saved(officer, "Export all matching rows (CSV)"), "utf8").includes(digest));
    await inspect(officer, "documents");
    await officer.getByLabel("Or enter its SHA-256 digest").fill(digest.toUpperCase());
    await press(officer, "Check");
    await see(officer, "Lost or stolen");
    await refusesChange(officer, `/v1/documents/${digest}`, { standing: "valid", reason: undefined });
  });

  await step("a table shows the version of a day, and saves only a file that matches its digest", async () => {
    // The older file is longer than one chunk of a download.
    const content = (year: string, rows: number): string =>
      `code,text\n${id},<b>${year}</b>\n${Array.from({ length: rows }, (_, at) => `${at},Goods of line ${at}\n`).join("")}`;
    for (const [year, rows] of [
      ["2020", 12_000],
      ["2024", 3],
    ] as const) {
      const file = join(directory, `${year}.csv`);
      writeFileSync(file, content(year, rows));
      const options = ["--name", id, "--kind", "duties", "--label", year, "--from", `${year}-01-01`];
      await cli("--at", "cl-sna", "table", "publish", file, ...options, "--source", MARKUP);
    }
    await openMore(officer, "Tables");
    await inspect(officer, "tables");
    await follow(officer, id);
    await see(officer, "Version 2024 is in force today.");
    await see(officer, MARKUP);
    await officer.getByLabel("In force on").fill("2019-06-01");
    await see(officer, "No version is in force on 1 Jun 2019.");
    await see(officer, VERIFIED);
    await officer.getByLabel("In force on").fill("2021-06-01");
    await see(officer, "In force on 1 Jun 2021: version 2020.");
    await officer.getByText("Show the first lines").click();
    await see(officer, "<b>2020</b>");
    assert.equal(readFileSync(await saved(officer, "Download this version"), "utf8"), content("2020", 12_000));
    await see(officer, VERIFIED);
    await inspect(officer, "table");
    await officer.route("**/v1/tables/*/*/files/**", (route) => route.fulfill({ body: "code,text\n" }));
    await press(officer, "Download version 2024");
    await see(officer, "The file does not match its digest on the ledger");
    await refusesChange(officer, `/v1/tables/cl-sna/${id}`, { digest });
  });
  rmSync(directory, { recursive: true });
});
