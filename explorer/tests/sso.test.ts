import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { after } from "node:test";
import type { Page, Route } from "playwright-core";
import { COMMITTED, inspect, login, NETWORK, press, see, SSO, story, unique } from "./browser";
import { type Person, startProvider } from "./provider";

assert(SSO?.issuer, "Peru's node needs the settings for single sign-on in tests/run.ts");
const { issuer, client_id: clientId, client_secret_file: secretFile, name: providerName } = SSO;
const MEMBER = "pe-sunat";
const local = login(MEMBER, "officer");
const { url } = local;
const NARROW = { width: 360, height: 740 };

function person(given: string, groups: string[]): Person {
  return { sub: `id-${given}-${unique()}`, name: `${given}.${unique()}`, password: `secret of ${given}`, groups };
}
const ana = person("ana", ["officers", "canteen"]);
const ivan = person("ivan", ["it"]);
const nora = person("nora", ["canteen"]);
/** The node keeps the name of the first login. */
const account = ana.name;

const stopProvider = await startProvider({
  listen: new URL(issuer).host,
  issuer,
  clientId,
  clientSecret: readFileSync(join(NETWORK, "nodes/3", secretFile), "utf8").trim(),
  redirectUris: [`${url}/sso/callback`],
  people: [ana, ivan, nora],
});
after(stopProvider);

const start = (page: Page): Promise<void> => press(page, `Log in with ${providerName}`);

async function signIn(page: Page, { name, password }: Person): Promise<void> {
  await page.getByLabel("User name").fill(name);
  await page.getByLabel("Password").fill(password);
  await press(page, "Sign in");
}

async function logIn(page: Page, who: Person): Promise<void> {
  await start(page);
  await signIn(page, who);
}

/**
 * Logs in until the provider redirects back. Returns the callback's URL, and the intercepted request that would finish
 * the login.
 */
async function untilCallback(page: Page, who: Person): Promise<{ callback: string; finish: Route }> {
  const callback = page.waitForRequest(`${url}/sso/callback?*`);
  const finish = new Promise<Route>((resolve) => void page.route("**/v1/sso/finish", resolve));
  await Promise.all([logIn(page, who), page.waitForRequest("**/v1/sso/finish")]);
  return { callback: (await callback).url(), finish: await finish };
}

const loggedIn = (page: Page, name: string): Promise<void> => page.getByRole("button", { name, exact: true }).waitFor();

async function refused(page: Page, text: RegExp): Promise<void> {
  await page.getByRole("alert").filter({ hasText: text }).waitFor();
  assert.equal((await page.request.get("/v1/session")).status(), 401);
}

/** Certifies an operator. Returns the transaction's id, and the pseudonym that the ledger records for it. */
async function act(page: Page): Promise<{ id: string; pseudonym: string }> {
  const operator = {
    scheme: "duns",
    identifier: String(Date.now()).slice(-9),
    number: `PE-S-${unique().toUpperCase()}`,
  };
  const response = await page.request.post(`/v1/aeo/authorizations?${COMMITTED}`, {
    data: { ...operator, types: ["AEOS"], roles: ["importer"], valid_from: "2026-01-01" },
    headers: { Origin: url },
  });
  assert(response.ok(), await response.text());
  const { id } = await response.json();
  const { call } = await (await page.request.get(`/v1/transactions/${id}`)).json();
  assert.match(call.on_behalf.pseudonym, /^[0-9a-f]{32,}$/);
  return { id, pseudonym: call.on_behalf.pseudonym };
}

story("single sign-on through an OpenID Connect provider", async ({ open, step }) => {
  const deepLink = "/operators?member=uy-dna#content";
  const page = await open(MEMBER, null, deepLink);
  const section = (name: string): Promise<number> => page.getByRole("link", { name, exact: true }).count();

  await step("a cancelled login shows the provider's words, and a second try returns to the deep link", async () => {
    await page.getByLabel("Password").waitFor();
    await inspect(page, "sso-login");
    await start(page);
    await press(page, "Cancel");
    await refused(page, /The login was cancelled.*The user chose <Cancel> \[access_denied\]/);
    await inspect(page, "sso-cancelled");
    await logIn(page, ana);
    await loggedIn(page, account);
    assert.equal(page.url(), url + deepLink);
    const { entries } = await (await page.context().newCDPSession(page)).send("Page.getNavigationHistory");
    assert.deepEqual(
      entries.map((it) => it.url).filter((it) => it.includes("/sso/callback")),
      [],
    );
  });

  await step("groups give the roles, and the account has no password to change", async () => {
    assert.deepEqual((await (await page.request.get("/v1/session")).json()).roles, ["officer"]);
    assert.equal(await section("Administration"), 0);
    await press(page, account);
    await see(page, "your password and roles come from the identity provider");
    assert.equal(await page.getByRole("button", { name: "Change password" }).count(), 0);
    await inspect(page, "sso-account");
    await press(page, "Close");
  });

  await step("after a rename and a new login, the pseudonym and the draft remain, and new groups apply", async () => {
    const before = await act(page);
    await press(page, "Certify an operator");
    await page.getByLabel("Legal name").fill("Half typed");
    Object.assign(ana, { name: `renamed.${unique()}`, groups: ["officers", "it"] });
    await page.context().clearCookies();
    await see(page, "Your session has ended");
    await inspect(page, "sso-expired");
    await logIn(page, ana);
    await loggedIn(page, account);
    assert.equal(await section("Administration"), 1);
    await press(page, "Certify an operator");
    assert.equal(await page.getByLabel("Legal name").inputValue(), "Half typed");
    const { id, pseudonym } = await act(page);
    assert.equal(pseudonym, before.pseudonym);
    await page.goto(`/ledger/transactions/${id}`);
    await see(page, `${account}, Officer`);
  });

  await step("a callback fails in another browser, and still works in its own", async () => {
    const lookalike = `${url}//${new URL(issuer).host}/path`;
    const own = await open(MEMBER, null, lookalike);
    const { callback, finish } = await untilCallback(own, ivan);
    const other = await open(MEMBER, null, callback);
    await refused(other, /begun in another browser.*\[sso-failed\]/);
    assert.equal(other.url(), `${url}/`);
    await other.goto("/sso/callback?error=x&error_description=Call+this+number&state=y");
    await refused(other, /\[sso-failed\]/);
    assert.doesNotMatch(await other.content(), /Call this number/);
    await finish.continue();
    await loggedIn(own, ivan.name);
    // A path that looks like another host stays a path.
    assert.equal(own.url(), lookalike);
  });

  await step("a person without a mapped group is refused, in their language", async () => {
    const phone = await open(MEMBER, null, "/", { viewport: NARROW, locale: "es-PE" });
    await press(phone, `Iniciar sesión con ${providerName}`);
    await signIn(phone, nora);
    await refused(phone, /Ninguno de sus grupos tiene un rol.*\[sso-no-role\]/);
    await inspect(phone, "sso-no-role");
  });

  await step("an administrator can only disable and enable such an account", async () => {
    const admin = await open(MEMBER, "admin", "/admin/tokens");
    const dialog = admin.getByRole("dialog");
    await press(admin, "Create a token");
    await see(dialog, "Single sign-on accounts cannot have API tokens");
    assert.equal(await dialog.getByRole("option", { name: account }).count(), 0);
    await press(dialog, "Cancel");
    await admin.getByRole("link", { name: "Accounts" }).click();
    const row = admin.getByRole("row", { name: account });
    await see(row, "(single sign-on)");
    assert.deepEqual(await row.getByRole("button").allInnerTexts(), ["Disable"]);
    await inspect(admin, "sso-accounts");
    async function change(action: string): Promise<void> {
      await press(row, action);
      await press(dialog, action);
      await dialog.waitFor({ state: "detached" });
    }
    await change("Disable");
    await page.reload();
    // The provider still knows this browser, and shows no form.
    await start(page);
    await refused(page, /Your account is disabled on this node/);
    await change("Enable");
    await start(page);
    await loggedIn(page, account);
  });

  await step("the audit trail has the account's creation, its new roles and its logins", async () => {
    const auditor = await open(MEMBER, "auditor", `/audit/accounts?account=${account}`);
    for (const name of [/New account/, /Change of roles.*Administrator/, /Login.*Refused/])
      await auditor.getByRole("row", { name }).waitFor();
  });

  await step("another address of the node leads to the public one", async () => {
    const { hostname, port } = new URL(url);
    const relay = createServer((it) => pipeline(it, connect(Number(port), hostname), it, () => it.destroy()));
    await once(relay.listen(0, "127.0.0.1").unref(), "listening");
    const baseURL = `http://127.0.0.1:${(relay.address() as AddressInfo).port}`;
    const elsewhere = await open(MEMBER, null, deepLink, { baseURL, viewport: NARROW });
    await see(elsewhere, "continue at this node’s public address");
    await inspect(elsewhere, "sso-other-address");
    await elsewhere.getByRole("link", { name: url }).click();
    await elsewhere.getByRole("button", { name: `Log in with ${providerName}` }).waitFor();
    assert.equal(elsewhere.url(), url + deepLink);
    relay.close();
  });

  await step("when the provider is down, the page says so and a local account still logs in", async () => {
    const stranded = await open(MEMBER, null, deepLink);
    const { finish } = await untilCallback(stranded, ivan);
    await stopProvider();
    await finish.continue();
    await refused(stranded, /cannot use the identity provider.*\[sso-unavailable\]/);
    await inspect(stranded, "sso-unavailable");
    await stranded.getByLabel("Account").fill(local.name);
    await stranded.getByLabel("Password").fill(local.password);
    await press(stranded, "Log in");
    await loggedIn(stranded, local.name);
    assert.equal(stranded.url(), url + deepLink);
  });
});
