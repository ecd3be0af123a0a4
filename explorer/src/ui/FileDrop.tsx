/**
 * A drop zone for files, which opens the file chooser on click. `onFile` is called for each file, and `onFiles` once
 * with all files.
 */
import { type ComponentProps, type ReactElement, useState } from "react";
import css from "./drop.module.css";

type Props = ComponentProps<"input"> & { onFile?: (file: File | undefined) => void; onFiles?: (files: File[]) => void };

export function FileDrop({ onFile, onFiles, children, ...input }: Props): ReactElement {
  const [isDraggingOver, setDraggingOver] = useState(false);
  function handleFiles(files: FileList | null): void {
    for (const file of input.multiple ? (files ?? []) : [files?.[0]]) onFile?.(file);
    onFiles?.([...(files ?? [])]);
  }
  return (
    <div
      className={css.drop}
      data-over={isDraggingOver || undefined}
      onDragOver={(event) => {
        event.preventDefault();
        setDraggingOver(true);
      }}
      onDragLeave={() => setDraggingOver(false)}
      onDrop={(event) => {
        event.preventDefault();
        setDraggingOver(false);
        handleFiles(event.dataTransfer.files);
      }}
    >
      <input
        type="file"
        title=""
        {...input}
        onChange={({ target }) => {
          handleFiles(target.files);
          // Clear the input. Otherwise choosing the same file again fires no event.
          target.value = "";
        }}
      />
      {children}
    </div>
  );
}
