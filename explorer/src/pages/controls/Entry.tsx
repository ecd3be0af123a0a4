/** The form that files a new control result, or a correction of one. */
import { type KeyboardEvent, type ReactElement, useRef, useState } from "react";
import { flushSync } from "react-dom";
import { useLocation } from "wouter";
import { api, filed, ok, WAIT } from "../../api/client";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { announce, Loaded, Note } from "../../ui/feedback";
import { Form, FormDialog } from "../../ui/forms";
import { Page } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import css from "./controls.module.css";
import { now, tidy, withRows } from "./draft";
import { EntryFields } from "./EntryFields";
import { EditorContext, type Fault, useFaultText } from "./inputs";
import { isWithin, type Json, type JsonObject, put, textAt } from "./json";
import { messages } from "./messages";
import { documentOf, type Id, pathOf, reload, type, useResult } from "./records";
import { ruleAt } from "./schema";
import { useWords } from "./words";

export function NewResult(): ReactElement {
  const t = useText(messages);
  // An inspector's next result usually has the same place and kind of traffic.
  const usual = useDraft<JsonObject>("control-defaults", { hs_edition: ruleAt("/hs_edition").examples?.[0] });
  function remember({ office, place, direction, transport_mode, hs_edition }: JsonObject): void {
    flushSync(() => usual.set({ office, place, direction, transport_mode, hs_edition }));
  }
  return (
    <Page title={t("enter")} lead={t("enterLead")}>
      <EntryForm name="control" initial={{ ...usual.value, kind: "control", controlled: now() }} onFiled={remember} />
    </Page>
  );
}

export function Correction(id: Id): ReactElement {
  const [t, query] = [useText(messages), useResult(id)];
  const document = query.data && !query.data.withdrawn ? documentOf(query.data) : undefined;
  return (
    <Page
      title={document ? t("correction", { reference: textAt(document, "/reference") }) : t("oneResult")}
      lead={document && query.data && t("correctionLead", { version: query.data.version + 1 })}
    >
      <Loaded query={query}>
        {({ version }) =>
          document ? (
            <EntryForm key={version} name={`control:${id.id}:${version}`} initial={document} corrects={id} />
          ) : (
            <Note>{t("notCorrectable")}</Note>
          )
        }
      </Loaded>
    </Page>
  );
}

interface EntryProps {
  /** Name of the draft. */
  name: string;
  initial: JsonObject;
  corrects?: Id;
  onFiled?: (document: JsonObject) => void;
}

function EntryForm({ name, initial, corrects, onFiled }: EntryProps): ReactElement {
  const [t, { member }, [, navigate]] = [useText(messages), useSession(), useLocation()];
  const draft = useDraft(name, { document: withRows(initial) });
  const { document } = draft.value;
  const [faults, setFaults] = useState<Fault[]>([]);
  const [discarding, setDiscarding] = useState(false);
  const frame = useRef<HTMLDivElement>(null);

  function change(pointer: string, value: Json): void {
    const changed = put(document, pointer, value);
    draft.set({ document: pointer === "/result" ? withRows(changed) : changed });
    setFaults(faults.filter((it) => !isWithin(it.pointer, pointer) && !isWithin(pointer, it.pointer)));
  }

  function refuse(sent: JsonObject, found: Fault[]): void {
    flushSync(() => {
      // The faults point into the document that was sent, which has no blank entries.
      draft.set({ document: withRows(sent) });
      setFaults(found);
    });
    const first = "[aria-invalid=true], [data-invalid=true] :is(input, select, button)";
    const target = frame.current?.querySelector<HTMLElement>(first) ?? frame.current;
    target?.focus();
    target?.scrollIntoView({ block: target === frame.current ? "start" : "center" });
  }

  async function submit(): Promise<void> {
    const sent = tidy(document);
    if (corrects && JSON.stringify(sent) === JSON.stringify(tidy(initial))) throw new Error(t("unchanged"));
    if (!corrects && (await exists(member, textAt(sent, "/reference"))))
      return refuse(sent, [{ pointer: "/reference", code: "exists", hint: "" }]);
    // The node fills in the time of entry and the author's pseudonym.
    const record = put(put(sent, "/entered", undefined), "/author/pseudonym", undefined);
    const params = { path: { type }, query: { ...WAIT.query, complete: true } };
    const [answer] = (await ok(api.POST("/v1/records/{type}", { params, body: { records: [record as never] } })))
      .results;
    if (answer?.faults?.length) return refuse(sent, answer.faults);
    const { outcome, id } = filed(answer);
    onFiled?.(sent);
    draft.clear();
    announce(t(outcome === "proposed" ? "proposed" : "filed"));
    flushSync(() => navigate(outcome === "proposed" || !id ? "/controls/approvals" : pathOf({ member, id })));
    await reload();
  }

  async function discard(): Promise<void> {
    draft.clear();
    navigate(corrects ? pathOf(corrects) : "/controls");
  }

  return (
    <div ref={frame} className={css.form} tabIndex={-1} onKeyDown={submitOnControlEnter}>
      <EditorContext value={{ document, faults, change }}>
        <Form
          submit={t(corrects ? "fileCorrection" : "file")}
          onSubmit={submit}
          cancel={t("discard")}
          onCancel={() => setDiscarding(true)}
        >
          {faults.length > 0 && <Summary faults={faults} />}
          <EntryFields correcting={Boolean(corrects)} />
        </Form>
      </EditorContext>
      {discarding && (
        <FormDialog
          title={t("discard")}
          submit={t("discard")}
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

/** Filing a known reference would replace that result with a new version, which a new entry must not do. */
async function exists(member: string, reference: string): Promise<boolean> {
  if (!reference) return false;
  const params = { path: { type }, query: { member, reference, outline: true } };
  return (await ok(api.GET("/v1/records/{type}", { params }))).records.length > 0;
}

function submitOnControlEnter(event: KeyboardEvent<HTMLElement>): void {
  if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
  event.preventDefault();
  (event.target as HTMLElement).closest("form")?.requestSubmit();
}

function Summary({ faults }: { faults: Fault[] }): ReactElement {
  const [t, words, faultText] = [useText(messages), useWords(), useFaultText()];
  return (
    <div role="alert">
      <Note tone="ended">
        <p>{t("faults", { count: faults.length })}</p>
        <ul>
          {faults.map((it) => (
            <li key={it.pointer}>
              {words.path(it.pointer) || t("oneResult")}: {faultText(it)}
            </li>
          ))}
        </ul>
      </Note>
    </div>
  );
}
