/** Checks the status and the eligibility of all operators on a pasted list or in a file. */
import { type ReactElement, useReducer, useRef, useState } from "react";
import { ApiError, queries } from "../../../api/client";
import { useSession } from "../../../api/session";
import { Notices } from "../../../import/parts";
import { asTexts, type Question, Questions, questionsOf } from "../../../import/Questions";
import { MAX_FILE_MIB, read, type FilePreview, type Upload } from "../../../import/reading";
import { READERS } from "../../../records/paths";
import { useSchemeOptions } from "../../../shared/operators";
import { useText } from "../../../text";
import { Button, Field, Input, Select, TextArea } from "../../../ui/fields";
import { FileDrop } from "../../../ui/FileDrop";
import { Form } from "../../../ui/forms";
import { Row } from "../../../ui/layout";
import { useDraft, useFilters } from "../../../ui/state";
import css from "./check.module.css";
import { CHECK_QUERY, checkState, MAX_ENTRIES, PARTS } from "./checking";
import { Results } from "./Results";

/**
 * The longest pasted text that is saved as a draft. Longer text would fill the tab's storage, so it is treated as a
 * file.
 */
const MAX_DRAFT_LENGTH = 500_000;
const LIMITS = { count: MAX_ENTRIES, size: MAX_FILE_MIB };
const DEFAULT_FILE_OPTIONS = { sheet: "", encoding: "", separator: "" };

const withoutBlanks = (values: Record<string, string>): Record<string, string> =>
  Object.fromEntries(Object.entries(values).filter(([, it]) => it));

/**
 * Whether a notice is shown with the results instead of in the form. These notices warn that sheets were not read, that
 * columns are unclear, or that the requested role differs from the role in the column headings.
 */
const isResultNotice = ({ code }: { code: string }): boolean =>
  ["other-sheets", "unclear-columns", "other-role"].includes(code);

/** Returns each part of an entry (identifier, number, name or country) with the column from which the node read it. */
const columnsByPart = (preview?: FilePreview): [string, string][] =>
  preview?.fields.flatMap(({ name, column }): [string, string][] =>
    name !== "entry" && column ? [[name, column]] : [],
  ) ?? [];

export function CheckList(): ReactElement {
  const t = useText("listCheck", "operators", "common");
  const importText = useText("import", "common");
  const schemes = useSchemeOptions();
  const draft = useDraft("list-check", { text: "", date: "", role: "", type: "", scheme: "", ...DEFAULT_FILE_OPTIONS });
  const { text, sheet, encoding, separator, ...criteria } = draft.value;
  const withFindings = useSession().hasAnyRole(...READERS);
  const resultFilters = useFilters("outcome", "page");
  const [, rerender] = useReducer((count: number) => count + 1, 0);
  const { file, preview, column, parts, request, problem } = checkState;
  const [isEditing, setEditing] = useState(false);
  const [questions, setQuestions] = useState<Question[]>([]);
  const resultNotices = preview?.notices?.filter(isResultNotice) ?? [];
  // The parties to choose from, such as the importer and the exporter; empty unless the input has several.
  const parties = (preview?.parties?.length ?? 0) > 1 ? (preview?.parties ?? []) : [];
  const party = parties.find((it) => it.column === column) ?? parties.find((it) => it.chosen);
  // Counts the edits, so that a late response for an earlier input is ignored.
  const editCount = useRef(0);

  /** Changes the input, and removes the results of the earlier input. */
  function updateInput(changes: Partial<typeof checkState>): void {
    editCount.current++;
    Object.assign(checkState, { request: undefined, problem: undefined }, changes);
    queries.removeQueries({ queryKey: CHECK_QUERY.queryKey });
    rerender();
  }
  function setInputFile(chosen: Upload | undefined, problem?: typeof checkState.problem): void {
    updateInput({
      file: chosen,
      problem,
      preview: undefined,
      column: undefined,
      parts: undefined,
      decisions: new Map(),
    });
    draft.set({ text: "", ...DEFAULT_FILE_OPTIONS });
    setQuestions([]);
  }
  async function loadFile(chosen: File | undefined): Promise<void> {
    if (!chosen) return;
    if (chosen.size > MAX_FILE_MIB << 20) return setInputFile(undefined, "tooLarge");
    const buffer = await chosen.arrayBuffer().catch(() => undefined);
    setInputFile(buffer && { name: chosen.name, bytes: new Uint8Array(buffer) }, buffer ? undefined : "unreadable");
  }
  const textAsUpload = (text: string): Upload => ({ name: t("pasted"), bytes: new TextEncoder().encode(text) });
  function bind(name: keyof typeof draft.value): { value: string; onChange: (value: string) => void } {
    function onChange(value: string): void {
      if (value.length > MAX_DRAFT_LENGTH) return setInputFile(textAsUpload(value));
      // A file can have columns for several parties, such as the importer and the exporter. If the new role matches
      // another party, reset the columns, so that the node reads that party's columns.
      //
      // Changing the scheme clears the user's decisions, because an accepted identifier may not fit the new scheme.
      const isOtherParty = name === "role" && parties.some((it) => it.role === value && it !== party);
      updateInput(isOtherParty ? { preview: undefined, column: undefined, parts: undefined } : {});
      if (name === "scheme") checkState.decisions.clear();
      draft.set({ [name]: value });
    }
    return { value: draft.value[name], onChange };
  }

  async function submit(): Promise<void> {
    if (!file && !text.trim()) throw new Error(t("noEntries"));
    const input = file ?? textAsUpload(text);
    const editNumber = ++editCount.current;
    const mapping = withoutBlanks({ sheet, encoding, separator });
    const loadPreview = (choices: Pick<typeof checkState, "column" | "parts">): Promise<FilePreview> =>
      read("entries", input, { ...choices, mapping, role: criteria.role || undefined }).catch((error: unknown) => {
        if (editNumber === editCount.current) setQuestions(questionsOf([error as Error]));
        throw error instanceof ApiError && error.code === "too-many-items" ? new Error(t("tooMany", LIMITS)) : error;
      });
    const firstPreview = await loadPreview({ column, parts });
    // The user may have chosen the columns for an earlier input. If they do not fit, let the node detect the columns.
    const columnsFit = !firstPreview.problem || !(column ?? parts);
    const { rows, ...layout } = columnsFit ? firstPreview : await loadPreview({});
    if (editNumber !== editCount.current) return;
    const entries = rows.map((it) => ({ line: it.lines[0] ?? 0, parts: it.understood ?? {}, cells: it.cells ?? [] }));
    resultFilters.set({ outcome: "", page: "" });
    setEditing(false);
    updateInput({
      preview: { ...layout, rows: [] },
      ...(!columnsFit && { column: undefined, parts: undefined }),
      request: layout.problem
        ? undefined
        : { entries, criteria: withoutBlanks({ ...criteria, role: layout.role ?? "" }), withFindings },
    });
  }

  const columns = (preview?.columns.length ?? 0) > 1 ? columnsByPart(preview) : [];
  const columnsRead = columns
    .map(([part, heading]) => `${columns.length > 1 ? t.code("part", part) : t("entry")}: ${heading}`)
    .join(", ");
  if (request && !isEditing) {
    return (
      <Results key={editCount.current} columnsRead={columnsRead} onEdit={() => setEditing(true)}>
        <Notices notices={resultNotices} />
      </Results>
    );
  }
  return (
    <Form cancel={t("back")} onCancel={request && (() => setEditing(false))} submit={t("check")} onSubmit={submit}>
      <p>{t("lead", LIMITS)}</p>
      <div className={css.sources}>
        {!file && <TextArea label={t("paste")} hint={t("pasteHint")} rows={5} spellCheck={false} {...bind("text")} />}
        <Field
          label={t("file")}
          hint={t("fileHint", LIMITS)}
          error={problem && (problem === "tooLarge" ? t(problem, LIMITS) : importText(problem))}
        >
          {(control) => (
            <FileDrop {...control} onFile={loadFile}>
              <p role="status">{file && <strong>{file.name}</strong>}</p>
              <span>{t("drop")}</span>
            </FileDrop>
          )}
        </Field>
      </div>
      {(file ?? text) && (
        <div>
          <Button kind="link" onClick={() => setInputFile(undefined)}>
            {t("clear")}
          </Button>
        </div>
      )}
      {parties.length > 0 && (
        <Row>
          <Select
            label={t("party")}
            options={parties.map((it) => [
              it.column,
              it.role ? `${it.column} (${t.code("role", it.role)})` : it.column,
            ])}
            error={preview?.problem && !party ? t("chooseParty") : undefined}
            autoFocus={!party}
            value={party?.column ?? ""}
            onChange={(column) => {
              updateInput({ column: column || undefined, parts: undefined });
              if (parties.find((it) => it.column === column)?.role) draft.set({ role: "" });
            }}
          />
        </Row>
      )}
      {preview && !(preview.problem && parties.length > 0) && (
        <Column preview={preview} value={column} onChange={(column) => updateInput({ column, parts: undefined })} />
      )}
      {preview && !preview.problem && preview.columns.length > 1 && <b>{importText("option.parts")}</b>}
      {preview && !preview.problem && preview.columns.length > 1 && (
        <Row>
          {PARTS.map((part) => (
            <Select
              key={part}
              label={t(`part.${part}`)}
              blank={columns.length > 1 || part === "country" ? t("notRead") : importText("automatic")}
              options={preview.columns.map(({ heading }) => [heading, heading])}
              value={parts?.[part] ?? (columns.length > 1 ? (Object.fromEntries(columns)[part] ?? "") : "")}
              onChange={(it) => updateInput({ parts: { ...parts, [part]: it } })}
            />
          ))}
        </Row>
      )}
      {questions.length > 0 && (
        <Questions
          questions={questions}
          answers={withoutBlanks({ sheet, encoding, separator })}
          onChange={(changes) => {
            updateInput({});
            draft.set(asTexts(changes));
          }}
        />
      )}
      <Row>
        <Input type="date" label={t("asOf")} optional min="1970-01-01" max="9999-12-31" {...bind("date")} />
        <Select label={t("role")} blank={t("roleOfParty")} options={t.options("role")} {...bind("role")} />
        <Select label={t("types")} blank={t("any")} options={t.options("type")} {...bind("type")} />
        <Select label={t("scheme")} blank={importText("automatic")} options={schemes} {...bind("scheme")} />
      </Row>
      <details open={resultNotices.length > 0 || undefined}>
        <summary>{importText("options")}</summary>
        <Row>
          {(file ? (["sheet", "encoding", "separator"] as const) : (["separator"] as const)).map((name) => (
            <Input
              key={name}
              label={importText(`option.${name}`)}
              placeholder={importText("automatic")}
              {...bind(name)}
            />
          ))}
        </Row>
      </details>
    </Form>
  );
}

/** Shows which heading line and column the node used, and lets the user choose another column. */
function Column(props: { preview: FilePreview; value?: string; onChange: (column: string) => void }): ReactElement {
  const t = useText("listCheck");
  const { columns, fields, heading_line, notices, problem } = props.preview;
  const example = (samples: string[]): string => (samples[0] ? ` (${samples[0].slice(0, 30)})` : "");
  const value = props.value ?? (problem ? "" : (fields[0]?.column ?? ""));
  return (
    <>
      {(problem ?? columns.length > 1) && (
        <Row>
          <Select
            key={String(Boolean(problem))}
            label={t("column")}
            options={columns.map(({ heading, samples }) => [heading, heading + example(samples)])}
            error={value ? undefined : t("chooseColumn")}
            autoFocus={!value}
            value={value}
            onChange={(it) => it && props.onChange(it)}
          />
        </Row>
      )}
      {heading_line > 0 && <small>{t("heading", { line: heading_line })}</small>}
      <Notices notices={notices?.filter((it) => !isResultNotice(it))} />
    </>
  );
}
