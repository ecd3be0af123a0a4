/** Builds the verification page as one self-contained HTML file, dist/verify.html. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { buildSync } from "esbuild";

/** The package's root directory, relative to the compiled file in `dist/page`. */
const PACKAGE = new URL("../../", import.meta.url);

const LOCALES = new URL("src/locales/", PACKAGE);
const locales = readdirSync(LOCALES)
  .sort()
  .map((name) => [name.replace(/\.json$/, ""), JSON.parse(readFileSync(new URL(name, LOCALES), "utf8"))]);
const { version } = JSON.parse(readFileSync(new URL("package.json", PACKAGE), "utf8"));

function bundleAndMinify(entry: string): string {
  const { outputFiles } = buildSync({
    absWorkingDir: fileURLToPath(PACKAGE),
    entryPoints: [entry],
    define: { LOCALES: JSON.stringify(Object.fromEntries(locales)), VERSION: JSON.stringify(version) },
    bundle: true,
    minify: true,
    write: false,
    target: "es2020",
    legalComments: "inline",
  });
  return outputFiles.map((it) => it.text.trim()).join("\n");
}

/** Returns the hash source with which the Content Security Policy allows an inline script or style. */
function cspHash(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}

const style = bundleAndMinify("page/style.css");
const script = bundleAndMinify("page/main.ts");
const policy = [
  "default-src 'none'",
  `script-src ${cspHash(script)}`,
  `style-src ${cspHash(style)}`,
  "base-uri 'none'",
  "form-action 'none'",
  "require-trusted-types-for 'script'",
].join("; ");

/** Elements of page/index.html, each with its replacement. */
const replacements = {
  '<meta charset="utf-8" />': `<meta charset="utf-8" /><meta http-equiv="Content-Security-Policy" content="${policy}" />`,
  '<link rel="stylesheet" href="style.css" />': `<style>${style}</style>`,
  '<script src="main.js"></script>': `<script>${script}</script>`,
};
let page = readFileSync(new URL("page/index.html", PACKAGE), "utf8");
for (const [element, replacement] of Object.entries(replacements)) {
  if (!page.includes(element)) throw new Error(`page/index.html has no ${element}`);
  page = page.replace(element, () => replacement);
}
writeFileSync(new URL("dist/verify.html", PACKAGE), page);
