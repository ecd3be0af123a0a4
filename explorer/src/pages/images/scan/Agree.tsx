/** The button with which an annotator publicly agrees with the annotations of a partner's scan. */
import { type ReactElement, useState } from "react";
import { api, requireCommitted, ok, WAIT } from "../../../api/client";
import type { StoredRecord } from "../../../records/scans/scans";
import { useText } from "../../../text";
import { announce } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { FormDialog } from "../../../ui/forms";
import { readScan, reload } from "./record";

export function Agree({ record }: { record: StoredRecord }): ReactElement {
  const t = useText("scan");
  const [open, setOpen] = useState(false);
  async function submit(): Promise<void> {
    // The request applies to the node's newest version of the scan, so first check that the page shows that version.
    if ((await readScan(record)).record.public.commitment !== record.public.commitment) {
      await reload();
      throw new Error(t("changedMeanwhile"));
    }
    const params = { ...WAIT, path: { id: record.id } };
    const body = { member: record.member };
    requireCommitted(await ok(api.POST("/v1/records/reference-data/{id}/agree", { params, body })));
    announce(t("agreed"));
    await reload();
  }
  return (
    <>
      <Button onClick={() => setOpen(true)}>{t("agree")}</Button>
      {open && (
        <FormDialog title={t("agree")} submit={t("confirmAgree")} onSubmit={submit} onClose={() => setOpen(false)}>
          <p>{t("agreeHint")}</p>
        </FormDialog>
      )}
    </>
  );
}
