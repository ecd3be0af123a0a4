/** Keeps the draft up to date while the user edits their mapping. The draft is the mapping that the node proposes. */
import { useMutation } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import type { Mapping } from "./mapping";
import { asConfirmed, draftKey } from "./proposals";
import { read, type FilePreview, type RowKind, type Upload } from "./reading";

interface Request {
  file: Upload;
  mapping: Mapping;
}

interface Drafting {
  /** The newest preview of the file, with the mapping that produced it. */
  drafted?: Request & { reading: FilePreview };
  /** The error of the newest request. */
  error?: Error;
  /** Whether the mapping has changed since the last finished request, or no request for this file has finished yet. */
  isStale: boolean;
}

/** The debounce delay. The node reads the file several times for each draft, so quick changes share one request. */
const DELAY_MS = 400;

/** Requests one draft at a time, and only while `isEnabled`. */
export function useDrafting(kind: RowKind, file: Upload | undefined, mapping: Mapping, isEnabled: boolean): Drafting {
  const [drafted, setDrafted] = useState<Drafting["drafted"]>();
  const [failed, setFailed] = useState<Request & { error: Error }>();
  const { mutate, isPending, variables } = useMutation({
    gcTime: 0,
    mutationFn: (it: Request) => read(kind, it.file, { mapping: asConfirmed(it.mapping), draft: true }),
  });
  const current = drafted?.file === file ? drafted : undefined;
  const failure = failed?.file === file ? failed : undefined;
  const newest = failure ?? current;
  const draft = current?.reading.draft ?? undefined;
  const isStale = Boolean(file) && (!newest || draftKey(newest.mapping, draft) !== draftKey(mapping, draft));
  const shouldRequest = isEnabled && isStale && !(isPending && variables.file === file);
  const delayMs = newest ? DELAY_MS : 0;
  useEffect(() => {
    if (!shouldRequest || !file) return;
    const request = { file, mapping };
    // Only the callbacks of the latest call run, so a late response for an earlier file is ignored.
    const callbacks = {
      onSuccess(reading: FilePreview): void {
        setDrafted({ ...request, reading });
        setFailed(undefined);
      },
      onError: (error: Error) => setFailed({ ...request, error }),
    };
    const timer = setTimeout(() => mutate(request, callbacks), delayMs);
    return () => clearTimeout(timer);
  }, [shouldRequest, file, mapping, delayMs, mutate]);
  return { drafted: current, error: failure?.error, isStale };
}
