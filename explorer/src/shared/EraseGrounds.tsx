/**
 * The supervisor's action that erases the grounds (the private reasons) of the member's withholding decisions on one
 * operator.
 */
import { type ReactElement, useState } from "react";
import { api, ok } from "../api/client";
import { refresh } from "../api/live";
import { useSession } from "../api/session";
import { useText } from "../text";
import { announce, Note } from "../ui/feedback";
import { Button } from "../ui/fields";
import { FormDialog } from "../ui/forms";

interface Props {
  /** The issuer of one of the operator's authorizations. */
  member: string;
  number: string;
  /** Whether the grounds of some decisions on the operator are on the ledger, where they cannot be erased. */
  hasPermanent: boolean;
  onErased?: () => void;
}

export function EraseGrounds({ member, number, hasPermanent, onErased }: Props): ReactElement | false {
  const t = useText("withholding");
  const [isOpen, setOpen] = useState(false);
  async function submit(): Promise<void> {
    await ok(api.POST("/v1/aeo/withholdings/erase-grounds", { body: { member, number } }));
    announce(t("groundsErased"));
    await refresh("aeo", "withholdings");
    onErased?.();
  }
  return (
    useSession().hasAnyRole("supervisor") && (
      <>
        <Button onClick={() => setOpen(true)}>{t("eraseGrounds")}</Button>
        {isOpen && (
          <FormDialog
            title={`${t("eraseGrounds")}: ${number}`}
            submit={t("eraseGrounds")}
            danger
            onSubmit={submit}
            onClose={() => setOpen(false)}
          >
            <p>{t("eraseGroundsHint")}</p>
            {hasPermanent && <Note tone="suspended">{t("groundsStay")}</Note>}
          </FormDialog>
        )}
      </>
    )
  );
}
