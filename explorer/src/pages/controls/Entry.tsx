/** The form for entering a new control result or correcting an existing one. */
import { type KeyboardEvent, type ReactElement, useRef, useState } from "react";
import { flushSync } from "react-dom";
import { useLocation } from "wouter";
import { api, requireFiled, ok, WAIT } from "../../api/client";
import { useSession } from "../../api/session";
import { conveyancesOf, hasNewConveyances } from "../../records/conveyances";
import { type Edit, now, rebaseEdit, vehiclesFor, withoutBlanks, withBlankEntries } from "../../records/draft";
import { type Filed, FiledWithWarnings } from "../../records/FilingWarnings";
import { EditorContext, type ValidationError, useValidationErrorText } from "../../records/inputs";
import { get, isEqual, isWithin, type Json, type JsonObject, listAt, parentOf, put, textAt } from "../../records/json";
import { isProposed } from "../../records/proposals";
import { documentOf } from "../../records/record";
import { type Id, pathOf, reload, type Result, type, useResult } from "../../records/results";
import { ruleAt } from "../../records/schema";
import { useSchemaConfirmation } from "../../records/SchemaWarning";
import { useWords } from "../../records/words";
import { useText } from "../../text";
import { announce, Loaded, Note } from "../../ui/feedback";
import { Form, FormDialog } from "../../ui/forms";
import { Page } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { Conflict } from "./Conflict";
import css from "./controls.module.css";
import { EntryFields } from "./EntryFields";

/**
 * The form for a new result that follows up on a partner's result. Only the values that identify the consignment and
 * its firms are copied, because the other data belongs to the partner. A truck has other seals and documents on its
 * next trip.
 */
export function FollowUp(id: Id): ReactElement {
  const prefill = (result: Result): JsonObject => ({
    identifiers: listAt(documentOf(result), "/identifiers"),
    // An agreement may withhold the identifiers of the firms, and still share their roles.
    operators: listAt(documentOf(result), "/operators").filter((it) => textAt(it, "/value")),
    ...conveyancesOf(documentOf(result), ["vehicles", "named_operators"]),
    selection: { reason: "intelligence" },
    prompted_by: { ...id },
  });
  return (
    <Loaded query={useResult(id)}>
      {(it) => <NewResult name={`control:answer:${id.id}`} prefill={prefill(it)} />}
    </Loaded>
  );
}

export function NewResult({ name = "control", prefill }: { name?: string; prefill?: JsonObject }): ReactElement {
  const t = useText("resultEntry");
  // Start from the previous result's values, because an inspector usually stays at the same place with the same kind of
  // traffic.
  const defaults = useDraft<JsonObject>("control-defaults", { hs_edition: ruleAt("/hs_edition").examples?.[0] });
  function saveAsDefaults({ office, place, direction, transport_mode, hs_edition }: JsonObject): void {
    flushSync(() => defaults.set({ office, place, direction, transport_mode, hs_edition }));
  }
  return (
    <Page title={t("enter")} lead={t("enterLead")}>
      <EntryForm
        name={name}
        initial={{ ...defaults.value, ...prefill, kind: "control", controlled: now() }}
        onFiled={saveAsDefaults}
      />
    </Page>
  );
}

export function Correction(id: Id): ReactElement {
  const t = useText("controls", "resultEntry");
  const query = useResult(id);
  const [isFiled, setFiled] = useState(false);
  const document = query.data && !query.data.withdrawn ? documentOf(query.data) : undefined;
  return (
    <Page
      title={document ? t("correction", { reference: textAt(document, "/reference") }) : t("oneResult")}
      lead={document && query.data && !isFiled && t("correctionLead", { version: query.data.version + 1 })}
    >
      <Loaded query={query}>
        {({ version }) =>
          document ? (
            <EntryForm
              key={id.id}
              name={`control:${id.id}`}
              initial={document}
              version={version}
              correctedId={id}
              onFiled={() => setFiled(true)}
              readNewest={async () => (await query.refetch()).data?.version ?? version}
            />
          ) : (
            <Note>{t("notCorrectable")}</Note>
          )
        }
      </Loaded>
    </Page>
  );
}

/**
 * Whether a correction leaves the time and the outcome of a control as they were. It then keeps the time of entry, from
 * which the charts measure the reporting delay. Otherwise models must not learn the new outcome as of that time.
 */
function hasSameOutcome(corrected: JsonObject, original: JsonObject): boolean {
  const outcomeOf = (document: JsonObject): Json => [
    Date.parse(textAt(document, "/controlled")),
    textAt(document, "/result"),
    listAt(document, "/irregularities").map((it) => [textAt(it, "/type"), textAt(it, "/severity")]),
  ];
  return isEqual(outcomeOf(corrected), outcomeOf(original));
}

interface EntryProps {
  /** Name of the draft. */
  name: string;
  initial: JsonObject;
  /** The version number of `initial`. Set only for a correction. */
  version?: number;
  correctedId?: Id;
  /** Reads the result again, and returns the number of its newest version. */
  readNewest?: () => Promise<number>;
  onFiled?: (document: JsonObject) => void;
}

function EntryForm({ name, initial, version = 0, correctedId, readNewest, onFiled }: EntryProps): ReactElement {
  const t = useText("records", "resultEntry", "common");
  const { member } = useSession();
  const [, navigate] = useLocation();
  // `began` is the version that the user started to edit. `follows` is the version on which the draft is now based; it
  // increases when a colleague files a correction in the meantime.
  const [began] = useState(version);
  const draft = useDraft<Edit>(name, {
    document: withBlankEntries(initial),
    follows: version,
    base: initial,
    began,
    clashes: [],
  });
  const edit = rebaseEdit(draft.value, version, initial);
  const { document, follows } = edit;
  const clashes = edit.clashes.filter((it) => !isEqual(get(withoutBlanks(document), it), get(edit.base, it)));
  const [faults, setFaults] = useState<ValidationError[]>([]);
  const [discarding, setDiscarding] = useState(false);
  const [filed, setFiled] = useState<Filed>();
  const addsConveyances = hasNewConveyances(conveyancesOf(document), correctedId && initial);
  const confirmation = useSchemaConfirmation(addsConveyances);
  const frame = useRef<HTMLDivElement>(null);

  function change(pointer: string, value: Json | undefined): void {
    const changed = put(document, pointer, value);
    if (pointer === "/transport_mode") changed.vehicles = vehiclesFor(String(value), listAt(changed, "/vehicles"));
    draft.set({ ...edit, document: pointer === "/result" ? withBlankEntries(changed) : changed });
    // Choosing the register also resolves a firm.
    const resolves = (it: ValidationError): boolean =>
      it.code === "unresolved" && pointer === `${parentOf(it.pointer)}/scheme`;
    setFaults(faults.filter((it) => !isWithin(it.pointer, pointer) && !isWithin(pointer, it.pointer) && !resolves(it)));
  }

  function showErrors(sentDocument: JsonObject, errors: ValidationError[]): void {
    flushSync(() => {
      // Show the document as it was sent, without its blank entries, because the JSON pointers in the validation errors
      // refer to that document.
      draft.set({ ...edit, document: withBlankEntries(sentDocument) });
      setFaults(errors);
    });
    const invalidSelector = "[aria-invalid=true], [data-invalid=true] :is(input, select, button)";
    const target = frame.current?.querySelector<HTMLElement>(invalidSelector) ?? frame.current;
    target?.focus();
    target?.scrollIntoView({ block: target === frame.current ? "start" : "center" });
  }

  async function submit(): Promise<void> {
    const sentDocument = withoutBlanks(document);
    const refuseReference = (code: string): void =>
      showErrors(sentDocument, [{ pointer: "/reference", code, hint: "" }]);
    if (correctedId && isEqual(sentDocument, withoutBlanks(initial))) throw new Error(t("unchanged"));
    // An operator without a scheme is only text that the user typed, and is not yet matched to a firm. Refuse to file
    // it, because the user must first see which firm the node finds.
    const isUnresolved = (operator: Json): boolean =>
      Boolean(textAt(operator, "/value")) && !textAt(operator, "/scheme");
    const unresolved = listAt(sentDocument, "/operators").flatMap((it, index) =>
      isUnresolved(it) ? { pointer: `/operators/${index}/value`, code: "unresolved", hint: "" } : [],
    );
    if (unresolved.length > 0) return showErrors(sentDocument, unresolved);
    if (!correctedId && (await isProposed(type, textAt(sentDocument, "/reference"))))
      return refuseReference("proposed");
    // The node fills in the author's pseudonym, and a missing time of entry.
    const entered = correctedId && hasSameOutcome(sentDocument, initial) ? initial.entered : undefined;
    const record = put(put(sentDocument, "/entered", entered), "/author/pseudonym", undefined);
    const params = { path: { type }, query: { ...WAIT.query, complete: true } };
    const body = { records: [record], follows: [follows] };
    const send = async (mode?: "check") =>
      (await ok(api.POST("/v1/records/{type}", { params, body: { ...body, mode } }))).results[0];
    if (addsConveyances && confirmation.interrupts(await send("check"))) return setFaults([]);
    const filingResult = await send();
    if (filingResult?.faults?.length) return showErrors(sentDocument, withoutEntryTime(filingResult.faults));
    if (filingResult?.error?.code === "not-newest" || filingResult?.error?.code === "record-withdrawn") {
      // `readNewest` is absent for a new result. These errors then mean that its reference is already taken.
      if (!readNewest) return refuseReference("exists");
      if ((await readNewest()) > follows) {
        frame.current?.focus();
        return frame.current?.scrollIntoView();
      }
    }
    const { outcome, id, warnings = [] } = requireFiled(filingResult);
    onFiled?.(sentDocument);
    draft.clear();
    const message = t(outcome === "proposed" ? "proposed" : "filed");
    const path = outcome === "proposed" || !id ? "/controls/approvals" : pathOf({ member, id });
    if (warnings.length > 0) {
      flushSync(() => setFiled({ message, path, warnings }));
      frame.current?.focus();
    } else {
      announce(message);
      flushSync(() => navigate(path));
    }
    await reload();
  }

  async function discard(): Promise<void> {
    draft.clear();
    navigate(correctedId ? pathOf(correctedId) : "/controls");
  }

  if (filed)
    return (
      <div ref={frame} className={css.form} tabIndex={-1}>
        <FiledWithWarnings {...filed} />
      </div>
    );
  return (
    <div ref={frame} className={css.form} tabIndex={-1} onKeyDown={submitOnControlEnter}>
      <EditorContext value={{ document, faults, clashes, change }}>
        <Form
          submit={confirmation.submit ?? t(correctedId ? "fileCorrection" : "file")}
          onSubmit={submit}
          cancel={t("discardDraft")}
          onCancel={() => setDiscarding(true)}
        >
          {correctedId && follows > edit.began && <Conflict key={follows} id={correctedId.id} edit={edit} />}
          {faults.length > 0 && <ErrorSummary faults={faults} />}
          <EntryFields correctedId={correctedId?.id} />
          {confirmation.note}
        </Form>
      </EditorContext>
      {discarding && (
        <FormDialog
          title={t("discardDraft")}
          submit={t("discardDraft")}
          danger
          onSubmit={discard}
          onClose={() => setDiscarding(false)}
        >
          <p>{t("discardHint")}</p>
        </FormDialog>
      )}
    </div>
  );
}

/** Reports a time of entry that precedes the control as a control in the future, because the node sets that time. */
function withoutEntryTime(faults: ValidationError[]): ValidationError[] {
  const others = faults.filter((it) => it.pointer !== "/entered" || it.code !== "too-early");
  if (others.length === faults.length || others.some((it) => it.pointer === "/controlled")) return others;
  return [{ pointer: "/controlled", code: "in-future", hint: "" }, ...others];
}

function submitOnControlEnter(event: KeyboardEvent<HTMLElement>): void {
  if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
  event.preventDefault();
  (event.target as HTMLElement).closest("form")?.requestSubmit();
}

function ErrorSummary({ faults }: { faults: ValidationError[] }): ReactElement {
  const t = useText("controls", "resultEntry");
  const words = useWords();
  const errorText = useValidationErrorText();
  return (
    <div role="alert">
      <Note tone="ended">
        <p>{t("faults", { count: faults.length })}</p>
        <ul>
          {faults.map((fault) => (
            <li key={fault.pointer}>
              {words.path(fault.pointer) || t("oneResult")}: {errorText(fault)}
            </li>
          ))}
        </ul>
      </Note>
    </div>
  );
}
