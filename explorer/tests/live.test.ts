import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { cli, COMMITTED, inspect, login, NETWORK, press, see, story, unique } from "./browser";
import { DAY_MS } from "./days";

const OLD_LIST = "This list may be out of date.";

story("open pages follow the ledger or say that they are out of date", async ({ open, step }) => {
  const number = `UY-LIVE-${unique()}`.toUpperCase();
  const eori = number.replaceAll("-", "");
  const uy = (line: string) => cli("--at", "uy-dna", ...line.split(" "));
  await uy(`aeo certify eori ${eori} ${number} --types AEOS --roles exporter --from 2026-01-01 --consent --publish`);
  const page = await open("br-rfb", "officer", `/operators/uy-dna/${number}`);
  const owner = await open("uy-dna", "officer", `/operators/uy-dna/${number}`);
  async function search(text: string): Promise<void> {
    await page.getByRole("searchbox").fill(text);
    await page.keyboard.press("Enter");
  }

  const scans = readFileSync(join(NETWORK, "samples/uy-dna/reference-data.jsonl"), "utf8").split("\n");
  const scan = JSON.parse(scans.findLast((it) => it.includes('"found"')) ?? "");
  /** Files a seizure in the scan's container, some days before the scan. */
  async function file(days: number, office = "001"): Promise<string> {
    const record = {
      ...{ reference: `${eori}/${days}`, kind: "control", office, direction: "import", transport_mode: "1" },
      ...{ selection: { reason: "officer" }, controls: ["40"], result: "B1", author: { method: "goods" } },
      controlled: new Date(Date.parse(scan.captured) - days * DAY_MS).toISOString().replace(".000", ""),
      identifiers: scan.identifiers,
      operators: [{ role: "exporter", scheme: "eori", value: eori }],
      irregularities: [{ type: "tobacco", severity: "major" }],
    };
    const response = await owner.request.post(`/v1/records/control-result?complete=true&${COMMITTED}`, {
      data: { records: [record] },
      headers: { Origin: login("uy-dna", "officer").url },
    });
    assert(response.ok(), await response.text());
    return (await response.json()).results[0].id;
  }

  await step("a repeated search asks the node", async () => {
    await see(page, "No control result of your administration names this operator");
    await search(number);
    await see(page, /^Valid$/);
    await uy(`aeo suspend ${number} --reason security`);
    await see(page, OLD_LIST);
    await inspect(page, "search-outdated");
    await search(number);
    await see(page, /^Suspended$/);
    await page.getByText(OLD_LIST).waitFor({ state: "detached" });
  });

  const near = await file(29);
  const far = await file(31);

  await step("a scheduled change takes effect without an event", async () => {
    await uy(`aeo reinstate ${number} --reason correction`);
    const at = Date.now() + 10_000;
    await uy(`aeo suspend ${number} --reason security --effective ${at}`);
    // The pages see no event from here on, only the ledger's time.
    await page.route("**/v1/events?*", (route) =>
      route.continue({ url: `${route.request().url()}&topic=aeo.annulled` }),
    );
    await page.reload();
    await see(page, /^(Valid|Suspended)$/);
    await page.waitForTimeout(Math.max(0, at - Date.now()));
    // An idle ledger advances its time only once a minute.
    await file(31, "002");
    await see(owner, "Suspended by");
    await page
      .getByText(OLD_LIST)
      .or(page.getByText(/^Suspended$/))
      .first()
      .waitFor();
    await page.unrouteAll();
  });

  await step("an operator leads to its controls, and a control to the scans within 30 days", async () => {
    await owner.reload();
    const controls = owner.getByRole("region", { name: "Controls of this operator" });
    await see(controls, `${eori}/31`);
    await inspect(owner, "operator-controls");
    await controls.getByRole("link", { name: `${eori}/29` }).click();
    await owner.getByRole("link", { name: scan.reference }).click();
    const linked = owner.getByRole("region", { name: "Controls of this consignment" });
    await see(linked, `${eori}/29`);
    await see(linked, "SAMPLE-1/CR-0010");
    assert.equal(await linked.getByText(`${eori}/31`).count(), 0);
    await inspect(owner, "scan-controls");
    await page.goto(`/search?q=${eori}`);
    await see(page, `${eori}/29`);
  });

  await step("a partner's result is read again only when that result changes", async () => {
    await page.goto(`/controls/uy-dna/${near}`);
    await see(page, `${eori}/29`);
    let reads = 0;
    page.on("request", (it) => (reads += Number(it.url().endsWith(`${near}?member=uy-dna`))));
    await file(31, "003");
    await page.waitForResponse("**/v1/status");
    await uy(`--account supervisor record withdraw control-result ${near} --reason overturned`);
    await see(page, /withdrew/);
    assert.equal(reads, 1);
  });

  await step("a refresh keeps typed input", async () => {
    await owner.goto(`/controls/uy-dna/${far}/correct`);
    const remarks = owner.getByLabel("Remarks");
    await remarks.fill("Half typed");
    await file(31, "004");
    await see(owner, "This page may be out of date.");
    await inspect(owner, "page-outdated");
    await Promise.all([owner.waitForResponse(`**/${far}?*`), press(owner, "Refresh")]);
    await owner.getByText("This page may be out of date.").waitFor({ state: "detached" });
    assert.equal(await remarks.inputValue(), "Half typed");
    await uy(`--account supervisor record withdraw control-result ${far} --reason mistake`);
  });

  await step("a page says that its event stream is down, and then catches up", async () => {
    await page.route("**/v1/events?*", (route) => route.abort());
    await page.goto(`/search?q=${number}`);
    await see(page, "Live updates are interrupted");
    await uy(`aeo reinstate ${number} --reason correction`);
    await page.unrouteAll();
    await see(page, OLD_LIST);
    await page.getByText("Live updates are interrupted").waitFor({ state: "detached" });
    await press(page, "Refresh");
    await see(page, /^Valid$/);
  });

  await step("a page is read again after midnight, when authorizations expire", async () => {
    await page.route("**/v1/events?*", (route) => route.abort());
    await page.goto(`/operators/uy-dna/${number}`);
    await see(page, "Verified in this browser");
    await page.route("**/v1/status", (route) => route.fulfill({ json: { time_ms: Date.now() + DAY_MS } }));
    await page.waitForRequest("**/eligibility?*");
  });
});
