/** The buttons and forms with which the issuer changes an authorization's status. */
import { type ReactElement, useState } from "react";
import { api, ok, type Schemas, WAIT } from "../../api/client";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { announce } from "../../ui/feedback";
import { Button, Input, Select } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { useFilters } from "../../ui/state";
import type { DetailsRecord, OtherAuthorization } from "./Company";
import { Correct } from "./Correct";
import { Period, type PeriodChange } from "./Period";
import { Renew } from "./Renew";
import { Schedule, scheduledVersions, useChangeDraft, type Version } from "./Schedule";
import { Amend } from "./TermsForms";

type Change = "suspend" | "reinstate" | "revoke" | "withdraw" | "annul";

/** The changes that are offered in each status. The contract decides whether a change is allowed. */
const CHANGES_BY_STATUS: Record<string, (Change | "amend")[]> = {
  valid: ["suspend", "amend", "revoke", "withdraw", "annul"],
  "not-yet-valid": ["amend", "revoke", "withdraw", "annul"],
  suspended: ["reinstate", "amend", "revoke", "withdraw", "annul"],
  expired: ["annul"],
};

export function Changes({
  authorization,
  versions,
  name,
  details,
  otherAuthorizations,
}: {
  authorization: Schemas["StandingAnswer"];
  versions: Version[];
  name: string;
  /** The operator's private record; null if there is none, and undefined while it is loading. */
  details: DetailsRecord | null | undefined;
  otherAuthorizations: OtherAuthorization[];
}): ReactElement | null {
  const t = useText("operators");
  const { hasAnyRole } = useSession();
  // A link with `?do=suspend` opens that dialog, if the status allows the change.
  const urlParams = useFilters("do");
  const [openChange, setOpenChange] = useState(
    CHANGES_BY_STATUS[authorization.standing]?.find((it) => it === urlParams.value.do),
  );
  const companyText = useText("company");
  const [form, setForm] = useState<"renew" | "correct" | PeriodChange>();
  function close(): void {
    setOpenChange(undefined);
    if (urlParams.value.do) urlParams.set({ do: "" });
  }
  if (!hasAnyRole("officer")) return null;
  const isAmendable = CHANGES_BY_STATUS[authorization.standing]?.includes("amend");
  const isExtendable = isAmendable || authorization.standing === "expired";
  function openRenewal(): void {
    // A renewal copies the private record. Refetch the record, so that the copy includes any correction made since the
    // page was opened.
    void refresh("details-record");
    setForm("renew");
  }
  function openAmendment(): void {
    setForm(undefined);
    setOpenChange("amend");
  }
  return (
    <Actions>
      {details !== undefined && (!isAmendable || authorization.valid_until) && (
        <Button onClick={openRenewal}>{companyText("renew")}</Button>
      )}
      {CHANGES_BY_STATUS[authorization.standing]?.map((change) => (
        <Button
          key={change}
          kind={change === "withdraw" || change === "annul" ? "link" : undefined}
          onClick={() => setOpenChange(change)}
        >
          {t(`do.${change}`)}
        </Button>
      ))}
      {details && (
        <Button kind="link" onClick={() => setForm("correct")}>
          {companyText("correct")}
        </Button>
      )}
      {isExtendable && (
        <Button kind="link" onClick={() => setForm("firstDay")}>
          {companyText("change.firstDay")}
        </Button>
      )}
      {!isAmendable && authorization.consent && (
        <Button kind="link" onClick={() => setForm("consent")}>
          {companyText("change.consent")}
        </Button>
      )}
      {form && form !== "renew" && form !== "correct" && (
        <Period change={form} {...{ authorization, versions, name }} onClose={() => setForm(undefined)} />
      )}
      {form === "renew" && (
        <Renew
          {...{ authorization, name, otherAuthorizations }}
          details={details?.document}
          onExtend={isExtendable ? openAmendment : undefined}
          onAddPeriod={() => setForm("period")}
          onClose={() => setForm(undefined)}
        />
      )}
      {form === "correct" && details && (
        <Correct number={authorization.number} record={details} onClose={() => setForm(undefined)} />
      )}
      {openChange === "amend" && (
        <Amend versions={versions} authorization={authorization} name={name} onClose={close} />
      )}
      {openChange && openChange !== "amend" && (
        <ChangeStatus
          versions={versions}
          change={openChange}
          number={authorization.number}
          name={name}
          onClose={close}
        />
      )}
    </Actions>
  );
}

function ChangeStatus({
  change,
  number,
  versions,
  name,
  onClose,
}: {
  change: Change;
  number: string;
  versions: Version[];
  name: string;
  onClose: () => void;
}): ReactElement {
  const t = useText("operators", "common");
  const initial = { class: change === "withdraw" ? "holder-request" : "", reference: "", effective: "" };
  const { draft, notice, send } = useChangeDraft(`${change}:${number}`, initial, versions);
  const replacesScheduled =
    change === "suspend" && scheduledVersions(versions).some((it) => ["suspend", "reinstate"].includes(it.action));
  async function submit(): Promise<void> {
    const body = {
      number,
      class: draft.value.class,
      reference: draft.value.reference.trim(),
      effective: draft.value.effective || undefined,
    };
    await send((follows) =>
      ok(api.POST(`/v1/aeo/authorizations/${change}`, { params: WAIT, body: { ...body, follows } })),
    );
    announce(t(change === "revoke" || change === "annul" ? "proposed" : "done"));
  }
  return (
    <FormDialog
      title={`${t(`action.${change}`)}: ${name}`}
      submit={t(`do.${change}`)}
      danger={change === "withdraw"}
      draft={draft}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{t(`effect.${change}`)}</p>
      <Schedule versions={versions} />
      {replacesScheduled && <p>{t("replaces.suspend")}</p>}
      <Select label={t("reason")} options={t.options("class")} required {...draft.bind("class")} />
      <Input label={t("reference")} hint={t("referenceHint")} optional maxLength={64} {...draft.bind("reference")} />
      {change !== "annul" && (
        <Input type="date" label={t("effective")} hint={t("effectiveHint")} optional {...draft.bind("effective")} />
      )}
      {notice}
    </FormDialog>
  );
}
