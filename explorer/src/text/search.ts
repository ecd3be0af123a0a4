/** Prepares typed text for a comparison. */

/** Removes case, accents and separators. */
export const searchText = (text: string): string =>
  text
    .toLowerCase()
    .normalize("NFKD")
    .replace(/[^\p{L}\p{N}]/gu, "");
