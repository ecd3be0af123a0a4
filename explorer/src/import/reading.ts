/** Sends a file to the node for parsing. These requests change no data. */
import { api, ok, type Schemas } from "../api/client";
import type { Mapping } from "./mapping";

export type Absence = Schemas["MissingAnswer"];
/**
 * The node's preview of a file. For authorizations, `absence` lists those that are on the ledger but missing from the
 * file.
 */
export type FilePreview = Schemas["ImportPreviewAnswer"] & { absence?: Absence };
export type PreviewRow = Schemas["ImportRowAnswer"];
export type RowError = Schemas["ImportErrorAnswer"] & {
  /** For a control result: the record's field, unless the column fills several. */
  pointer?: string;
  /** Whether `field` is the path of a record's field instead of a heading. */
  lacksColumn?: boolean;
};
export type Remedy = Schemas["RemedyAnswer"];
export type Draft = Schemas["ImportDraftAnswer"];
export type UnitQuestion = Schemas["ImportUnitQuestionAnswer"];
export type DraftField = Schemas["ImportDraftFieldAnswer"];

/** The kinds of import that use a mapping and write their rows to the ledger. */
export type RowKind = "authorizations" | "control-result";

/** The kinds of import that use a mapping. Declarations are only scored, and are not written to the ledger. */
export type MappedKind = RowKind | "declarations";

export interface Upload {
  name: string;
  bytes: Uint8Array<ArrayBuffer>;
}

type Settings = Omit<Schemas["ImportForm"], "file" | "mapping"> & { mapping?: Mapping };

/** The largest file that the node accepts. */
export const MAX_FILE_MIB = 32;

function base64(bytes: Upload["bytes"]): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result).split(",")[1] ?? "");
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(new Blob([bytes]));
  });
}

export async function read(
  kind: MappedKind | "table" | "entries",
  file: Upload,
  settings: Settings,
): Promise<FilePreview> {
  const body = { ...settings, file: await base64(file.bytes) };
  const preview = await ok(api.POST("/v1/imports/{kind}", { params: { path: { kind } }, body: body as never }));
  if (kind === "control-result") addPointers(preview);
  return preview;
}

function addPointers({ rows, fields, columns }: FilePreview): void {
  for (const error of rows.flatMap((it): RowError[] => it.errors)) {
    const [field, other] = fields.filter((it) => it.column === error.field);
    error.lacksColumn = /^[a-z][\w/]*$/.test(error.field) && !columns.some((it) => it.heading === error.field);
    if (error.lacksColumn) error.pointer = `/${error.field}`;
    else if (field && !other) error.pointer = `/${field.name}`;
  }
}

/** Requests a file's preview. For authorizations, also requests those that are missing from the file. */
export async function fetchPreview(
  kind: RowKind,
  file: Upload,
  options: Settings & { expect_missing?: number },
): Promise<FilePreview> {
  const { expect_missing, ...settings } = options;
  const preview = await read(kind, file, settings);
  if (kind !== "authorizations" || preview.problem) return preview;
  // `understood` holds a row's fields as the node parsed them.
  const numbers = preview.rows.flatMap((it) => it.understood?.number ?? []);
  const list = { numbers, unread_rows: preview.rows.length - numbers.length, partial: preview.partial };
  const body = { ...list, suspend_missing: settings.suspend_missing, expect_missing };
  return { ...preview, absence: await ok(api.POST("/v1/aeo/authorizations/missing", { body })) };
}

/**
 * Returns the authorization number in a row's status change. It may differ from the authorization number in the row
 * itself.
 */
export const changedNumber = (row: PreviewRow): string =>
  (row.status_change?.request as { number?: string } | undefined)?.number ?? "";

export const isBad = (row: PreviewRow): boolean => row.errors.length > 0;

/** Counts the rows of the source file. One record may be merged from several rows. */
export const countRows = (rows: readonly { lines: number[] }[]): number =>
  rows.reduce((sum, it) => sum + it.lines.length, 0);
