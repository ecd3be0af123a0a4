/** The README's example runs, and prints the documented output. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { bundle } from "./vectors.js";

test("the README's example", () => {
  const readme = readFileSync(new URL("../../README.md", import.meta.url), "utf8");
  const [, code, output] = /```js\n(.*?)```\n\n```text\n(.*?)```/s.exec(readme) ?? [];
  // The example is written inside the package, so that it can import the package by name.
  const example = fileURLToPath(new URL("readme-example.mjs", import.meta.url));
  writeFileSync(example, code as string);
  const directory = mkdtempSync(join(tmpdir(), "precinto-"));
  try {
    const { bytes, trustFile } = bundle("a revoked authorization");
    writeFileSync(join(directory, "operator.precinto"), bytes);
    writeFileSync(join(directory, "trust.json"), trustFile);
    assert.equal(execFileSync(process.execPath, [example], { cwd: directory, encoding: "utf8" }), output);
  } finally {
    rmSync(directory, { recursive: true });
  }
});
