import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { IntlMessageFormat } from "intl-messageformat";
import { LOCALES } from "./locales";

/** Returns every message of a language as `["section: key", pattern]`. */
const messagesOf = (code: string): [string, string][] =>
  Object.entries(LOCALES[code]).flatMap(([section, messages]) =>
    Object.entries(messages).map(([key, pattern]): [string, string] => [`${section}: ${key}`, pattern]),
  );

function argumentsOf(name: string, pattern: string): string[] {
  assert(typeof pattern === "string" && pattern.trim(), `${name} has no text`);
  let ast = "";
  assert.doesNotThrow(() => {
    ast = JSON.stringify(new IntlMessageFormat(pattern, "en", {}, { ignoreTag: true }).getAst());
  }, `${name} does not parse`);
  return [...new Set([...ast.matchAll(/"type":[1-6],"value":"(\w+)"/g)].map((it) => it[1]))].sort();
}

const english = new Map(messagesOf("en"));

for (const [code, { language }] of Object.entries(LOCALES)) {
  const messages = new Map(messagesOf(code));

  test(`${code}.json has exactly the keys of en.json, in their order`, () => {
    const keys = [...messages.keys()];
    const wanted = [...english.keys()];
    assert.deepEqual(
      { missing: wanted.filter((it) => !messages.has(it)), unknown: keys.filter((it) => !english.has(it)) },
      { missing: [], unknown: [] },
    );
    // The order of the keys is the order of the options in a select field.
    assert.equal(
      keys.find((it, at) => it !== wanted[at]),
      undefined,
    );
  });

  test(`${code}.json has no duplicate key`, () => {
    // Parsing keeps only the last value of a duplicate key.
    const keysOf = (text: string): string[] => text.match(/^ *"[^"]*":/gm) ?? [];
    const parsed = keysOf(JSON.stringify(LOCALES[code], undefined, 2));
    const written = keysOf(readFileSync(`locales/${code}.json`, "utf8"));
    assert.deepEqual([...written].sort(), [...parsed].sort());
  });

  test(`every message of ${code}.json parses and has the arguments of the English message`, () => {
    for (const [name, pattern] of messages) {
      const wanted = argumentsOf(name, english.get(name) ?? pattern);
      assert.deepEqual(argumentsOf(name, pattern), wanted, `${name} must have the arguments [${wanted}]`);
    }
  });

  test(`${code}.json names a known locale and its decimal signs`, () => {
    assert.deepEqual(Intl.getCanonicalLocales(code), [code]);
    assert.equal(Intl.NumberFormat.supportedLocalesOf(language.locale).length, 1);
    assert.match(language.decimalSigns, /^(\.,?|,\.?)$/);
  });
}

test("every translated error code exists", () => {
  const page = readFileSync("../docs/integrating/ERRORS.md", "utf8");
  const documented = [...page.matchAll(/^\| `([a-z-]+)`/gm)].map((it) => it[1]);
  // The last two codes arise in the browser.
  const known = [...documented, "unreachable", "still-pending"].map((it) => `error.${it}`);
  assert.deepEqual(
    Object.keys(LOCALES.en.errors).filter((it) => !known.includes(it)),
    [],
  );
});
