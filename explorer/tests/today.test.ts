import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { inspect, MARKUP, press, see, story, unique } from "./browser";

const DAY_MS = 86_400_000;

async function post(page: Page, path: string, data: object = {}): Promise<void> {
  const headers = { Origin: new URL(page.url()).origin };
  const response = await page.request.post(`${path}?wait=committed`, { data, headers });
  assert(response.ok(), await response.text());
}

story("the first page shows each role what awaits it", async ({ open, step }) => {
  const id = `today-${unique()}`;
  const number = `PE-T-${unique().toUpperCase()}`;
  const officer = await open("pe-sunat", "officer", "/");
  const supervisor = await open("pe-sunat", "supervisor", "/");

  await step("an officer sees expiring authorizations and the latest changes", async () => {
    await post(officer, "/v1/aeo/authorizations", {
      scheme: "duns",
      identifier: String(Date.now()).slice(-9),
      number,
      types: ["AEOS"],
      roles: ["importer"],
      valid_from: "2026-01-01",
      valid_until: new Date(Date.now() + 10 * DAY_MS).toISOString().slice(0, 10),
    });
    await officer.reload();
    await see(officer, "Nothing awaits your decision.");
    await see(officer.getByRole("region", { name: "expire within 30 days" }), number);
    await see(officer.getByRole("region", { name: "Latest changes" }), "Peru certifies an operator");
    await inspect(officer, "today-officer");
  });

  await step("a supervisor's matters arrive and leave without a reload", async () => {
    const partner = await open("cl-sna", "supervisor", "/");
    const [parties, valid_from] = [["cl-sna", "pe-sunat"], "2026-01-01"];
    const terms = { shares: [{ type: "aeo" }], purposes: ["mutual-recognition"], valid_from };
    await post(officer, "/v1/aeo/authorizations/revoke", { number, class: "infringement" });
    await post(partner, "/v1/aeo/mras", { id, parties, types: ["AEOC"], roles: ["carrier"], valid_from });
    await post(partner, "/v1/agreements", { id, parties, terms });
    await see(supervisor, `arrangement “${id}” with Chile awaits your acceptance.`);
    await see(supervisor, `agreement “${id}” with Chile awaits your signature.`);
    const proposal = supervisor.getByRole("region", { name: "second person" }).getByRole("row", { name: number });
    await proposal.waitFor();
    await inspect(supervisor, "today-supervisor");
    await press(proposal, "Approve");
    await press(supervisor.getByRole("dialog"), "Approve");
    await proposal.waitFor({ state: "detached" });
    await post(supervisor, `/v1/aeo/mras/${id}/accept`);
    await post(partner, `/v1/aeo/mras/${id}/leave`);
    await post(partner, `/v1/agreements/${id}/leave`);
    await supervisor.getByText(id).first().waitFor({ state: "detached" });
  });

  await step("a proposed record is shown, and the node decides on its approval", async () => {
    // The development network needs no second person for records.
    const pending = [
      {
        id: "1".repeat(32),
        proposal: "2".repeat(64),
        proposed_by: "3".repeat(32),
        proposed_ms: Date.now(),
        role: "officer",
        record: { names: [{ name: MARKUP }] },
      },
    ];
    await supervisor.route("**/v1/records/aeo/pending", (route) => route.fulfill({ json: { pending } }));
    await supervisor.reload();
    await press(supervisor.getByRole("listitem").filter({ hasText: "Officer proposes to file a record" }), "Review");
    await see(supervisor.getByRole("dialog"), MARKUP);
    await press(supervisor.getByRole("dialog"), "Approve");
    await supervisor.getByRole("dialog").getByRole("alert").waitFor();
    await inspect(supervisor, "today-review");
  });

  await step("an administrator is warned of keys that expire soon", async () => {
    const admin = await open("pe-sunat", "admin", "/");
    await admin.route("**/v1/identities", async (route) => {
      const { identities } = await (await route.fetch()).json();
      await route.fulfill({ json: { identities: [{ ...identities[0], valid_until_ms: Date.now() + DAY_MS }] } });
    });
    await admin.reload();
    await see(admin, /The signing key \w{8} .* expires on/);
    await inspect(admin, "today-admin");
  });
});
