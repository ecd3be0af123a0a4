/** The issuer's changes of an authorization's status. */
import { type ReactElement, useState } from "react";
import { api, committed, ok, type Schemas, WAIT } from "../../api/client";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { announce } from "../../ui/feedback";
import { Button, Input, Select } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { messages } from "./messages";
import { Amend } from "./TermsForms";

type Change = "suspend" | "reinstate" | "revoke" | "withdraw" | "annul";

/** The changes that are offered in each status. The contract decides whether a change is allowed. */
const OFFERED: Record<string, (Change | "amend")[]> = {
  valid: ["suspend", "amend", "revoke", "withdraw", "annul"],
  "not-yet-valid": ["amend", "revoke", "withdraw", "annul"],
  suspended: ["reinstate", "amend", "revoke", "withdraw", "annul"],
  expired: ["annul"],
};

export function Changes({
  authorization,
  name,
}: {
  authorization: Schemas["StandingAnswer"];
  name: string;
}): ReactElement | null {
  const [t, { can }] = [useText(messages), useSession()];
  const [open, setOpen] = useState<Change | "amend">();
  const close = (): void => setOpen(undefined);
  if (!can("officer")) return null;
  return (
    <Actions>
      {OFFERED[authorization.standing]?.map((change) => (
        <Button
          key={change}
          kind={change === "withdraw" || change === "annul" ? "link" : undefined}
          onClick={() => setOpen(change)}
        >
          {t(`do.${change}`)}
        </Button>
      ))}
      {open === "amend" && <Amend authorization={authorization} name={name} onClose={close} />}
      {open && open !== "amend" && (
        <ChangeStatus change={open} number={authorization.number} name={name} onClose={close} />
      )}
    </Actions>
  );
}

function ChangeStatus({
  change,
  number,
  name,
  onClose,
}: {
  change: Change;
  number: string;
  name: string;
  onClose: () => void;
}): ReactElement {
  const t = useText(messages);
  const draft = useDraft(`${change}:${number}`, {
    class: change === "withdraw" ? "holder-request" : "",
    reference: "",
    effective: "",
  });
  async function submit(): Promise<void> {
    const body = {
      ...draft.value,
      number,
      reference: draft.value.reference.trim(),
      effective: draft.value.effective || undefined,
    };
    committed(await ok(api.POST(`/v1/aeo/authorizations/${change}`, { params: WAIT, body })));
    draft.clear();
    announce(t(change === "revoke" || change === "annul" ? "proposed" : "done"));
    await refresh("aeo");
  }
  return (
    <FormDialog
      title={`${t(`action.${change}`)}: ${name}`}
      submit={t(`do.${change}`)}
      danger={change === "withdraw"}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{t(`effect.${change}`)}</p>
      <Select label={t("reason")} options={t.options("class")} required {...draft.bind("class")} />
      <Input label={t("reference")} hint={t("referenceHint")} optional maxLength={64} {...draft.bind("reference")} />
      {change !== "annul" && (
        <Input type="date" label={t("effective")} hint={t("effectiveHint")} optional {...draft.bind("effective")} />
      )}
    </FormDialog>
  );
}
