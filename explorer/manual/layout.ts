/** The masthead, the navigation and the table of contents around a page. */
import { readFileSync } from "node:fs";
import type english from "../locales/en.json";
import { servedPath, translatedPath } from "../src/text/manual";
import { address, escapeHtml, type Page } from "./markdown";

export interface Site {
  pages: Map<string, Page>;
  /** Paths below the manual's root. */
  assets: { script: string; style: string; index: string };
}

const CONTENTS = "docs/README.md";
const GUIDES = "docs/guides/README.md";

const locales = new Map<string, typeof english>();
function locale(language: string): typeof english {
  const found = locales.get(language) ?? JSON.parse(readFileSync(`locales/${language}.json`, "utf8"));
  locales.set(language, found);
  return found;
}

function link(from: Page, to: string, text: string): string {
  const current = to === from.source ? ' aria-current="page"' : "";
  const label = escapeHtml(text.charAt(0).toUpperCase() + text.slice(1));
  return `<a href="${address(from.source, to)}"${current}>${label}</a>`;
}

/** Renders the links of an index page, grouped by audience. A link's table row or heading names its audience. */
function groups(page: Page, links: Page["links"], language: string, isOpen: boolean): string {
  const reader = (it: Page["links"][number]): string => it.row || it.heading;
  const distinct = links.filter((it, at) => links.findIndex(({ source }) => source === it.source) === at);
  const all = [...new Set(distinct.map(reader))].map((name) => {
    const own = distinct.filter((it) => reader(it) === name);
    const open = isOpen || own.some((it) => it.source === page.source) ? " open" : "";
    const items = own.map((it) => link(page, it.source, it.text)).join("");
    return `<details lang="${language}"${open}><summary>${escapeHtml(name)}</summary>${items}</details>`;
  });
  return all.join("");
}

/** Renders the navigation: first the guides in the page's language, then the pages in the manual's index. */
function navigation(page: Page, { pages }: Site): string {
  const { shell } = locale(page.language);
  const index = pages.get(translatedPath(GUIDES, page.language)) ?? pages.get(GUIDES);
  const guides = index?.links.filter((it) => /^docs\/guides\/.*(?<!README)\.md$/.test(it.source)) ?? [];
  const reference = pages.get(CONTENTS)?.links.filter((it) => it.source !== GUIDES) ?? [];
  return `${index ? `<b>${link(page, index.source, shell["manual.guides"])}</b>` : ""}
${groups(page, guides, page.language, page.language !== "en")}
<b>${link(page, CONTENTS, shell["manual.reference"])}</b>
${groups(page, reference, "en", false)}`;
}

/** Returns links to the same guide in the other languages, and the table of contents. */
function margin(page: Page, { pages }: Site): string {
  const { shell } = locale(page.language);
  const original = (it: Page): string => it.source.replace(`guides/${it.language}/`, "guides/");
  const versions = [...pages.values()].filter((it) => it !== page && original(it) === original(page));
  const sections = page.sections.filter((it) => /h[23]/.test(it.level));
  const list = (title: string, items: string[]): string =>
    items.length > 1 ? `<nav aria-label="${escapeHtml(title)}"><b>${escapeHtml(title)}</b>${items.join("")}</nav>` : "";
  const languages = versions.map(
    (it) => `<span lang="${it.language}">${link(page, it.source, locale(it.language).language.name)}</span>`,
  );
  const contents = sections.map((it) => `<a class="${it.level}" href="#${it.anchor}">${escapeHtml(it.heading)}</a>`);
  return list(shell.language, languages) + list(shell["manual.contents"], contents);
}

/** Returns the whole document. Its own IDs start with a colon, which no heading's anchor has. */
export function layout(page: Page, site: Site): string {
  const t = (key: keyof typeof english.shell): string => escapeHtml(locale(page.language).shell[key]);
  const root = "../".repeat(servedPath(page.source).split("/").length - 1);
  return `<!doctype html>
<html lang="${page.language}" data-root="${root}" data-index="${site.assets.index}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(page.title)} · ${t("manual")}</title>
<link rel="icon" href="${root}favicon.svg">
<link rel="stylesheet" href="${root}${site.assets.style}">
<script src="${root}${site.assets.script}"></script>
</head>
<body>
<header>
<a class="skip" href="#:content">${t("skip")}</a>
<button class="menu" aria-expanded="false">${t("menu")}</button>
<a class="brand" href="${root}index.html"><b>Precinto</b> ${t("manual")}</a>
<div role="search">
<input id=":query" type="search" maxlength="200" autocomplete="off" aria-label="${t("manual.search")}" placeholder="${t("manual.search")}">
<div class="results"><p role="status" data-none="${t("manual.none")}" data-failed="${t("manual.failed")}"></p><ul></ul></div>
</div>
</header>
<nav class="pages" aria-label="${t("menu")}">${navigation(page, site)}</nav>
<aside>${margin(page, site)}</aside>
<main id=":content">${page.html}</main>
</body>
</html>
`;
}
