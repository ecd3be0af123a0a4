import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { alter, COMMITTED, inspect, login, press, see, story, unique } from "./browser";
import { LOCALES } from "./locales";

test("every method of every contract has a sentence", () => {
  const manifests = readdirSync("../contracts").filter((it) => existsSync(`../contracts/${it}/manifest.toml`));
  const declared = manifests.flatMap((contract) => {
    const manifest = readFileSync(`../contracts/${contract}/manifest.toml`, "utf8");
    return [...manifest.matchAll(/^\[methods\.(.+)\]/gm)].map((it) => `${contract}/${it[1]}`);
  });
  // Execution handles root statements itself, so no manifest lists that method.
  assert.deepEqual(
    Object.keys(LOCALES.en.methods).sort(),
    [...declared, "governance/root-statement", "unknownMethod"].sort(),
  );
});

story("a transaction is found, read and proven", async ({ open, step }) => {
  const page = await open("pe-sunat", "officer", "/ledger/nodes");
  const { url, name } = login("pe-sunat", "officer");
  const number = `PE-L-${unique().toUpperCase()}`;
  const operator = { scheme: "duns", identifier: String(Date.now()).slice(-9), number };
  async function post(path: string, data: object): Promise<string> {
    const response = await page.request.post(`${path}?${COMMITTED}`, { data, headers: { Origin: url } });
    assert(response.ok(), await response.text());
    return (await response.json()).id;
  }
  await post("/v1/aeo/authorizations", { ...operator, types: ["AEOS"], roles: ["importer"], valid_from: "2026-01-01" });
  const id = await post("/v1/aeo/authorizations/suspend", { number, class: "examination", reference: "EXP/7" });

  await step("the nodes are healthy", async () => {
    await see(page, "All 4 nodes are connected. The network accepts changes.");
    await page.getByRole("cell", { name: "Whole" }).nth(3).waitFor();
    await inspect(page, "ledger-nodes");
  });

  await step("a stuck seal and a lost history raise alarms, and an unsigned page is not proven", async () => {
    // The shared network must stay healthy, so the responses are altered.
    const seal = {
      version: 2,
      needed: 3,
      signing: ["uy-dna", "br-rfb"],
      offline: ["cl-sna"],
      root_key_only: ["pe-sunat"],
      stuck: true,
    };
    await alter(page, "**/v1/status", (it) => ({ ...it, seal }));
    await alter(page, "**/v1/nodes", (it) => ({
      ...it,
      nodes: it.nodes.map((node: object) => ({ ...node, history_from: 1200 })),
    }));
    await page.route(/\/proof(\?|$)/, (route) => route.fulfill({ status: 503, json: { code: "not-attested" } }));
    await page.reload();
    for (const text of ["their nodes: Chile.", "(Peru and Chile) can", "No node holds the whole", "From block 1,200"])
      await see(page, text);
    await inspect(page, "ledger-alarms");
    await page.goto(`/ledger/transactions/${id}`);
    await see(page.getByRole("alert"), "No new proofs");
    await press(page, /Not verified/);
    await see(page.getByRole("dialog"), "so it is not proven");
    assert.equal(await page.getByRole("button", { name: "Download the proof" }).count(), 0);
    await page.unrouteAll({ behavior: "wait" });
    await page.goto("/ledger/nodes");
  });

  await step("filters lead to a transaction, its event, its proof and its receipt", async () => {
    await page.getByRole("link", { name: "Transactions" }).click();
    await page.getByLabel("Administration").selectOption("pe-sunat");
    await page.getByLabel("Subject").selectOption({ label: "AEO authorizations" });
    await page.locator(`a[href$="${id}"]`).waitFor();
    await inspect(page, "ledger-transactions");
    await page.locator(`a[href$="${id}"]`).click();
    await page.getByRole("heading", { name: "Peru suspends an authorization" }).waitFor();
    for (const text of ["Committed on", "Under examination, EXP/7", `${name}, Officer`, "Verified in this browser"])
      await see(page, text);
    await page.getByRole("link", { name: number }).waitFor();
    await inspect(page, "ledger-transaction");
    const [receipt] = await Promise.all([page.waitForEvent("download"), press(page, "Download the receipt (COSE)")]);
    assert.equal(readFileSync(await receipt.path())[0], 0xd2, "the tag of COSE_Sign1");
  });

  await step("its block lists it, and blocks are paged newest first", async () => {
    await page.locator('aside a[href*="/blocks/"]').click();
    await page.locator(`a[href$="${id}"]`).waitFor();
    await inspect(page, "ledger-block");
    await page.goto("/ledger/blocks");
    await page.locator("tbody tr").first().waitFor();
    await inspect(page, "ledger-blocks");
    await press(page, "Show more");
    await page.locator("tbody tr").nth(50).waitFor();
    const heights = (await page.locator("tbody a").allInnerTexts()).map((it) => Number(it.replaceAll(",", "")));
    assert(heights.every((height, at) => height === heights[0] - at));
  });

  await step("events link to the document, table or agreement that they concern", async () => {
    for (const [contract, method, path] of [
      ["documents", "issue", "/documents/"],
      ["reference-tables", "publish", "/tables/"],
      ["agreements", "propose", "/sharing/agreements/"],
    ]) {
      let found = undefined;
      let cursor = "";
      while (!found) {
        const response = await page.request.get(`/v1/transactions?status=committed&contract=${contract}${cursor}`);
        const { transactions, next } = await response.json();
        found = transactions.find((it: { method: string }) => it.method === method)?.id;
        cursor = `&cursor=${next}`;
      }
      await page.goto(`/ledger/transactions/${found}`);
      await page.locator(`td a[href^="${path}"]`).waitFor();
    }
  });

  await step("a rejected and an unknown transaction say so", async () => {
    const again = { data: { number, class: "examination" }, headers: { Origin: url } };
    await page.request.post(`/v1/aeo/authorizations/suspend?${COMMITTED}`, again);
    await page.goto("/ledger?status=rejected&member=pe-sunat&contract=aeo");
    await page.getByRole("row", { name: "Rejected" }).first().getByRole("link").first().click();
    await see(page, "Nothing was changed.");
    await see(page, "Verified in this browser");
    await inspect(page, "ledger-rejected");
    await page.goto(`/ledger/transactions/${"0".repeat(64)}`);
    await see(page, "This node does not know this transaction.");
    await alter(page, /v1\/transactions/, (it) => ({ ...it, code: "history-not-held", history_from: 1200 }));
    await page.reload();
    await see(page, "has not fetched the earlier history yet.");
    await page.goto("/ledger");
    await see(page, "This list starts at block 1,200");
    await page.unrouteAll({ behavior: "wait" });
  });

  await step("contracts say who must sign", async () => {
    await page.goto("/ledger/contracts");
    await see(page.getByRole("row", { name: "publish-common" }), "Supervisor and 1 other administration");
    await inspect(page, "ledger-contracts");
  });

  await step("evidence is listed, and a failed download says why", async () => {
    await page.getByRole("link", { name: "Evidence" }).click();
    await see(page, "This node holds no evidence of misconduct.");
    // Honest nodes produce no evidence.
    const evidence = [{ number: 7, node: 2, member: "uy-dna", misconduct: "two-histories", noticed_ms: Date.now() }];
    await page.route("**/v1/evidence", (route) => route.fulfill({ json: { evidence } }));
    await page.reload();
    await see(page, "Signed two different histories");
    await inspect(page, "ledger-evidence");
    await press(page, "Download");
    await see(page.getByRole("alert"), "This node has no such evidence.");
  });
});
