/** A field that takes a file, dropped or chosen, and yields its digest. The file never leaves the browser. */
import { sha256 } from "@noble/hashes/sha2";
import { bytesToHex } from "@noble/hashes/utils";
import { type ReactElement, useEffect, useRef, useState } from "react";
import { useText } from "../../text";
import { Field } from "../../ui/fields";
import { FileDrop } from "../../ui/FileDrop";
import { messages } from "./messages";

export interface Hashed {
  name: string;
  digest: string;
}

const CHUNK_BYTES = 2 << 20;

/** Hashes in chunks: a file may be larger than memory, and `crypto.subtle` exists only over TLS. */
async function hash(file: File, signal: AbortSignal, onProgress: (share: number) => void): Promise<string> {
  const state = sha256.create();
  for (let at = 0; at < file.size; at += CHUNK_BYTES) {
    onProgress(at / file.size);
    state.update(new Uint8Array(await file.slice(at, at + CHUNK_BYTES).arrayBuffer()));
    signal.throwIfAborted();
  }
  return bytesToHex(state.digest());
}

interface Props {
  label: string;
  value?: Hashed | null;
  onChange: (file: Hashed) => void;
  optional?: boolean;
}

export function FileDigest({ label, value, onChange, optional }: Props): ReactElement {
  const t = useText(messages);
  const [share, setShare] = useState<number>();
  const [failed, setFailed] = useState(false);
  const running = useRef<AbortController>(null);
  useEffect(() => () => running.current?.abort(), []);

  async function take(file: File | undefined): Promise<void> {
    if (!file) return;
    running.current?.abort();
    const { signal } = (running.current = new AbortController());
    const digest = await hash(file, signal, setShare).catch(() => undefined);
    if (signal.aborted) return;
    setShare(undefined);
    setFailed(!digest);
    if (digest) onChange({ name: file.name, digest });
  }
  // A form must not submit the previous file's digest while the next file is read.
  const incomplete = share !== undefined || (!optional && !value);
  return (
    <Field label={label} optional={optional} hint={t("staysHere")} error={failed ? t("unreadable") : undefined}>
      {(control) => (
        <FileDrop
          {...control}
          onFile={take}
          ref={(input) => input?.setCustomValidity(incomplete ? t("chooseFile") : "")}
        >
          <p role="status">{share === undefined ? value && <strong>{value.name}</strong> : t("reading", { share })}</p>
          <span>{t("drop")}</span>
        </FileDrop>
      )}
    </Field>
  );
}
