/**
 * Builds the pages and the manual into `dist`, which the binary embeds, or into the directory of the first argument.
 */
import { createHash } from "node:crypto";
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";
import { buildManual } from "./manual/build";
import type { Language } from "./src/text/language";

const out = process.argv[2] ?? "dist";
const ENTRY = "src/main.tsx";
const VERIFIER_LOCALES = "../sdk/typescript/src/locales";

rmSync(out, { recursive: true, force: true });
mkdirSync(join(out, "assets"), { recursive: true });

/** Writes a file of `locales/` as an asset, and returns the language's metadata with the asset's URL. */
function writeLocale(code: string): Language {
  const { language, ...messages } = JSON.parse(readFileSync(`locales/${code}.json`, "utf8")) as { language: Language };
  const own = `${VERIFIER_LOCALES}/${code}.json`;
  const verifier = JSON.parse(readFileSync(existsSync(own) ? own : `${VERIFIER_LOCALES}/en.json`, "utf8")) as object;
  const json = JSON.stringify({ messages, verifier });
  const url = `/assets/locale-${code}-${createHash("sha256").update(json).digest("hex").slice(0, 8)}.json`;
  writeFileSync(join(out, url), json);
  // Number fields read only the digits 0 to 9, so every language shows these.
  const locale = new Intl.Locale(language.locale, { numberingSystem: "latn" }).toString();
  return { ...language, locale, code, url };
}
const codes = readdirSync("locales").flatMap((name) => (name.endsWith(".json") ? basename(name, ".json") : []));
const languages = [...new Set(["en", ...codes.sort()])].map(writeLocale);

const manual = await buildManual(join(out, "manual"));

const { metafile } = await build({
  entryPoints: [ENTRY],
  outdir: join(out, "assets"),
  publicPath: "/assets",
  entryNames: "[name]-[hash]",
  define: { LOCALES: JSON.stringify(languages), MANUAL: JSON.stringify(manual) },
  bundle: true,
  splitting: true,
  minify: true,
  metafile: true,
  format: "esm",
  target: "es2022",
  loader: { ".woff2": "file" },
  logLevel: "warning",
});

const [script, { cssBundle = "" } = {}] =
  Object.entries(metafile.outputs).find(([, it]) => it.entryPoint === ENTRY) ?? [];
if (!script) throw new Error(`esbuild wrote no output for ${ENTRY}`);
const page = readFileSync("public/index.html", "utf8");
writeFileSync(
  join(out, "index.html"),
  page.replace("main.js", basename(script)).replace("main.css", basename(cssBundle)),
);
copyFileSync("public/favicon.svg", join(out, "favicon.svg"));
copyFileSync("../sdk/typescript/dist/verify.html", join(out, "verify.html"));

const gzipped = new Map<string, number>();
for (const name of readdirSync(out, { recursive: true, encoding: "utf8" })) {
  // The entry's style sheet includes those of all pages.
  if (/^assets.*\.css$/.test(name) && basename(name) !== basename(cssBundle)) rmSync(join(out, name));
  else if (/\.(html|js|json|css|svg)$/.test(name)) {
    const bytes = gzipSync(readFileSync(join(out, name)), { level: 9 });
    writeFileSync(join(out, `${name}.gz`), bytes);
    if (name.startsWith("assets")) gzipped.set(basename(name), bytes.length);
  }
}

// The shell is the entry with everything that it imports statically.
const outputs = new Map(Object.entries(metafile.outputs).map(([path, it]) => [basename(path), it]));
const shell = new Set([basename(script)]);
for (const name of shell) {
  for (const it of outputs.get(name)?.imports ?? []) if (it.kind === "import-statement") shell.add(basename(it.path));
}
const kilobytes = (names: string[]): number =>
  Math.round(names.reduce((sum, it) => sum + (gzipped.get(it) ?? 0), 0) / 1000);
const scripts = [...gzipped.keys()].filter((name) => name.endsWith(".js"));
console.log(`explorer: gzipped JavaScript: shell ${kilobytes([...shell])} KB, all pages ${kilobytes(scripts)} KB`);
const sizes = languages.map(({ code, url }) => `${code} ${kilobytes([basename(url)])} KB`);
console.log(`explorer: gzipped messages: ${sizes.join(", ")}`);
