import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { errors } from "../src/text/errors";
import { IntlMessageFormat } from "intl-messageformat";

test("every translation parses and has the arguments of the English message", async () => {
  const files = readdirSync("src", { recursive: true, encoding: "utf8" }).filter((it) => it.endsWith(".ts"));
  const catalogues = files.filter((it) => readFileSync(`src/${it}`, "utf8").includes("satisfies Messages"));
  assert(catalogues.length > 5);
  const argumentsOf = (pattern: string): string[] => {
    const ast = JSON.stringify(new IntlMessageFormat(pattern, "en", {}, { ignoreTag: true }).getAst());
    return [...new Set([...ast.matchAll(/"type":[1-6],"value":"(\w+)"/g)].map((it) => it[1]))].sort();
  };
  for (const file of catalogues) {
    const exported = Object.values<Record<string, string[]>>(await import(`../src/${file}`));
    for (const [key, [english, ...others]] of exported.flatMap((it) => Object.entries(it))) {
      for (const other of others) assert.deepEqual(argumentsOf(other), argumentsOf(english), `${file}: ${key}`);
    }
  }
});

test("every translated error code exists", () => {
  const documented = [...readFileSync("../docs/integrating/ERRORS.md", "utf8").matchAll(/^\| `([a-z-]+)`/gm)].map((it) => it[1]);
  const known = [...documented, "unreachable", "still-pending"].map((it) => `error.${it}`);
  assert.deepEqual(
    Object.keys(errors).filter((it) => !known.includes(it)),
    [],
  );
});
