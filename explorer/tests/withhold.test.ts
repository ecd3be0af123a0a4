import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { alter, cli, COMMITTED, inspect, press, see, story, unique } from "./browser";
import { inDays } from "./days";

const number = `UY-H-${unique().toUpperCase()}`;
const duns = String(Date.now()).slice(-9);
const OPERATOR = `/operators/uy-dna/${number}`;
const PHONE = { width: 390, height: 844 };

async function post(page: Page, path: string, data: object): Promise<void> {
  const response = await page.request.post(path, { data, headers: { Origin: new URL(page.url()).origin } });
  assert(response.ok(), await response.text());
}

/** Goes to a path without a reload, which costs less. */
const go = (page: Page, path: string): Promise<void> => page.evaluate((it) => history.pushState(null, "", it), path);

async function saved(page: Page, button: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, button)]);
  return download.path();
}

/** Submits the open dialog with the reason "Security". */
async function confirm(page: Page, button: string, effective = ""): Promise<void> {
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason", { exact: true }).selectOption("security");
  await dialog.getByLabel("Effective from").fill(effective);
  await press(dialog, button);
  await dialog.waitFor({ state: "detached" });
}

async function isOnFirstScreen(page: Page, text: string, height = PHONE.height): Promise<void> {
  await see(page, text);
  const box = await page.getByText(text).first().boundingBox();
  assert(box && box.y >= 0 && box.y + box.height <= height, `"${text}" is ${box?.y} pixels down`);
}

story("a party withholds benefits after its finding, and the issuer suspends", async ({ open, step }) => {
  const issuer = await open("uy-dna", "officer", "/");
  const terms = { types: ["AEOS"], roles: ["exporter", "carrier"], valid_from: "2026-01-01", consent: true };
  await post(issuer, `/v1/aeo/authorizations?${COMMITTED}`, { scheme: "duns", identifier: duns, number, ...terms });
  const inspector = await open("pe-sunat", "inspector", "/favicon.svg");
  const seizure = {
    ...{ reference: number, kind: "control", office: "001", direction: "import", transport_mode: "1" },
    ...{ selection: { reason: "officer" }, controls: ["40"], result: "B1", author: { method: "goods" } },
    controlled: new Date().toISOString().replace(/\.\d+/, ""),
    identifiers: [{ scheme: "ucr", value: number.replaceAll("-", "") }],
    operators: [{ role: "carrier", scheme: "duns", value: duns }],
    irregularities: [{ type: "tobacco", severity: "serious" }],
  };
  await post(inspector, `/v1/records/control-result?complete=true&${COMMITTED}`, { records: [seizure] });
  const party = await open("pe-sunat", "supervisor", OPERATOR, { viewport: PHONE });
  const third = await open("cl-sna", "officer", OPERATOR);
  const notice = issuer.getByRole("table", { name: "Partners’ withholdings" }).getByRole("row", { name: number });
  const reminder = party.getByRole("region", { name: "Benefits that we withhold" }).getByRole("row", { name: number });

  await step("the own finding stands beside the verdict, and leads to a backdated withholding", async () => {
    await isOnFirstScreen(party, "Eligible for MRA benefits.");
    await isOnFirstScreen(party, "Security and safety (AEOS) as Exporter");
    await isOnFirstScreen(party, "1 serious finding in the last 90 days");
    await see(party, "In the consignment: Carrier");
    await post(party, "/v1/lookouts", { scheme: "duns", identifier: duns, reason: "Search its trucks" });
    await go(party, "/");
    const own = party.getByRole("table", { name: "Our serious findings" }).getByRole("row", { name: number });
    await see(own, "Serious");
    await see(party.getByRole("status"), /awaits? your decision\. .* our serious findings? on/);
    await isOnFirstScreen(party, "Withhold for this finding…", 560);
    await own.getByRole("link", { name: "Withhold for this finding…" }).click();
    await see(party, "The reason, the reference and the control result stay with your administration.");
    await see(party, `DUNS ${duns}: “Search its trucks”`);
    assert.match(await party.locator("select[data-field=result] option:checked").innerText(), /, Carrier$/);
    await party.getByLabel("Reference of the decision").fill("RES 7");
    await inspect(party, "withhold-form");
    await confirm(party, "Withhold benefits", inDays(-1));
    await see(party, /Not eligible for MRA benefits\. Withheld by us since .* \(Security, RES 7\)\./);
    await party.evaluate("scrollTo(0, 0)");
    await isOnFirstScreen(party, "Withheld by us since", 400);
    await press(party, "Give a proof");
    await see(party.getByRole("dialog").locator("p[data-tone=ended]"), "Not eligible for MRA benefits.");
    assert.equal(await party.locator("main [data-tone=valid]").count(), 0);
    assert.doesNotMatch(await party.getByRole("dialog").innerText(), /Security|RES 7/);
    const [proven] = (await cli("verify", await saved(party, "Download the proof"))).proves;
    await press(party, "Close");
    assert.deepEqual([proven.rows[0].eligible, proven.rows[0].reason], [false, "withheld"]);
    await party.getByLabel("Status on").fill(inDays(-2));
    await see(party, /Eligible for MRA benefits\./);
  });

  await step("a list check leads with its refusals", async () => {
    const phone = await open("pe-sunat", "officer", "/operators/check", { viewport: PHONE });
    await phone.getByLabel("Paste the list").fill(`${number}\nUY-OEA-0001`);
    await press(phone, "Check");
    await see(phone.locator("main p[data-tone=ended]"), /entr(y is|ies are) not eligible\./);
    await phone.evaluate("scrollTo(0, 0)");
    await isOnFirstScreen(phone, "Eligible for MRA benefits:", 400);
    await phone.close();
  });

  await step("the seal refuses a page that hides the withholding", async () => {
    await alter(party, /\/eligibility\?/, (it) => ({
      arrangements: [{ ...it.arrangements[0], due: true, reason: "due" }],
    }));
    await press(party, "Back to today");
    await press(party, /Not verified/);
    await see(party, "The signed ledger does not contain what this page shows");
    await party.unroute(/\/eligibility\?/);
  });

  await step("a list check and its export say why, and name partners whose results raise no alerts", async () => {
    await alter(party, /check\?findings/, (it) => ({
      ...it,
      rows: [it.rows[0], { ...it.rows[1], findings: 0 }, ...it.rows.slice(2)],
      findings_not_permitted: ["br-rfb"],
    }));
    await go(party, "/operators/check");
    const entries = [number, "UY-OEA-0001", ...Array<string>(29).fill(number.toLowerCase()), duns, "X-1", "X-2", "X-1"];
    await party.getByLabel("Paste the list").fill(entries.join("\n"));
    await press(party, "Check");
    await isOnFirstScreen(party, "Withheld by us since");
    const lines = party.getByRole("table", { name: "Checked entries" }).locator("td:last-child");
    assert.deepEqual(await lines.allInnerTexts(), [
      "30 entries",
      "Line 2",
      "Line 32",
      "2 entries\nLine 33\nLine 35",
      "Line 34",
    ]);
    await party.getByText("30 entries").click();
    await see(party, `Line 31 · ${number.toLowerCase()}`);
    await see(party.getByRole("row", { name: number }), "1 finding");
    await see(party.getByRole("row", { name: "UY-OEA-0001" }), "None in the permitted results");
    await see(party, "Findings of Brazil");
    const file = readFileSync(await saved(party, "Export the results (CSV)"), "utf8");
    assert.equal(file.trim().split("\r\n").length, 1 + entries.length);
    assert.match(file, /"No",1,"Not eligible","Withheld by us since.*\r\n.*Findings of Brazil may be missing/);
    await go(party, `/search?q=${number}`);
    await see(party.getByRole("table", { name: "Authorizations" }), "Withheld by us since");
    await go(party, "/search?q=UY-OEA-0001");
    await see(party.getByRole("table", { name: "Authorizations" }), /Eligible .*\(AEO[CS]\) as /);
  });

  await step("the supervisor is told of an extension, and releases that operator", async () => {
    const other = { scheme: "aeo", identifier: number.replace("-H-", "L").replace("-", "") };
    const linked = number.replace("-H-", "-L-");
    await post(issuer, `/v1/aeo/authorizations?${COMMITTED}`, { ...other, number: linked, ...terms });
    const alias = { alias: other, operator: { scheme: "duns", identifier: duns }, mode: "sender" };
    await post(issuer, `/v1/aeo/aliases?${COMMITTED}`, alias);
    await go(party, "/");
    const told = party
      .getByRole("table", { name: "Extensions of our withholdings" })
      .getByRole("row", { name: linked });
    await see(told, `Linked with the withheld operator: ${number}`);
    await see(party.getByRole("status").first(), "newly linked with a withheld firm");
    await reminder.getByText("1 linked operator").click();
    await see(reminder, new RegExp(`Alias: declared as the same firm as ${number}\\. It has no benefits since`));
    await inspect(party, "withheld-firms");
    await told.getByRole("link", { name: linked }).click();
    await see(party, /Not eligible for MRA benefits\. Withheld by us since .* \(together with a linked operator\)\./);
    await inspect(party, "withhold-extension");
    await press(party, "This is another firm");
    await see(party.getByRole("dialog"), "The release applies from");
    await confirm(party, "Release this operator");
    await see(party, /Eligible for MRA benefits\./);
    await post(issuer, `/v1/aeo/aliases/retire?${COMMITTED}`, { alias: alias.alias, operator: alias.operator });
  });

  await step("the issuer is told, and a third party is affected only by the suspension", async () => {
    await see(third.getByRole("region", { name: "History" }), "grounds not published");
    await see(third, /Eligible for MRA benefits\./);
    // Until the page refreshes, the row of the released operator also names this one, as its source.
    await notice.nth(1).waitFor({ state: "detached" });
    await see(notice, "Benefits withheld by Peru");
    assert.doesNotMatch(await notice.innerText(), /Security|Examination|RES 7|Control result/);
    await notice.getByRole("link", { name: "Suspend…" }).click();
    await confirm(issuer, "Suspend", inDays(-1));
    await see(issuer, "Benefits withheld by Peru");
    await issuer.emulateMedia({ media: "print" });
    await issuer
      .getByText(/Benefits withheld/)
      .first()
      .waitFor({ state: "detached" });
    await issuer.emulateMedia({ media: null });
    await see(third, "Not eligible for MRA benefits.");
    await go(third, "/");
    await go(party, "/");
    await see(reminder, "Suspended");
    await see(third.getByRole("row", { name: number }), /Backdated to .* Review the consignments/);
    await go(third, OPERATOR);
  });

  await step("the withholding outlasts the reinstatement, until the party lifts it", async () => {
    await press(issuer, "Reinstate");
    await confirm(issuer, "Reinstate");
    await see(third, /Eligible for MRA benefits\./);
    await see(reminder, "Valid");
    await press(reminder, /^Lift:/);
    await see(party.getByRole("dialog"), "The lifting applies from");
    await confirm(party, "Lift the withholding");
    await go(party, OPERATOR);
    await see(party, /Eligible for MRA benefits\./);
    const history = party.getByRole("table", { name: "Withholdings of benefits" });
    await history.getByRole("link", { name: "Control result" }).waitFor();
    await party.emulateMedia({ media: "print" });
    await see(history, "grounds not published");
    assert.doesNotMatch(await party.locator("main").innerText(), /RES 7/);
    await party.emulateMedia({ media: null });
    await press(party, "Erase the grounds");
    await press(party.getByRole("dialog"), "Erase the grounds");
    await see(history, "grounds erased");
    assert.doesNotMatch(await history.innerText(), /RES 7|Control result/);
    await go(issuer, "/");
    await see(notice, "Withholding lifted by Peru");
    await press(issuer, /^Dismiss all/);
    await notice.waitFor({ state: "detached" });
  });
});
