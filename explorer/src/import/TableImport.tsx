/** Publishes a version of a reference table. The file is published byte for byte, and the node finds its layout. */
import { type ReactElement, useState } from "react";
import { useLocation } from "wouter";
import { api, ApiError, requireCommitted, ok, WAIT } from "../api/client";
import { upload } from "../api/files";
import { useSession } from "../api/session";
import { isoDay, useFormat, useText } from "../text";
import { announce, Progress } from "../ui/feedback";
import { Button, Check, Input, Select } from "../ui/fields";
import { Form } from "../ui/forms";
import { Actions, Facts, Page } from "../ui/layout";
import { useMembers, Verdict } from "../ui/marks";
import { useDraft } from "../ui/state";
import css from "./import.module.css";
import { hasControl } from "./OptionField";
import { FileField, FileFormatSummary, Notices, Steps } from "./parts";
import { PreviewRows } from "./Preview";
import { asTexts, type Question, Questions, questionsOf } from "./Questions";
import { countRows, isBad, read, type FilePreview, type Upload } from "./reading";

/**
 * The node detects the value of each option that is left empty. `column` is the column with the codes. A correlation
 * table maps older codes to newer ones, so it also needs `newer`, the column with the newer codes.
 */
const AUTOMATIC_LAYOUT = { sheet: "", heading_row: "", encoding: "", separator: "", column: "", newer: "" };

export default function TableImport(): ReactElement {
  const t = useText("import", "common");
  const table = useText("tables", "common");
  const format = useFormat();
  const { hasAnyRole, member } = useSession();
  const [, navigate] = useLocation();
  const memberDirectory = useMembers();
  const draft = useDraft("import:table", {
    ...{ name: "", kind: "", label: "", effective: isoDay(), source: "" },
    common: !hasAnyRole("officer"),
  });
  const [file, setFile] = useState<Upload>();
  // The node's preview of the file; undefined during the first step.
  const [reading, setReading] = useState<FilePreview>();
  const [layout, setLayout] = useState(AUTOMATIC_LAYOUT);
  const [hasPreviewFailed, setHasPreviewFailed] = useState(false);
  const [questions, setQuestions] = useState<Question[]>([]);
  // A React key that changes with each chosen file, so that `Questions` forgets its earlier questions.
  const [fileKey, setFileKey] = useState(0);
  const [acceptsBadRows, setAcceptsBadRows] = useState(false);
  const [sentBytes, setSentBytes] = useState<number>();
  const { name, kind, effective, common } = draft.value;
  const label = draft.value.label.trim();
  const isAnswerable = questions.some((it) => hasControl(it.remedy.option));

  async function publish(file: Upload, { digest, source, total_rows }: FilePreview): Promise<void> {
    if (!digest) throw new ApiError("internal");
    // Upload the file before publishing the version, so that the node can validate records as soon as the version
    // exists.
    setSentBytes(0);
    await upload(new Blob([file.bytes]), digest, setSentBytes);
    const body = { ...draft.value, label, digest, source: source ?? draft.value.source, rows: total_rows };
    let outcome = t("published");
    try {
      requireCommitted(await ok(api.POST("/v1/tables", { params: WAIT, body })));
    } catch (error) {
      // The version may already exist: it was published earlier, or the response to a previous attempt was lost.
      if (!(error instanceof ApiError && error.code === "already-published")) throw error;
      outcome = t("alreadyPublished");
    }
    const params = { path: { sha256: digest }, query: { common } };
    const { members, obstacle } = await ok(api.GET("/v1/table-files/{sha256}/receivers", { params }));
    const unsharedReason = obstacle === "no-agreement" || obstacle === "awaits-approval" ? obstacle : "other";
    const sharing =
      members.length > 0
        ? table("sharedWith", { members: format.list(members.map(memberDirectory.name)) })
        : table(`unshared.${unsharedReason}`);
    announce(`${outcome}. ${sharing}`);
    draft.clear();
    navigate(`/tables/${common ? "common" : member}/${name}${effective === isoDay() ? "" : `?on=${effective}`}`);
  }
  function chooseFile(chosen: Upload | undefined): void {
    setFile(chosen);
    setFileKey((it) => it + 1);
    setQuestions([]);
    // Reset the sheet. Otherwise the node would not ask which sheet of the new workbook to read.
    if (file && layout.sheet) setLayout({ ...layout, sheet: "" });
  }
  /** Requests the preview. With `skip_bad`, the publisher accepts the bad rows. */
  async function requestPreview(skip_bad = false): Promise<void> {
    const columns = [layout.column, kind === "correlation" ? layout.newer : ""].filter(Boolean);
    const mapping = {
      sheet: layout.sheet || undefined,
      heading_row: Number(layout.heading_row) || undefined,
      encoding: layout.encoding || undefined,
      separator: layout.separator || undefined,
    };
    const version = { kind, name, label, source: draft.value.source, columns, skip_bad };
    setAcceptsBadRows(false);
    try {
      setReading(file && (await read("table", file, { table: version, mapping })));
    } catch (error) {
      setHasPreviewFailed(true);
      setQuestions(questionsOf([error as Error]));
      throw error;
    }
  }
  const option = (key: keyof typeof AUTOMATIC_LAYOUT) => ({
    placeholder: t("automatic"),
    value: layout[key],
    onChange: (it: string) => setLayout({ ...layout, [key]: it }),
  });
  function back(): void {
    setReading(undefined);
    setSentBytes(undefined);
  }

  function renderPreview(file: Upload, reading: FilePreview): ReactElement {
    const { rows, columns, total_rows: total, remedy } = reading;
    const bad = rows.filter(isBad);
    const fields = [...new Set(rows.flatMap((it) => Object.keys(it.understood ?? {})))];
    return (
      <>
        <FileFormatSummary file={file} reading={reading} />
        <Notices notices={reading.notices} />
        {bad.length === 0 ? (
          <>
            <Verdict tone="valid" detail={t("tableFrom", { day: format.day(effective) })}>
              {t("tableGood", { total, label, name })}
            </Verdict>
            <Form submit={t("publish")} onSubmit={() => publish(file, reading)} cancel={t("back")} onCancel={back}>
              {sentBytes !== undefined && (
                <Progress label={t("uploading")} done={sentBytes} total={file.bytes.length} />
              )}
            </Form>
          </>
        ) : (
          <>
            <Verdict tone="ended" detail={remedy ? t("correctOrAccept") : t("tableBadRows", { count: countRows(bad) })}>
              {t("tableBad")}
            </Verdict>
            {remedy ? (
              <Form
                submit={t("updatePreview")}
                onSubmit={() => requestPreview(true)}
                cancel={t("back")}
                onCancel={back}
              >
                <Check required label={t("acceptRows")} checked={acceptsBadRows} onChange={setAcceptsBadRows} />
              </Form>
            ) : (
              <Actions>
                <Button onClick={back}>{t("back")}</Button>
              </Actions>
            )}
          </>
        )}
        {columns.length > 0 && (
          <Facts items={[[t("step.columns"), format.list(columns.map((it) => it.heading).filter(Boolean))]]} />
        )}
        {rows.length > 0 && (
          <PreviewRows
            rows={rows}
            bad={bad}
            columns={(fields.length > 0 ? fields : [t("cause")]).map((title) => ({
              title,
              cell: (row) => <code>{row.understood?.[title]}</code>,
            }))}
          />
        )}
        {rows.length > 0 && rows.length < total && <small>{t("firstRowsOnly")}</small>}
      </>
    );
  }

  return (
    <Page title={t("title.table")} lead={t("lead.table")}>
      <Steps
        steps={["file", "preview", "publish"]}
        current={!reading ? "file" : sentBytes === undefined ? "preview" : "publish"}
      />
      {file && reading ? (
        renderPreview(file, reading)
      ) : (
        <Form submit={t("preview")} onSubmit={() => requestPreview()}>
          <FileField value={file} onChange={chooseFile} />
          <div className={css.options}>
            <Input
              label={t("tableName")}
              hint={t("nameHint")}
              required
              pattern="[a-z0-9\-]{1,32}"
              {...draft.bind("name")}
            />
            <Select label={table("kind")} options={table.options("kind")} required {...draft.bind("kind")} />
            <Input label={table("version")} hint={t("labelHint")} required maxLength={32} {...draft.bind("label")} />
            <Input type="date" label={table("effective")} required {...draft.bind("effective")} />
          </div>
          <Input label={table("source")} hint={t("sourceHint")} optional maxLength={200} {...draft.bind("source")} />
          <Questions
            key={fileKey}
            questions={questions}
            answers={Object.fromEntries(Object.entries(layout).filter(([, it]) => it))}
            onChange={(changes) => setLayout({ ...layout, ...asTexts(changes) })}
          />
          <details open={!isAnswerable && (hasPreviewFailed || layout !== AUTOMATIC_LAYOUT)}>
            <summary>{table("layout")}</summary>
            <p>{table("chooseLayout")}</p>
            <div className={css.options}>
              <Input label={t("option.sheet")} {...option("sheet")} />
              <Input label={table(kind === "correlation" ? "olderColumn" : "codeColumn")} {...option("column")} />
              {kind === "correlation" && <Input label={table("newerColumn")} {...option("newer")} />}
              <Input label={t("option.heading_row")} type="number" min={1} {...option("heading_row")} />
              <Input label={t("option.encoding")} {...option("encoding")} />
              <Input label={t("option.separator")} {...option("separator")} />
            </div>
          </details>
          {hasAnyRole("supervisor") && (
            <Check
              label={t("commonTable")}
              disabled={!hasAnyRole("officer")}
              checked={common}
              onChange={(common) => draft.set({ common })}
            />
          )}
        </Form>
      )}
    </Page>
  );
}
