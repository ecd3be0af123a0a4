/**
 * A real browser on real nodes.
 *
 * SCREENSHOTS names a directory for a picture of every inspected page. EXPLORER_DIST names a directory of built
 * pages to use instead of those in the binary. WAIT_MS limits each wait.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { promisify } from "node:util";
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from "playwright-core";
import { parse } from "smol-toml";
import { lowContrast, otherFindings } from "./accessibility";
import { BROWSER, PROGRAM } from "./program";

const { EXPLORER_NETWORK, EXPLORER_DIST, SCREENSHOTS } = process.env;
assert(EXPLORER_NETWORK, "run the tests with `npm test`, which starts a network");
export const NETWORK = EXPLORER_NETWORK;
const WAIT_MS = Number(process.env.WAIT_MS ?? 60_000);

assert(BROWSER, "the tests need Chromium on the PATH");

/**
 * The query string that makes a request wait for its commit as long as the API allows. By default, the node responds
 * with 202 after 10 s.
 */
export const COMMITTED = "wait=committed&timeout_ms=30000";

/** Text with markup, which no page may interpret as HTML. */
export const MARKUP = `<img src=x onerror=alert(1)><b>{x}</b> & "Ñ"`;

/** A suffix that makes names unique, so that tests can run again on the same network. */
export const unique = (): string => Date.now().toString(36).slice(-6);

export function login(member: string, role: string): { url: string; name: string; password: string } {
  const logins = JSON.parse(readFileSync(join(NETWORK, "samples/logins.json"), "utf8"));
  return logins.find((it: { member: string; roles: string[] }) => it.member === member && it.roles.includes(role));
}

/** The table `[sso]` of Peru's node, the only one with single sign-on. */
export const SSO = parse(readFileSync(join(NETWORK, "nodes/3/node.toml"), "utf8")).sso as
  Record<string, string> | undefined;

/** Runs a command of the CLI on the network, and returns its JSON output. */
export async function cli(...args: string[]) {
  const { stdout } = await promisify(execFile)(PROGRAM, ["--dir", NETWORK, "--json", ...args], { maxBuffer: 1 << 26 });
  return JSON.parse(stdout);
}

export interface Users {
  /** Opens a page of a member's node in a new browser profile, logged in with this role unless it is null. */
  open: (member: string, role: string | null, path: string, options?: BrowserContextOptions) => Promise<Page>;
  step: (name: string, body: () => Promise<void>) => Promise<void>;
}

let launched: Promise<Browser> | undefined;
after(async () => (await launched)?.close());

/**
 * A test in the process's browser. It fails on a script error, a violation of the CSP or a request to another origin,
 * except for a visit to the identity provider.
 */
export function story(name: string, body: (users: Users) => Promise<void>): void {
  test(name, async (t: TestContext) => {
    const browser = await (launched ??= chromium.launch({ executablePath: BROWSER }));
    const problems: string[] = [];
    try {
      await body({ open: (...args) => open(browser, problems, ...args), step: (name, body) => t.test(name, body) });
      assert.deepEqual(problems, []);
    } finally {
      // A page polls the node, so a route's handler can still be reading a response when its context closes.
      const pages = browser.contexts().flatMap((it) => it.pages());
      await Promise.all(pages.map((it) => it.unrouteAll({ behavior: "ignoreErrors" })));
      await Promise.all(browser.contexts().map((it) => it.close()));
    }
  });
}

async function open(
  browser: Browser,
  problems: string[],
  member: string,
  role: string | null,
  path: string,
  options?: BrowserContextOptions,
): Promise<Page> {
  const { url, name, password } = login(member, role ?? "officer");
  const context = await browser.newContext({
    baseURL: url,
    locale: "en-GB",
    viewport: { width: 1280, height: 800 },
    reducedMotion: "reduce",
    ...options,
  });
  context.setDefaultTimeout(WAIT_MS);
  const own = [url, options?.baseURL];
  if (role) {
    const response = await context.request.post("/v1/session/cookie", {
      data: { name, password },
      headers: { Origin: url },
    });
    assert(response.ok(), await response.text());
  }
  if (EXPLORER_DIST) {
    await context.route(
      ({ origin, pathname, protocol }) =>
        protocol === "http:" && own.includes(origin) && !/^\/(v1|channels|readyz)\b/.test(pathname),
      (route) => {
        const file = join(EXPLORER_DIST, new URL(route.request().url()).pathname);
        // Playwright does not intercept redirects, so after a login at the identity provider the page and its assets
        // come from the binary.
        if (file.includes("/assets/") && !existsSync(file)) return route.continue();
        return route.fulfill({
          path: /\.\w+$/.test(file) && existsSync(file) ? file : join(EXPLORER_DIST, "index.html"),
        });
      },
    );
  }
  const page = await context.newPage();
  page.on("pageerror", (error) => problems.push(String(error.stack)));
  page.on("console", (it) => it.text().includes("Content Security Policy") && problems.push(it.text()));
  page.on("request", (it) => {
    const { origin, protocol } = new URL(it.url());
    const isAllowed = own.includes(origin) || (origin === SSO?.issuer && it.isNavigationRequest());
    if (protocol.startsWith("http") && !isAllowed) problems.push(it.url());
  });
  await page.goto(path);
  return page;
}

/** Changes the node's JSON responses, for states into which a test cannot bring the shared network. */
export async function alter(
  page: Page,
  url: string | RegExp,
  change: (body: ReturnType<typeof JSON.parse>) => object,
): Promise<void> {
  await page.route(url, async (route) => route.fulfill({ json: change(await (await route.fetch()).json()) }));
}

/** Waits until the text is visible. */
export const see = (within: Page | Locator, text: string | RegExp): Promise<void> =>
  within.getByText(text).filter({ visible: true }).first().waitFor();

export const press = (within: Page | Locator, name: string | RegExp): Promise<void> =>
  within.getByRole("button", { name, exact: true }).click();

/** Presses a button that downloads a CSV file, and returns the file's rows by the headings of their cells. */
export async function exportedRows(page: Page, button: string): Promise<Record<string, string>[]> {
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, button)]);
  const text = readFileSync(await download.path(), "utf8").trim();
  const cells = (line: string): string[] =>
    [...`,${line}`.matchAll(/,(?:"((?:[^"]|"")*)"|([^,]*))/g)].map((it) => it[1]?.replaceAll('""', '"') ?? it[2]);
  const [headings, ...rows] = text.split("\r\n").map(cells);
  return rows.map((row) => Object.fromEntries(headings.map((it, at) => [it, row[at]])));
}

/** Opens a section that the menu has under "More" for this role. */
export async function openMore(page: Page, name: string): Promise<void> {
  const link = page.getByRole("link", { name, exact: true });
  if (await link.isHidden()) await page.getByText("More", { exact: true }).click();
  await link.click();
}

/** Checks the loaded page in both themes: no serious accessibility finding, and no sideways scrolling. */
export async function inspect(page: Page, name: string): Promise<void> {
  await page.locator("[data-loading]").first().waitFor({ state: "detached" });
  const findings: string[] = [];
  for (const theme of ["dark", "light"]) {
    await page.evaluate(`document.documentElement.dataset.theme = "${theme}"`);
    if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}-${theme}.png`), fullPage: true });
    findings.push(...(await lowContrast(page)).map((it) => `${theme}: ${it}`));
  }
  findings.push(...(await otherFindings(page)));
  assert.deepEqual(
    findings.map((it) => `${name}, ${it}`),
    [],
  );
  assert(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), `${name} is wider than the window`);
}
