/**
 * The user's choices for one file, such as its mapping. Another file starts without them, because a constant or a
 * multiplier that suits one file misreads the next. The user can ask for the earlier choices.
 */
import { type ReactElement, useState } from "react";
import { useText } from "../text";
import { Button } from "../ui/fields";
import { useDraft } from "../ui/state";
import { type Mapping, withoutFileOptions } from "./mapping";

interface Choices {
  mapping: Mapping;
}

interface FileChoices<T> {
  value: T;
  set: (changes: Partial<T>) => void;
  /** Starts a new file without choices. */
  begin: (fileName: string) => void;
  /** The last choices that the user made for an earlier file, until the user takes them. */
  earlier?: { fileName: string; take: () => T };
}

/** Keeps the choices for the current file. The tab also stores the last choices, so that they survive a reload. */
export function useFileChoices<T extends Choices>(name: string, blank: T, initialName = ""): FileChoices<T> {
  const stored = useDraft<{ last?: { fileName: string; choices: T } }>(name, {});
  const [fileName, setFileName] = useState(initialName);
  const [value, setValue] = useState(blank);
  const [offered, setOffered] = useState(stored.value.last);
  function replace(choices: T): void {
    setValue(choices);
    stored.set({ last: { fileName, choices } });
  }
  function take(earlier: T): T {
    // The earlier sheet belongs to another workbook.
    const choices = { ...earlier, mapping: { ...withoutFileOptions(earlier.mapping), sheet: value.mapping.sheet } };
    replace(choices);
    setOffered(undefined);
    return choices;
  }
  return {
    value,
    set: (changes) => replace({ ...value, ...changes }),
    begin(newName) {
      setFileName(newName);
      setValue(blank);
      setOffered(stored.value.last);
    },
    earlier: offered && { fileName: offered.fileName, take: () => take(offered.choices) },
  };
}

/** The button that applies the choices for an earlier file to the current file. */
export function EarlierChoices({ fileName, onTake }: { fileName: string; onTake: () => void }): ReactElement {
  const t = useText("import");
  return (
    <div>
      <Button kind="link" onClick={onTake}>
        {t("earlierChoices", { name: fileName })}
      </Button>
    </div>
  );
}
