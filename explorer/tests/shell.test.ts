import assert from "node:assert/strict";
import { lowContrast } from "./accessibility";
import { inspect, login, press, see, story } from "./browser";

story("logging in, languages, roles and a lost connection", async ({ open, step }) => {
  const { name, password } = login("br-rfb", "officer");
  const page = await open("br-rfb", null, "/operators/uy-dna/UY-OEA-0001");

  await step("a deep link survives the login, and scripts cannot read the session", async () => {
    await page.getByLabel("Account").fill(name);
    await page.getByLabel("Password").fill("not the password");
    await page.keyboard.press("Enter");
    await see(page, "The account name or the password is wrong");
    await inspect(page, "login");
    await page.getByLabel("Password").fill(password);
    await page.keyboard.press("Enter");
    await see(page, "Verified in this browser");
    await inspect(page, "operator-sample");
    assert.equal(await page.evaluate("document.cookie"), "");
  });

  await step("a role sees only its sections", async () => {
    assert.equal(await page.getByRole("link", { name: "Administration" }).count(), 0);
    const ledger = page.getByRole("link", { name: "Ledger", exact: true });
    assert.equal(await ledger.count(), 0);
    await page.getByText("More", { exact: true }).click();
    await ledger.waitFor();
    await page.goto("/admin");
    await see(page, "Your account does not have the role");
    await page.goto("/nowhere");
    await see(page, "Page not found");
  });

  await step("a lost connection is shown and recovers", async () => {
    await page.context().setOffline(true);
    await see(page, "The connection to the node is lost");
    await page.context().setOffline(false);
    await see(page, /^Connected$/);
  });

  await step("input survives the end of the session", async () => {
    await page.goto("/operators");
    await press(page, "Certify an operator");
    await page.getByLabel("Legal name").fill("Half typed");
    await page.context().clearCookies();
    const again = page.getByRole("dialog", { name: "Your session has ended" });
    await again.getByLabel("Password").fill(password);
    await press(again, "Log in");
    await again.waitFor({ state: "detached" });
    assert.equal(await page.getByLabel("Legal name").inputValue(), "Half typed");
    await page.keyboard.press("Escape");
  });

  await step("the account's dialog changes the language and logs out", async () => {
    await press(page, name);
    await inspect(page, "account");
    await page.getByLabel("Language").selectOption("pt");
    await see(page, "Operadores Econômicos Autorizados");
    await press(page, "Sair");
    await page.getByRole("heading", { name: "Entrar" }).waitFor();
    assert.equal((await page.request.get("/v1/session")).status(), 401);
  });

  await step("a tablet has a menu, and follows the browser's language", async () => {
    const tablet = await open("br-rfb", "officer", "/operators/uy-dna/UY-OEA-0001", {
      viewport: { width: 768, height: 1024 },
      hasTouch: true,
      locale: "fr-FR",
    });
    await see(tablet, "Vérifié dans ce navigateur");
    await inspect(tablet, "tablet");
    await press(tablet, "Menu");
    await tablet.getByRole("link", { name: "Opérateurs" }).click();
    await see(tablet, "Opérateurs économiques agréés");
  });
});

story("the browser loads only the chosen language", async ({ open }) => {
  const page = await open("br-rfb", null, "/", { locale: "pt-BR" });
  await page.getByLabel("Conta").fill("half typed");
  const files = await page.evaluate(() => performance.getEntriesByType("resource").map((it) => it.name));
  assert.deepEqual(
    files.flatMap((it) => /locale-(\w+)/.exec(it)?.[1] ?? []),
    ["pt"],
  );

  await page.route(/locale-es/, (route) => route.abort());
  await page.getByLabel("Idioma").selectOption("es");
  await see(page, "Não foi possível carregar o idioma");
  await page.getByLabel("Idioma").selectOption("en");
  assert.equal(await page.getByLabel("Account").inputValue(), "half typed");
});

story("the contrast check finds one faint text among equal ones", async ({ open }) => {
  const page = await open("br-rfb", null, "/");
  await page.getByLabel("Account").waitFor();
  await page.evaluate(`document.body.innerHTML = "<ul>" + "<li><b>Operator</b></li>".repeat(9) + "</ul>"`);
  assert.deepEqual(await lowContrast(page), []);
  for (const style of ["color: #ddd", "background: #333", "opacity: 0.1"]) {
    await page.evaluate(`document.querySelectorAll("li")[4].style.cssText = "${style}"`);
    assert.equal((await lowContrast(page)).length, 1, style);
  }
});
