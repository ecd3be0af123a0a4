/** Requests with which the tests of scans prepare their records. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import type { Page } from "playwright-core";

const CHUNK = 262_144;

export const digest = (file: Buffer): string => createHash("sha256").update(file).digest("hex");

/** Sends a request in the page's session, and returns its JSON response. */
export async function send(page: Page, method: string, path: string, data?: unknown) {
  const response = await page.request.fetch(path, { method, data, headers: { Origin: new URL(page.url()).origin } });
  assert(response.ok(), await response.text());
  return response.json();
}

/** Uploads a file to the page's node. */
export async function store(page: Page, file: Buffer): Promise<void> {
  for (let at = 0; at < file.length; at += CHUNK) {
    const path = `/v1/files/${digest(file)}/${at / CHUNK}?bytes=${file.length}`;
    await send(page, "PUT", path, file.subarray(at, at + CHUNK));
  }
}
