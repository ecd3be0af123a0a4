/**
 * A supervisor's button for withdrawing one of this member's records. If the record is already withdrawn, the button
 * erases it.
 */
import { type ReactElement, useState } from "react";
import { api, requireFiled, ok, WAIT } from "../api/client";
import { useSession } from "../api/session";
import { useText } from "../text";
import { announce, Note } from "../ui/feedback";
import { Button, Select } from "../ui/fields";
import { FormDialog } from "../ui/forms";
import { useDraft } from "../ui/state";
import { type Json, textAt } from "./json";
import { reload, type RecordProps } from "./record";

const REASONS = ["mistake", "duplicate", "overturned", "rights"];

export function Withdraw({ kind, record }: RecordProps): ReactElement {
  const t = useText("records", "common");
  const { hasAnyRole } = useSession();
  // The version of the record that the page showed when the dialog opened; undefined while the dialog is closed.
  const [baseVersion, setBaseVersion] = useState<number>();
  // Once a record is withdrawn, the only reason still available is `rights`, which erases the record.
  const reasons = (record.withdrawn ? ["rights"] : REASONS).filter((it) => it !== "rights" || !record.on_hold);
  const action = t(record.withdrawn ? "erase" : "withdraw");
  const draft = useDraft(`withdraw:${record.id}`, { reason: "" });
  async function submit(): Promise<void> {
    const params = { ...WAIT, path: { type: kind.type, id: record.id } };
    const request = api.POST("/v1/records/{type}/{id}/withdraw", {
      params,
      body: { ...draft.value, follows: baseVersion },
    });
    // If a colleague has saved a newer version, load that version. `ok` below then throws the error for the form.
    if ((await request.catch(() => undefined))?.error?.code === "not-newest") await reload(kind);
    const { outcome } = requireFiled(await ok(request));
    draft.clear();
    announce(t(outcome === "proposed" ? "proposed" : "withdrew"));
    await reload(kind);
  }
  const title = `${action}: ${textAt(record.record as Json, "/reference") || `${record.id.slice(0, 8)}…`}`;
  return (
    <>
      {record.withdrawn !== "rights" &&
        reasons.length > 0 &&
        record.state !== "expired" &&
        hasAnyRole("supervisor") && <Button onClick={() => setBaseVersion(record.version)}>{action}</Button>}
      {baseVersion !== undefined && (
        <FormDialog
          title={title}
          submit={action}
          draft={draft}
          danger
          onSubmit={submit}
          onClose={() => setBaseVersion(undefined)}
        >
          <p>{t("withdrawHint")}</p>
          <Select
            label={t("reason")}
            options={reasons.map((it) => [it, t.code("withdrawal", it)])}
            required
            {...draft.bind("reason")}
          />
          {draft.value.reason === "rights" && <Note tone="ended">{t("eraseHint")}</Note>}
        </FormDialog>
      )}
    </>
  );
}
