/** Builds the manual as a static site, from the files and directories that `sources.txt` lists. */
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { build } from "esbuild";
import MiniSearch from "minisearch";
import { servedPath } from "../src/text/manual";
import { layout } from "./layout";
import { type Page, readPage } from "./markdown";
import { INDEX, type Passage } from "./search";

const filesOf = (path: string): string[] =>
  statSync(`../${path}`).isFile()
    ? [path]
    : readdirSync(`../${path}`)
        .sort()
        .flatMap((it) => filesOf(`${path}/${it}`));

function searchIndex(pages: Page[]): string {
  const index = new MiniSearch<Passage>(INDEX);
  for (const { source, language, title, sections } of pages) {
    for (const [at, { anchor, heading, text }] of sections.entries()) {
      const id = servedPath(source) + (at ? `#${anchor}` : "");
      index.add({ id, page: title, heading: at ? heading : "", text, language });
    }
  }
  return JSON.stringify(index);
}

/** Writes the site into `out`, and returns the sources of its pages. */
export async function buildManual(out: string): Promise<string[]> {
  function write(path: string, content: string | Buffer): void {
    mkdirSync(dirname(join(out, path)), { recursive: true });
    writeFileSync(join(out, path), content);
  }
  const files = readFileSync("manual/sources.txt", "utf8").trim().split("\n").flatMap(filesOf);
  const pages = new Map(files.filter((it) => it.endsWith(".md")).map((it) => [it, readPage(it, files)]));

  const { metafile } = await build({
    entryPoints: ["manual/client.ts"],
    outdir: join(out, "assets"),
    entryNames: "manual-[hash]",
    bundle: true,
    minify: true,
    metafile: true,
    target: "es2022",
    loader: { ".woff2": "file" },
    logLevel: "warning",
  });
  const asset = (type: string): string =>
    `assets/${basename(Object.keys(metafile.outputs).find((it) => it.endsWith(type)) ?? "")}`;
  const json = searchIndex([...pages.values()]);
  const index = `assets/search-${createHash("sha256").update(json).digest("hex").slice(0, 8)}.json`;
  const site = { pages, assets: { script: asset(".js"), style: asset(".css"), index } };

  write(index, json);
  write("favicon.svg", readFileSync("public/favicon.svg"));
  for (const file of files) {
    const page = pages.get(file);
    write(servedPath(file), page ? layout(page, site) : readFileSync(`../${file}`));
  }
  return [...pages.keys()];
}
