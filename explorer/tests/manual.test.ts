import assert from "node:assert/strict";
import { inspect, press, see, story } from "./browser";

story("a reader finds help in the manual that the node serves", async ({ open, step }) => {
  await step("the search finds a guide without a login, in a wide and a narrow window", async () => {
    const page = await open("br-rfb", null, "/manual/using/IMPORT.html");
    await page.getByRole("navigation", { name: "On this page" }).waitFor();
    await inspect(page, "manual-reference");
    await page.getByRole("searchbox").fill("zzzzqq");
    await see(page, "No page has all of these words.");
    await page.getByRole("searchbox").fill("suspend");
    await page.getByRole("search").locator("a[href*='guides/change-status.html']").first().click();
    await page.waitForURL(/change-status/);
    await inspect(page, "manual-guide");
    await page.setViewportSize({ width: 360, height: 740 });
    await press(page, "Menu");
    await page.getByRole("navigation", { name: "Menu" }).locator("[aria-current]").waitFor();
    await inspect(page, "manual-narrow");
  });

  await step("Help leads to the guide of the page, in the reader's language if it is translated", async () => {
    const page = await open("br-rfb", "officer", "/operators/check", { locale: "pt-BR" });
    const help = page.getByRole("link", { name: "Ajuda", exact: true });
    await page.getByRole("searchbox").first().waitFor();
    const [guide] = await Promise.all([page.context().waitForEvent("page"), help.click()]);
    await guide.waitForURL("**/manual/guides/pt/check-list.html");
    assert.equal(await guide.locator("html").getAttribute("lang"), "pt");
    await page.goto("/tables");
    await help.and(page.locator("[href='/manual/using/TABLES.html']")).waitFor();
  });

  await step("a hint links to the page that it names", async () => {
    const page = await open("br-rfb", null, "/");
    assert.equal(await page.getByRole("link", { name: "Help" }).getAttribute("href"), "/manual/guides/index.html");
    const json = { code: "new-code", detail: "refused", hint: "See notes.md (docs/using/IMPORT.md)." };
    await page.route("**/v1/session", (route) => route.fulfill({ status: 422, json }));
    await page.reload();
    await see(page, json.hint);
    assert.equal(await page.getByRole("alert").getByRole("link").getAttribute("href"), "/manual/using/IMPORT.html");
  });
});
