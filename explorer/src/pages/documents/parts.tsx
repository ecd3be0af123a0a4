/** Helpers that the document list and the document page share. */
import type { ReactElement } from "react";
import { useLocation } from "wouter";
import { useText } from "../../text";
import type { HashedFile } from "../../ui/FileDigest";
import { Status, type Tone } from "../../ui/marks";

export const isDigest = (text: string): boolean => /^[0-9a-f]{64}$/i.test(text);

/** Whether a reason for a revocation means that the document was never valid. */
export const makesVoid = (reason: string): boolean => reason === "error" || reason === "fraud";

export const toneOf = (standing: string): Tone =>
  standing === "valid" ? "valid" : standing === "not-yet-valid" ? "neutral" : "ended";

export function DocumentStatus({ standing }: { standing: string }): ReactElement {
  return <Status tone={toneOf(standing)}>{useText("documents").code("standing", standing)}</Status>;
}

/**
 * Returns a function that opens the document page for a file. The file's name is passed in the browser's history state,
 * so it appears neither in the URL nor in the node's logs.
 */
export function useOpenFile(): (file: HashedFile) => void {
  const [, navigate] = useLocation();
  return (file) => navigate(`/documents/${file.digest}`, { state: { file } });
}

/** Returns the file that was passed to {@link useOpenFile}'s function, if its digest matches. */
export function openedFile(digest: string): HashedFile | undefined {
  const file = (history.state as { file?: HashedFile } | null)?.file;
  return file?.digest === digest ? file : undefined;
}
