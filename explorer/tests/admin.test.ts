import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { inspect, login, MARKUP, press, see, story, unique } from "./browser";

const name = `test.${unique()}`;
const { url } = login("pe-sunat", "admin");

story("an administrator manages an account, its token and a webhook", async ({ open, step }) => {
  const page = await open("pe-sunat", "admin", "/admin");
  const dialog = page.getByRole("dialog");
  const row = page.getByRole("row", { name });
  async function confirm(action: string): Promise<void> {
    await press(dialog, action);
    await dialog.waitFor({ state: "detached" });
  }
  async function typePassword(password: string, repeated = password): Promise<void> {
    await page.getByLabel("New password").fill(password);
    await page.getByLabel("Repeat the password").fill(repeated);
  }
  async function takeSecret(): Promise<string> {
    await see(dialog, "It is shown only once");
    const secret = await dialog.locator("code").innerText();
    await confirm("I have stored the secret");
    assert(!(await page.content()).includes(secret));
    return secret;
  }
  let token = "";
  const tryToken = (): Promise<Response> =>
    fetch(`${url}/v1/session`, { headers: { Authorization: `Bearer ${token}` } });

  await step("an account is created, and gets another role and a new password", async () => {
    await press(page, "Create an account");
    await page.getByLabel("Account name").fill(name);
    await page.getByLabel("Officer").check();
    await typePassword("harbour lantern gravel", "something else");
    await press(dialog, "Create an account");
    await see(dialog, "The two passwords differ");
    await inspect(page, "admin-create");
    await typePassword("harbour lantern gravel");
    await confirm("Create an account");
    await press(row, "Change roles");
    await page.getByLabel("Auditor").check();
    await confirm("Change roles");
    await see(row, "Auditor");
    const password = "meadow copper whistle";
    await press(row, "Reset password");
    await typePassword(password);
    await confirm("Reset password");
    const headers = { "Content-Type": "application/json" };
    assert(
      (await fetch(`${url}/v1/session`, { method: "POST", headers, body: JSON.stringify({ name, password }) })).ok,
    );
    await inspect(page, "admin-accounts");
  });

  await step("a token is shown once, and has only the chosen roles", async () => {
    await page.getByRole("link", { name: "API tokens" }).click();
    await press(page, "Create a token");
    await page.getByLabel("Token name").fill("risk-engine");
    await dialog.getByLabel("Account").selectOption(name);
    await page.getByLabel("Auditor").check();
    await press(dialog, "Create a token");
    await see(dialog, "Token created");
    await inspect(page, "admin-secret");
    token = await takeSecret();
    assert.deepEqual((await (await tryToken()).json()).roles, ["auditor"]);
    await inspect(page, "admin-tokens");
  });

  await step("a token stops working while its account is disabled, and when it is revoked", async () => {
    await page.getByRole("link", { name: "Accounts" }).click();
    for (const [action, status] of [
      ["Disable", 401],
      ["Enable", 200],
    ] as const) {
      await press(row, action);
      await confirm(action);
      assert.equal((await tryToken()).status, status);
    }
    await page.getByRole("link", { name: "API tokens" }).click();
    await press(row, "Revoke");
    await confirm("Revoke");
    assert.equal((await tryToken()).status, 401);
  });

  await step("a change that other nodes lack leaves a warning", async () => {
    // The sample members have one node each, so the response is scripted.
    const headers = { "Precinto-Unconfirmed-Nodes": "4, 7;outdated" };
    await page.route("**/disable", (route) => route.fulfill({ headers, json: {} }), { times: 1 });
    await page.getByRole("link", { name: "Accounts" }).click();
    await press(row, "Disable");
    await confirm("Disable");
    const warning = page.getByRole("alert").filter({ hasText: "Node 4 lacks your change until" });
    await see(warning, "Node 7 lacks your change, because");
    await press(warning, "Close");
    await warning.waitFor({ state: "detached" });
  });

  await step("a webhook shows its failures and deliveries, and is removed", async () => {
    let status = 503;
    let signed = "";
    let signature = "";
    const receiver = createServer(async (request, response) => {
      const { headers } = request;
      const body = await text(request).catch(() => undefined);
      if (body === undefined) return;
      signed = `${headers["webhook-id"]}.${headers["webhook-timestamp"]}.${body}`;
      signature = String(headers["webhook-signature"]);
      response.writeHead(status).end();
    }).listen(0, "127.0.0.1");
    await once(receiver, "listening");
    const receiverUrl = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
    try {
      await page.getByRole("link", { name: "Webhooks" }).click();
      await press(page, "Add a webhook");
      await page.getByLabel("Receiver’s URL").fill(`${receiverUrl}/${name}`);
      await page.getByLabel("First event").fill("0");
      await page.getByLabel("Topics").fill(MARKUP);
      await press(dialog, "Add a webhook");
      await see(dialog.getByRole("alert"), /A field is not valid.*<img/);
      await page.getByLabel("Topics").fill("aeo.suspended");
      await press(dialog, "Add a webhook");
      const key = Buffer.from((await takeSecret()).replace("whsec_", ""), "base64");
      await see(row, /failed attempt/);
      status = 204;
      await see(row, "Delivered");
      assert.equal(signature, `v1,${createHmac("sha256", key).update(signed).digest("base64")}`);
      status = 410;
      await press(row, "Send a test");
      await see(row, /Status 410 after/);
      await see(row, /\(test\)/);
      assert.match(signed, /^test-.*"test":true/);
      await see(row, "Delivered");
      await inspect(page, "admin-webhooks");
      await press(row, "Remove");
      await confirm("Remove");
      await row.waitFor({ state: "detached" });

      for (const [types, concerns] of [
        ["authorization", undefined],
        ["finding", ["all"]],
      ] as const) {
        await press(page, "Add a webhook");
        await page.getByLabel("Receiver’s URL").fill(`${receiverUrl}/${types}/${name}`);
        await dialog.getByLabel("Events").selectOption("feed");
        await page.getByLabel("Topics").fill(types);
        await press(dialog, "Add a webhook");
        await takeSecret();
        const { webhooks } = await (await page.request.get("/v1/webhooks")).json();
        assert.deepEqual(
          webhooks.find((it: { url: string }) => it.url.endsWith(`/${types}/${name}`)).concerns,
          concerns,
        );
      }
      await see(row, "Findings: all that “Today” lists");
      await inspect(page, "admin-feed-webhooks");
    } finally {
      // A webhook must not outlive its receiver, even if the step fails.
      const { webhooks } = await (await page.request.get("/v1/webhooks")).json();
      for (const it of webhooks)
        if (it.url.endsWith(name)) await page.request.delete(`/v1/webhooks/${it.id}`, { headers: { Origin: url } });
      receiver.close();
      receiver.closeAllConnections();
    }
  });

  await step("the keys show their expiry", async () => {
    await page.getByRole("link", { name: "Keys" }).click();
    await see(page, "within 30 days.");
    await see(page.getByRole("row", { name: "Administrator" }), "No expiry");
    await inspect(page, "admin-keys");
  });

  await step("a disabled account can be erased", async () => {
    await page.getByRole("link", { name: "Accounts" }).click();
    await press(row, "Disable");
    await confirm("Disable");
    await press(row, "Erase");
    await see(dialog, "The audit trail keeps the name.");
    await confirm("Erase");
    await row.waitFor({ state: "detached" });
  });
});
