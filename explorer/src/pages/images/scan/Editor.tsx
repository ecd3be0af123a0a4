/**
 * The annotation editor for the member's own scans. Annotators see only their own shapes, so that they work
 * independently. An adjudicator sees the shapes of all annotators, and saves the final ones.
 */
import { useMutation } from "@tanstack/react-query";
import { type ReactElement, useEffect, useRef } from "react";
import { Link } from "wouter";
import { api, requireFiled, ok, type Schemas, WAIT } from "../../../api/client";
import { useSession } from "../../../api/session";
import { Losses } from "../../../records/scans/Losses";
import { useConflictHandler } from "../../../records/scans/saving";
import { useText } from "../../../text";
import { announce, ErrorNote, Loaded, Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Form } from "../../../ui/forms";
import { Section } from "../../../ui/layout";
import { Outdated } from "../../../ui/Outdated";
import { useLabelTables } from "../library";
import { useQueue } from "../queue";
import { useClasses } from "./classes";
import { annotatorShapesOf, Decisions } from "./Decisions";
import { markOf, type Task, useEditorDraft } from "./draft";
import { Drawing } from "./Drawing";
import { LightTable } from "./LightTable";
import { MarkList } from "./MarkList";
import { Others } from "./Others";
import { Proposals, useProposedShapes } from "./Proposals";
import { hasAnswered, reload, type ScanData } from "./record";
import css from "./scan.module.css";
import { useTableChoice } from "./table";
import { TableField } from "./TableField";
import { Toolbar } from "./Toolbar";
import { type KeyPress, useTools } from "./tools";
import { Unseen } from "./Unseen";
import type { Viewer } from "./viewer";

interface Props {
  scan: ScanData;
  viewer: Viewer;
  task: Task;
  onSaved: (outcome: string) => Promise<void>;
  onClose: () => void;
}

export function Editor(props: Props): ReactElement {
  return <Loaded query={useLabelTables()}>{({ tables }) => <Workbench {...props} tables={tables} />}</Loaded>;
}

function Workbench({ scan, viewer, task, onSaved, onClose, tables }: Props & Schemas["LabelTables"]): ReactElement {
  const t = useText("scan", "common");
  const { pseudonym } = useSession().account;
  const draft = useEditorDraft(scan, task);
  // A mark is a shape with its label and the index of its image.
  const { marks } = draft;
  const choice = useTableChoice(scan, tables, draft);
  const storedClasses = useClasses(scan);
  const tools = useTools(viewer, marks, choice);
  const queue = useQueue(scan, task);
  const hadConflict = useRef(false);
  const handleConflict = useConflictHandler(() => (hadConflict.current = true));
  const nextButton = useRef<HTMLButtonElement>(null);
  const unmountController = useRef(new AbortController());
  useEffect(() => {
    const controller = (unmountController.current = new AbortController());
    return () => controller.abort();
  }, []);
  const advance = useMutation({
    mutationFn: async () => queue?.advance(hadConflict.current, unmountController.current.signal),
  });
  const isAdjudicating = task === "adjudicate";
  const isEmpty = marks.all.length === 0;
  // An annotator sees a program's proposals only after giving an independent answer.
  const showsProposals = isAdjudicating || hasAnswered(scan, pseudonym);
  const proposedShapes = useProposedShapes(scan, viewer);

  function handleKey(event: KeyPress): void {
    if (queue && event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      // Ignore a repeated key, and a key that is pressed before the image has loaded. Otherwise the user could save the
      // next scans without seeing them.
      if (event.repeat || (viewer.pixels && !viewer.pixels.data)) return;
      // Ctrl+Enter saves a scan with shapes, and Ctrl+Shift+Enter saves a scan without shapes. The shortcuts differ so
      // that the user cannot save an empty scan by habit.
      if (event.shiftKey === isEmpty) nextButton.current?.click();
      else announce(t(isEmpty ? "nextKeysNothing" : "nextKeys"));
      return;
    }
    const target = event.target as Element;
    const isTyping = target.matches("select, input:not([type=range], [type=checkbox], [type=radio])");
    const action = isTyping || event.altKey ? undefined : tools.actionFor(event);
    // Also block Enter in a field, where it would submit the form and save a new version of the record.
    if (action || (event.key === "Enter" && target.matches("input, select"))) event.preventDefault();
    action?.();
  }
  useEffect(() => {
    // Shortcuts must also work while the focus is outside the editor: on the title after the next scan opens, or on the
    // body after a click elsewhere.
    function handleKeyOutside(event: KeyboardEvent): void {
      if ((event.target as Element).matches(event.ctrlKey || event.metaKey ? "h1, body" : "h1")) handleKey(event);
    }
    addEventListener("keydown", handleKeyOutside);
    return () => removeEventListener("keydown", handleKeyOutside);
  });

  async function save(): Promise<string> {
    if (tools.corners.length > 0) throw new Error(t("openPolygon"));
    if (isEmpty && viewer.pixels?.isPending) throw new Error(t("stillLoading"));
    const { id, version } = scan.record;
    const params = { ...WAIT, path: { id } };
    // The cast is needed because the OpenAPI document does not describe the fields of a shape.
    const body = { version, taxonomy: choice.chosen, annotations: marks.all.map(markOf) as never };
    const reason = draft.reason.value.trim();
    const request = isAdjudicating
      ? api.POST("/v1/library/scans/{id}/adjudication", { params, body: { ...body, reason } })
      : api.PUT("/v1/library/scans/{id}/annotations", { params, body });
    const { outcome } = await ok(request).then(requireFiled).catch(handleConflict);
    // The outcome `proposed` means that the change awaits four-eyes approval. Keep the draft in that case, because a
    // supervisor may still decline the change.
    if (outcome !== "proposed") draft.clear();
    return outcome;
  }
  async function saveAndNext(): Promise<void> {
    const code = await save();
    if (code === "filed" && !showsProposals && scan.proposals.length > 0) {
      announce(t("proposalsNow"));
      return reload();
    }
    const outcome = t.code("outcome", code);
    // Include the saved scan's reference, because the notice appears while the next scan is shown.
    announce(t("outcomeOf", { reference: scan.content?.reference ?? "", outcome }));
    // If the next scan cannot be opened, reload this one so that the editor shows the saved version.
    await advance.mutateAsync().catch(reload);
  }
  function discard(): void {
    if (draft.changed && !confirm(t("discardQuestion"))) return;
    draft.clear();
    onClose();
  }

  const annotatorShapes = isAdjudicating
    ? annotatorShapesOf({ scan, viewer, draft }, storedClasses, (number) => t("objectNo", { number }))
    : [];
  const backgroundShapes = [...annotatorShapes, ...(showsProposals ? proposedShapes : [])];
  const displayedMarks = { ...marks, all: marks.all.map((it) => ({ ...it, label: choice.labelOf(it) })) };
  const shapes = <Drawing {...{ viewer, tools, backgroundShapes }} marks={displayedMarks} classes={choice.classes} />;
  const action = `${isAdjudicating ? "decide" : "save"}${isEmpty ? "Nothing" : ""}` as const;
  const queueLinks = queue && (
    <>
      <Button kind="link" aria-disabled={advance.isPending} onClick={() => advance.isPending || advance.mutate()}>
        {t("skip")}
      </Button>
      <Link href={queue.path}>{t("backToList")}</Link>
    </>
  );
  const alerts = (
    <>
      <Outdated />
      {advance.error && (
        <div>
          <p>{t("noNext")}</p>
          <ErrorNote error={advance.error} retry={() => advance.mutate()} />
        </div>
      )}
    </>
  );
  return (
    <div className={css.editor} onKeyDown={handleKey}>
      <Form
        sticky
        alerts={alerts}
        submit={t(action)}
        onSubmit={() => save().then(onSaved)}
        secondAction={queue && { submit: t(`${action}AndNext`), onSubmit: saveAndNext, ref: nextButton }}
        cancel={draft.changed ? t("discardDraft") : undefined}
        onCancel={discard}
        extraControls={queueLinks}
      >
        <div className={isAdjudicating ? css.beside : undefined}>
          <LightTable viewer={viewer} tools={<Toolbar {...{ tools, choice }} />} panes={[{ shapes }]} />
          {isAdjudicating && <Decisions {...{ scan, viewer, draft }} />}
        </div>
        {isEmpty && <Unseen viewer={viewer} />}
        {showsProposals && <Proposals {...{ scan, viewer, marks }} />}
        {!showsProposals && scan.proposals.length > 0 && <Note>{t("proposalsHidden")}</Note>}
        {!isAdjudicating && <Others {...{ scan, marks }} />}
        <Section
          title={t(isAdjudicating ? "finalShapes" : "yourShapes")}
          actions={draft.changed && <small>{t("unsaved")}</small>}
        >
          <TableField choice={choice} />
          <MarkList {...{ viewer, marks, choice }} onAdd={tools.add} />
        </Section>
        <Losses record={scan.record} />
        {queue && <small>{t(isEmpty ? "nextKeysNothing" : "nextKeys")}</small>}
      </Form>
    </div>
  );
}
