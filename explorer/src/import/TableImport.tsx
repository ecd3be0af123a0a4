/** Publishes a version of a reference table. The file is published byte for byte, and the node finds its layout. */
import { type ReactElement, useState } from "react";
import { useLocation } from "wouter";
import { api, ApiError, committed, ok, WAIT } from "../api/client";
import { upload } from "../api/files";
import { useSession } from "../api/session";
import { isoDay, useFormat, useText } from "../text";
import { announce, Note, Progress } from "../ui/feedback";
import { Button, Check, Input, Select } from "../ui/fields";
import { Form } from "../ui/forms";
import { Actions, Facts, Page } from "../ui/layout";
import { useMembers, Verdict } from "../ui/marks";
import { useDraft } from "../ui/state";
import css from "./import.module.css";
import { FileField, HowRead, Steps } from "./parts";
import { ReadRows } from "./Preview";
import { countRows, isBad, read, type Reading, type Upload } from "./reading";

const DETECTED = { sheet: "", heading_row: "", encoding: "", separator: "", column: "", newer: "" };

export default function TableImport(): ReactElement {
  const [t, table, format] = [useText("import", "common"), useText("tables", "common"), useFormat()];
  const [{ can, member }, [, navigate]] = [useSession(), useLocation()];
  const known = useMembers();
  const draft = useDraft("import:table", {
    ...{ name: "", kind: "", label: "", effective: isoDay(), source: "" },
    common: !can("officer"),
  });
  const [file, setFile] = useState<Upload>();
  const [reading, setReading] = useState<Reading>();
  const [layout, setLayout] = useState(DETECTED);
  const [refused, setRefused] = useState(false);
  const [sent, setSent] = useState<number>();
  const { name, kind, effective, common } = draft.value;
  const label = draft.value.label.trim();

  async function publish(file: Upload, { digest, source, total_rows }: Reading): Promise<void> {
    if (!digest) throw new ApiError("internal");
    // The file goes first, so that the node can check records as soon as the version exists.
    setSent(0);
    await upload(new Blob([file.bytes]), digest, setSent);
    const body = { ...draft.value, label, digest, source: source ?? draft.value.source, rows: total_rows };
    let outcome = t("published");
    try {
      committed(await ok(api.POST("/v1/tables", { params: WAIT, body })));
    } catch (error) {
      // An attempt whose response was lost, or an earlier publication of the same version.
      if (!(error instanceof ApiError && error.code === "already-published")) throw error;
      outcome = t("alreadyPublished");
    }
    const params = { path: { sha256: digest }, query: { common } };
    const { members, obstacle } = await ok(api.GET("/v1/table-files/{sha256}/receivers", { params }));
    const unshared = obstacle === "no-agreement" || obstacle === "awaits-approval" ? obstacle : "other";
    const sharing =
      members.length > 0
        ? table("sharedWith", { members: format.list(members.map(known.name)) })
        : table(`unshared.${unshared}`);
    announce(`${outcome}. ${sharing}`);
    draft.clear();
    navigate(`/tables/${common ? "common" : member}/${name}${effective === isoDay() ? "" : `?on=${effective}`}`);
  }
  async function check(): Promise<void> {
    const columns = [layout.column, kind === "correlation" ? layout.newer : ""].filter(Boolean);
    const mapping = {
      sheet: layout.sheet || undefined,
      heading_row: Number(layout.heading_row) || undefined,
      encoding: layout.encoding || undefined,
      separator: layout.separator || undefined,
    };
    const version = { kind, name, label, source: draft.value.source, columns };
    try {
      setReading(file && (await read("table", file, { table: version, mapping })));
    } catch (error) {
      setRefused(true);
      throw error;
    }
  }
  /** Each option shows its flag, because the node's hints name the flags. */
  const option = (key: keyof typeof DETECTED, flag = key.replace("_", "-")) => ({
    placeholder: t("automatic"),
    hint: `--${flag}`,
    value: layout[key],
    onChange: (it: string) => setLayout({ ...layout, [key]: it }),
  });
  function back(): void {
    setReading(undefined);
    setSent(undefined);
  }

  function preview(file: Upload, reading: Reading): ReactElement {
    const { rows, columns, total_rows: total } = reading;
    const bad = rows.filter(isBad);
    const fields = [...new Set(rows.flatMap((it) => Object.keys(it.understood ?? {})))];
    return (
      <>
        <HowRead file={file} reading={reading} />
        {reading.notices?.map(({ code, detail }) => (
          <Note key={code} tone="suspended">
            <p>{code === "guessed-encoding" ? t("notice.guessed-encoding") : table.code("notice", code)}</p>
            <small lang="en">{detail}</small>
          </Note>
        ))}
        {bad.length === 0 ? (
          <>
            <Verdict tone="valid" then={t("tableFrom", { day: format.day(effective) })}>
              {t("tableGood", { total, label, name })}
            </Verdict>
            <Form submit={t("publish")} onSubmit={() => publish(file, reading)} cancel={t("back")} onCancel={back}>
              {sent !== undefined && <Progress label={t("uploading")} done={sent} total={file.bytes.length} />}
            </Form>
          </>
        ) : (
          <>
            <Verdict tone="ended" then={t("tableBadRows", { count: countRows(bad) })}>
              {t("tableBad")}
            </Verdict>
            <Actions>
              <Button onClick={back}>{t("back")}</Button>
            </Actions>
          </>
        )}
        {columns.length > 0 && (
          <Facts items={[[t("step.columns"), format.list(columns.map((it) => it.heading).filter(Boolean))]]} />
        )}
        {rows.length > 0 && (
          <ReadRows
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
        current={!reading ? "file" : sent === undefined ? "preview" : "publish"}
      />
      {file && reading ? (
        preview(file, reading)
      ) : (
        <Form submit={t("preview")} onSubmit={check}>
          <FileField value={file} onChange={setFile} />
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
          <details open={refused || layout !== DETECTED}>
            <summary>{table("layout")}</summary>
            <p>{table("chooseLayout")}</p>
            <div className={css.options}>
              <Input label={t("option.sheet")} {...option("sheet")} />
              <Input label={table(kind === "correlation" ? "olderColumn" : "codeColumn")} {...option("column")} />
              {kind === "correlation" && <Input label={table("newerColumn")} {...option("newer", "column")} />}
              <Input label={t("option.heading_row")} type="number" min={1} {...option("heading_row")} />
              <Input label={t("option.encoding")} {...option("encoding")} />
              <Input label={t("option.separator")} {...option("separator")} />
            </div>
          </details>
          {can("supervisor") && (
            <Check
              label={t("commonTable")}
              disabled={!can("officer")}
              checked={common}
              onChange={(common) => draft.set({ common })}
            />
          )}
        </Form>
      )}
    </Page>
  );
}
