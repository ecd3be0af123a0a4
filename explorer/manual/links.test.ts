/** Checks the links of the built manual. These tests need no network, and run in the CI stage `house`. */
import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { PATHS_WITH_HELP, topicOf } from "../src/shell/topics";
import { servedPath } from "../src/text/manual";
import { buildManual } from "./build";

const out = mkdtempSync(join(tmpdir(), "precinto-manual-"));
after(() => rmSync(out, { recursive: true }));
const sources = await buildManual(out);
const pages = new Map(sources.map(servedPath).map((it) => [it, readFileSync(join(out, it), "utf8")]));
const SITE = "https://site.invalid/any/directory/";

test("every link, anchor and image resolves inside the manual's directory", () => {
  assert.equal(pages.size, sources.length, "two pages have the same address");
  const broken: string[] = [];
  let checked = 0;
  for (const [page, html] of pages) {
    for (const [, tag, link = ""] of html.matchAll(/<(\w+) [^>]*?\b(?:href|src)="([^"]*)"/g)) {
      if (tag === "a" && link.startsWith("https://")) continue;
      const { href } = new URL(link, SITE + page);
      const [file = "", anchor] = decodeURI(href).slice(SITE.length).split("#");
      const exists = anchor ? pages.get(file)?.includes(` id="${anchor}"`) : existsSync(join(out, file));
      if (!href.startsWith(SITE) || !exists) broken.push(`${page}: ${link}`);
      checked++;
    }
  }
  assert(checked > 1000, "the pages are not read right");
  assert.deepEqual(broken, []);
});

test("a link to source code becomes a path, and a link to a page never does", () => {
  const paths = [...[...pages.values()].join().matchAll(/class="source">([^<]+)/g)].map((it) => it[1] ?? "");
  assert(paths.includes("sdk/client/src/lib.rs"));
  assert.deepEqual(
    paths.filter((it) => it.endsWith(".md")),
    [],
    "add these pages to sources.txt",
  );
});

test("the navigation leads to every page of docs, and to the guides first", () => {
  const navigation = /<nav class="pages".*?<\/nav>/s.exec(pages.get("index.html") ?? "")?.[0] ?? "";
  const listed = [...navigation.matchAll(/href="([^"]+)"/g)].map((it) => it[1]);
  assert.equal(listed[0], "guides/index.html");
  const english = sources.filter((it) => /^docs\/(?!guides\/.*\/)/.test(it)).map(servedPath);
  assert.deepEqual(
    english.filter((it) => !listed.includes(it)),
    [],
  );
});

test("every Help link leads to a page", () => {
  assert.deepEqual(
    PATHS_WITH_HELP.map(topicOf).filter((it) => !sources.includes(it)),
    [],
  );
});
