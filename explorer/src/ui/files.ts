/** Files that a page offers for download. */

export function download(name: string, content: BlobPart, type = "application/octet-stream"): void {
  const link = Object.assign(document.createElement("a"), {
    download: name,
    href: URL.createObjectURL(new Blob([content], { type })),
  });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

export type Cell = string | number | null | undefined;

/**
 * Matches every position at which a spreadsheet could see the start of a formula. This includes positions after any
 * common separator, because the spreadsheet may split cells there.
 */
const FORMULA = /(?<=^|[,;\t\r\n])(?=(?:['"]|[^\S\t\r\n])*[=+\-@\uff1d\uff0b\uff0d\uff20])/g;

/** CSV for spreadsheets: UTF-8 with a byte order mark. Text that looks like a formula gets a leading apostrophe. */
export function csv(rows: Cell[][]): string {
  const field = (cell: Cell): string =>
    typeof cell === "string" ? `"${cell.replace(FORMULA, "'").replaceAll('"', '""')}"` : String(cell ?? "");
  return `\uFEFF${rows.map((row) => `${row.map(field).join(",")}\r\n`).join("")}`;
}
