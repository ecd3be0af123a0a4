/** Hashes and uploads files in chunks, because a file may be larger than memory. */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { api, ok } from "./client";

/** The size of a chunk in the API. A shorter chunk is the last one. */
export const CHUNK_BYTES = 262_144;
const HASH_CHUNK_BYTES = 2 << 20;

/**
 * Returns the file's SHA-256. Does not use `crypto.subtle`, which cannot hash incrementally and needs a secure context.
 */
export async function digestOf(
  file: Blob,
  signal: AbortSignal,
  onProgress: (fraction: number) => void,
): Promise<string> {
  const state = sha256.create();
  for (let offset = 0; offset < file.size; offset += HASH_CHUNK_BYTES) {
    onProgress(offset / file.size);
    state.update(new Uint8Array(await file.slice(offset, offset + HASH_CHUNK_BYTES).arrayBuffer()));
    signal.throwIfAborted();
  }
  return bytesToHex(state.digest());
}

/** Sends the chunks that the node does not have yet. Sending a chunk again changes nothing. */
export async function upload(
  file: Blob,
  digest: string,
  onProgress: (sentBytes: number) => void,
  signal?: AbortSignal,
): Promise<void> {
  for (let chunk = 0; chunk * CHUNK_BYTES < file.size;) {
    const bytes = await file.slice(chunk * CHUNK_BYTES, (chunk + 1) * CHUNK_BYTES).arrayBuffer();
    const { chunks: storedChunkCount, complete } = await ok(
      api.PUT("/v1/files/{sha256}/{chunk}", {
        params: { path: { sha256: digest, chunk }, query: { bytes: file.size } },
        headers: { "Content-Type": "application/octet-stream" },
        body: "",
        bodySerializer: () => bytes,
        signal,
      }),
    );
    chunk = complete ? Infinity : Math.max(chunk + 1, storedChunkCount);
    onProgress(Math.min(chunk * CHUNK_BYTES, file.size));
  }
}
