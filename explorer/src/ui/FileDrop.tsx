/** An area on which a file is dropped, and which opens the file chooser. */
import { type ComponentProps, type ReactElement, useState } from "react";
import css from "./drop.module.css";

type Props = ComponentProps<"input"> & { onFile: (file: File | undefined) => void };

export function FileDrop({ onFile, children, ...input }: Props): ReactElement {
  const [over, setOver] = useState(false);
  return (
    <div
      className={css.drop}
      data-over={over || undefined}
      onDragOver={(event) => {
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave={() => setOver(false)}
      onDrop={(event) => {
        event.preventDefault();
        setOver(false);
        onFile(event.dataTransfer.files[0]);
      }}
    >
      <input
        type="file"
        title=""
        {...input}
        onChange={({ target }) => {
          onFile(target.files?.[0]);
          // Otherwise choosing the same file again fires no event.
          target.value = "";
        }}
      />
      {children}
    </div>
  );
}
