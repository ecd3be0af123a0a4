/**
 * Downloads and previews the file of one version of a reference table. A download is checked against the digest on the
 * ledger.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { useMutation, useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ApiError, ok, type Schemas } from "../../api/client";
import { CHUNK_BYTES } from "../../api/files";
import { type Text, useText } from "../../text";
import { announce, ErrorNote, Loaded } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { download } from "../../ui/files";
import { Table } from "../../ui/tables";
import css from "./tables.module.css";

export type TableId = { owner: string; name: string };
export type Version = Schemas["TableVersionView"];
type Props = { table: TableId; version: Version };
type Chunk = Uint8Array<ArrayBuffer>;

/** The number of chunks in 256 MiB, the limit of `precinto table publish`. */
const MAX_CHUNKS = 1024;
const PREVIEW = { bytes: 16_384, lines: 12 };

async function readChunk({ table, version }: Props, chunk: number, t: Text<"tables" | "common">): Promise<Chunk> {
  const params = { path: { ...table, sha256: version.digest, chunk } };
  try {
    const request = api.GET("/v1/tables/{owner}/{name}/files/{sha256}/{chunk}", { params, parseAs: "arrayBuffer" });
    // The client returns no data for an empty body.
    return new Uint8Array((await ok(request)) ?? new ArrayBuffer(0));
  } catch (error) {
    const isFileMissing = error instanceof ApiError && ["file-not-here", "unknown-file"].includes(error.code);
    throw isFileMissing ? new Error(t("notHere")) : error;
  }
}

/**
 * Guesses a file's extension from its first bytes, because the ledger does not record the format. XLSX and ODS are both
 * zip files, but ODS has its media type near the start.
 */
function extensionOf(bytes = new Uint8Array()): string {
  if (bytesToHex(bytes.subarray(0, 4)) === "d0cf11e0") return "xls";
  const start = new TextDecoder().decode(bytes);
  if (start.startsWith("PK\x03\x04")) return start.slice(0, 100).includes("opendocument") ? "ods" : "xlsx";
  return /^\s*[[{]/.test(start) ? "json" : "csv";
}

async function downloadVerified(props: Props, t: Text<"tables" | "common">): Promise<void> {
  const hasher = sha256.create();
  const chunks = [] as Chunk[];
  do {
    if (chunks.length > MAX_CHUNKS) throw new Error(t("tooLarge"));
    const chunk = await readChunk(props, chunks.length, t);
    hasher.update(chunk);
    chunks.push(chunk);
  } while (chunks.at(-1)?.length === CHUNK_BYTES);
  if (bytesToHex(hasher.digest()) !== props.version.digest) throw new Error(t("mismatch"));
  const extension = extensionOf(chunks[0]);
  download(`${props.table.name}-${props.version.label}.${extension}`, new Blob(chunks));
  announce(t("matches"));
}

export function Download({ primary, ...props }: Props & { primary?: boolean }): ReactElement {
  const t = useText("tables", "common");
  const c = useText("common");
  const { mutate, isPending, error } = useMutation({ mutationFn: () => downloadVerified(props, t) });
  return (
    <div className={css.download}>
      <Button
        kind={primary ? "primary" : "link"}
        aria-label={primary ? undefined : t("downloadVersion", { label: props.version.label })}
        aria-disabled={isPending}
        onClick={() => isPending || mutate()}
      >
        {isPending ? c("working") : t(primary ? "downloadCurrent" : "download")}
      </Button>
      {error && <ErrorNote error={error} />}
    </div>
  );
}

/**
 * Returns the first rows as the node parses them. For a text file that is not a table, such as a schema, returns the
 * first lines.
 */
async function readPreview(props: Props, t: Text<"tables" | "common">): Promise<Schemas["TableRowsAnswer"] | string> {
  const start = (await readChunk(props, 0, t)).subarray(0, PREVIEW.bytes);
  const isText = ["csv", "json"].includes(extensionOf(start));
  const lines = new TextDecoder().decode(start, { stream: true }).split(/\r?\n/, PREVIEW.lines).join("\n");
  if (isText && props.version.rows === 0) return lines;
  const params = { path: { ...props.table, number: props.version.number }, query: { limit: PREVIEW.lines } };
  try {
    return await ok(api.GET("/v1/tables/{owner}/{name}/versions/{number}/rows", { params }));
  } catch (error) {
    if (isText && error instanceof ApiError && ["bad-file", "bad-rows", "too-many-items"].includes(error.code))
      return lines;
    throw error;
  }
}

/**
 * A preview of the file. It loads only when the user opens it, because the node may have to fetch the file from its
 * owner.
 */
export function Preview(props: Props): ReactElement {
  const t = useText("tables", "common");
  const [open, setOpen] = useState(false);
  const query = useQuery({
    queryKey: ["table-preview", props.table, props.version.number],
    enabled: open,
    staleTime: Infinity,
    queryFn: () => readPreview(props, t),
  });
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{t("preview")}</summary>
      {open && (
        <Loaded query={query}>
          {(preview) => (
            <>
              {typeof preview === "string" ? (
                <pre className={css.lines} role="group" aria-label={t("file")} tabIndex={0}>
                  {preview}
                </pre>
              ) : (
                <Table<string[]>
                  label={t("file")}
                  empty={t("noRows")}
                  rows={preview.rows}
                  columns={preview.columns.map((title, index) => ({
                    title: title || `#${index + 1}`,
                    cell: (row) => row[index],
                  }))}
                />
              )}
              <small>{t("previewNote")}</small>
            </>
          )}
        </Loaded>
      )}
    </details>
  );
}
