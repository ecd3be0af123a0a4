/** The form for uploading a new scan. The node validates the record before any file is sent. */
import { type ReactElement, useEffect, useRef, useState } from "react";
import { useLocation } from "wouter";
import { api, ApiError, requireFiled, ok, queries } from "../../../api/client";
import { upload } from "../../../api/files";
import { useSession } from "../../../api/session";
import { hasNewConveyances, withoutBlankEntries } from "../../../records/conveyances";
import { type Filed, FiledWithWarnings } from "../../../records/FilingWarnings";
import { isProposed } from "../../../records/proposals";
import { NOT_EXAMINED } from "../../../records/scans/cargo";
import { SCANS, type } from "../../../records/scans/scans";
import { useSchemaConfirmation } from "../../../records/SchemaWarning";
import { useText } from "../../../text";
import { announce, Progress } from "../../../ui/feedback";
import { Form } from "../../../ui/forms";
import { useDraft } from "../../../ui/state";
import css from "../images.module.css";
import { scanPath } from "../library";
import { BLANK_FIELDS, documentOf, type FormValues, submitRecord, type View } from "./document";
import { Facts } from "./Facts";
import { type Fault, FaultList, useFaults } from "./Faults";
import { Views } from "./Views";

/**
 * Returns a validation error if `reference` belongs to a scan that is already filed or awaits four-eyes approval.
 * Checking this first avoids a wasted upload.
 */
async function findConflicts(member: string, reference: string): Promise<Fault[]> {
  const params = { path: { type }, query: { member, reference, outline: true } };
  const [existingScan] = (await ok(api.GET("/v1/records/{type}", { params }))).records;
  if (existingScan) return [{ pointer: "/reference", code: "exists", hint: "", href: scanPath(existingScan) }];
  const proposed = await isProposed(type, reference);
  return proposed ? [{ pointer: "/reference", code: "proposed", hint: "", href: "/images/approvals" }] : [];
}

const focus = (element: HTMLElement | null): void => element?.focus();

export default function Upload(): ReactElement {
  const t = useText("upload", "images");
  const { member, account } = useSession();
  const [, navigate] = useLocation();
  const draft = useDraft<FormValues>("scan", { ...BLANK_FIELDS, threats: [NOT_EXAMINED] });
  const [views, setViews] = useState<View[]>([]);
  const faults = useFaults();
  const { showErrors } = faults;
  const [progress, setProgress] = useState<{ done: number; total: number }>();
  const [filed, setFiled] = useState<Filed>();
  const confirmation = useSchemaConfirmation(hasNewConveyances(draft.value));
  const abortController = useRef<AbortController>(null);
  useEffect(() => () => abortController.current?.abort(), [abortController]);

  async function submit(): Promise<void> {
    const { signal } = (abortController.current = new AbortController());
    if (!account.pseudonym) throw new ApiError("role-required");
    const record = documentOf(draft.value, views, account.pseudonym);
    const reference = draft.value["/reference"].trim();
    draft.set(withoutBlankEntries(draft.value));
    // With "check", the node only validates the record. `showErrors` returns true if there are errors.
    const checked = await submitRecord(record, "check");
    if (showErrors(checked?.faults) || showErrors(await findConflicts(member, reference))) return;
    if (confirmation.interrupts(checked)) return;
    let uploadedBytes = 0;
    const total = views.reduce((sum, it) => sum + it.file.size, 0);
    setProgress({ done: 0, total });
    for (const { file, sha256 = "" } of views) {
      await upload(file, sha256, (sent) => setProgress({ done: uploadedBytes + sent, total }), signal);
      uploadedBytes += file.size;
    }
    if (signal.aborted) return;
    const result = await submitRecord(record);
    // After an error, check for a conflict again: a colleague may have used the same reference during the upload.
    if (showErrors(result?.error ? await findConflicts(member, reference) : result?.faults)) return;
    const { outcome, id, warnings = [] } = requireFiled(result);
    draft.clear();
    const message = t(outcome === "proposed" ? "proposed" : "filed");
    const path = outcome === "proposed" || !id ? "/images/approvals" : scanPath({ member, id });
    if (warnings.length > 0 && !signal.aborted) setFiled({ message, path, warnings });
    else {
      announce(message);
      if (!signal.aborted) navigate(path);
    }
    void queries.invalidateQueries({ queryKey: [SCANS.section] });
  }

  if (filed)
    return (
      <div ref={focus} className={css.form} tabIndex={-1}>
        <FiledWithWarnings {...filed} />
      </div>
    );
  return (
    <div className={css.form}>
      <Form
        submit={confirmation.submit ?? t("file")}
        onSubmit={() => submit().finally(() => setProgress(undefined))}
        draft={draft}
        onCancel={() => navigate("/images")}
      >
        <FaultList
          faults={faults}
          title={t("faults", { count: faults.all.length })}
          files={views.map((it) => it.file)}
        />
        <fieldset className={css.fields} disabled={Boolean(progress)}>
          <Views
            views={views}
            setViews={setViews}
            errorAt={faults.errorAt}
            onEdit={() => faults.clearErrorsAt("/images")}
          />
          <Facts {...{ draft, faults }} />
        </fieldset>
        {confirmation.note}
        {progress && <Progress label={t("uploading")} {...progress} />}
      </Form>
    </div>
  );
}
