/** Turns one Markdown file into HTML, with GitHub's anchors and with links that work inside the manual. */
import { readFileSync } from "node:fs";
import { posix } from "node:path";
import GithubSlugger from "github-slugger";
import MarkdownIt, { type Token } from "markdown-it";
import { servedPath } from "../src/text/manual";

export interface Page {
  source: string;
  language: string;
  title: string;
  html: string;
  sections: { level: string; anchor: string; heading: string; text: string }[];
  /**
   * The links to other pages. `heading` is the heading above the link, and `row` is the first cell of the link's table
   * row.
   */
  links: { source: string; text: string; heading: string; row: string }[];
}

const markdown = new MarkdownIt({ html: true });
export const { escapeHtml } = markdown.utils;

// Wide tables and code blocks scroll separately. They are focusable, so that the keyboard can scroll them.
markdown.renderer.rules.table_open = () => '<div class="table" tabindex="0"><table>';
markdown.renderer.rules.table_close = () => "</table></div>";
markdown.renderer.rules.fence = (tokens, at) => {
  const { content, info } = tokens[at] as Token;
  const columns = Math.max(...content.split("\n").map((it) => it.length));
  return `<pre tabindex="0"${info ? "" : ` style="--columns: ${columns}"`}><code>${escapeHtml(content)}</code></pre>`;
};

const plain = (tokens: Token[]): string =>
  tokens.map((it) => (it.type === "softbreak" ? " " : /^(text|code_inline)$/.test(it.type) ? it.content : "")).join("");

/** Returns the address of a served file, relative to a page. Both are paths in the repository. */
export const address = (page: string, file: string): string =>
  posix.relative(posix.dirname(servedPath(page)), servedPath(file));

/** Reads a page. `served` has the repository's paths of all files of the manual. */
export function readPage(source: string, served: string[]): Page {
  const tokens = markdown.parse(readFileSync(`../${source}`, "utf8"), {});
  const slugger = new GithubSlugger();
  const sections: Page["sections"] = [];
  const links: Page["links"] = [];
  const resolve = (link: string): string => posix.join(posix.dirname(source), decodeURI(link));
  let row = "";

  function rewriteLink(open: Token, rest: Token[]): void {
    const [link = "", anchor] = String(open.attrGet("href") ?? "").split("#");
    const end = rest.findIndex((it) => it.type === "link_close");
    if (!link || link.includes(":")) return;
    const path = resolve(link);
    const text = plain(rest.slice(0, end));
    const file = [path, posix.join(path, "README.md")].find((it) => served.includes(it));
    if (file) {
      open.attrSet("href", address(source, file) + (anchor ? `#${anchor}` : ""));
      if (file.endsWith(".md")) links.push({ source: file, text, heading: sections.at(-1)?.heading ?? "", row });
    } else {
      // The manual does not contain the source code, so the reader gets the file's path in place of a link.
      const content = text === path ? "" : ` (<code class="source">${escapeHtml(path)}</code>)`;
      Object.assign(open, { type: "html_inline", content: "" });
      Object.assign(rest[end] ?? {}, { type: "html_inline", content });
    }
  }

  for (const [at, { type, children }] of tokens.entries()) {
    if (type === "tr_close") row = "";
    const parent = tokens[at - 1];
    if (!children || !parent) continue;
    const text = plain(children);
    const section = sections.at(-1);
    if (parent.type === "td_open") row ||= text;
    if (parent.type === "heading_open") {
      const anchor = slugger.slug(text);
      parent.attrSet("id", anchor);
      sections.push({ level: parent.tag, anchor, heading: text, text: "" });
    } else if (section) section.text += ` ${text}`;
    children.forEach((it, at) => it.type === "link_open" && rewriteLink(it, children.slice(at)));
  }
  const html = markdown.renderer
    .render(tokens, markdown.options, {})
    .replace(/(?<=<img src=")[^":]+/g, (link) => address(source, resolve(link)));
  const language = /^docs\/guides\/([^/]+)\//.exec(source)?.[1] ?? "en";
  return { source, language, title: sections[0]?.heading ?? source, html, sections, links };
}
