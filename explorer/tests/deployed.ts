/**
 * Logs in to a deployed node through its identity provider, and prints the session as JSON (tests/deployment).
 *
 * Arguments: the node's URL, a name, a password, and the PEM files of the only certificates that the browser accepts.
 */
import { createHash, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { BROWSER } from "./program";

const [url = "", name = "", password = "", ...certificates] = process.argv.slice(2);
const pins = certificates.map((file) => {
  const key = new X509Certificate(readFileSync(file)).publicKey.export({ type: "spki", format: "der" });
  return createHash("sha256").update(key).digest("base64");
});
const browser = await chromium.launch({
  executablePath: BROWSER,
  args: [`--ignore-certificate-errors-spki-list=${pins.join(",")}`],
});
try {
  const page = await browser.newPage({ locale: "en-GB" });
  await page.goto(`${url}/controls`);
  await page.getByRole("button", { name: /^Log in with / }).click();
  await page.locator("input[name=login]").fill(name);
  await page.locator("input[name=password]").fill(password);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByText(/^Connected$/).waitFor();
  if (process.env.SCREENSHOTS) {
    await page.waitForTimeout(3000);
    await page.screenshot({ path: join(process.env.SCREENSHOTS, `${new URL(url).hostname}.png`) });
  }
  console.log(await page.evaluate(async () => (await fetch("/v1/session")).text()));
} finally {
  await browser.close();
}
