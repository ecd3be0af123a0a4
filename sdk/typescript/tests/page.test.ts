/** The verifying page as people use it: opened from a disk, in a real browser. */
import assert from "node:assert/strict";
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { test } from "node:test";
import { chromium, type Page } from "playwright-core";
import { toQrTexts } from "../src/index.js";
import { changed } from "./forging.js";
import { fileOf, lists, repeated, trustFile } from "./lists.js";
import { type Bundle, bundle, chain, governance, governed, type Json } from "./vectors.js";

const PAGE = new URL("../verify.html", import.meta.url).href;
const BROWSERS = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];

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

/** The answer, when its heading is this one. */
async function answer(page: Page, heading: string): Promise<string> {
  await page.locator("#result h2", { hasText: heading }).waitFor();
  return (await page.innerText("#result")).replace(/\s+/g, " ");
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
    const genuine = await answer(page, "Genuine");
    assert.match(
      genuine,
      /br-rfb, cl-sna and pe-sunat signed the ledger's content as of 8 January 2026 at 00:00 UTC/,
    );
    assert.match(genuine, /UY-REVOKED, issued by uy-dna Revoked since 6 January 2026 at 00:00 UTC/);

    assert.doesNotMatch(genuine, /Epoch/);

    await page.click("#result summary");
    await page.getByLabel("Status on (UTC)").fill("2026-01-04T12:00");
    await page.getByText("Status on 4 January 2026").waitFor();
    assert.match(await answer(page, "Genuine"), /UY-REVOKED, issued by uy-dna Valid since 1 January 2026/);

    const none = bundle("no authorization");
    await choose(page, "#proof", none.bytes);
    await page.getByText("No such authorization was ever recorded").waitFor();

    const shown = bundle("fields of the newest version of a record");
    await drop(page, shown, shown.bytes);
    await page.getByText("Disclosed fields, version 2").waitFor();
    assert.match(await answer(page, "Genuine"), /\/finding discrepancy \/found 8528520000/);

    const silent = bundle("h/silent i/silent m/south");
    await drop(page, silent, silent.bytes);
    await page.locator(".ended", { hasText: "Not eligible. The holder has not consented" }).waitFor();
    assert.match(await answer(page, "Genuine"), /abroad no .* consent required .* leaves from 26 January/);
    const colour = (text: string) => page.getByText(text).evaluate((it) => getComputedStyle(it).color);
    assert.equal(await colour("Valid since"), await colour("The result follows"));
    const eligible = bundle("h/valid i/valid m/south");
    await drop(page, eligible, eligible.bytes);
    await page.getByText("Eligible at br-rfb and cl-sna,").waitFor();
    assert.match(await answer(page, "Genuine"), /At pe-sunat Not eligible. The arrangement has ended/);

    const recovered = governed(governance.accepted.find((it: Json) => it.proves.epoch === 1));
    await drop(page, recovered, recovered.bytes);
    await page.getByText(/Epoch 1: .* just before a recovery may be missing/).waitFor();

    for (const [name, text] of [
      ["a short proof", chain.trusts.current.fingerprint],
      ["a short proof beyond the trust file", "Current trust file needed"],
      ["a proof of the first day", "The signers of this proof were replaced on"],
      ["uy-dna is omitted: operator valid", "Not proven: the issuer may have left"],
      ["uy-dna is removed: operator valid", "Not in force: the issuer left the network on 2 February"],
    ]) {
      await drop(page, bundle(name), bundle(name).bytes);
      await page.getByText(text).waitFor();
    }
    assert.equal(await page.locator(".valid, .genuine").count(), 0);

    await drop(page, revoked, changed(revoked.bytes, 500));
    assert.match(
      await answer(page, "Refused"),
      /This file proves nothing. It is not a proof file, or it was modified/,
    );

    await page.getByText("Paste the text").click();
    const codes = toQrTexts(revoked.bytes, 1000);
    for (const [texts, heading] of [
      [codes.slice(1), "Incomplete scan"],
      [codes, "Genuine"],
    ] as const) {
      await page.getByLabel("Scanned text").fill(texts.join("\n"));
      await page.getByText("Verify the text").click();
      await answer(page, heading);
    }

    await choose(page, "#trust", trustFile);
    await choose(page, "#proof", repeated(fileOf(lists.accepted[0]), 10_000));
    assert.match(
      await answer(page, "in this list"),
      /Rows 1 to 100 of 10,000 .* That the list is complete/,
    );
    await page.getByText("Next rows").click();
    await page.getByText("Rows 101 to 200 of 10,000").waitFor();
    await page.getByLabel("Rows to show").selectOption("untied");
    assert.match(await page.innerText("tbody tr"), /link to the entry not proven.*Not proven/s);
    assert.equal(await page.locator(".valid, .genuine").count(), 0);
    assert.deepEqual(complaints, []);

    // The browser's language applies until the user chooses another, and a genesis names the countries.
    const spanish = await browser.newPage({ locale: "es-UY" });
    await spanish.goto(PAGE);
    await choose(spanish, "#trust", Buffer.from(governance.genesis, "base64"));
    await choose(spanish, "#proof", governed(governance.accepted[0]).bytes);
    assert.match(await answer(spanish, "Auténtico"), /Firmas de Brasil \(br-rfb\)/);
    await spanish.getByLabel("Idioma").selectOption("fr");
    assert.match(await answer(spanish, "Authentique"), /Brésil \(br-rfb\)/);
    assert.equal(await spanish.getAttribute("html", "lang"), "fr");
    await choose(spanish, "#proof", revoked.bytes);
    assert.match(await answer(spanish, "Refusé"), /Il appartient à un autre réseau/);
  } finally {
    await browser.close();
  }
});
