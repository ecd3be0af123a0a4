/** The paths of the manual's pages. The explorer and the manual's build share these rules. */

/**
 * Converts a path in the repository to the path under `/manual/` at which the file is served. The project's README is
 * the start page, so the index of `docs` gets another name.
 */
export const servedPath = (source: string): string =>
  source
    .replace(/^docs\/README\.md$/, "contents.md")
    .replace(/^docs\//, "")
    .replace(/README\.md$/, "index.md")
    .replace(/\.md$/, ".html");

/** Returns the path of a guide's translation. Only guides are translated, so other paths are returned unchanged. */
export const translatedPath = (source: string, language: string): string =>
  source.replace(/^docs\/guides\//, `$&${language}/`);
