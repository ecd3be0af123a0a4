/**
 * Writes a table as an XLSX workbook. Uses no web workers, because the Content Security Policy forbids workers from
 * blob URLs.
 */
import { strToU8, zipSync } from "fflate";
import type { Cell } from "./files";

/** Excel's limits: the rows of a sheet below the headings, and the characters in one cell. */
export const LIMITS = { rows: 1_048_575, characters: 32_767 };

/** Whether a sheet holds the headings and all rows without truncation. */
export const fits = (rows: Cell[][]): boolean =>
  rows.length <= LIMITS.rows + 1 && rows.every((row) => row.every((it) => String(it).length <= LIMITS.characters));

const SCHEMAS = "http://schemas.openxmlformats.org";
/** The attribute that declares the main XML namespace. */
const MAIN = `xmlns="${SCHEMAS}/spreadsheetml/2006/main"`;
const RELATIONS = `${SCHEMAS}/officeDocument/2006/relationships`;
/** The common prefix of the workbook's media types. */
const TYPE = "application/vnd.openxmlformats-officedocument.spreadsheetml";
const SHEET = "worksheets/sheet1.xml";

function relations(targets: Record<string, string>): string {
  const elements = Object.entries(targets).map(
    ([id, to]) => `<Relationship Id="${id}" Type="${RELATIONS}/${id}" Target="${to}"/>`,
  );
  return `<Relationships xmlns="${SCHEMAS}/package/2006/relationships">${elements.join("")}</Relationships>`;
}

/** The parts that every workbook has. Cell style 1 is text, and 2 is bold text. */
const PARTS = {
  "[Content_Types].xml": `<Types xmlns="${SCHEMAS}/package/2006/content-types">
    <Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>
    <Override PartName="/xl/workbook.xml" ContentType="${TYPE}.sheet.main+xml"/>
    <Override PartName="/xl/styles.xml" ContentType="${TYPE}.styles+xml"/>
    <Override PartName="/xl/${SHEET}" ContentType="${TYPE}.worksheet+xml"/></Types>`,
  "_rels/.rels": relations({ officeDocument: "xl/workbook.xml" }),
  "xl/_rels/workbook.xml.rels": relations({ worksheet: SHEET, styles: "styles.xml" }),
  "xl/workbook.xml": `<workbook ${MAIN} xmlns:r="${RELATIONS}">
    <sheets><sheet name="Sheet1" sheetId="1" r:id="worksheet"/></sheets></workbook>`,
  "xl/styles.xml": `<styleSheet ${MAIN}>
    <fonts><font><sz val="11"/><name val="Calibri"/></font><font><b/><sz val="11"/><name val="Calibri"/></font></fonts>
    <fills><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>
    <borders><border/></borders><cellStyleXfs><xf/></cellStyleXfs>
    <cellXfs><xf/><xf numFmtId="49" applyNumberFormat="1"/>
    <xf numFmtId="49" fontId="1" applyNumberFormat="1" applyFont="1"/></cellXfs>
    <cellStyles><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>`,
};

/**
 * Matches the characters that need an `_xHHHH_` escape: those that XML cannot contain, and an underscore that would be
 * mistaken for the start of an escape.
 */
const UNWRITABLE = /[^\t\n -\ufffd]|_(?=x[0-9A-Fa-f]{4})/g;

const escapeXml = (text: string): string =>
  text
    .replace(UNWRITABLE, (it) => `_x${it.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}_`)
    .replace(/[&<>]/g, (it) => `&#${it.charCodeAt(0)};`);

const columnLetters = (column: number): string =>
  column < 0 ? "" : columnLetters(Math.floor(column / 26) - 1) + String.fromCharCode(65 + (column % 26));

function cell(value: Cell, rowNumber: number, column: number): string {
  const text = String(value ?? "");
  const cellReference = `r="${columnLetters(column)}${rowNumber}"`;
  // Spreadsheets keep only 15 significant digits, so larger numbers are written as text.
  if (typeof value === "number" && Math.abs(value) < 1e15) return `<c ${cellReference}><v>${text}</v></c>`;
  const style = rowNumber === 1 ? 2 : 1;
  return (
    text && `<c ${cellReference} s="${style}" t="inlineStr"><is><t xml:space="preserve">${escapeXml(text)}</t></is></c>`
  );
}

function sheet(rows: Cell[][]): string {
  const data = rows.map(
    (row, index) => `<row r="${index + 1}">${row.map((it, column) => cell(it, index + 1, column)).join("")}</row>`,
  );
  return `<worksheet ${MAIN}><sheetFormatPr defaultColWidth="24" defaultRowHeight="15"/>
    <sheetData>${data.join("")}</sheetData></worksheet>`;
}

/**
 * Builds the workbook. The caller must check the rows with `fits` first. A string is always written as text, never as a
 * formula.
 */
export function xlsx(rows: Cell[][]): Blob {
  const parts = Object.entries({ ...PARTS, [`xl/${SHEET}`]: sheet(rows) });
  const encode = (text: string): Uint8Array => strToU8(`<?xml version="1.0" encoding="UTF-8"?>\n${text}`);
  // Use `zipSync`: strict XLSX readers refuse the headers that fflate's streaming `Zip` writes.
  const file = zipSync(Object.fromEntries(parts.map(([name, text]) => [name, encode(text)])));
  return new Blob([file.slice()], { type: `${TYPE}.sheet` });
}
