/**
 * Runs the test files that the arguments name in one process, so that they share the loaded libraries and the browser.
 */
import { test } from "node:test";
import { pathToFileURL } from "node:url";

async function load(): Promise<void> {
  for (const file of process.argv.slice(2)) await import(pathToFileURL(file).href);
}

// The files load outside this test, so their tests follow it instead of becoming its subtests.
const loading = load();
test("the test files load", () => loading);
