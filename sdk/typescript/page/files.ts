/** The chosen files: their paths, their digests and their results. */
import { sha256 } from "../src/bytes.js";
import { type Checked, checkFile, MAX_LIST_BYTES, type Proven, toHex, type Trust } from "../src/index.js";
import type { Row } from "../src/rows.js";

export const MAX_FILES = 5_000;
const HASH_CHUNK_BYTES = 1024 * 1024;

export interface ChosenFile {
  path: string;
  file: File;
}

/** A file after its check. */
export interface Item extends ChosenFile {
  /** SHA-256, in hex; empty if the file is unreadable, or larger than any proof. */
  digest: string;
  checked: Checked;
  /** For a list proof: each verified bundle, with the rows that it proves. */
  parts?: { proven: Proven; rows: Row[] }[];
  /** The result of `compareDocuments`. */
  comparison?:
    | { result: "same"; documents: Item[] }
    | { result: "different"; document: Item }
    | { result: "no-proof" };
}

export const toChosenFile = (file: File): ChosenFile => ({
  path: file.webkitRelativePath || file.name,
  file,
});

/** The part of the File System Access API that only Chromium has. */
interface Handle extends FileSystemFileHandle {
  values?: () => AsyncIterable<Handle>;
}

/**
 * Adds the files in a dropped directory to `files`, and stops once there are more than `MAX_FILES`. Call it during the
 * drop event, because `item` is not readable afterwards.
 */
export async function addDirectory(
  item: DataTransferItem & { getAsFileSystemHandle?: () => Promise<Handle> },
  files: ChosenFile[],
): Promise<void> {
  // Prefer file system handles. In Chromium, `webkitGetAsEntry` cannot list a directory if the page was opened from a
  // local file.
  if (item.getAsFileSystemHandle) await walkHandle(await item.getAsFileSystemHandle(), "", files);
  else await walkDirectoryEntry(item.webkitGetAsEntry() as FileSystemDirectoryEntry, files);
}

async function walkHandle(handle: Handle, parent: string, files: ChosenFile[]): Promise<void> {
  const path = parent + handle.name;
  if (!handle.values) return void files.push({ path, file: await handle.getFile() });
  for await (const child of handle.values()) {
    if (files.length > MAX_FILES) return;
    await walkHandle(child, `${path}/`, files);
  }
}

async function walkDirectoryEntry(directory: FileSystemDirectoryEntry, files: ChosenFile[]): Promise<void> {
  const reader = directory.createReader();
  for (;;) {
    const entries = await new Promise<FileSystemEntry[]>((...settle) => reader.readEntries(...settle));
    if (entries.length === 0) return;
    for (const entry of entries) {
      if (files.length > MAX_FILES) return;
      if (entry.isDirectory) await walkDirectoryEntry(entry as FileSystemDirectoryEntry, files);
      else {
        const file = await new Promise<File>((...settle) => (entry as FileSystemFileEntry).file(...settle));
        files.push({ path: entry.fullPath.slice(1), file });
      }
    }
  }
}

async function digestOf(file: File): Promise<string> {
  if (file.size > MAX_LIST_BYTES) return "";
  const hash = sha256.create();
  for (let offset = 0; offset < file.size; offset += HASH_CHUNK_BYTES) {
    hash.update(new Uint8Array(await file.slice(offset, offset + HASH_CHUNK_BYTES).arrayBuffer()));
  }
  return toHex(hash.digest());
}

/** Checks the files one at a time. Each read yields to the event loop, so the page stays responsive. */
export async function checkAll(
  chosen: ChosenFile[],
  trust: Trust,
  signal: AbortSignal,
  reportProgress: (fraction: number) => void,
): Promise<Item[]> {
  const items: Item[] = [];
  const onProgress = (done: number, total: number): void =>
    reportProgress((items.length + done / total) / chosen.length);
  for (const { path, file } of chosen) {
    const parts: Item["parts"] = [];
    const onPart = (proven: Proven, rows: Row[]): void => void parts.push({ proven, rows });
    const checked = await checkFile(file, trust, { signal, onProgress, onPart });
    // A read error can be ignored here, because `checked` already reports it.
    items.push({ path, file, checked, parts, digest: await digestOf(file).catch(() => "") });
    signal.throwIfAborted();
    // Report this file as done: `items` now includes it, and the next file has not started.
    onProgress(0, 1);
  }
  return items;
}
