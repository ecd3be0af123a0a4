import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { alter, inspect, press, see, story } from "./browser";

const firstCells = (page: Page): Promise<string[]> => page.locator("tbody td:first-child").allInnerTexts();
const orderOf = (page: Page, name: string): Promise<string | null> =>
  page.getByRole("columnheader", { name, exact: true }).getAttribute("aria-sort");

async function exported(page: Page): Promise<string[]> {
  const [file] = await Promise.all([page.waitForEvent("download"), press(page, "Export all matching rows (CSV)")]);
  return readFileSync(await file.path(), "utf8")
    .trim()
    .split("\r\n")
    .slice(1);
}

story("long lists have totals, an order and a position, and a new member has a start", async ({ open, step }) => {
  const page = await open("uy-dna", "officer", "/controls?member=uy-dna");

  await step("the node counts control results, and reverses their order", async () => {
    const query = "member=uy-dna&outline=true&limit=1&total=true&oldest_first=true";
    const { total, records } = await (await page.request.get(`/v1/records/control-result?${query}`)).json();
    await see(page, `50 of ${total.count.toLocaleString("en")} rows`);
    assert.equal(await orderOf(page, "Date"), "descending");
    await press(page, "Date");
    await see(page.locator("tbody tr").first(), records[0].reference);
    assert.equal(await orderOf(page, "Date"), "ascending");
    assert.match(page.url(), /sort=date$/);
  });

  await step("the browser sorts all matching rows or none", async () => {
    let size = 120;
    const [sample] = (await (await page.request.get("/v1/documents?issuer=uy-dna")).json()).documents;
    await page.route("**/v1/documents?*", (route) => {
      const query = new URL(route.request().url()).searchParams;
      const from = Number(query.get("cursor"));
      const to = Math.min(size, from + (!query.has("limit") ? 50 : size > 120 ? 6_000 : 100));
      const documents = Array.from({ length: to - from }, (_, at) => ({
        ...sample,
        valid_until: from + at === 7 ? undefined : `${2200 - ((from + at) % 120)}-01-01`,
      }));
      return route.fulfill({ json: { documents, next: to < size ? String(to) : undefined } });
    });
    await page.goto("/documents");
    await see(page, "The first 50 rows. More may match.");
    await press(page, "Count the rows");
    await see(page, "50 of 120 rows");
    await press(page, "Valid until (UTC)");
    // The earliest day is in the last row of the node's order.
    await see(page.locator("tbody tr").first(), "1 Jan 2081");
    assert.equal(await page.locator(":focus").innerText(), "Valid until (UTC)");
    await inspect(page, "list-sorted");
    const rows = await exported(page);
    assert.deepEqual([rows.length, rows[0].includes("2081-01-01"), rows[119].includes('-01-01"')], [120, true, false]);
    size = 12_000;
    await page.reload();
    await see(page.getByRole("alert"), "More than 10,000 rows match");
    assert.deepEqual(await firstCells(page), []);
    await press(page, "Reset the order");
    await see(page, "More may match.");
    await page.unrouteAll();
  });

  await step("the page and its export say that a sibling holds more records and decisions", async () => {
    const { documents } = await (await page.request.get("/v1/documents?issuer=uy-dna")).json();
    const headers = { "Precinto-Incomplete": "pe-sunat", "Precinto-May-Lack": "records, decisions" };
    await page.route("**/v1/documents?*", (route) => route.fulfill({ headers, json: { documents } }));
    await page.goto("/documents");
    await see(page.getByRole("alert"), "may lack records of");
    await see(page.getByRole("alert"), "may lack decisions");
    assert.match((await exported(page))[0], /may lack records of pe-sunat.*may lack decisions/);
    await page.unrouteAll();
  });

  await step("Back restores the rows, the position and the focus, and a new visit starts again", async () => {
    await page.goto("/ledger?status=committed");
    await press(page, "Show more");
    const link = page.locator("tbody tr").nth(70).getByRole("link").first();
    await link.scrollIntoViewIfNeeded();
    const top = await page.evaluate("scrollY");
    const href = await link.getAttribute("href");
    await link.click();
    await see(page, "Committed on");
    await page.goBack();
    await page.locator(`a[href="${href}"]:focus`).waitFor();
    assert.equal((await firstCells(page)).length, 100);
    // A notice or a new row may have appeared above the link.
    assert(Math.abs(Number(await page.evaluate("scrollY")) - Number(top)) < 100);
    await page.getByLabel("Outcome").selectOption("rejected");
    await page.getByLabel("Outcome").selectOption("committed");
    await see(page, "The first 50 rows.");
  });

  await step("a phone shows cards and collapses the filters, and scans are exported", async () => {
    await page.setViewportSize({ width: 360, height: 720 });
    assert(!(await page.getByLabel("Outcome").isVisible()));
    await press(page, "Filters (1 set)");
    await page.getByLabel("Outcome").waitFor();
    assert(await page.locator("table").evaluate((it) => it.scrollWidth <= 360));
    await inspect(page, "list-phone");
    await page.goto("/images?member=uy-dna");
    const { total } = await (await page.request.get("/v1/library/scans?member=uy-dna")).json();
    assert.equal((await exported(page)).length, total);
  });

  await step("the login page names the member, and says how to create the first login", async () => {
    const visitor = await open("uy-dna", null, "/");
    await see(visitor, /· Uruguay$/);
    assert.equal(await visitor.getByText("user add").count(), 0);
    await alter(visitor, "**/v1/sso", (it) => ({ ...it, needs_first_login: true }));
    await visitor.reload();
    await see(visitor, "precinto --at uy-dna --account admin user add");
    await inspect(visitor, "first-login");
  });

  await step("Today lists the first steps until they are done", async () => {
    await alter(page, "**/v1/aeo/authorizations?*", (it) => ({ ...it, authorizations: [] }));
    await alter(page, "**/v1/agreements", () => ({ agreements: [] }));
    await page.goto("/");
    const steps = page.getByRole("region", { name: "First steps" });
    await steps.getByRole("link", { name: "Import the national list" }).waitFor();
    await see(steps.getByRole("row", { name: "mutual recognition" }), "Done");
    await see(steps.getByRole("row", { name: "sharing agreement" }), "For the role “Supervisor”");
    await inspect(page, "first-steps");
    await page.unrouteAll({ behavior: "wait" });
    await page.reload();
    await page.waitForFunction(() => Object.keys(localStorage).some((it) => it.startsWith("first-steps:")));
    assert.equal(await steps.count(), 0);
  });
});
