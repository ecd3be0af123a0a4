/**
 * Reads declarations from a file or from pasted text. JSON is parsed in the browser; CSV files and spreadsheets are
 * parsed by the node.
 */
import { useMutation } from "@tanstack/react-query";
import { type ReactElement, useRef, useState } from "react";
import { ApiError } from "../../api/client";
import { EarlierChoices, useFileChoices } from "../../import/choices";
import { withBrowserZone } from "../../import/mapping";
import { MAX_FILE_MIB, read, type FilePreview, type Upload } from "../../import/reading";
import { Template } from "../../import/Saved";
import type { Json } from "../../records/json";
import { type Text, useText } from "../../text";
import { ErrorNote, Loading } from "../../ui/feedback";
import { Button, Field, TextArea } from "../../ui/fields";
import { FileDrop } from "../../ui/FileDrop";
import { Form } from "../../ui/forms";
import { Stack } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import css from "./analytics.module.css";
import type { SourceProps } from "./DeclarationForm";
import { entriesOf, type Entry } from "./requests";
import { wasParsedWith, type PreviewState, type Settings, DeclarationMapping } from "./DeclarationMapping";

/**
 * The maximum number of declarations, and the maximum file size in MiB. The input is limited because the page holds all
 * scores and their reasons in memory.
 */
const LIMITS = { count: 50_000, size: MAX_FILE_MIB };
/**
 * The longest pasted text that is saved as a draft. Longer text would fill the tab's storage, so it is treated as a
 * file.
 */
const MAX_DRAFT_LENGTH = 200_000;
const NO_CHOICES: Settings = { mapping: {}, defaults: {} };

const withZone = ({ mapping, defaults }: Settings): Settings => ({ mapping: withBrowserZone(mapping), defaults });

/**
 * Whether a file starts like JSON: with `{`, `[{` or `[]`. A `[` alone is not enough, because a CSV heading may start
 * with it.
 */
const isJson = ({ bytes }: Upload): boolean =>
  /^\s*(\{|\[\s*[{\]])/.test(new TextDecoder().decode(bytes.subarray(0, 4096)));

/** Reads one declaration, a list, a request body, or JSON Lines. */
function parse(text: string, t: Text<"analytics" | "common">): Json[] {
  try {
    const parsed = JSON.parse(text) as { declarations?: unknown };
    return [parsed.declarations ?? parsed].flat() as Json[];
  } catch {
    return text.split("\n").flatMap((line, index): Json[] => {
      try {
        return line.trim() ? [JSON.parse(line) as Json] : [];
      } catch {
        throw new Error(t("notJson", { line: index + 1 }));
      }
    });
  }
}

export function DeclarationFile({ onSubmit, onChange }: SourceProps): ReactElement {
  const t = useText("analytics", "common");
  const importText = useText("import", "common");
  const draft = useDraft("declarations", { text: "" });
  const { text } = draft.value;
  const choices = useFileChoices("import:declarations", NO_CHOICES, t("pasted"));
  const { earlier } = choices;
  const settings = withZone(choices.value);
  const [file, setFile] = useState<Upload>();
  const [lastPreview, setLastPreview] = useState<PreviewState>();
  const [problem, setProblem] = useState<string>();
  // Increases with each new file or text. It is the React key that resets the mapping fields and the form.
  const [inputSerial, setInputSerial] = useState(0);
  // The sequence number of the latest request. A late response for an earlier input is ignored.
  const latestRequest = useRef(0);
  const previewRequest = useMutation({
    gcTime: 0,
    async mutationFn({ file, ...settings }: Omit<PreviewState, "reading">): Promise<FilePreview> {
      const requestNumber = ++latestRequest.current;
      const reading = await read("declarations", file, settings).catch((error: unknown) => {
        throw error instanceof ApiError && error.code === "too-many-items" ? new Error(t("tooLarge", LIMITS)) : error;
      });
      if (requestNumber === latestRequest.current) setLastPreview({ file, ...settings, reading });
      return reading;
    },
  });
  function selectFile(chosenFile: Upload | undefined): void {
    onChange();
    latestRequest.current++;
    setInputSerial((it) => it + 1);
    previewRequest.reset();
    setFile(chosenFile);
    setLastPreview(undefined);
    setProblem(undefined);
    choices.begin(chosenFile?.name ?? t("pasted"));
    if (chosenFile && !isJson(chosenFile)) previewRequest.mutate({ file: chosenFile, ...withZone(NO_CHOICES) });
  }
  async function loadFile(chosenFile: File | undefined): Promise<void> {
    if (!chosenFile) return;
    const isTooLarge = chosenFile.size > LIMITS.size << 20;
    const buffer = isTooLarge ? undefined : await chosenFile.arrayBuffer().catch(() => undefined);
    selectFile(buffer && { name: chosenFile.name, bytes: new Uint8Array(buffer) });
    if (!buffer) setProblem(isTooLarge ? t("tooLarge", LIMITS) : importText("unreadable"));
  }
  const textAsUpload = (text: string): Upload => ({ name: t("pasted"), bytes: new TextEncoder().encode(text) });

  async function readTableEntries(file: Upload): Promise<Entry[]> {
    const isCurrent = lastPreview?.file === file && wasParsedWith(lastPreview, settings);
    // Ignore the request's error here. The page already shows that error, above the import options.
    const reading = isCurrent
      ? lastPreview.reading
      : await previewRequest.mutateAsync({ file, ...settings }).catch(() => undefined);
    if (!reading || reading.problem) throw new Error(t("fixColumns"));
    return reading.rows.map(({ lines, position, reference, document, readable, errors }) => ({
      lines,
      position,
      reference,
      errors,
      declaration: (document ?? readable ?? undefined) as Json | undefined,
    }));
  }
  async function readEntries(): Promise<Entry[]> {
    if (!file && !text.trim()) throw new Error(t("noDeclarations"));
    const input = file ?? textAsUpload(text);
    const parsedEntries = isJson(input)
      ? entriesOf(parse(new TextDecoder().decode(input.bytes), t))
      : await readTableEntries(input);
    if (parsedEntries.length === 0) throw new Error(t("noDeclarations"));
    if (parsedEntries.length > LIMITS.count) throw new Error(t("tooLarge", LIMITS));
    return parsedEntries;
  }
  function changeSettings(changes: Partial<Settings>): void {
    onChange();
    choices.set(changes);
  }
  function readWith(loaded: Settings): void {
    changeSettings(loaded);
    previewRequest.mutate({ file: file ?? textAsUpload(text), ...withZone(loaded) });
  }
  function paste(text: string): void {
    if (text.length > MAX_DRAFT_LENGTH) return selectFile(textAsUpload(text));
    selectFile(undefined);
    draft.set({ text });
  }
  return (
    <Stack>
      <div className={css.narrow}>
        <Stack>
          <Field label={t("file")} hint={t("fileHint", LIMITS)} error={problem}>
            {(control) => (
              <FileDrop {...control} onFile={loadFile}>
                <p role="status">{file && <strong>{file.name}</strong>}</p>
                <span>{importText("drop")}</span>
              </FileDrop>
            )}
          </Field>
          {!file && <Template kind="declarations" />}
          {file ? (
            <div>
              <Button kind="link" onClick={() => selectFile(undefined)}>
                {t("removeFile")}
              </Button>
            </div>
          ) : (
            <TextArea
              label={t("paste")}
              className={css.pasted}
              rows={6}
              spellCheck={false}
              value={text}
              onChange={paste}
            />
          )}
        </Stack>
      </div>
      {previewRequest.error && <ErrorNote error={previewRequest.error} />}
      {previewRequest.isPending && !lastPreview && <Loading />}
      {earlier && (lastPreview ?? previewRequest.error) && (
        <EarlierChoices fileName={earlier.fileName} onTake={() => readWith(earlier.take())} />
      )}
      {(lastPreview ?? previewRequest.error) && (
        <fieldset key={`fields ${inputSerial}`} disabled={previewRequest.isPending}>
          <DeclarationMapping
            lastPreview={lastPreview}
            error={previewRequest.error}
            settings={settings}
            onChange={changeSettings}
            onLoad={(mapping) => readWith({ ...settings, mapping })}
          />
        </fieldset>
      )}
      {/* A new React key remounts the form, which clears the error of the previous input. */}
      <Form key={inputSerial} submit={t("do.score")} onSubmit={() => onSubmit(readEntries)} />
    </Stack>
  );
}
