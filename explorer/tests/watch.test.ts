import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { alter, cli, COMMITTED, inspect, MARKUP, press, see, story, unique } from "./browser";
import { inDays, shownDay } from "./days";

const id = unique();
/** A word that no other name resembles. The search reads a word with a digit as a number. */
const word = `Q${randomUUID()
  .slice(-12)
  .replace(/\d/g, (it) => "ghjkmnprst"[Number(it)] ?? "")}`;
const names = [`Lanas ${word} S.A.`, `=${word} ${MARKUP}`];
const numberOf = (at: number): string => `UY-W-${id.toUpperCase()}-${at}`;
const dunsOf = (at: number): string => String(1e8 + (parseInt(id, 36) % 8e7) * 10 + at);

async function post(page: Page, path: string, data: object) {
  const response = await page.request.post(path, { data, headers: { Origin: new URL(page.url()).origin } });
  assert(response.ok(), await response.text());
  return response.status() === 204 ? undefined : response.json();
}

async function saved(page: Page, button: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, button)]);
  return download.path();
}

/** A seizure of today from a consignment of the operator. */
const seizure = (at: number, role: string) => ({
  ...{ reference: `${numberOf(at)}/${role}`, kind: "control", office: "001", direction: "import", transport_mode: "1" },
  ...{ selection: { reason: "officer" }, controls: ["40"], result: "B1", author: { method: "goods" } },
  controlled: new Date().toISOString().replace(/\.\d+/, ""),
  identifiers: [{ scheme: "ucr", value: numberOf(at).replaceAll("-", "") }],
  operators: [{ role, scheme: "duns", value: dunsOf(at) }],
  irregularities: [{ type: "tobacco", severity: "serious" }],
});
const FILE = `/v1/records/control-result?complete=true&${COMMITTED}`;

story("an officer checks a list, watches it, and learns of a suspension and a renewal", async ({ open, step }) => {
  const uruguay = await open("uy-dna", "officer", "/favicon.svg");
  const write = (path: string, data: object) => post(uruguay, `${path}?${COMMITTED}`, data);
  const recordOf = (at: number) => ({
    number: numberOf(at),
    names: [{ kind: "legal", name: names[at] }],
    addresses: [{ kind: "registered", street: "Rambla 199", city: "Montevideo", country: "UY" }],
    contacts: [{ name: "AEO office" }],
    // The identifier under which the operator is on the ledger is deliberately not the first one.
    identifiers: [
      { scheme: "eori", value: `UY${dunsOf(at)}` },
      { scheme: "duns", value: dunsOf(at) },
    ],
  });
  const terms = { types: ["AEOS"], roles: ["exporter"], valid_from: "2026-01-01", consent: true };
  await Promise.all(
    [0, 1].map((at) =>
      write("/v1/aeo/authorizations", { scheme: "duns", identifier: dunsOf(at), number: numberOf(at), ...terms }),
    ),
  );
  await write("/v1/records/aeo", { records: [recordOf(0), recordOf(1)] });

  // The watch list and the dismissed changes belong to an account.
  const brazil = await open("br-rfb", "admin", "/favicon.svg");
  const account = { name: `watch-${id}`, password: randomUUID() };
  await post(brazil, "/v1/users", { ...account, roles: ["officer"] });
  await post(brazil, "/v1/session/cookie", account);
  for (let tries = 0; (await post(brazil, "/v1/aeo/check", { entries: names })).eligible < 2; tries++) {
    assert(tries < 120, "the names did not arrive");
    await brazil.waitForTimeout(500);
  }
  const old = await (await brazil.request.get("/v1/aeo/changes")).json();
  const withholdings = old.withholdings?.map(({ party, operator, recorded_ms }: Record<string, unknown>) => ({
    party,
    operator,
    recorded_ms,
  }));
  const agreements = old.agreements.map(({ agreement, partner, changed_ms }: Record<string, unknown>) => ({
    agreement,
    partner,
    changed_ms,
  }));
  await post(brazil, "/v1/aeo/changes/dismiss", { until_ms: old.time_ms, all_results: true, withholdings, agreements });
  await post(uruguay, FILE, { records: [seizure(1, "importer")] });
  const counted = () => post(brazil, "/v1/aeo/check?findings=true", { entries: [dunsOf(1)] });
  for (let tries = 0; !(await counted()).rows[0].findings; tries++) {
    assert(tries < 120, "the finding did not arrive");
    await brazil.waitForTimeout(500);
  }
  const addresses: string[] = [];
  brazil.on("request", (it) => addresses.push(decodeURIComponent(it.url())));
  const results = brazil.getByRole("region", { name: "Results" });
  const row = (text: string) => results.getByRole("row", { name: text });

  await step("pasted cells are checked, and unknown, invalid and similar entries stay visible", async () => {
    await brazil.goto("/");
    await brazil.getByRole("link", { name: "Check a list" }).click();
    const unknown = Array.from({ length: 60 }, (_, at) => `XX-${id}-${at}`);
    const entries = [`Lanaz ${word} S.A.`, names[1], "RUT 217770250015", ...unknown, dunsOf(1)];
    await brazil.getByLabel("Paste the list").fill(entries.map((it, at) => `box ${at}\t${it}`).join("\n"));
    await press(brazil, "Check");
    await brazil.getByLabel("Column to check").selectOption("#2");
    await press(brazil, "Check");
    await see(results, "Eligible for MRA benefits: 2 of 64 entries.");
    await see(row("217770250015"), "The check digit is wrong for RUT (Uruguay).");
    await see(row("Lanaz"), "Unconfirmed");
    assert.equal(await brazil.locator("main img").count(), 0);
    await press(results, "Next");
    await see(row(dunsOf(1)), "Identifier");
    const link = await row(dunsOf(1)).getByRole("link", { name: "1 finding" }).getAttribute("href");
    assert.equal(link, `/controls?operator=duns+${dunsOf(1)}%2Ceori+UY${dunsOf(1)}&finding=discrepancy`);
    await press(results, "1 Unconfirmed");
    await inspect(brazil, "list-check");
  });

  await step("a chosen candidate is checked, and Back returns to the results", async () => {
    const sent: string[] = [];
    brazil.on("request", (it) => it.url().includes("/aeo/check") && sent.push(it.postData() ?? ""));
    await press(results, "Review 1 unconfirmed firm");
    await inspect(brazil, "list-queue");
    await brazil.keyboard.press("x");
    await press(results, "61 Not found");
    await press(row("The officer rejected the candidates."), "Undo");
    await results.getByRole("region", { name: "Unconfirmed rows" }).waitFor();
    await brazil.keyboard.press("1");
    await see(results, "3 of 64 entries.");
    assert(sent.length === 2 && !sent.join().includes("XX-"), "a decision checks only its row");
    await press(results, "3 Eligible");
    await row("Lanaz").getByRole("link").click();
    await see(brazil.getByRole("region", { name: "Company" }), "Rambla 199, Montevideo, Uruguay");
    const checks = addresses.filter((it) => it.includes("/aeo/check")).length;
    await brazil.goBack();
    await see(row("Lanaz"), "Checked as");
    assert.equal(await results.locator("tbody tr").count(), 3);
    assert.equal(addresses.filter((it) => it.includes("/aeo/check")).length, checks);
    assert.deepEqual(
      addresses.filter((it) => /Lanaz|217770250015|XX-/.test(it)),
      [],
    );
  });

  await step("the export and the proof have all rows, as they were checked", async () => {
    await press(results, "Watch these operators");
    await see(brazil, "2 operators are now on your watch list.");
    await write("/v1/aeo/authorizations/suspend", { number: numberOf(0), class: "security" });
    await see(results, "This list may be out of date.");
    const lines = readFileSync(await saved(brazil, "Export the results (CSV)"), "utf8").split("\r\n");
    assert.equal(lines.length, 66);
    assert.match(lines[1] ?? "", /^1,"box 0","Lanaz .*"Yes".*"Valid".*"\d{4}-\d\d-\d\dT[\d:.]+Z","",,,$/);
    assert(lines[2]?.startsWith(`2,"box 1","'=${word}`), lines[2]);
    assert.match(lines[0] ?? "", /"Eligible","Serious findings \(90 days; containers: 30\)"/);
    assert.match(lines[1] ?? "", /"Yes",0,/);
    assert.match(lines[2] ?? "", /"Yes",1,.*"Name only"/);
    assert.match(lines[64] ?? "", /"Yes",1,/);
    const [proven] = (await cli("verify", await saved(brazil, "Download the proof"))).proves;
    assert.deepEqual([proven.rows.length, proven.rows[0].eligible], [64, true]);
    assert(!addresses.some((it) => it.includes("/proof") && it.includes("findings")));
    await brazil.route(/check\?findings=true/, (route) => route.fulfill({ status: 503, json: {} }), { times: 1 });
    await press(results, "Refresh");
    await see(results, "2 of 64 entries.");
    await see(results, "The node could not count the findings.");
  });

  await step("a manifest's row is compared as a whole, and the answer leads the page", async () => {
    await press(results, "Change the list or the question");
    const manifest = ["B/L\tShipper\tDUNS\tCountry", `ZZ1\t${names[0]}\t\tChile`, `ZZ2\tFachada Ltd\t${dunsOf(1)}\tUY`];
    await press(brazil, "Clear the list");
    await brazil.getByLabel("Paste the list").fill([...manifest, `ZZ3\t${names[0]}\t\t`].join("\n"));
    await press(brazil, "Check");
    await see(row("ZZ1"), "The row’s country is not this operator’s.");
    await see(row("ZZ2"), "The row’s name is not this operator’s.");
    await see(row("ZZ3"), "Name only");
    await see(results, "Identifier: DUNS, Name: Shipper, Country: Country");
    const top = await row("ZZ1").evaluate((it) => it.getBoundingClientRect().top + scrollY);
    assert(top < 560, `the first row is ${top} pixels down`);
    await inspect(brazil, "list-manifest");
  });

  await step("the officer chooses a party, and decides once for each firm", async () => {
    async function check(change: () => Promise<unknown>): Promise<void> {
      await press(results, "Change the list or the question");
      await change();
      await press(brazil, "Check");
    }
    async function paste(): Promise<void> {
      const shippers = ["Fachada Ltd", `Lamas ${word} SA`, `LAMAS ${word} S.A.`];
      const rows = shippers.map((it, at) => `YY${at}\t${it}\tURUGUAY (UY)\t${at ? "" : dunsOf(1)}\tHilados SpA`);
      await press(brazil, "Clear the list");
      await brazil.getByLabel("Paste the list").fill(["B/L\tShipper\tCountry\tDUNS\tConsignee", ...rows].join("\n"));
    }
    await check(paste);
    await see(brazil, "The list names several parties.");
    await brazil.getByLabel("Party", { exact: true }).selectOption("Shipper");
    await press(brazil, "Check");
    await see(results, "Party: Shipper · Role: Exporter");
    await press(results, "Review 2 unconfirmed firms");
    await brazil.keyboard.press("1");
    await see(results, "The decision applies to 2 rows.");
    await brazil.keyboard.press("1");
    await see(row("YY2"), "Accepted by the officer, and remembered");

    await check(() => brazil.getByLabel("Role").selectOption("carrier"));
    await see(results, "Role: Carrier");
    await see(row("YY0"), "Accepted by the officer");

    await check(async () => {
      await paste();
      await brazil.getByLabel("Role").selectOption("exporter");
    });
    await see(row("YY0"), "Unconfirmed");
    await see(row("YY1"), `Spelling confirmed by ${account.name}`);
    await press(row("YY1"), "Delete the decision");
    await see(row("YY2"), "Unconfirmed");
  });

  const changes = brazil.getByRole("region", { name: "Changes and findings" });
  const counter = (count: number) => brazil.getByRole("link", { name: new RegExp(`^${count} new change`) });

  await step("the header counts a change and a finding, and Today names each until it is dismissed", async () => {
    await counter(2).click();
    const statuses = changes.getByRole("table", { name: "Status and eligibility" });
    const first = statuses.locator("tbody tr").first().filter({ hasText: names[0] });
    await see(first, "Suspended");
    await see(first, numberOf(0));
    const finding = changes.getByRole("row", { name: "In the consignment: Importer" });
    await see(finding, names[1] ?? "");
    assert.equal(await finding.getByRole("link", { name: "Suspend" }).count(), 0, "only the issuer suspends");
    await press(finding, /^Dismiss/);
    await counter(1).waitFor();
    await press(first, /^Dismiss/);
    await counter(1).waitFor({ state: "detached" });
    await write("/v1/aeo/authorizations/reinstate", { number: numberOf(0), class: "security" });
    await see(first, "Valid again");
  });

  await step("Today announces a lost eligibility, a scheduled suspension and the end of an arrangement", async () => {
    const mra = (member: string, line: string) =>
      cli("--at", member, "--account", "supervisor", "aeo", "mra", ...line.split(" "));
    await mra(
      "uy-dna",
      `propose w-${id} --party uy-dna --party br-rfb --types AEOS --roles exporter --from 2020-01-01`,
    );
    await mra("br-rfb", `accept w-${id}`);
    await see(changes, `The arrangement w-${id} with Uruguay began`);
    await mra("uy-dna", `leave w-${id}`);
    await see(changes, new RegExp(`The arrangement w-${id} with Uruguay ended: \\d+ operators`));
    await write("/v1/aeo/authorizations/amend", {
      number: numberOf(0),
      types: terms.types,
      roles: terms.roles,
      consent: false,
    });
    await see(changes.getByRole("row", { name: "No longer eligible" }), "The holder has not consented");
    await see(changes.getByRole("row", { name: "Valid again, but not eligible" }), "The holder has not consented");
    const later = inDays(100);
    await write("/v1/aeo/authorizations/suspend", {
      number: numberOf(0),
      class: "security",
      effective: later,
    });
    await see(changes, `Scheduled: Suspended from ${shownDay(later)}`);
    // The finding arrives after its event, on the open page.
    await post(uruguay, FILE, { records: [seizure(1, "carrier")] });
    await see(changes, "In the consignment: Carrier");
    assert.equal(await changes.getByRole("columnheader", { name: "Status now" }).count(), 1);
    await counter(5).waitFor();
    await inspect(brazil, "today-changes");
    await press(changes.getByRole("listitem"), /^Dismiss/);
    await counter(4).waitFor();
    await write("/v1/aeo/authorizations/amend", {
      number: numberOf(0),
      types: terms.types,
      roles: terms.roles,
      consent: true,
    });
    await see(changes, "Now eligible for AEOS (Exporter).");
  });

  await step("a partner's finding leads the issuer to Suspend, as soon as the node can list it", async () => {
    await post(brazil, FILE, { records: [seizure(1, "exporter")] });
    let isListed = false;
    const limits: (string | null)[] = [];
    uruguay.on(
      "request",
      (it) => it.url().includes("/changes?") && limits.push(new URL(it.url()).searchParams.get("limit")),
    );
    await alter(uruguay, /aeo\/changes\?/, (it) =>
      isListed ? it : { ...it, results: [], total_results: undefined, results_digest: undefined },
    );
    await uruguay.goto("/");
    await see(uruguay, "This node cannot list partners’ findings yet.");
    await uruguay.waitForResponse(/changes\?limit=0/);
    assert.equal(limits.filter((it) => it !== "0").length, 1, "the page waits without reading names");
    isListed = true;
    const finding = uruguay.getByRole("row", { name: "In the consignment: Exporter" }).filter({ hasText: numberOf(1) });
    await see(finding, "Brazil");
    await uruguay.unrouteAll({ behavior: "wait" });
    await inspect(uruguay, "today-findings");
    await finding.getByRole("link", { name: "Suspend…" }).click();
    await press(uruguay.getByRole("dialog", { name: "Suspension" }), "Cancel");
    await uruguay.waitForURL(`**/operators/uy-dna/${numberOf(1)}`);
  });

  await step("all notices are dismissed together, and an operator leaves the watch list", async () => {
    await write("/v1/aeo/authorizations/withdraw", { number: numberOf(1), class: "holder-request" });
    await see(changes.getByRole("row", { name: "No longer valid" }), "Withdrawn");
    await press(changes, /^Dismiss all/);
    await see(changes, "There is no new change");
    await changes.getByRole("link", { name: "Watch list" }).click();
    await press(brazil.getByRole("row", { name: numberOf(0) }), "Stop watching");
    await see(brazil, "You watch 1 operator.");
    await inspect(brazil, "watch-list");
  });

  await step("the search marks a similar name, and explains a wrong check digit", async () => {
    await brazil.goto(`/search?q=Lanaz ${word}`);
    await see(brazil.getByRole("region", { name: "Similar names" }), names[0] ?? "");
    await see(brazil, "may still be an AEO");
    await brazil.goto("/search?q=217770250015");
    await see(brazil, "The check digit is wrong for RUT (Uruguay).");
  });

  await step("a correction keeps a colleague's change, and a renewal keeps the record", async () => {
    await brazil.goto(`/operators/uy-dna/${numberOf(1)}`);
    await brazil.getByRole("button", { name: "Stop watching" }).waitFor();
    await uruguay.goto(`/operators/uy-dna/${numberOf(1)}`);
    const dialog = uruguay.getByRole("dialog");
    await press(uruguay, "Correct the name or address");
    await dialog.getByLabel("Legal name").fill(`Cueros ${word} S.A.`);
    const moved = { ...recordOf(1), addresses: [{ kind: "registered", city: "Salto", country: "UY" }] };
    await write("/v1/records/aeo", { records: [moved] });
    await press(dialog, "Save the correction");
    await see(dialog, "Salto, Uruguay");
    await inspect(uruguay, "operator-correction");
    await press(dialog, "Save the correction");
    await uruguay.getByRole("heading", { name: `Cueros ${word} S.A.` }).waitFor();

    await press(uruguay, "Renew");
    await dialog.getByLabel("Authorization no.").fill(numberOf(2));
    await press(dialog, "Renew");
    await see(uruguay.getByRole("region", { name: "Other authorizations" }), numberOf(1));
    const found = await uruguay.request.get(`/v1/records/aeo?identifier=duns ${dunsOf(1)}`);
    const renewed = { ...moved, number: numberOf(2), names: [{ kind: "legal", name: `Cueros ${word} S.A.` }] };
    const records: { record: typeof renewed }[] = (await found.json()).records;
    assert.deepEqual(records.find((it) => it.record.number === numberOf(2))?.record, renewed);
    await see(brazil, `Another authorization of this operator is valid and eligible: ${numberOf(2)}`);
    await inspect(brazil, "operator-renewed");
  });
});
