/** Bold text in a guide is a label of the explorer or of the verification page, in the guide's language. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { LOCALES } from "./locales";

for (const language of ["en", "es", "fr", "pt"]) {
  test(`the guides in ${language} name only labels that exist`, () => {
    const verifier = JSON.parse(readFileSync(`../sdk/typescript/src/locales/${language}.json`, "utf8"));
    const labels = new Set([verifier, ...Object.values(LOCALES[language])].flatMap((it) => Object.values(it)));
    const directory = `../docs/guides/${language === "en" ? "" : language}`;
    const bold = readdirSync(directory)
      .filter((name) => name.endsWith(".md"))
      .flatMap((name) =>
        [...readFileSync(`${directory}/${name}`, "utf8").matchAll(/\*\*([^*]+)\*\*/g)].map((it) => ({
          name,
          label: it[1].replace(/\n[> ]*/g, " "),
        })),
      );
    assert(bold.length > 0);
    assert.deepEqual(
      bold.filter((it) => !labels.has(it.label)),
      [],
    );
  });
}
