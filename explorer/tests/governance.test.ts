import assert from "node:assert/strict";
import { basename } from "node:path";
import type { Page } from "playwright-core";
import { cli, inspect, MARKUP, press, see, story, unique } from "./browser";

const NARROW = { viewport: { width: 390, height: 800 }, hasTouch: true };

/** Opens the preview of the form's changes. */
async function preview(page: Page, reason: string): Promise<void> {
  await page.getByLabel("Reason").fill(reason);
  await press(page, "Preview");
}

/** Submits the previewed proposal, and returns the path of its page. */
async function submit(page: Page): Promise<string> {
  await press(page.getByRole("dialog"), "Submit the proposal");
  await page.waitForURL(/\/proposals\/\d+$/);
  return new URL(page.url()).pathname;
}

async function confirm(page: Page, step: string): Promise<void> {
  await press(page, step);
  await press(page.getByRole("dialog"), step);
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

story("members propose, vote and see the change enacted", async ({ open, step }) => {
  const reason = `${unique()} ${MARKUP}`;
  const uruguay = await open("uy-dna", "admin", "/governance");
  const officer = await open("cl-sna", "officer", "/governance/propose", NARROW);
  const { parameters } = await (await uruguay.request.get("/v1/governance")).json();
  const before = parameters.find((it: { name: string }) => it.name === "tin-max-length").value;
  // Both values leave the network usable, and the test repeatable.
  const after = before === 35 ? 34 : 35;
  let path = "";

  await step("the preview refuses an invalid value, and shows a valid one", async () => {
    await see(officer, "Your account does not have the role");
    await uruguay.getByRole("link", { name: "Propose a change" }).click();
    await uruguay.getByLabel("Kind of change").selectOption("set-parameter");
    await uruguay.getByLabel("Parameter", { exact: true }).selectOption("tin-max-length");
    await see(uruguay, `Now: ${before}.`);
    await uruguay.getByLabel("New value").fill("36");
    await preview(uruguay, reason);
    await see(uruguay, "must be at least 1 and at most 35");
    await inspect(uruguay, "governance-form");
    await uruguay.getByLabel("New value").fill(String(after));
    await preview(uruguay, reason);
    await uruguay.getByRole("row", { name: `tin-max-length ${before} ${after}` }).waitFor();
    await see(uruguay, "Yes votes needed: 3 of 4.");
    await inspect(uruguay, "governance-preview");
    path = await submit(uruguay);
    await see(uruguay, "Open: 3 more yes votes are needed.");
    await see(uruguay, reason);
  });

  await step("a ballot needs a confirmation, and is final", async () => {
    await press(uruguay, "Vote no");
    await see(uruguay.getByRole("dialog"), "A ballot is final.");
    await inspect(uruguay, "governance-ballot");
    await press(uruguay, "Cancel");
    await confirm(uruguay, "Vote yes");
    await uruguay.getByRole("row", { name: "Uruguay Yes" }).waitFor();
    assert.equal(await uruguay.getByRole("button", { name: /^Vote/ }).count(), 0);
  });

  await step("an officer reads the proposal, but cannot vote", async () => {
    await officer.goto("/governance");
    const row = officer.getByRole("row").filter({ hasText: reason });
    await see(row, "Needs your vote");
    await inspect(officer, "governance-list-narrow");
    await row.getByRole("link").click();
    await see(officer, "Only an account with the role Administrator can vote.");
    assert.equal(await officer.getByRole("button", { name: /^Vote/ }).count(), 0);
    await inspect(officer, "governance-open-narrow");
  });

  await step("partners find the ballot on Today, and the third yes enacts the change", async () => {
    for (const member of ["br-rfb", "pe-sunat"]) {
      const page = await open(member, "admin", "/");
      await page.locator(`li a[href="${path}"]`).click();
      await see(page, "Your administration has not voted yet.");
      await confirm(page, "Vote yes");
      await page.context().close();
    }
    await see(uruguay, "Enacted on");
    await uruguay.getByRole("row", { name: "Chile Did not vote" }).waitFor();
    await inspect(uruguay, "governance-enacted");
    await uruguay.goto("/governance/rules");
    await uruguay.getByRole("row", { name: `tin-max-length ${after}` }).waitFor();
    await inspect(uruguay, "governance-rules");
  });

  await step("members cancel an accepted proposal", async () => {
    async function accept(path: string): Promise<void> {
      for (const member of ["uy-dna", "br-rfb", "pe-sunat"])
        await cli("--at", member, "--account", "admin", "proposal", "vote", basename(path), "yes");
    }
    await uruguay.goto("/governance/propose");
    await uruguay.getByLabel("Kind of change").selectOption("set-parameter");
    await uruguay.getByLabel("Parameter", { exact: true }).selectOption("tin-max-length");
    await uruguay.getByLabel("New value").fill(String(before));
    await uruguay.getByLabel("before block").fill("1000000000");
    await preview(uruguay, "Too late");
    const waiting = await submit(uruguay);
    await accept(waiting);
    await uruguay.getByRole("link", { name: "Propose to cancel" }).click();
    await see(uruguay, "The members vote on the cancellation.");
    await preview(uruguay, "A wrong height");
    await accept(await submit(uruguay));
    await see(uruguay, "Enacted on");
    await see(uruguay, `Cancel proposal ${basename(waiting)}`);
    await inspect(uruguay, "governance-cancellation");
    await uruguay.getByRole("row", { name: "Pending Cancelled" }).getByRole("link").click();
    await see(uruguay, "Cancelled by the members on");
  });

  await step("the loss of fault tolerance is a warning that needs no override", async () => {
    await uruguay.goto("/governance/propose");
    await uruguay.getByLabel("Kind of change").selectOption("remove-member");
    await uruguay.getByRole("combobox", { name: "Administration" }).selectOption("pe-sunat");
    await preview(uruguay, "Two voters");
    await see(uruguay.getByRole("dialog"), "the failure of a single node can interrupt the channel");
    assert.equal(await uruguay.getByRole("dialog").getByRole("checkbox").count(), 0);
  });

  await step("a proposal of several changes is withdrawn, and the history is filtered", async () => {
    await uruguay.goto("/governance/propose");
    await uruguay.getByLabel("Kind of change").selectOption("remove-member");
    await uruguay.getByRole("combobox", { name: "Administration" }).selectOption("cl-sna");
    await press(uruguay, "Add another change");
    const second = uruguay.getByRole("group", { name: "Change 2" });
    await second.getByLabel("Kind of change").selectOption("set-policy");
    await second.getByLabel("Method", { exact: true }).selectOption("aeo.certify");
    await second.getByLabel("New policy").fill("owner.officer and 1 of others");
    await preview(uruguay, "An exercise");
    const removal = await submit(uruguay);
    await officer.goto(removal);
    await see(officer, "Your administration is not entitled to vote");
    await inspect(uruguay, "governance-removal");
    await confirm(uruguay, "Withdraw the proposal");
    await see(officer, "Withdrawn on");
    await uruguay.getByRole("link", { name: "All proposals" }).click();
    const history = uruguay.getByRole("region", { name: "History" });
    await history.locator(`a[href="${path}"]`).waitFor();
    await inspect(uruguay, "governance-list");
    await history.getByLabel("Status").selectOption("withdrawn");
    await history.locator(`a[href="${removal}"]`).waitFor();
    assert.equal(await history.locator(`a[href="${path}"]`).count(), 0);
    await uruguay.goto("/governance/proposals/999999");
    await see(uruguay, "No proposal has this number.");
  });
});
