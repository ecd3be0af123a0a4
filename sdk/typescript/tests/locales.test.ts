import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";

const LOCALES = new URL("../../src/locales/", import.meta.url);

/** Each key with the placeholders of its message. */
function shape(name: string): string[] {
  const messages: Record<string, string> = JSON.parse(readFileSync(new URL(name, LOCALES), "utf8"));
  return Object.entries(messages).map(([key, text]) => `${key} ${text && text.match(/\{.*?\}/g)?.sort()}`);
}

test("each language has the keys and placeholders of English", () => {
  const names = readdirSync(LOCALES);
  for (const name of ["es.json", "fr.json", "pt.json"]) assert.ok(names.includes(name), name);
  for (const name of names) assert.deepEqual(shape(name), shape("en.json"), name);
});
