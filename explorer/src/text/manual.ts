/** Where the manual's pages are. The explorer and the manual's build share these rules. */

/** Returns the path below `/manual/` of a file of the repository. */
export const servedPath = (source: string): string =>
  source
    .replace(/^docs\//, "")
    .replace(/README\.md$/, "index.md")
    .replace(/\.md$/, ".html");

/** Returns the source of a guide in a language. Other pages have no translation, and stay as they are. */
export const translated = (source: string, language: string): string =>
  source.replace(/^docs\/guides\//, `$&${language}/`);
