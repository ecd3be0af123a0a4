import assert from "node:assert/strict";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Page } from "playwright-core";
import { cli, COMMITTED, inspect, MARKUP, NETWORK, press, see, story, unique } from "./browser";
import { inDays } from "./days";

const EXAMPLE = "../schemas/records/aeo/examples/good/exporter.json";
const SEIZURE = "../schemas/records/control-result/examples/good/cocaine-in-reefer.json";

async function post(page: Page, path: string, data: object = {}): Promise<void> {
  const headers = { Origin: new URL(page.url()).origin };
  const response = await page.request.post(`${path}?${COMMITTED}`, { data, headers });
  assert(response.ok(), await response.text());
}

/** Returns the ids of the partners' results that the account has not dismissed. */
async function openResults(page: Page): Promise<string[]> {
  const { results = [] } = await (await page.request.get("/v1/aeo/changes?limit=1000")).json();
  return results.map((it: { id: string }) => it.id);
}

/** Dismisses all results, of which Today dismisses only those that it displays. */
async function dismissResults(page: Page): Promise<void> {
  const { time_ms } = await (await page.request.get("/v1/aeo/changes?limit=0")).json();
  const headers = { Origin: new URL(page.url()).origin };
  const response = await page.request.post("/v1/aeo/changes/dismiss", {
    data: { until_ms: time_ms, all_results: true },
    headers,
  });
  assert(response.ok(), await response.text());
}

/** Freezes the process of one node of the test network while `work` runs. */
async function whileFrozen(node: number, work: () => Promise<void>): Promise<void> {
  function runsNode(pid: string): boolean {
    try {
      const [, command, action, directory] = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
      const place = resolve(readlinkSync(`/proc/${pid}/cwd`), directory ?? "");
      return command === "node" && action === "run" && place === resolve(NETWORK, `nodes/${node}`);
    } catch {
      return false; // The process has ended, or belongs to another user.
    }
  }
  const pid = Number(readdirSync("/proc").find((it) => /^\d+$/.test(it) && runsNode(it)));
  assert(pid > 0, `node ${node} is not running`);
  process.kill(pid, "SIGSTOP");
  try {
    await work();
  } finally {
    process.kill(pid, "SIGCONT");
  }
}

story("the first page shows each role what awaits it", async ({ open, step }) => {
  const id = `today-${unique()}`;
  const number = `PE-T-${unique().toUpperCase()}`;
  const officer = await open("pe-sunat", "officer", "/");
  const supervisor = await open("pe-sunat", "supervisor", "/");

  await step("Dismiss all keeps the results that the page does not display", async () => {
    const example = JSON.parse(readFileSync(SEIZURE, "utf8"));
    const now = new Date().toISOString().replace(/\.\d+/, "");
    const records = Array.from({ length: 12 }, (_, at) => ({
      ...example,
      reference: `${number}-${at}`,
      controlled: now,
      entered: now,
    }));
    const earlierCount = (await openResults(officer)).length;
    await post(await open("uy-dna", "inspector", "/favicon.svg"), "/v1/records/control-result", { records });
    for (let tries = 0; (await openResults(officer)).length < earlierCount + records.length; tries++) {
      assert(tries < 240, "the results did not arrive");
      await officer.waitForTimeout(250);
    }
    const before = await openResults(officer);
    await officer.reload();
    await see(officer, /\d+ more are not shown here, and stay on the list\./);
    await inspect(officer, "today-remaining");
    assert.equal(await officer.getByText("Nothing awaits").count(), 0, "a change may need a decision");
    await press(officer, /^Dismiss all/);
    await see(officer, "Dismissed.");
    assert.deepEqual(await openResults(officer), before.slice(10));
    await dismissResults(officer);
  });

  await step("an officer sees expiring authorizations", async () => {
    await post(officer, "/v1/aeo/authorizations", {
      scheme: "duns",
      identifier: String(Date.now()).slice(-9),
      number,
      types: ["AEOS"],
      roles: ["importer"],
      valid_from: "2026-01-01",
      valid_until: inDays(10),
    });
    await officer.reload();
    await see(officer, "Nothing awaits your decision.");
    await see(officer.getByRole("region", { name: "expire within 30 days" }), number);
    await inspect(officer, "today-officer");
  });

  await step("a supervisor's matters arrive and leave without a reload", async () => {
    const partner = await open("cl-sna", "supervisor", "/");
    const parties = ["cl-sna", "pe-sunat"];
    const valid_from = "2026-01-01";
    const terms = { shares: [{ type: "aeo" }], purposes: ["mutual-recognition"], valid_from };
    await post(officer, "/v1/aeo/authorizations/revoke", { number, class: "infringement" });
    await post(partner, "/v1/aeo/mras", { id, parties, types: ["AEOC"], roles: ["carrier"], valid_from });
    await post(partner, "/v1/agreements", { id, parties, terms });
    await see(supervisor, `arrangement “${id}” with Chile awaits your acceptance.`);
    await see(supervisor, `agreement “${id}” with Chile awaits your signature.`);
    const proposal = supervisor.getByRole("region", { name: "second person" }).getByRole("row", { name: number });
    await proposal.waitFor();
    assert.match(
      await supervisor.innerText("main"),
      /matters await your decision.*Changes and findings.*awaits your acceptance/s,
    );
    await inspect(supervisor, "today-supervisor");
    await press(proposal, "Approve");
    await press(supervisor.getByRole("dialog"), "Approve");
    await proposal.waitFor({ state: "detached" });
    await post(supervisor, `/v1/aeo/mras/${id}/accept`);
    await post(partner, `/v1/aeo/mras/${id}/leave`);
    await post(partner, `/v1/agreements/${id}/leave`);
    await supervisor.getByText(id).first().waitFor({ state: "detached" });
  });

  await step("many changes of one issuer are one notice, and a watched operator keeps its own", async () => {
    const numbers = Array.from({ length: 12 }, (_, at) => `${number}-${at + 10}`);
    const prefix = String(Date.now()).slice(-7);
    const batch = (row: (at: number) => object): Promise<void> =>
      post(officer, "/v1/aeo/authorizations/batch", {
        rows: numbers.map((it, at) => ({ number: it, scheme: "duns", identifier: `${prefix}${at + 10}`, ...row(at) })),
      });
    await batch(() => ({ action: "certify", types: ["AEOS"], roles: ["importer"], valid_from: "2026-01-01" }));
    const chile = await open("cl-sna", "officer", `/operators/pe-sunat/${numbers[0]}`);
    await press(chile, "Watch");
    await see(chile, "Stop watching");
    await chile.goto("/");
    await press(chile, /^Dismiss all/);
    await see(chile, "Dismissed.");
    await dismissResults(chile);
    await chile.reload();
    await see(chile, "There is no new change");
    await batch((at) => ({ action: at === 1 ? "revoke" : at === 2 ? "withdraw" : "suspend", class: "holder-request" }));
    const { pending } = await (await supervisor.request.get("/v1/aeo/pending")).json();
    const { proposal } = pending.find((it: { number: string }) => it.number === numbers[1]);
    await post(supervisor, "/v1/aeo/authorizations/approve", { number: numbers[1], proposal });
    const notice = chile.getByText("Peru: 11 changes together, with 9 suspensions, 1 revocation and 1 other loss");
    await notice.waitFor();
    await chile.getByRole("link", { name: /^2 new changes/ }).waitFor();
    await see(chile, /^Dismiss all 2$/);
    const rows = chile.getByRole("row", { name: number });
    await see(rows, "Watched");
    await notice.click();
    await rows.nth(11).waitFor();
    await inspect(chile, "today-group");
    await press(chile, "Dismiss these 11");
    await notice.waitFor({ state: "detached" });
    assert.equal(await rows.count(), 1);
  });

  await step("a proposed record is shown, and a second person approves it", async () => {
    const author = await open("cl-sna", "officer", "/favicon.svg");
    const details = JSON.parse(readFileSync(EXAMPLE, "utf8"));
    const records = [
      { ...details, number: `CL-T-${unique().toUpperCase()}`, names: [{ kind: "legal", name: MARKUP }] },
    ];
    await post(author, "/v1/records/aeo", { records });
    const chile = await open("cl-sna", "supervisor", "/");
    const proposal = chile.getByRole("listitem").filter({ hasText: "to file a record (Operator’s details CL-T-" });
    await press(proposal, "Review");
    await see(chile.getByRole("dialog"), MARKUP);
    await inspect(chile, "today-review");
    await press(chile.getByRole("dialog"), "Approve");
    await proposal.waitFor({ state: "detached" });
  });

  await step("an administrator is warned of keys that expire soon", async () => {
    const file = join(NETWORK, `${id}.key`);
    await cli("--at", "pe-sunat", "identity", "enrol", "--new-key", file, "--role", "officer", "--valid-days", "2");
    const admin = await open("pe-sunat", "admin", "/");
    await see(admin, /The signing key \w{8} .* expires on/);
    await inspect(admin, "today-admin");
  });

  await step("an erasure is outstanding until the partner's node confirms it", async () => {
    const chile = await open("cl-sna", "analyst", "/favicon.svg");
    const held = await chile.request.get("/v1/records/control-result?member=pe-sunat&outline=true");
    const { id } = (await held.json()).records.findLast((it: { reference?: string }) => it.reference);
    const link = supervisor.locator(`a[href="/controls/pe-sunat/${id}"]`).first();
    // Chile's node is the learner, so the ledger continues without it.
    await whileFrozen(4, async () => {
      await post(supervisor, `/v1/records/control-result/${id}/withdraw`, { reason: "rights" });
      await see(supervisor, "Chile has not yet confirmed the erasure of 1 record");
      await link.waitFor();
      await inspect(supervisor, "today-erasures");
      await supervisor.goto("/sharing/deliveries");
      await link.waitFor();
      await inspect(supervisor, "sharing-erasures");
    });
    await see(supervisor, "No erasure awaits a partner’s confirmation.");
  });
});
