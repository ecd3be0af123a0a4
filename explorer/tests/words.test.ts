import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { COMMITTED, login, press, see, story, unique } from "./browser";

/** Terms of the ledger, codes of kinds of identifier, and hashes. */
const JARGON =
  /commitment|lookup tag|signer set|\b[a-z]{2}-(cuit|nit|cnpj|rut|cedula|ruc|rfc|mid)\b|\b[0-9a-f]{8}…[0-9a-f]{4}|[0-9a-f]{64}/i;

/** 23:30 in Montevideo is already the next day in UTC, and in the browser's zone. */
const LATE = "2026-03-14T23:30:00-03:00";

/** Waits for a text, and checks the visible text of the page. */
async function isPlain(page: Page, text: string | RegExp): Promise<void> {
  await see(page, text);
  await page.locator("[data-loading]").first().waitFor({ state: "detached" });
  assert.equal(JARGON.exec(await page.locator("main").innerText())?.[0], undefined, page.url());
}

story("an officer's pages use plain words and local days", async ({ open, step }) => {
  const page = await open("uy-dna", "officer", "/controls?member=uy-dna", { timezoneId: "Asia/Tokyo" });
  const first = (path: string): Promise<void> => page.locator(`tbody a[href^="${path}"]`).first().click();

  await step("lists and pages name the kinds of identifier, and show hashes only on request", async () => {
    await isPlain(page, /RUT \(Uruguay\) \d{12}/);
    await page.goto("/operators");
    await first("/operators/");
    await isPlain(page, "Verified in this browser");
    await press(page, /Verified in this browser/);
    await isPlain(page, "Download the proof");
    await page.getByRole("dialog").getByText("Technical details").click();
    await see(page, "Trust fingerprint");
    await page.goto("/documents");
    await isPlain(page, "Export all matching rows");
    await first("/documents/");
    await isPlain(page, "Verified in this browser");
    await page.getByText("Technical details").click();
    await see(page, page.url().slice(-64));
    await page.goto("/");
    await isPlain(page, "expire within 30 days");
  });

  await step("the filter of controls offers the kinds of identifier by name", async () => {
    await page.goto("/controls?operator=217770090017");
    await isPlain(page, "Which kind of identifier is “217770090017”?");
    await press(page, "RUT (Uruguay)");
    await page.waitForURL(/operator=uy-rut\+217770090017/);
  });

  await step("a control keeps its local day in the list, in the export and on its page", async () => {
    const example = readFileSync("../schemas/records/control-result/examples/good/cocaine-in-reefer.json", "utf8");
    const reference = `UY-LATE-${unique().toUpperCase()}`;
    const response = await page.request.post(`/v1/records/control-result?${COMMITTED}`, {
      data: { records: [{ ...JSON.parse(example), reference, controlled: LATE, entered: LATE }] },
      headers: { Origin: login("uy-dna", "officer").url },
    });
    assert(response.ok(), await response.text());
    await page.goto(`/controls?${new URLSearchParams({ member: "uy-dna", from: LATE, until: LATE })}`);
    await see(page.getByRole("row", { name: reference }), "14 Mar 2026");
    const [file] = await Promise.all([page.waitForEvent("download"), press(page, "Export all matching rows (CSV)")]);
    assert.match(readFileSync(await file.path(), "utf8"), new RegExp(`"${reference}","${LATE}",.*ec-ruc \\d`));
    await page.getByRole("link", { name: reference }).click();
    await see(page, "Control result · 14 Mar 2026");
    await see(page, "14 Mar 2026, 23:30 UTC-03:00");
    await isPlain(page, "Verified in this browser");
  });

  await step("a scan keeps its local day in the gallery and on its page", async () => {
    await page.route(/\/v1\/.*(library|reference-data)[^.]*$/, async (route) => {
      const response = await route.fetch();
      if (!response.headers()["content-type"]?.includes("json")) return route.fulfill({ response });
      const body = (await response.text()).replaceAll(/"captured":"[^"]+"/g, `"captured":"${LATE}"`);
      return route.fulfill({ response, body });
    });
    await page.goto("/images?member=uy-dna");
    await see(page, "14 Mar 2026");
    await page.locator('main a[href^="/images/uy-dna/"]').first().click();
    await see(page, "Uruguay · 14 Mar 2026");
    await see(page, "14 Mar 2026, 23:30 UTC-03:00");
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });
});
