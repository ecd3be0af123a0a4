/**
 * The form for a batch upload. Each file becomes one scan, and all scans get the same metadata. If one file fails, the
 * others continue.
 */
import { memo, type ReactElement, useCallback, useEffect, useRef, useState } from "react";
import { Link, useLocation } from "wouter";
import { ApiError, queries } from "../../../api/client";
import { useSession } from "../../../api/session";
import { NOT_EXAMINED } from "../../../records/scans/cargo";
import { SCANS } from "../../../records/scans/scans";
import { useText } from "../../../text";
import { ErrorNote, Note, Progress } from "../../../ui/feedback";
import { Button, Field } from "../../../ui/fields";
import { FileDrop } from "../../../ui/FileDrop";
import { Form } from "../../../ui/forms";
import { Actions, Section } from "../../../ui/layout";
import { Status } from "../../../ui/marks";
import { useDraft } from "../../../ui/state";
import { Table } from "../../../ui/tables";
import css from "../images.module.css";
import { galleryPath } from "../library";
import { BLANK_FIELDS, MAX_FILE_GIB } from "./document";
import { Facts } from "./Facts";
import { FaultLine, FaultList, NewTabLink, useFaults } from "./Faults";
import { type BatchMetadata, isMetadataError, type Item, referenceOf, prepareBatchUpload, type State } from "./filing";
import { ScannerBitDepthField } from "./Views";

const MAX_FILES = 1_000;
const WAITING: State = { kind: "waiting" };

/**
 * Whether the file is finished, which means that a scan or a proposed scan exists for it. Only those states have a link
 * (`href`).
 */
const isDone = ({ state }: Item): boolean => "href" in state;

export default function Batch(): ReactElement {
  const t = useText("upload");
  const c = useText("common");
  const { member, account } = useSession();
  const [, navigate] = useLocation();
  const draft = useDraft<BatchMetadata>("scans", {
    ...BLANK_FIELDS,
    threats: [NOT_EXAMINED],
    fileTimes: false,
    // The number of bits that the scanner really uses in 16-bit files.
    used: "",
  });
  const faults = useFaults();
  const abortController = useRef<AbortController>(null);
  const nextKey = useRef(0);
  const [items, setItems] = useState<Item[]>([]);
  // If the user's last choice of files was refused for exceeding `MAX_FILES`, this is the number of files that the list
  // would have had: the chosen files plus the unfinished ones. Otherwise it is 0.
  const [rejectedTotal, setRejectedTotal] = useState(0);
  const [progress, setProgress] = useState<{ done: number; total: number }>();
  const isRunning = Boolean(progress);
  useEffect(() => () => abortController.current?.abort(), [abortController]);
  useEffect(() => {
    const warn = (event: Event): void => event.preventDefault();
    if (isRunning) addEventListener("beforeunload", warn);
    return () => removeEventListener("beforeunload", warn);
  }, [isRunning]);

  const updateItem = useCallback(
    (key: number, changes: Partial<Item>): void =>
      setItems((all) => all.map((it) => (it.key === key ? { ...it, ...changes } : it))),
    [],
  );
  const remove = useCallback((key: number): void => setItems((all) => all.filter((it) => it.key !== key)), []);
  /** Adds files to the list, and removes the finished ones. If the list would exceed the limit, no file is added. */
  function add(files: File[]): void {
    if (isRunning || files.length === 0) return;
    const unfinishedItems = items.filter((it) => !isDone(it));
    const count = unfinishedItems.length + files.length;
    setRejectedTotal(count > MAX_FILES ? count : 0);
    if (count <= MAX_FILES)
      setItems([...unfinishedItems, ...files.map((file) => ({ key: nextKey.current++, file, state: WAITING }))]);
  }

  async function submit(): Promise<void> {
    const { signal } = (abortController.current = new AbortController());
    const { pseudonym } = account;
    const metadata = draft.value;
    if (!pseudonym) throw new ApiError("role-required");
    const pendingItems = items.filter((it) => !isDone(it));
    faults.showErrors([]);
    setProgress({ done: 0, total: pendingItems.length });
    setItems((all) => all.map((it) => (isDone(it) ? it : { ...it, state: WAITING })));
    const uploadItem = await prepareBatchUpload({
      metadata,
      member,
      pseudonym,
      signal,
      libraryTooLargeMessage: t("libraryTooLarge"),
    });
    for (const [index, item] of pendingItems.entries()) {
      const showState = (state: State): void => updateItem(item.key, { state });
      const state = await uploadItem(item, showState).catch((error: Error): State => {
        // If the session has expired, stop the batch. The remaining files wait until the user logs in again.
        if (error instanceof ApiError && error.code === "unauthorized") abortController.current?.abort();
        return signal.aborted ? WAITING : { kind: "failed", error };
      });
      const metadataErrors =
        state.kind === "failed" ? (state.faults?.filter((it) => isMetadataError(it, metadata)) ?? []) : [];
      showState(metadataErrors.length > 0 ? WAITING : state);
      if (signal.aborted || (metadataErrors.length > 0 && faults.showErrors(metadataErrors))) return;
      setProgress({ done: index + 1, total: pendingItems.length });
    }
  }
  function finish(): void {
    setProgress(undefined);
    setItems((all) => all.toSorted((a, b) => Number(b.state.kind === "failed") - Number(a.state.kind === "failed")));
    void queries.invalidateQueries({ queryKey: [SCANS.section] });
  }

  const prefix = draft.value["/reference"];
  const pendingCount = items.filter((it) => !isDone(it)).length;
  const failed = items.filter((it) => it.state.kind === "failed").length;
  const activeItem = items.find((it) => "fractionDone" in it.state);
  const batch = { fileTimes: draft.value.fileTimes, setFileTimes: draft.bind("fileTimes").onChange };
  return (
    <div className={css.form}>
      <Form
        submit={pendingCount > 0 ? t("fileScans", { count: pendingCount }) : t("fileAll")}
        onSubmit={() => submit().finally(finish)}
        // The draft is kept on purpose for the next batch, so the form must not describe it as unsubmitted input.
        draft={{ ...draft, isRestored: false }}
        cancel={pendingCount === 0 && items.length > 0 ? c("close") : undefined}
        onCancel={() => navigate("/images")}
      >
        <p>{t("batchLead")}</p>
        {draft.isRestored && <Note>{t("factsKept")}</Note>}
        <FaultList faults={faults} title={t("commonFaults", { count: faults.all.length })} />
        <fieldset className={css.fields} disabled={isRunning}>
          <Facts {...{ draft, faults, batch }} />
        </fieldset>
        <Section title={c("images")}>
          <fieldset className={css.fields} disabled={isRunning}>
            <div className={css.grid}>
              <ScannerBitDepthField {...draft.bind("used")} />
            </div>
            <Field
              label={t("files")}
              hint={t("batchFilesHint", { files: MAX_FILES, limit: MAX_FILE_GIB })}
              error={rejectedTotal > 0 ? t("tooManyFiles", { count: rejectedTotal, files: MAX_FILES }) : undefined}
            >
              {(control) => (
                <FileDrop
                  {...control}
                  multiple
                  onFiles={add}
                  ref={(input) => input?.setCustomValidity(pendingCount === 0 ? t("chooseFile") : "")}
                >
                  <span>{t("drop")}</span>
                </FileDrop>
              )}
            </Field>
          </fieldset>
          {items.length > 0 && (
            <div className={css.files}>
              <Table<Item>
                grid
                label={t("chosenFiles")}
                empty=""
                rows={items}
                rowKey={(it) => String(it.key)}
                columns={[
                  { title: c("file"), text: (it) => it.file.name },
                  { title: c("reference"), cell: (item) => <Reference {...{ item, prefix, isRunning, updateItem }} /> },
                  { title: c("status"), cell: (it) => <Outcome state={it.state} /> },
                  {
                    title: c("actions"),
                    cell: (item) =>
                      !isRunning &&
                      !isDone(item) && (
                        <Button kind="link" onClick={() => remove(item.key)}>
                          {c("remove")}
                        </Button>
                      ),
                  },
                ]}
              />
            </div>
          )}
        </Section>
        {progress && (
          <>
            <Progress label={t("batchProgress", progress)} {...progress} />
            <Actions>
              <Button onClick={() => abortController.current?.abort()}>{c("stop")}</Button>
              {/* Repeat the current file's name and state here, because its row may be scrolled out of view. */}
              {activeItem && <span className={css.current}>{activeItem.file.name}</span>}
              {activeItem && <Outcome state={activeItem.state} />}
            </Actions>
          </>
        )}
        {!isRunning && (pendingCount < items.length || failed > 0) && (
          <div role="status">
            <Summary {...{ items, failed, prefix }} waiting={pendingCount - failed} />
          </div>
        )}
      </Form>
    </div>
  );
}

function Summary(props: { items: Item[]; failed: number; waiting: number; prefix: string }): ReactElement {
  const t = useText("upload");
  const { member } = useSession();
  const { items, failed, waiting, prefix } = props;
  const count = (...states: string[]): number => items.filter((it) => states.includes(it.state.kind)).length;
  const counts = {
    filed: count("filed"),
    proposed: count("proposed"),
    known: count("known", "knownProposed"),
    failed,
    waiting,
  };
  const allHavePrefix = prefix && items.every((it) => !("href" in it.state) || it.state.reference.startsWith(prefix));
  return (
    <Note tone={failed + waiting > 0 ? "suspended" : "valid"}>
      <p>
        {Object.entries(counts)
          .filter(([, count]) => count > 0)
          .map(([name, count]) => t(`count.${name as keyof typeof counts}`, { count }))
          .join(" ")}
      </p>
      {failed > 0 && <p>{t("failedHint")}</p>}
      {count("filed", "known") > 0 && (
        <Link href={galleryPath({ member, review: "none", ...(allHavePrefix && { reference: prefix }) })}>
          {t("toAnnotate")}
        </Link>
      )}
    </Note>
  );
}

interface ReferenceProps {
  item: Item;
  prefix: string;
  isRunning: boolean;
  updateItem: (key: number, changes: Partial<Item>) => void;
}

// The cells are memoized, because every progress update re-renders the whole table.
const Reference = memo(function Reference({ item, prefix, isRunning, updateItem }: ReferenceProps): ReactElement {
  const t = useText("common");
  const { state } = item;
  if ("href" in state) return <NewTabLink href={state.href}>{state.reference}</NewTabLink>;
  return (
    <input
      aria-label={`${t("reference")}: ${item.file.name}`}
      autoComplete="off"
      readOnly={isRunning}
      value={referenceOf(item, prefix)}
      onChange={(it) => updateItem(item.key, { customReference: it.target.value })}
    />
  );
});

const Outcome = memo(function Outcome({ state }: { state: State }): ReactElement {
  const t = useText("upload");
  const text = t(`state.${state.kind}`);
  if ("fractionDone" in state) {
    return (
      <label>
        {text}
        <progress className={css.share} value={state.fractionDone} />
      </label>
    );
  }
  if (state.kind !== "failed") return <Status tone={state.kind === "filed" ? "valid" : "neutral"}>{text}</Status>;
  return (
    <>
      <Status tone="ended">{text}</Status>
      {state.reason && <p>{t(`why.${state.reason}`, { limit: MAX_FILE_GIB })}</p>}
      {state.faults?.map((fault, index) => (
        <p key={index}>
          <FaultLine fault={fault} />
        </p>
      ))}
      {state.error && <ErrorNote error={state.error} />}
    </>
  );
});
