/** Compares the codes in the node's source with the messages. These tests need no network. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { LOCALES } from "./locales";

const { errors, causes, fieldErrors, rowErrors, tables, importStatuses, import: imports } = LOCALES.en;

const read = (path: string): string => readFileSync(`../${path}`, "utf8");
const words = (text: string): string[] => text.trim().split(/\s+/);

/** Returns the Rust source in a directory, without the files of tests. */
const sourceOf = (directory: string): string =>
  readdirSync(`../${directory}`, { recursive: true, encoding: "utf8" })
    .filter((it) => it.endsWith(".rs") && !it.includes("tests"))
    .map((it) => read(`${directory}/${it}`))
    .join("\n");

/** Returns the first group of every match. Fails without a match, because the pattern is then out of date. */
function find(text: string, pattern: RegExp): string[] {
  const found = [...new Set([...text.matchAll(pattern)].map((it) => it[1]))];
  assert(found.length > 0, `nothing matches ${pattern}`);
  return found;
}

function assertCovered(codes: string[], isCovered: (code: string) => boolean, exceptions = ""): void {
  assert.deepEqual(
    codes.filter((it) => !isCovered(it) && !words(exceptions).includes(it)),
    [],
  );
}

const importSource = ["node/import/src", "node/tabular/src", "node/api/src/routes/imports"].map(sourceOf).join("\n");

test("every error code that a page can cause has a message", () => {
  // These codes mean a defect of a contract or of the explorer. They share the message `unexpectedError`.
  const defects = `bad-output call-depth-exceeded contract-trapped corrupt-state event-too-large idempotency-key-reused
    key-invalid method-not-allowed nothing-to-take out-of-fuel read-only too-many-events topic-invalid unknown-method
    unsupported-media-type value-too-large`;
  // No page signs transactions, manages keys or nodes, transfers a title, or records a carnet's movements.
  const otherClients = `already-enrolled already-registered already-reported bad-evidence bad-seal bad-signature
    built-in-contract document-surrendered expiry-too-far export-exceeds-list hand-over-not-accepted
    import-before-export import-exceeds-export key-not-rotated kind-mismatch last-admin malformed
    movement-not-cancellable movement-repeated no-author no-migration no-seat no-session no-title node-identity
    not-a-carnet not-a-node cutoff-not-due not-the-holder not-to-be-sealed outside-validity
    re-export-before-import re-export-exceeds-import re-import-before-export re-import-exceeds-export
    stale-transfer unknown-item unknown-module unknown-movement unknown-node unknown-reading
    wrong-channel wrong-country`;
  const handledByPages = "decision-changed slow-client training-running";
  const codes = find(read("docs/integrating/ERRORS.md"), /^\| `([a-z-]+)`/gm);
  assertCovered(codes, (it) => `error.${it}` in errors, `${defects} ${otherClients} ${handledByPages}`);
});

test("every cause of an invalid field or file has a message", () => {
  const [variants] = find(read("node/api/src/error.rs"), /enum Cause \{([^}]+)/g);
  const names = find(variants, /^ +(\w+),$/gm).map((it) => it.replace(/\B[A-Z]/g, "-$&").toLowerCase());
  assertCovered(names, (it) => it in causes);
  assertCovered(
    find(importSource, /\b(?:Error::new|encoding_error)\(\s*"([a-z-]+)"/g),
    (it) => names.includes(it) || `error.${it}` in errors || `problem.${it}` in importStatuses,
    // A preview never fails with these codes.
    "bad-character is-a-table no-rates",
  );
});

test("every field that a contract refuses in a form has a message", () => {
  // Each exception is a field that no form lets the user type, or that the API validates first.
  for (const [resource, contract, exceptions] of [
    ["aeo", "aeo", "guard scheme value activations"],
    ["agreements", "agreements", "owner holder two_persons replaces clauses record_type months documents cutoff"],
    ["documents", "documents", "day goods holder kind"],
    ["tables", "reference-tables", "owner"],
  ]) {
    const fields = find(sourceOf(`contracts/${contract}/src`), /bad_argument\(\s*"(?:\w+\.)*(\w+)"/g);
    assertCovered(fields, (it) => `${resource}.${it}` in fieldErrors, exceptions);
  }
});

test("every error of a row or a record, and every conflict, has a message", () => {
  const [table] = find(read("docs/reference/IMPORTS.md"), /^\| Subject \| Codes \|\n((?:\|.*\n)+)/gm);
  const codes = [
    ...find(table, /`([a-z-]+)`/g),
    ...find(importSource, /\.(?:with_code|coded)\("([a-z-]+)"/g),
    ...find(read("node/records/src/problem.rs"), /^ +\w+ = "([a-z-]+)";/gm),
  ];
  // The general code has the messages `invalidCell` and `invalidRow`.
  assertCovered(codes, (it) => it in rowErrors, "invalid");
  const [conflicts] = find(read("docs/reference/IMPORTS.md"), /`conflict` also has a `cause`(.+?)\n\n/gs);
  assertCovered(find(conflicts, /`([a-z-]+)`/g), (it) => `conflict.${it}` in rowErrors);
});

test("every notice of an import has a message", () => {
  assertCovered(
    find(importSource, /(?:Notice::new|\.notice)\(\s*"([a-z-]+)"/g),
    (it) => `notice.${it}` in imports || `notice.${it}` in tables,
    // Only the command line's XML export has these notices.
    "roles-without-code statuses-without-code shortened-values",
  );
});
