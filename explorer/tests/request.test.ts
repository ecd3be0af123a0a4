import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { alter, COMMITTED, inspect, login, MARKUP, press, see, story, unique } from "./browser";

const reference = `WRONG-${unique().toUpperCase()}`;
const name = `Vrunkel${unique()}`;

const result = (note: string): object => ({
  reference,
  kind: "control",
  controlled: "2026-06-02T09:00:00Z",
  direction: "import",
  transport_mode: "1",
  selection: { reason: "officer" },
  controls: ["40"],
  result: "B1",
  author: { method: "goods" },
  irregularities: [{ type: "other", severity: "serious", note }],
});

async function search(page: Page, text: string): Promise<void> {
  await page.getByLabel("Name or other words").fill(text);
  await press(page, "Find all mentions");
}

story("a wrongly named person is found, answered and erased", async ({ open, step }) => {
  const uruguay = await open("uy-dna", "supervisor", "/audit/request");
  const brazil = await open("br-rfb", "supervisor", "/audit/request");
  const inspector = await open("uy-dna", "inspector", "/readyz");
  /** Files a version, and waits until Brazil holds it. */
  async function file(note: string): Promise<string> {
    const response = await inspector.request.post(`/v1/records/control-result?complete=true&${COMMITTED}`, {
      data: { records: [result(note)] },
      headers: { Origin: login("uy-dna", "inspector").url },
    });
    const { id, version, outcome } = (await response.json()).results?.[0] ?? {};
    assert.equal(outcome, "filed", await response.text());
    const path = `/v1/records/control-result/${id}?member=uy-dna&version=${version}`;
    for (let tries = 0; !(await (await brazil.request.get(path)).json()).record; tries++) {
      assert(tries < 240, "Brazil does not receive the result");
      await brazil.waitForTimeout(250);
    }
    return id;
  }
  const id = await file(`The owner, ${name}, was present ${MARKUP}`);
  await file(`The owner, Other${name}, was present`);

  await step("an identifier without its kind is refused with an example", async () => {
    await uruguay.getByLabel("Identifiers").fill("214567000012");
    await press(uruguay, "Find all mentions");
    await see(uruguay.getByRole("alert"), /Write the kind before each identifier.*Example: duns/);
    assert.equal(await uruguay.getByRole("button", { name: "Try again" }).count(), 0);
    await uruguay.getByLabel("Identifiers").fill("");
  });

  await step("an unfinished or damaged search does not say that the node holds nothing", async () => {
    // The second page never arrives.
    await uruguay.route(/v1\/mentions/, (route) =>
      route.request().postData()?.includes("cursor")
        ? undefined
        : route.fulfill({ json: { mentions: [], damaged: 0, next: "0" } }),
    );
    await search(uruguay, name);
    await see(uruguay, "Pages read: 1.");
    await press(uruguay, "Cancel the search");
    await see(uruguay, "The search was cancelled");
    await uruguay.route(/v1\/mentions/, (route) => route.fulfill({ json: { mentions: [], damaged: 2 } }));
    await alter(uruguay, /v1\/exchange$/, (it) => ({ ...it, recovery: { missing: 0, awaited: [] } }));
    await search(uruguay, name);
    for (const text of ["may be incomplete", "2 documents are damaged", "still looking for copies"])
      await see(uruguay, text);
    assert.equal(await uruguay.getByText("No document at this node").count(), 0);
    await uruguay.unroute(/v1\/mentions/);
    await uruguay.unroute(/v1\/exchange$/);
  });

  await step("the owner finds the replaced version with its holders, and exports it", async () => {
    await search(uruguay, name);
    const row = uruguay.getByRole("row", { name: reference });
    for (const text of ["Version 1 of 2", "Replaced", MARKUP, "Brazil"]) await see(row, text);
    await inspect(uruguay, "request");
    const [download] = await Promise.all([uruguay.waitForEvent("download"), press(uruguay, "Export the answer (CSV)")]);
    const table = readFileSync(await download.path(), "utf8");
    assert.match(table, /^\uFEFF"type","owner","record","version","state","recorded","item","value"\r\n/);
    const start = `"control-result","uy-dna","${id}","1","replaced","[^"]+"`;
    assert.match(table, new RegExp(`${start},"/irregularities/0/note","The owner, ${name}`));
    assert.match(table, /,"possibly delivered earlier to","br-rfb/);
    assert.doesNotMatch(table, /selection/);
    const stored = await uruguay.evaluate<string>(
      "JSON.stringify([location, history.state, localStorage, sessionStorage])",
    );
    assert(!stored.includes(name), stored);
    await row.getByRole("link", { name: reference }).click();
    await see(uruguay.getByRole("region", { name: "Versions" }), "Erase replaced versions");
    await uruguay.goBack();
  });

  await step("the owner erases the replaced version, and the partner confirms", async () => {
    await press(uruguay.getByRole("row", { name: reference }), "Erase replaced versions");
    await see(uruguay.getByRole("dialog"), "Version 2 stays.");
    await press(uruguay, "Erase permanently");
    await see(uruguay, "No document at this node matches.");
    await uruguay.goto(`/controls/uy-dna/${id}?version=1`);
    await see(uruguay, "The content of this version is erased.");
    await see(uruguay.getByRole("row", { name: "Brazil" }), "Versions before 2 erased on");
  });

  await step("a partner includes the record only by choice, and erases its copy", async () => {
    await search(brazil, `Other${name}`);
    async function exported(): Promise<string> {
      const [download] = await Promise.all([brazil.waitForEvent("download"), press(brazil, "Export the answer (CSV)")]);
      return readFileSync(await download.path(), "utf8");
    }
    assert.equal((await exported()).trim().split("\n").length, 1, "the answer has only its headings");
    const choice = brazil.getByLabel(/Include 1 document of Uruguay.*Onward transfer/);
    await choice.click();
    await choice.and(brazil.locator(":checked")).waitFor();
    assert.match(await exported(), new RegExp(`The owner, Other${name}`));
    await press(brazil.getByRole("row", { name: reference }), "Erase our copy");
    await press(brazil, "Erase permanently");
    await see(brazil, "No document at this node matches.");
  });
});
