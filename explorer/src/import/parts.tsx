/** The parts that all imports show: the steps, the file, and the rows with their errors. */
import { type ReactElement, type ReactNode, useEffect, useRef, useState } from "react";
import { type Key, useFormat, useText } from "../text";
import { useIsEnglish } from "../text/errors";
import { Export } from "../ui/Export";
import { NodeDetail, Note } from "../ui/feedback";
import { Button, Field } from "../ui/fields";
import { FileDrop } from "../ui/FileDrop";
import type { Cell } from "../ui/files";
import { Actions, Facts } from "../ui/layout";
import { type Column, type Span, Table } from "../ui/tables";
import { COLUMN_STEP_OPTIONS, useExplainedError, useOptionLabel } from "./causes";
import css from "./import.module.css";
import { MAX_FILE_MIB, type FilePreview, type PreviewRow, type RowError, type Upload } from "./reading";

export type Step = "file" | "columns" | "preview" | "write" | "publish";

/** The list of steps. It takes the focus when the step changes, because the button that was pressed is gone. */
export function Steps({ steps, current }: { steps: Step[]; current: Step }): ReactElement {
  const t = useText("import");
  const list = useRef<HTMLOListElement>(null);
  useEffect(() => {
    if (document.activeElement === document.body) list.current?.focus();
  }, [current, list]);
  return (
    <ol ref={list} className={css.steps} aria-label={t("steps")} tabIndex={-1}>
      {steps.map((step) => (
        <li key={step} aria-current={step === current ? "step" : undefined}>
          {t(`step.${step}`)}
        </li>
      ))}
    </ol>
  );
}

export function FileField(props: {
  value?: Upload;
  hint?: string;
  hidesHint?: boolean;
  onChange: (file: Upload | undefined) => void;
}): ReactElement {
  const t = useText("import", "common");
  const [problem, setProblem] = useState<"tooLarge" | "unreadable">();
  async function loadFile(file: File | undefined): Promise<void> {
    if (!file) return;
    const isTooLarge = file.size > MAX_FILE_MIB << 20;
    // The bytes are copied now, because a browser refuses to read a file that was saved again after it was chosen.
    const buffer = isTooLarge ? undefined : await file.arrayBuffer().catch(() => undefined);
    setProblem(buffer ? undefined : isTooLarge ? "tooLarge" : "unreadable");
    props.onChange(buffer && { name: file.name, bytes: new Uint8Array(buffer) });
  }
  const limit = { size: MAX_FILE_MIB };
  return (
    <Field
      label={t("file")}
      hint={props.hidesHint ? undefined : [t("fileHint", limit), props.hint].join(" ").trim()}
      error={problem && t(problem, limit)}
    >
      {(control) => (
        <FileDrop
          {...control}
          onFile={loadFile}
          ref={(it) => it?.setCustomValidity(props.value ? "" : t("chooseFile"))}
        >
          <p role="status">{props.value && <strong>{props.value.name}</strong>}</p>
          <span>{t("drop")}</span>
        </FileDrop>
      )}
    </Field>
  );
}

/** Shows how the node read the file. `reading` is the node's preview, and `zone` is the file's time zone. */
export function FileFormatSummary({
  file,
  reading,
  zone,
}: {
  file: Upload;
  reading: FilePreview;
  zone?: string;
}): ReactElement {
  const t = useText("import", "common");
  const { format, encoding, sheet, heading_line } = reading;
  return (
    <div className={css.read}>
      <Facts
        items={[
          [t("file"), file.name],
          [t("format"), t.code("format", format)],
          [t("option.encoding"), encoding],
          [t("option.sheet"), sheet],
          [t("option.heading_row"), !/^(JSON|XML)/.test(format) && heading_line],
          [t("zoneOfTimes"), zone],
        ]}
      />
    </div>
  );
}

/** An alert with a translated message, followed by the node's own text. */
export function Problem({ detail, children }: { detail: string; children: ReactNode }): ReactElement {
  return (
    <div role="alert">
      <Note tone="suspended">
        <p>{children}</p>
        {detail && (
          <div className={css.detail}>
            <NodeDetail text={detail} />
          </div>
        )}
      </Note>
    </div>
  );
}

export function Notices({ notices = [] }: Pick<FilePreview, "notices">): ReactElement {
  const t = useText("import", "tables");
  const labelOf = useOptionLabel();
  // The English detail includes the value. The value of `other-role` is an English code, and not a text of the file.
  const showsValue = !useIsEnglish();
  const translateList = (list: string): string =>
    list
      .replace(/\bline(?= \d)/g, t("line"))
      .replace(/\((\d+) rows?\)/g, (_, count) => t("sheetRows", { count: Number(count) }))
      .replaceAll("(stored as ", "(= ");
  return (
    <>
      {notices.map(({ code, detail, cause, value, line, remedy }) => (
        <Note key={detail} tone="suspended">
          <p>
            {t.code("notice", code)}{" "}
            {remedy &&
              !COLUMN_STEP_OPTIONS.includes(remedy.option) &&
              t("setOption", { option: labelOf(remedy.option) })}
          </p>
          {cause && t.has(`spelling.${cause}`) ? (
            <small>{t(`spelling.${cause}` as Key<"import">, { value: value ?? "", line: String(line) })}</small>
          ) : (
            <>
              {showsValue && value && code !== "other-role" && <small>{translateList(value)}</small>}
              <NodeDetail text={detail} />
            </>
          )}
        </Note>
      ))}
    </>
  );
}

const MAX_ERRORS_SHOWN = 5;

/**
 * The errors of a row, each with its column, value and cause. The line number is shown if the record spans several
 * lines.
 */
export function Errors({ lines, errors }: { lines: number[]; errors: RowError[] }): ReactElement {
  const t = useText("import");
  const shown = errors.slice(0, MAX_ERRORS_SHOWN).map(useExplainedError());
  return (
    <ul className={css.errors}>
      {shown.map(({ line, position, field, value, reason, hint, explanation }, index) => (
        <li key={index}>
          {lines.length > 1 && `${t(position ? "position" : "line")} ${position ?? line}: `}
          {field && <strong>{field} </strong>}
          {value && <q>{value}</q>} {explanation}
          <NodeDetail text={[reason, hint].filter(Boolean).join("; ")} />
        </li>
      ))}
      {errors.length > MAX_ERRORS_SHOWN && <li>{t("moreErrors", { count: errors.length - MAX_ERRORS_SHOWN })}</li>}
    </ul>
  );
}

export function DownloadErrors({ rows }: { rows: readonly Pick<PreviewRow, "errors" | "reference">[] }): ReactElement {
  const t = useText("import", "common");
  const explain = useExplainedError();
  const isEnglish = useIsEnglish();
  function cells(): Cell[][] {
    // The English download keeps the names of the fields, by which a program may select errors.
    const errors = rows.flatMap(({ errors, reference }) =>
      errors.map((it) => ({ ...explain(it), ...(isEnglish && { field: it.field }), reference })),
    );
    const names: (Exclude<keyof PreviewRow["errors"][number], "remedy"> | "reference" | "explanation")[] = [
      "line",
      "field",
      "value",
      ...(isEnglish ? (["reason", "hint"] as const) : []),
      "explanation",
    ];
    if (errors[0]?.position) names.push("position");
    if (errors.some((it) => it.reference)) names.unshift("reference");
    const headings = isEnglish ? names : names.map((it) => t.first(it === "field" ? "column" : it) ?? it);
    return [headings, ...errors.map((it) => names.map((name) => it[name] ?? ""))];
  }
  return <Export label={t("downloadErrors")} name="errors" rows={cells} />;
}

const PAGE_ROWS = 50;

interface RowsProps<T> {
  label: string;
  rows: readonly T[];
  columns: (Column<T> | false)[];
  span?: Span<T>;
}

/**
 * A paginated table of the file's rows. Each row shows its line numbers, or its position if several rows share one
 * line.
 */
export function Rows<T extends Pick<PreviewRow, "lines" | "position">>({
  label,
  rows,
  columns,
  span,
}: RowsProps<T>): ReactElement {
  const t = useText("import");
  const format = useFormat();
  const [page, setPage] = useState(0);
  const lastPage = Math.ceil(rows.length / PAGE_ROWS) - 1;
  const rangeText = ({ lines, position }: T): string => {
    const from = position || lines[0];
    const to = position ? position + lines.length - 1 : lines.at(-1);
    return lines.length > 1 ? `${from}–${to}` : String(from);
  };
  const pageButton = (name: "first" | "previous" | "next" | "last", to: number): ReactElement => {
    const target = Math.max(0, Math.min(to, lastPage));
    return (
      <Button aria-disabled={target === page} onClick={() => setPage(target)}>
        {t(`page.${name}`)}
      </Button>
    );
  };
  return (
    <div className={css.rows}>
      <Table
        label={label}
        empty={t("noRows")}
        rows={rows.slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS)}
        span={span}
        columns={[{ title: t(rows[0]?.position ? "position" : "line"), text: rangeText }, ...columns]}
      />
      {lastPage > 0 && (
        <Actions>
          {pageButton("first", 0)}
          {pageButton("previous", page - 1)}
          <span role="status">{t("page", { page: format.number(page + 1), pages: format.number(lastPage + 1) })}</span>
          {pageButton("next", page + 1)}
          {pageButton("last", lastPage)}
        </Actions>
      )}
    </div>
  );
}
