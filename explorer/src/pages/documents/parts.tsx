/** Pieces of a document that the list and the document's page show. */
import type { ReactElement } from "react";
import { useLocation } from "wouter";
import { useText } from "../../text";
import type { HashedFile } from "../../ui/FileDigest";
import { Status, type Tone } from "../../ui/marks";

export const isDigest = (text: string): boolean => /^[0-9a-f]{64}$/i.test(text);

export const toneOf = (standing: string): Tone =>
  standing === "valid" ? "valid" : standing === "not-yet-valid" ? "neutral" : "ended";

export function Standing({ standing }: { standing: string }): ReactElement {
  return <Status tone={toneOf(standing)}>{useText("documents").code("standing", standing)}</Status>;
}

/** Opens the page of a file. The file's name stays in the browser's history, out of the address and the node's logs. */
export function useOpenFile(): (file: HashedFile) => void {
  const [, navigate] = useLocation();
  return (file) => navigate(`/documents/${file.digest}`, { state: { file } });
}

/** The file with which the user opened the page of this digest, if any. */
export function openedFile(digest: string): HashedFile | undefined {
  const file = (history.state as { file?: HashedFile } | null)?.file;
  return file?.digest === digest ? file : undefined;
}
