/** Skipped tests reach the file that `PRECINTO_SKIPS` names. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

test("without a browser, the page's test is listed as skipped", () => {
  const directory = mkdtempSync(join(tmpdir(), "skips-"));
  try {
    const file = join(directory, "skips");
    const args = ["--test", `--test-reporter=${beside("skips.js")}`, beside("page.test.js")];
    execFileSync(process.execPath, args, {
      env: { PATH: directory, PRECINTO_SKIPS: file },
      timeout: 60_000,
    });
    assert.match(
      readFileSync(file, "utf8"),
      /^typescript:the page says [^\t]+\tthe page was not tested: .+\n$/,
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
});
