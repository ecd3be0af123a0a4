/** Declarations from a file or from pasted text: one declaration, a list, a request body, or JSON Lines. */
import { type DragEvent, type ReactElement, useState } from "react";
import { type Text, useText } from "../../text";
import { Button, Field, TextArea } from "../../ui/fields";
import { Form } from "../../ui/forms";
import { Stack } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import css from "./analytics.module.css";
import type { SourceProps } from "./DeclarationForm";
import { messages } from "./messages";

/** The limits of one scoring request: declarations, and MiB. */
const LIMITS = { count: 1_000, size: 4 };
/** Longer text would fill the tab's storage, so it is treated as a file. */
const MAX_DRAFT_LENGTH = 200_000;

function parse(text: string, t: Text<typeof messages>): unknown[] {
  try {
    const whole = JSON.parse(text) as { declarations?: unknown } | null;
    return [whole?.declarations ?? whole].flat();
  } catch {
    return text.split("\n").flatMap((line, at): unknown[] => {
      try {
        return line.trim() ? [JSON.parse(line)] : [];
      } catch {
        throw new Error(t("notJson", { line: at + 1 }));
      }
    });
  }
}

export function DeclarationFile({ onSubmit }: SourceProps): ReactElement {
  const t = useText(messages);
  const draft = useDraft("declarations", { text: "" });
  const [file, setFile] = useState<File>();
  async function read(): Promise<unknown[]> {
    if (file && file.size > LIMITS.size * 2 ** 20) throw new Error(t("tooLarge", LIMITS));
    const declarations = parse((await file?.text()) ?? draft.value.text, t);
    if (declarations.length === 0) throw new Error(t("noDeclarations"));
    if (declarations.length > LIMITS.count) throw new Error(t("tooLarge", LIMITS));
    return declarations;
  }
  function drop(event: DragEvent): void {
    if (event.dataTransfer.files.length === 0) return;
    event.preventDefault();
    setFile(event.dataTransfer.files[0]);
  }
  const paste = (text: string): void =>
    text.length > MAX_DRAFT_LENGTH ? setFile(new File([text], t("pasted"))) : draft.set({ text });
  return (
    <Form submit={t("do.score")} onSubmit={() => onSubmit(read)}>
      <div className={css.drop} onDragOver={(event) => event.preventDefault()} onDrop={drop}>
        {file ? (
          <p>
            <b>{file.name}</b>{" "}
            <Button kind="link" autoFocus onClick={() => setFile(undefined)}>
              {t("removeFile")}
            </Button>
          </p>
        ) : (
          <Stack>
            <Field label={t("file")} hint={t("fileHint", LIMITS)}>
              {(control) => (
                <input
                  type="file"
                  accept=".json,.jsonl,.ndjson"
                  {...control}
                  onChange={(it) => setFile(it.target.files?.[0])}
                />
              )}
            </Field>
            <TextArea label={t("paste")} rows={6} spellCheck={false} value={draft.value.text} onChange={paste} />
          </Stack>
        )}
      </div>
    </Form>
  );
}
