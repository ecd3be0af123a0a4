/** The preview of an import: the rows as the node parsed them, before anything is written. */
import { type ReactElement, type ReactNode, useMemo, useState } from "react";
import { Changes } from "../records/Changes";
import { FilingWarnings } from "../records/FilingWarnings";
import { get, type JsonObject, listAt, textAt } from "../records/json";
import { fieldsOf } from "../records/schema";
import { useWords } from "../records/words";
import { useUnchangedPeriodText } from "../shared/operators";
import { type Key, useFormat, useText } from "../text";
import { NodeDetail, Note } from "../ui/feedback";
import { Button, Check } from "../ui/fields";
import { Dialog, Form } from "../ui/forms";
import { Actions, Facts } from "../ui/layout";
import { Day, Status, type Tone, Verdict } from "../ui/marks";
import { errorsOf } from "./causes";
import { NumberConflicts, UndatedReinstatements } from "./Conflicts";
import { useIdentifier } from "./fields";
import css from "./import.module.css";
import { columnsOf, fieldKey, type Mapping, ruleOf } from "./mapping";
import { MissingAuthorizations } from "./Missing";
import { DownloadErrors, Errors, Notices, Rows } from "./parts";
import { type Answers, Questions, questionsOf, problemOfRow } from "./Questions";
import { countRows, isBad, type FilePreview, type PreviewRow, type RowError, type RowKind } from "./reading";
import { ownErrors, RepeatedErrors, repeatedErrors } from "./RepeatedErrors";
import { CHANGE_CODES, StatusPreview, statusTone } from "./Statuses";
import { Amounts } from "./Units";
import { repeatsEarlierVersion, isPending, planTasks } from "./writing";

interface Props {
  kind: RowKind;
  /** The node's preview of the file. */
  reading: FilePreview;
  /** The reason class that is recorded with the status changes of this import. */
  statusReason?: string;
  /** The options with which the node parsed the file. */
  answers: object;
  /** Requests the preview again, with changed options. */
  onUpdatePreview: (changes: Answers) => void;
  onBack: () => void;
  /** Starts the import. With `restore`, the rows that repeat an earlier version are written too. */
  onImport: (restore: boolean) => void;
  /** Content to show below the result. */
  children: ReactNode;
}

function changeKindOf(row: PreviewRow): string {
  if (repeatsEarlierVersion(row)) return "earlier";
  if (row.comparison?.verdict === "expired") return "past-retention";
  const status = row.status_change;
  if (status && (status.request || row.verdict === "status")) return status.code;
  // Even if the authorization is unchanged, the row may supply the operator's name.
  return row.verdict === "unchanged" && row.document ? "name" : (row.verdict ?? row.comparison?.verdict ?? "record");
}

/** The kinds of rows that the summary counts, in display order. */
const COUNTED_KINDS = [
  ...CHANGE_CODES,
  ...["new", "amend", "correction", "name", "unchanged", "earlier", "withdrawn", "past-retention"],
  ...["proposal-pending", "already-recorded", "kept", "expired", "not-granted"],
];

type Count = [kind: string, rows: number];

function countChanges(rows: PreviewRow[]): Count[] {
  const counts = COUNTED_KINDS.map((name): Count => [name, countRows(rows.filter((it) => changeKindOf(it) === name))]);
  return counts.filter(([, count]) => count > 0);
}

/** The authorization number or record reference in the example row of an import template. */
const EXAMPLE = "EXAMPLE-1";

const TONES: Record<string, Tone> = {
  unchanged: "neutral",
  "past-retention": "neutral",
  correction: "suspended",
  earlier: "suspended",
  withdrawn: "suspended",
};

/** The import options that may fix the rows' errors. */
function Remedies(
  props: Pick<Props, "reading" | "answers" | "onUpdatePreview"> & {
    changes?: Answers;
    setChanges: (it: Answers) => void;
  },
): ReactElement {
  const { reading, answers, onUpdatePreview, changes, setChanges } = props;
  const t = useText("import");
  const questions = useMemo(
    () =>
      questionsOf(
        errorsOf(reading)
          .filter((it) => it.remedy)
          .map(problemOfRow),
      ),
    [reading],
  );
  return (
    <>
      <Questions
        questions={questions}
        answers={{ ...answers, ...changes }}
        onChange={(it) => setChanges({ ...changes, ...it })}
      />
      {changes && (
        <Actions>
          <Button onClick={() => onUpdatePreview(changes)}>{t("updatePreview")}</Button>
        </Actions>
      )}
    </>
  );
}

export function Preview({
  kind,
  reading,
  statusReason,
  answers,
  onUpdatePreview,
  onBack,
  onImport,
  children,
}: Props): ReactElement {
  const { rows, unread, unknown = [], notices = [] } = reading;
  const t = useText("import");
  const format = useFormat();
  const [skipsBadRows, setSkipsBadRows] = useState(false);
  // A changed option takes effect only in a new preview, so the import is not offered until the preview is updated.
  const [changes, setChanges] = useState<Answers>();
  const [restore, setRestore] = useState(false);
  const [partnerRowsConfirmed, setPartnerRowsConfirmed] = useState(false);
  const partnerRows = rows.filter((it) => it.partner);
  const [unknownColumnsAccepted, setUnknownColumnsAccepted] = useState(false);
  const unknownColumns = rows.some((it) => it.verdict === "new") ? unknown : [];
  const tasks = useMemo(() => planTasks(reading, restore), [reading, restore]);
  const writeCount = countRows(tasks.filter(isPending));
  // Each row has one task. The remaining tasks suspend authorizations that are missing from the file.
  const suspensionCount = tasks.length - rows.length;
  const omittedCount = countRows(tasks.filter((it) => it.omitted && !isPending(it)));
  const earlierCount = countRows(rows.filter((it) => repeatsEarlierVersion(it) && !isBad(it)));
  const warnings = rows.flatMap((row) => row.comparison?.warnings ?? []);
  // Count only the valid rows that change something, so that the summary, the import button and the result agree.
  const willWrite = tasks.map(isPending);
  const bad = rows.filter(isBad);
  const rowsToWrite = rows.filter((it, index) => !isBad(it) && willWrite[index]);
  const total = countRows(rows);
  const validCount = total - countRows(bad);
  const skippedCounts = countChanges(rows.filter((it, index) => !isBad(it) && !willWrite[index]));
  if (bad.length > 0) skippedCounts.unshift(["bad", total - validCount]);
  const formatCounts = (counts: Count[]): string =>
    counts.map(([name, count]) => t(`count.${name}` as Key<"import">, { count })).join(", ");
  const hasExample = rows.some((it) => (it.understood?.number ?? textAt(documentOf(it), "/reference")) === EXAMPLE);
  const unsavedNameCount = rows.filter((it) => it.verdict === "new" && it.understood?.name && !it.document).length;
  const columns = { authorizations: useAuthorizationColumns(), "control-result": useRecordColumns(answers, reading) }[
    kind
  ];
  return (
    <>
      <Verdict tone={validCount === 0 ? "ended" : validCount - omittedCount < total ? "suspended" : "valid"}>
        {rowsToWrite.length > 0
          ? t("summary", { good: countRows(rowsToWrite), total, list: formatCounts(countChanges(rowsToWrite)) })
          : t(writeCount > 0 ? "onlySuspensions" : validCount === omittedCount ? "noneGood" : "nothingToImport")}
      </Verdict>
      {skippedCounts.length > 0 && <p>{t("summarySkipped", { list: formatCounts(skippedCounts) })}</p>}
      {children}
      <Amounts amounts={reading.amounts} />
      {statusReason && <StatusPreview rows={rows} reason={statusReason} />}
      {reading.absence && (
        <MissingAuthorizations
          absence={reading.absence}
          hasUnreadRows={rows.some((it) => !it.understood?.number)}
          onConfirm={(count) => onUpdatePreview({ expect_missing: count })}
        />
      )}
      {hasExample && <Note tone="suspended">{t("hasExample", { example: EXAMPLE })}</Note>}
      {unread.length > 0 && <Note>{t("unread", { list: format.list(unread) })}</Note>}
      {unsavedNameCount > 0 && <Note tone="suspended">{t("namesNotSaved", { count: unsavedNameCount })}</Note>}
      <Notices notices={notices} />
      <NumberConflicts rows={rows} onResolved={() => onUpdatePreview(changes ?? {})} />
      <UndatedReinstatements
        rows={rows}
        answers={{ ...answers, ...changes }}
        onChange={(it) => setChanges({ ...changes, ...it })}
      />
      <Remedies
        {...{ reading, answers, changes, setChanges }}
        onUpdatePreview={(it) => {
          setChanges(undefined);
          onUpdatePreview(it);
        }}
      />
      <FilingWarnings warnings={warnings} label={t("warning")} />
      {earlierCount > 0 && (
        <Note tone="suspended">
          <p>{t("earlierRows", { count: earlierCount })}</p>
          <Check label={t("restore")} checked={restore} onChange={setRestore} />
        </Note>
      )}
      {writeCount > 0 && !changes ? (
        <Form
          submit={
            writeCount > suspensionCount
              ? t("import", { count: countRows(rowsToWrite) || writeCount - suspensionCount })
              : t("suspendMissing", { count: suspensionCount })
          }
          onSubmit={async () => onImport(restore)}
          cancel={t("back")}
          onCancel={onBack}
        >
          {unknownColumns.length > 0 && (
            <>
              <Facts items={unknownColumns.map((it) => [it.heading, it.samples.join(" · ")])} />
              <Check
                required
                label={t("harmless", { count: unknownColumns.length })}
                checked={unknownColumnsAccepted}
                onChange={setUnknownColumnsAccepted}
              />
            </>
          )}
          {partnerRows.length > 0 && (
            <Check
              required
              label={t("partnerRows", { count: partnerRows.length, number: partnerRows[0]?.understood?.number ?? "" })}
              checked={partnerRowsConfirmed}
              onChange={setPartnerRowsConfirmed}
            />
          )}
          {bad.length > 0 && (
            <Check
              required
              label={t("skipBad", { count: total - validCount })}
              checked={skipsBadRows}
              onChange={setSkipsBadRows}
            />
          )}
        </Form>
      ) : (
        <Actions>
          <Button onClick={onBack}>{t("back")}</Button>
        </Actions>
      )}
      <PreviewRows rows={rows} bad={bad} columns={columns} />
    </>
  );
}

export interface PreviewColumn {
  title: string;
  cell: (row: PreviewRow) => ReactNode;
}

/**
 * The table of previewed rows, with filters for invalid and changed rows. An invalid row shows its errors in place of
 * its values.
 */
export function PreviewRows(props: { rows: PreviewRow[]; bad: PreviewRow[]; columns: PreviewColumn[] }): ReactElement {
  const t = useText("import");
  const commonText = useText("common");
  const [onlyBad, setOnlyBad] = useState(false);
  const [onlyChanged, setOnlyChanged] = useState(false);
  const repeated = useMemo(() => repeatedErrors(props.rows), [props.rows]);
  const changed = props.rows.filter(
    (it) => ["amend", "correction", "earlier", "withdrawn", "conflict"].includes(changeKindOf(it)) || it.status_change,
  );
  const filtered = [...new Set([...(onlyBad ? props.bad : []), ...(onlyChanged ? changed : [])])];
  const status = (row: PreviewRow): ReactElement =>
    isBad(row) ? (
      <Status tone="ended">{t(row.verdict === "conflict" ? "row.conflict" : "row.bad")}</Status>
    ) : (
      <Status
        tone={
          TONES[changeKindOf(row)] ??
          (changeKindOf(row) === row.status_change?.code ? statusTone(changeKindOf(row)) : "valid")
        }
      >
        {t.code("row", changeKindOf(row))}
      </Status>
    );
  return (
    <>
      <RepeatedErrors repeated={repeated} />
      {props.bad.length > 0 && (
        <Actions>
          <Check label={t("onlyBad")} checked={onlyBad} onChange={setOnlyBad} />
          <DownloadErrors rows={props.bad} />
        </Actions>
      )}
      {changed.length > 0 && <Check label={t("onlyChanged")} checked={onlyChanged} onChange={setOnlyChanged} />}
      <Rows<PreviewRow>
        key={`${onlyBad} ${onlyChanged}`}
        label={t("step.preview")}
        rows={onlyBad || onlyChanged ? filtered : props.rows}
        columns={[{ title: commonText("status"), cell: status }, ...props.columns]}
        span={{ from: 2, cell: (row) => isBad(row) && <RowErrors row={row} errors={ownErrors(row, repeated)} /> }}
      />
    </>
  );
}

/**
 * The `errors` of a row that are not listed above the table. If the row was parsed but contradicts the ledger, the
 * operator's name and number are shown too.
 */
function RowErrors({ row, errors }: { row: PreviewRow; errors: RowError[] }): ReactElement {
  const t = useText("importStatuses", "import");
  const { name, number } = row.understood ?? {};
  return (
    <>
      {name} {number && <code>{number}</code>}
      {errors.length > 0 && <Errors lines={row.lines} errors={errors} />}
      {errors.length < row.errors.length && <small>{t("repeated.above")}</small>}
      {row.status_change && <strong>{t("suspendsAnyway")}</strong>}
    </>
  );
}

/** The reason why the import cannot store an operator's name. */
function NameRefusal({ code, detail, hint }: NonNullable<PreviewRow["name_refusal"]>): ReactElement {
  const t = useText("import", "errors");
  return (
    <>
      <small>{t.first(`nameRefusal.${code}`, `error.${code}`) ?? t("nameRefusal.invalid")}</small>
      <NodeDetail text={`${detail}; ${hint}`} />
    </>
  );
}

function useAuthorizationColumns(): PreviewColumn[] {
  const t = useText("import");
  const commonText = useText("common");
  const operatorText = useText("operators");
  const format = useFormat();
  /** Formats a field's value from the import file in the page's language. */
  function formatValue(field: string, value: string): string {
    if (field === "valid_from" || field === "valid_until") return value ? format.day(value) : commonText("noEnd");
    if (field === "status_since") return value && format.day(value);
    if (field === "consent" || field === "publish") return commonText(value === "yes" ? "yes" : "no");
    if (field !== "roles") return value;
    return value
      .split("+")
      .map((it) => operatorText.code("role", it))
      .join(", ");
  }
  const text = (row: PreviewRow, field: string): string => row.understood?.[field] ?? "";
  const identifier = useIdentifier();
  const unchangedPeriodText = useUnchangedPeriodText();
  const day = (row: PreviewRow, field: string): ReactNode => text(row, field) && <Day at={text(row, field)} />;
  const yesNoColumn = (field: "consent" | "publish"): PreviewColumn => ({
    title: t(`short.${field}`),
    // An XML file has neither `consent` nor `publish`.
    cell: (row) => (text(row, field) ? formatValue(field, text(row, field)) : t("unstated")),
  });
  return [
    {
      title: commonText("operator"),
      cell: (row) => (
        <>
          {text(row, "name")}
          <code>{identifier(row)}</code>
          {text(row, "city") && <small>{`${text(row, "city")}, ${text(row, "country")}`}</small>}
          {row.amendment && <small>{t.code("amendment", row.amendment)}</small>}
          {row.differences?.map(({ field, from, to }) => (
            <small key={field}>
              {field === "publish" && to === "no"
                ? t("unpublished")
                : t("difference", {
                    field: t.code("field", field),
                    from: formatValue(field, from),
                    to: formatValue(field, to),
                  })}
            </small>
          ))}
          {row.kept?.map((it) => (
            <strong key={it.from_ms}>{unchangedPeriodText(it)}</strong>
          ))}
          {row.name_status && <small>{t.code("nameStatus", row.name_status)}</small>}
          {row.name_refusal && <NameRefusal {...row.name_refusal} />}
        </>
      ),
    },
    {
      title: t("field.number"),
      cell: (row) => (
        <>
          <code>{text(row, "number")}</code>
          <small>
            {text(row, "status") === "ended" ? t("listedEnded") : operatorText.code("standing", text(row, "status"))}
          </small>
        </>
      ),
    },
    {
      title: t("typesAndRoles"),
      cell: (row) => (
        <>
          {text(row, "types")}
          <small>{formatValue("roles", text(row, "roles"))}</small>
        </>
      ),
    },
    { title: t("field.valid_from"), cell: (row) => day(row, "valid_from") },
    { title: t("field.valid_until"), cell: (row) => day(row, "valid_until") || commonText("noEnd") },
    yesNoColumn("consent"),
    yesNoColumn("publish"),
  ];
}

const MAX_GOODS_SHOWN = 3;
/** Matches the fields that the fixed columns of the preview already show. */
const SHOWN_FIELDS = /^(reference|controlled|result|lines\/(hs|origin|netmass|value\/.*))$/;
const documentOf = (row: PreviewRow): JsonObject => (row.document ?? {}) as JsonObject;

function useRecordColumns(mapping: Mapping, { fields }: FilePreview): PreviewColumn[] {
  const t = useText("import");
  const words = useWords();
  const value = (row: PreviewRow, pointer: string): string => words.value(pointer, get(documentOf(row), pointer));
  const field = (pointer: string): PreviewColumn => ({
    title: words.label(pointer),
    cell: (row) => value(row, pointer),
  });
  function goods(row: PreviewRow): ReactNode {
    const lines = listAt(documentOf(row), "/lines");
    return lines.slice(0, MAX_GOODS_SHOWN).map((_, index) => {
      const [hs, origin, mass, worth] = ["hs", "origin", "net_mass", "value"].map((it) =>
        value(row, `/lines/${index}/${it}`),
      );
      const more = index === MAX_GOODS_SHOWN - 1 && lines.length > MAX_GOODS_SHOWN && "…";
      return <div key={index}>{[hs, origin, mass && `${mass} kg`, worth, more].filter(Boolean).join(" · ")}</div>;
    });
  }
  // The fields that the mapping takes from columns, except those that the other cells show.
  const mappedPointers = Object.keys(mapping.fields ?? {})
    .filter((it) => columnsOf(ruleOf(mapping, it)).length > 0 && !SHOWN_FIELDS.test(fieldKey(it)))
    .map((it) => `/${fields.find(({ name }) => fieldKey(name) === fieldKey(it))?.name ?? it}`);
  const otherFieldsCell = (row: PreviewRow): ReactNode =>
    mappedPointers.map((it) => value(row, it) && <div key={it}>{`${words.label(it)}: ${value(row, it)}`}</div>);
  return [
    ...["/reference", "/controlled", "/result"].map(field),
    { title: words.label("/lines"), cell: goods },
    ...(mappedPointers.length > 0 ? [{ title: t("mappedFields"), cell: otherFieldsCell }] : []),
    { title: t("differences"), cell: ({ comparison }) => comparison?.changes && <Changes version={comparison} /> },
    { title: t("allFields"), cell: (row) => <WholeRecord document={documentOf(row)} /> },
  ];
}

function WholeRecord({ document }: { document: JsonObject }): ReactElement {
  const t = useText("import");
  const commonText = useText("common");
  const words = useWords();
  const [open, setOpen] = useState(false);
  const reference = textAt(document, "/reference");
  return (
    <>
      <Button kind="link" aria-label={`${t("show")} ${reference}`} onClick={() => setOpen(true)}>
        {t("show")}
      </Button>
      {open && (
        <Dialog title={reference} onClose={() => setOpen(false)}>
          <div className={css.record}>
            <Facts items={fieldsOf("").map((it) => [words.label(it), words.value(it, get(document, it))])} />
          </div>
          <Actions>
            <Button onClick={() => setOpen(false)}>{commonText("close")}</Button>
          </Actions>
        </Dialog>
      )}
    </>
  );
}
