/** Annotation of an own scan. The editor shows only the user's shapes, so that annotators work independently. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { type KeyboardEvent as ReactKeyboardEvent, type ReactElement, useEffect, useRef, useState } from "react";
import { Link } from "wouter";
import { api, filed, ok, type Schemas, WAIT } from "../../../api/client";
import { useSession } from "../../../api/session";
import { useText } from "../../../text";
import { announce, ErrorNote, Loaded, Note } from "../../../ui/feedback";
import { Button, Select } from "../../../ui/fields";
import { Form } from "../../../ui/forms";
import { Actions, Section } from "../../../ui/layout";
import { useQueue } from "../queue";
import { markOf, useMarks } from "./draft";
import { Drawing, type Tool } from "./Drawing";
import { type Point, polygonThrough, problemOf, type Shape } from "./geometry";
import { LightTable } from "./LightTable";
import { Losses } from "./Losses";
import { MarkList } from "./MarkList";
import { objectsOf, standing } from "./Objects";
import { reload, type ScanData, useConflicts } from "./record";
import css from "./scan.module.css";
import type { Viewer } from "./viewer";

const TOOLS: Record<string, Tool> = { v: "select", b: "box", p: "polygon" };
/** Digits that follow each other within this time form one label number. */
const DIGITS_MS = 700;
/** A larger table gets a drop-down list instead of a button for each label. */
const MAX_BUTTONS = 24;

interface Props {
  scan: ScanData;
  viewer: Viewer;
  onSaved: (outcome: string) => Promise<void>;
  onClose: () => void;
}

export function Editor(props: Props): ReactElement {
  const t = useText("scan");
  const query = useQuery({ queryKey: ["label-tables"], queryFn: () => ok(api.GET("/v1/library/labels")) });
  return (
    <Loaded query={query}>
      {({ tables }) =>
        tables.length > 0 || props.scan.content?.taxonomy ? (
          <Workbench {...props} tables={tables} />
        ) : (
          <Note tone="suspended">{t("noTables")}</Note>
        )
      }
    </Loaded>
  );
}

const nameOf = (it: { table: string; version: string }): string => `${it.table} ${it.version}`;

function Workbench({ scan, viewer, onSaved, onClose, tables }: Props & Schemas["LabelTables"]): ReactElement {
  const [t, { account }, marks] = [useText("scan", "common"), useSession(), useMarks(scan)];
  const [queue, contended] = [useQueue(scan.record, scan.content?.captured), useRef(false)];
  const conflict = useConflicts(() => (contended.current = true));
  const [nextButton, mounted] = [useRef<HTMLButtonElement>(null), useRef(new AbortController())];
  useEffect(() => {
    const controller = (mounted.current = new AbortController());
    return () => controller.abort();
  }, [mounted]);
  const advance = useMutation({ mutationFn: async () => queue?.advance(contended.current, mounted.current.signal) });
  const [tool, setTool] = useState<Tool>("box");
  const [label, setLabel] = useState("");
  const [open, setOpen] = useState({ image: 0, corners: [] as Point[] });
  const digits = useRef({ number: 0, time: 0 });

  const corners = open.image === viewer.index ? open.corners : [];
  const setCorners = (corners: Point[]): void => setOpen({ image: viewer.index, corners });
  const fixed = scan.content?.taxonomy;
  const table = tables.find(
    (it) => nameOf(it) === (fixed ? nameOf(fixed) : marks.table.value) || (!fixed && tables.length === 1),
  );
  const labels = table?.labels ?? (fixed ? undefined : []);
  const others = scan.annotations.some((it) => it.author !== account.pseudonym);
  const seesNothing = others && marks.all.length === 0;
  const current = marks.selected === undefined ? label : marks.all[marks.selected]?.label;

  /** A shape without a label stays selected, so that the next number key labels it. */
  function add(shape: Shape): void {
    marks.set([...marks.all, { image: viewer.index, label, shape }]);
    marks.select(label ? undefined : marks.all.length);
  }
  function closePolygon(): void {
    if (problemOf(polygonThrough(corners), viewer.view)) return;
    add(polygonThrough(corners));
    setCorners([]);
  }
  function pickTool(tool: Tool): void {
    setTool(tool);
    setCorners([]);
    viewer.setOverlay(true);
    if (tool !== "select") marks.select(undefined);
  }
  function pickLabel(label: string): void {
    setLabel(label);
    if (marks.selected !== undefined) marks.update(marks.selected, { label }, `${marks.selected} label`);
  }
  function typeDigit(digit: number, time: number): void {
    const longer = digits.current.number * 10 + digit;
    const number = time - digits.current.time < DIGITS_MS && labels?.[longer - 1] ? longer : digit;
    digits.current = { number, time };
    const label = labels?.[number - 1];
    if (label) pickLabel(label);
  }
  const { selected } = marks;
  const remove = selected === undefined ? undefined : () => marks.remove(selected);
  const undo = corners.length > 0 ? () => setCorners(corners.slice(0, -1)) : marks.undo;

  function actionFor(event: KeyboardEvent | ReactKeyboardEvent): (() => void) | undefined {
    const key = event.key.toLowerCase();
    if (event.ctrlKey || event.metaKey) return { z: event.shiftKey ? marks.redo : undo, y: marks.redo }[key];
    if (/^\d$/.test(key)) return () => typeDigit(Number(key), event.timeStamp);
    if (key === "escape") return () => (corners.length > 0 ? setCorners([]) : marks.select(undefined));
    if (key === "delete" || key === "backspace") return corners.length > 0 ? undo : remove;
    if (key === "enter" && corners.length > 0) return closePolygon;
    const tool = TOOLS[key];
    return tool && (() => pickTool(tool));
  }
  function press(event: KeyboardEvent | ReactKeyboardEvent): void {
    if (queue && event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      // A key that is held down or pressed twice must not save the following scans unseen.
      if (!event.repeat && (!viewer.pixels || viewer.pixels.data)) nextButton.current?.click();
      return;
    }
    const typing = (event.target as Element).matches("select, input:not([type=range], [type=checkbox])");
    const action = typing || event.altKey ? undefined : actionFor(event);
    if (action) event.preventDefault();
    action?.();
  }
  useEffect(() => {
    // The next scan of a list opens with the focus on its title. A click beside the editor leaves it on the body.
    function pressOutside(event: KeyboardEvent): void {
      if ((event.target as Element).matches(event.ctrlKey || event.metaKey ? "h1, body" : "h1")) press(event);
    }
    addEventListener("keydown", pressOutside);
    return () => removeEventListener("keydown", pressOutside);
  });

  async function save(): Promise<string> {
    if (corners.length > 0) throw new Error(t("openPolygon"));
    const { id, version } = scan.record;
    const taxonomy = fixed ?? (table && { table: table.table, version: table.version });
    // The OpenAPI document does not describe the fields of a shape.
    const body = { version, taxonomy, annotations: marks.all as never };
    const { outcome } = await ok(
      api.PUT("/v1/library/scans/{id}/annotations", { params: { ...WAIT, path: { id } }, body }),
    )
      .then(filed)
      .catch(conflict);
    // A supervisor may still decline a proposal.
    if (outcome !== "proposed") marks.clear();
    return outcome;
  }
  async function saveAndNext(): Promise<void> {
    const outcome = t.code("outcome", await save());
    // The notice appears over the next scan.
    announce(t("outcomeOf", { reference: scan.content?.reference ?? "", outcome }));
    // If the editor stays, it must show the saved version.
    await advance.mutateAsync().catch(reload);
  }
  function discard(): void {
    if (marks.changed && !confirm(t("discardQuestion"))) return;
    marks.clear();
    onClose();
  }

  const tools = (
    <>
      <div className={css.bar}>
        <div className={css.group} role="group" aria-label={t("tools")}>
          {Object.entries(TOOLS).map(([key, it]) => (
            <Button key={it} aria-pressed={it === tool} aria-keyshortcuts={key} onClick={() => pickTool(it)}>
              <kbd aria-hidden>{key.toUpperCase()}</kbd> {t(`tool.${it}`)}
            </Button>
          ))}
        </div>
        <div className={css.group}>
          {/* A disabled button would lose the focus, and the shortcuts with it. */}
          {(
            [
              ["undo", undo],
              ["redo", marks.redo],
              ["delete", remove],
            ] as const
          ).map(([name, action]) => (
            <Button key={name} aria-disabled={!action} onClick={action}>
              {t(name)}
            </Button>
          ))}
        </div>
        <small className={css.hint}>{t(`hint.${tool}`)}</small>
      </div>
      {labels && labels.length > 0 && (
        <div className={css.labels} role="group" aria-label={t("labels")}>
          {labels.length > MAX_BUTTONS ? (
            <select aria-label={t("label")} value={current} onChange={(it) => pickLabel(it.target.value)}>
              <option value="">{t("label")}</option>
              {labels.map((it, at) => (
                <option key={it} value={it}>{`${at + 1} ${it}`}</option>
              ))}
            </select>
          ) : (
            labels.map((it, at) => (
              <Button key={it} aria-pressed={it === current} onClick={() => pickLabel(it)}>
                <kbd>{at + 1}</kbd> {it}
              </Button>
            ))
          )}
        </div>
      )}
    </>
  );
  const shapes = <Drawing {...{ viewer, marks, tool, corners, setCorners }} onClose={closePolygon} onAdd={add} />;
  return (
    <div className={css.editor} onKeyDown={press}>
      {!fixed && tables.length > 1 && (
        <div className={css.narrow}>
          <Select label={t("labelTable")} options={tables.map((it) => [nameOf(it), nameOf(it)])} {...marks.table} />
        </div>
      )}
      {fixed && !table && <Note tone="suspended">{t("tableMissing", { table: nameOf(fixed) })}</Note>}
      <LightTable viewer={viewer} tools={tools} panes={[{ shapes }]} />
      {others && (
        <Note>
          <p>{t("independent")}</p>
          {marks.all.length === 0 && (
            <>
              <p>{t("reviewHint")}</p>
              <Button
                kind="link"
                onClick={() => marks.set(objectsOf(scan).flatMap((it) => standing(it).slice(0, 1).map(markOf)))}
              >
                {t("startFromExisting")}
              </Button>
            </>
          )}
        </Note>
      )}
      <Section title={t("yourShapes")} actions={marks.changed && <small>{t("unsaved")}</small>}>
        <Form
          submit={t(seesNothing ? "saveNothing" : "save")}
          onSubmit={() => save().then(onSaved)}
          other={
            queue && {
              submit: t(seesNothing ? "saveNothingAndNext" : "saveAndNext"),
              onSubmit: saveAndNext,
              ref: nextButton,
            }
          }
          cancel={marks.changed ? t("discardDraft") : undefined}
          onCancel={discard}
        >
          <MarkList {...{ viewer, marks, labels }} onAdd={add} />
          <Losses scan={scan} />
        </Form>
        {queue && (
          <Actions>
            <Button kind="link" aria-disabled={advance.isPending} onClick={() => advance.isPending || advance.mutate()}>
              {t("skip")}
            </Button>
            <Link href={queue.path}>{t("backToList")}</Link>
            <small>{t("nextKeys")}</small>
          </Actions>
        )}
        {advance.error && (
          <>
            <p>{t("noNext")}</p>
            <ErrorNote error={advance.error} retry={() => advance.mutate()} />
          </>
        )}
      </Section>
    </div>
  );
}
