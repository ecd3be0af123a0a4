/** The files of a new scan. They are read in the browser, and stay there until the form is submitted. */
import { type Dispatch, type ReactElement, type SetStateAction, useEffect, useRef, useState } from "react";
import { digestOf } from "../../../api/files";
import { useText } from "../../../text";
import { Note, Progress } from "../../../ui/feedback";
import { Button, Field, Input, Select } from "../../../ui/fields";
import { FileDrop } from "../../../ui/FileDrop";
import { Actions } from "../../../ui/layout";
import { Hash } from "../../../ui/marks";
import css from "../images.module.css";
import { MAX_FILE_GIB, type View } from "./document";
import { readHeader, UNKNOWN_HEADER } from "./header";

interface Props {
  views: View[];
  setViews: Dispatch<SetStateAction<View[]>>;
  /** Returns the node's error for a field, by its pointer. */
  errorAt: (pointer: string) => string | undefined;
  onEdit: () => void;
}

export function Views({ views, setViews, errorAt, onEdit }: Props): ReactElement {
  const t = useText("upload");
  const [fileErrors, setFileErrors] = useState<string[]>([]);
  const readControllers = useRef(new Map<number, AbortController>());
  const nextKey = useRef(0);
  useEffect(() => {
    const running = readControllers.current;
    return () => running.forEach((it) => it.abort());
  }, [readControllers]);

  const updateView = (key: number, changes: Partial<View>): void =>
    setViews((all) => all.map((it) => (it.key === key ? { ...it, ...changes } : it)));
  function remove(key: number): void {
    onEdit();
    readControllers.current.get(key)?.abort();
    setViews((all) => all.filter((it) => it.key !== key));
  }

  async function add(file: File | undefined): Promise<void> {
    if (!file) return;
    const refuse = (reason: "empty" | "tooLarge" | "damaged"): void =>
      setFileErrors((all) => [...all, t(reason, { name: file.name, limit: MAX_FILE_GIB })]);
    onEdit();
    if (file.size === 0) return refuse("empty");
    if (file.size > MAX_FILE_GIB * 2 ** 30) return refuse("tooLarge");
    const key = nextKey.current++;
    const controller = new AbortController();
    readControllers.current.set(key, controller);
    setViews((all) => [...all, { ...UNKNOWN_HEADER, key, file, fractionDone: 0, needsManualSize: false, view: "" }]);
    try {
      const header = await readHeader(file);
      const sha256 = await digestOf(file, controller.signal, (fractionDone) => updateView(key, { fractionDone }));
      updateView(key, { ...header, sha256, needsManualSize: !header.width });
    } catch {
      if (!controller.signal.aborted) refuse("damaged");
      remove(key);
    }
  }

  const problem = views.length === 0 ? t("chooseFile") : views.some((it) => !it.sha256) ? t("stillReading") : "";
  return (
    <>
      <Field
        label={t("files")}
        hint={t("filesHint")}
        error={[...fileErrors, errorAt("/images")].filter(Boolean).join(" ")}
      >
        {(control) => (
          // Choosing new files clears the errors of the previous choice.
          <div onChangeCapture={() => setFileErrors([])} onDropCapture={() => setFileErrors([])}>
            <FileDrop {...control} multiple onFile={add} ref={(input) => input?.setCustomValidity(problem)}>
              <span>{t("drop")}</span>
            </FileDrop>
          </div>
        )}
      </Field>
      {views.map((view, index) => (
        <ViewFields
          key={view.key}
          view={view}
          errorAt={(name) => errorAt(`/images/${index}/${name}`)}
          onChange={(changes) => {
            onEdit();
            updateView(view.key, changes);
          }}
          onRemove={() => remove(view.key)}
        />
      ))}
    </>
  );
}

interface ViewProps {
  view: View;
  errorAt: (name: string) => string | undefined;
  onChange: (changes: Partial<View>) => void;
  onRemove: () => void;
}

function ViewFields({ view, errorAt, onChange, onRemove }: ViewProps): ReactElement {
  const t = useText("upload", "images", "common");
  const { file, sha256, format, width, height, bit_depth, needsManualSize } = view;
  const bind = (name: "format" | "width" | "height" | "bit_depth" | "view") => ({
    label: t(`image.${name}`),
    error: errorAt(name),
    value: view[name],
    onChange: (value: string) => onChange({ [name]: value }),
  });
  const numberProps = { type: "number", min: 1, required: true };
  return (
    <fieldset className={css.view} aria-label={file.name}>
      <Actions>
        <strong>{file.name}</strong>
        {sha256 && !needsManualSize && (
          <span>{t("header", { format: format.toUpperCase(), width, height, depth: bit_depth })}</span>
        )}
        {sha256 && <Hash value={sha256} />}
        <Button kind="link" onClick={onRemove}>
          {t("remove")}
        </Button>
      </Actions>
      {errorAt("sha256") && <Note tone="ended">{errorAt("sha256")}</Note>}
      {!sha256 && <Progress label={t("reading")} done={view.fractionDone} total={1} />}
      {(format === "png" || (format === "jpeg" && bit_depth === "8")) && <Thumbnail file={file} />}
      {needsManualSize && <small>{t(format === "tiff" ? "typeSize" : "typeFormat")}</small>}
      <div className={css.grid}>
        {needsManualSize && (
          <>
            {format !== "tiff" && <Select {...bind("format")} options={t.options("format")} required />}
            <Input {...bind("width")} {...numberProps} />
            <Input {...bind("height")} {...numberProps} />
            <Input {...bind("bit_depth")} {...numberProps} />
          </>
        )}
        {!needsManualSize && bit_depth === "16" && (
          <ScannerBitDepthField
            required
            value={view.scannerBitDepth ?? ""}
            onChange={(scannerBitDepth) => onChange({ scannerBitDepth })}
          />
        )}
        <Select {...bind("view")} options={t.options("view")} optional />
      </div>
    </fieldset>
  );
}

/**
 * Asks for the scanner's real bit depth, which the header of a 16-bit file does not state. There is no default, because
 * a wrong value would go unnoticed.
 */
export function ScannerBitDepthField(props: {
  required?: boolean;
  value: string;
  onChange: (value: string) => void;
}): ReactElement {
  const t = useText("upload");
  const options = ["16", "14", "12", "10", "8"].map(
    (bits) => [bits, t("usedBits", { bits, white: 2 ** Number(bits) - 1 })] as const,
  );
  return (
    <div className={css.wide}>
      <Select {...props} label={t("usedDepth")} hint={t("usedDepthHint")} options={options} />
    </div>
  );
}

function Thumbnail({ file }: { file: File }): ReactElement {
  const image = useRef<HTMLImageElement>(null);
  useEffect(() => {
    const url = URL.createObjectURL(file);
    image.current?.setAttribute("src", url);
    return () => URL.revokeObjectURL(url);
  }, [file]);
  return <img ref={image} alt="" />;
}
