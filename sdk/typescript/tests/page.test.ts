/** The verifying page as people use it: opened from a disk, in a real browser. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { accessSync, constants, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { test } from "node:test";
import { chromium, type Page } from "playwright-core";
import { toQrTexts } from "../src/index.js";
import { changed } from "./forging.js";
import { fileOf, lists, repeated, trustFile } from "./lists.js";
import { type Bundle, bundle, chain, governance, governed, type Json, vectors } from "./vectors.js";

const PAGE = new URL("../verify.html", import.meta.url).href;
const BROWSERS = ["chromium-headless-shell", "google-chrome", "chromium", "chromium-browser"];

function find(programs: string[]): string | undefined {
  const directories = (process.env["PATH"] ?? "").split(delimiter);
  return programs
    .flatMap((program) => directories.map((directory) => join(directory, program)))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}

const executablePath = find(BROWSERS);
const skip = executablePath
  ? false
  : `the page was not tested: none of ${BROWSERS.join(", ")} is on the PATH`;

/** Drops both files on the page at once. */
async function drop(page: Page, { trustFile }: Bundle, proof: Uint8Array): Promise<void> {
  const transfer = await page.evaluateHandle(
    ([trust, proof]) => {
      const files = new DataTransfer();
      files.items.add(new File([Uint8Array.from(proof)], "the.precinto"));
      files.items.add(new File([Uint8Array.from(trust)], "trust.json"));
      return files;
    },
    [[...trustFile], [...proof]] as const,
  );
  await page.dispatchEvent("body", "drop", { dataTransfer: transfer });
}

const choose = (page: Page, input: string, file: Uint8Array): Promise<void> =>
  page.setInputFiles(input, {
    name: "file",
    mimeType: "application/octet-stream",
    buffer: Buffer.from(file),
  });

/** Waits until the result contains `text`, and returns the whole result. */
async function answer(page: Page, text: string | RegExp): Promise<string> {
  await page.locator("#result", { hasText: text }).waitFor();
  return (await page.innerText("#result")).replace(/\s+/g, " ");
}

/**
 * Checks the report on several files: it names the files that need attention, and shows each file's result.
 */
async function checkReport(page: Page): Promise<void> {
  const revoked = bundle("a revoked authorization");
  const files = {
    "<b>status.precinto": revoked.bytes,
    "altered.precinto": changed(revoked.bytes, 500),
    "foreign.precinto": governed(governance.accepted[0]).bytes,
    "receipt.cose": Uint8Array.of(0xd2, 0x84),
    "trust.json": revoked.trustFile,
  };
  await choose(page, "#trust", revoked.trustFile);
  await page.setInputFiles(
    "#proof",
    Object.entries(files).map(([name, it]) => ({ name, mimeType: "text/plain", buffer: Buffer.from(it) })),
  );
  assert.match(
    await answer(page, "files verified"),
    /^Answers: 1 no 1 of 5 files verified; 1 refused; 1 of another network; 2 not checked altered.precinto – Refused foreign.precinto – Another network /,
  );
  await page.getByLabel("Checked by").fill("A. Auditor");
  await page.emulateMedia({ media: "print" });
  const printed = await answer(page, "A. Auditor");
  assert.match(
    printed,
    /Checked by A. Auditor .* receipt.cose Receipt Not checked .* Use “precinto verify”/,
  );
  const digest = createHash("sha256").update(revoked.bytes).digest("hex");
  assert.match(printed, new RegExp(`<b>status.precinto Proof REVOKED .*UY-REVOKED.* Verified .*${digest}`));
  await page.emulateMedia({ media: "screen" });
  await page.getByRole("button", { name: "<b>status.precinto" }).click();
  assert.match(await answer(page, "Back to the report"), /Revocation 6 Jan 2026/);

  // Only the browser itself can drop a directory.
  const directory = mkdtempSync(join(tmpdir(), "precinto-page-"));
  try {
    mkdirSync(join(directory, "june"));
    for (const name of ["a.precinto", "june/b.precinto"])
      writeFileSync(join(directory, name), revoked.bytes);
    const browser = await page.context().newCDPSession(page);
    const data = { items: [], files: [directory], dragOperationsMask: 1 };
    for (const type of ["dragEnter", "dragOver", "drop"] as const) {
      await browser.send("Input.dispatchDragEvent", { type, x: 300, y: 100, data });
    }
    assert.match(await answer(page, "2 of 2 files verified"), /june\/b.precinto/);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Checks the comparison of a document with its proof, in either order of choosing them. */
async function checkComparison(page: Page): Promise<void> {
  const { trust, proofs } = vectors("document-proofs");
  const [today, past] = proofs;
  await choose(page, "#trust", Buffer.from(JSON.stringify(trust)));
  await choose(page, "#proof", Buffer.from(today.file, "base64"));
  await answer(page, today.holder);
  await choose(page, "#proof", Buffer.from(past.name));
  assert.match(await answer(page, "ANOTHER DOCUMENT"), new RegExp(`^ANOTHER DOCUMENT .*${past.document}`));
  assert.equal(await page.locator(".valid").count(), 0);
  await choose(page, "#proof", Buffer.from(today.name));
  assert.match(await answer(page, "is the document of this proof"), /^VALID/);

  await choose(page, "#proof", Buffer.from(past.file, "base64"));
  const transferred = await answer(page, "was transferred later");
  assert.match(
    transferred,
    new RegExp(`holder has the key ${past.later_holder}.* Issue .* Transfer .* Transfer `),
  );
  assert.equal(await page.locator(".valid").count(), 0);
}

test("the page says what is proven, and what is refused", { skip, timeout: 300_000 }, async () => {
  const args = process.getuid?.() === 0 ? ["--no-sandbox"] : [];
  const browser = await chromium.launch({ executablePath: executablePath as string, args });
  try {
    const page = await browser.newPage();
    const complaints: string[] = [];
    page.on("console", (message) => complaints.push(message.text()));
    page.on("pageerror", (error) => complaints.push(error.message));
    page.on("request", (request) => {
      if (request.url() !== PAGE) complaints.push(`it asked for ${request.url()}`);
    });
    await page.goto(PAGE);

    const revoked = bundle("a revoked authorization");
    await drop(page, revoked, revoked.bytes);
    const genuine = await answer(page, "REVOKED");
    assert.match(genuine, /br-rfb, cl-sna and pe-sunat signed its data as of 8 Jan 2026, 00:00 UTC/);
    assert.match(
      genuine,
      /^REVOKED Revoked since 6 Jan 2026, 00:00 UTC Subject UY-REVOKED, issued by uy-dna .* No question in this file/,
    );

    assert.doesNotMatch(genuine, /recovered|lookup tag|Log root/);

    await page.click("#result summary");
    await page.getByLabel("Status on (UTC)").fill("2026-01-04T12:00");
    assert.match(
      await answer(page, "on 4 Jan 2026"),
      /^REVOKED .* Your own question VALID Valid since 1 Jan 2026/,
    );

    const none = bundle("no authorization");
    await choose(page, "#proof", none.bytes);
    await answer(page, "No such authorization was ever recorded");

    const shown = bundle("fields of the newest version of a record");
    await drop(page, shown, shown.bytes);
    assert.match(await answer(page, "these values in version 2"), /finding discrepancy found 8528520000/);

    const silent = bundle("h/silent i/silent m/south");
    await drop(page, silent, silent.bytes);
    assert.match(
      await answer(page, "has not consented"),
      /^NOT ELIGIBLE .* abroad no .* consent required .* leaves from 26 Jan/,
    );
    assert.equal(await page.locator(".valid").count(), 0);
    const eligible = bundle("h/valid i/valid m/south");
    await drop(page, eligible, eligible.bytes);
    assert.match(
      await answer(page, "Eligible at br-rfb and cl-sna,"),
      /pe-sunat NOT ELIGIBLE The arrangement has ended/,
    );

    const recovered = governed(governance.accepted.find((it: Json) => it.proves.epoch === 1));
    await drop(page, recovered, recovered.bytes);
    await page.getByText(/recovered this network .* just before a recovery may be missing/).waitFor();

    for (const [name, text] of [
      ["a short proof", chain.trusts.current.fingerprint],
      ["a short proof beyond the trust file", "Obtain the current trust file"],
      ["a proof of the first day", "The signers of this proof were replaced on"],
      ["uy-dna is omitted: operator valid", "Not proven: the issuer may have left"],
      ["uy-dna is removed: operator valid", "Not in force: the issuer left the network on 2 Feb"],
    ]) {
      await drop(page, bundle(name), bundle(name).bytes);
      await answer(page, text);
    }
    assert.equal(await page.locator(".valid").count(), 0);

    await drop(page, revoked, changed(revoked.bytes, 500));
    assert.match(
      await answer(page, "REFUSED"),
      /This file proves nothing. It is not a proof file, or it was modified/,
    );

    await page.getByText("Paste the text").click();
    const codes = toQrTexts(revoked.bytes, 1000);
    for (const [texts, heading] of [
      [codes.slice(1), "A QR code is missing"],
      [codes, "is genuine"],
    ] as const) {
      await page.getByLabel("Scanned text").fill(texts.join("\n"));
      await page.getByText("Verify the text").click();
      await answer(page, heading);
    }

    await choose(page, "#trust", trustFile);
    await choose(page, "#proof", repeated(fileOf(lists.accepted[0]), 10_000));
    assert.match(
      await answer(page, "rows: 10,000"),
      /^[\d,]+ eligible, .* the officer’s claim.* Rows 1 to 100 of 10,000 .* That the list is complete/,
    );
    await page.getByText("Next rows").click();
    await page.getByText("Rows 101 to 200 of 10,000").waitFor();
    await page.getByLabel("Rows to show").selectOption({ index: 2 });
    assert.match(await page.innerText("tbody tr"), /Not eligible/);
    assert.equal(await page.locator(".valid").count(), 0);

    const set: Json[] = vectors("report").sets.find((it: Json[]) => it.some((file) => file.overtaken[1]));
    await choose(page, "#trust", Buffer.from(JSON.stringify(vectors("report").trust)));
    const named = (it: Json): Json => ({
      name: it.name,
      mimeType: "text/plain",
      buffer: Buffer.from(it.file, "base64"),
    });
    await page.setInputFiles("#proof", set.map(named));
    assert.match(
      await answer(page, "overtaken by newer data"),
      /Entries whose answer .* 2\. two .* the answer/,
    );
    await page.getByRole("button", { name: set.find((it) => it.overtaken[1]).name, exact: true }).click();
    assert.match(await answer(page, "Back to the report"), /2\. two OVERTAKEN .* is out of date/);
    assert.equal(await page.locator(".valid").count(), 0);

    await checkReport(page);
    await checkComparison(page);
    assert.deepEqual(complaints, []);

    // The browser's language applies until the user chooses another, and a genesis names the members.
    const spanish = await browser.newPage({ locale: "es-UY" });
    await spanish.goto(PAGE);
    await choose(spanish, "#trust", Buffer.from(governance.genesis, "base64"));
    await choose(spanish, "#proof", governed(governance.accepted[0]).bytes);
    assert.match(await answer(spanish, "auténtico"), /firmas de .* \(Brasil\)/);
    await spanish.getByLabel("Idioma").selectOption("fr");
    assert.match(await answer(spanish, "authentique"), /\(Brésil\)/);
    assert.equal(await spanish.getAttribute("html", "lang"), "fr");
    await choose(spanish, "#proof", revoked.bytes);
    assert.match(await answer(spanish, "AUTRE RÉSEAU"), /Il appartient à un autre réseau/);

    const signers = governance.trust.signers.map((it: Json) => ({
      ...it,
      key: governance.trust.signers[0].key,
    }));
    await spanish.setInputFiles("#trust", [
      { name: "genesis.cbor", mimeType: "text/plain", buffer: Buffer.from(governance.genesis, "base64") },
      {
        name: "trust.json",
        mimeType: "text/plain",
        buffer: Buffer.from(JSON.stringify({ ...governance.trust, signers })),
      },
    ]);
    await spanish.getByText("the trust file has other keys than the genesis").waitFor();
  } finally {
    await browser.close();
  }
});
