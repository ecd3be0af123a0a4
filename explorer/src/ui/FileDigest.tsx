/** A field that takes a file, dropped or chosen, and yields its digest. The file never leaves the browser. */
import { type ReactElement, useEffect, useRef, useState } from "react";
import { digestOf } from "../api/files";
import { useText } from "../text";
import { Field } from "./fields";
import { FileDrop } from "./FileDrop";

export interface HashedFile {
  name: string;
  digest: string;
}

interface Props {
  label: string;
  value?: HashedFile | null;
  onChange: (file: HashedFile) => void;
  optional?: boolean;
}

export function FileDigest({ label, value, onChange, optional }: Props): ReactElement {
  const t = useText("documents", "common");
  const [fractionRead, setFractionRead] = useState<number>();
  const [hasFailed, setFailed] = useState(false);
  const controller = useRef<AbortController>(null);
  useEffect(() => () => controller.current?.abort(), []);

  async function hashFile(file: File | undefined): Promise<void> {
    if (!file) return;
    controller.current?.abort();
    const { signal } = (controller.current = new AbortController());
    const digest = await digestOf(file, signal, setFractionRead).catch(() => undefined);
    if (signal.aborted) return;
    setFractionRead(undefined);
    setFailed(!digest);
    if (digest) onChange({ name: file.name, digest });
  }
  // A form must not submit the previous file's digest while the next file is read, or if that file is unreadable.
  const isIncomplete = fractionRead !== undefined || (value ? hasFailed : !optional);
  return (
    <Field label={label} optional={optional} hint={t("staysHere")} error={hasFailed ? t("unreadable") : undefined}>
      {(control) => (
        <FileDrop
          {...control}
          onFile={hashFile}
          ref={(input) => input?.setCustomValidity(isIncomplete ? t("chooseFile") : "")}
        >
          <p role="status">
            {fractionRead === undefined
              ? value && <strong>{value.name}</strong>
              : t("reading", { share: fractionRead })}
          </p>
          <span>{t("drop")}</span>
        </FileDrop>
      )}
    </Field>
  );
}
