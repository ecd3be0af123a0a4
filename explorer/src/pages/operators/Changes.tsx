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
import css from "./operators.module.css";
import { Period, type PeriodChange } from "./Period";
import { Renew } from "./Renew";
import { Schedule, scheduledVersions, useChangeDraft, type Version } from "./Schedule";
import { Amend } from "./TermsForms";
import { Unlink } from "./Unlink";

type Change = "suspend" | "reinstate" | "revoke" | "withdraw" | "annul";

/** The changes that are offered in each status. The contract decides whether a change is allowed. */
const CHANGES_BY_STATUS: Record<string, (Change | "amend")[]> = {
  valid: ["suspend", "amend", "revoke", "withdraw", "annul"],
  "not-yet-valid": ["amend", "revoke", "withdraw", "annul"],
  suspended: ["reinstate", "amend", "revoke", "withdraw", "annul"],
  expired: ["annul"],
  revoked: ["annul"],
  withdrawn: ["annul"],
};

type Action = [label: string, open: () => void];

const offered = (...actions: (Action | false)[]): Action[] => actions.filter((it) => it !== false);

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
  const [form, setForm] = useState<"renew" | "correct" | "unlink" | PeriodChange>();
  const [isMenuOpen, setMenuOpen] = useState(false);
  function close(): void {
    setOpenChange(undefined);
    if (urlParams.value.do) urlParams.set({ do: "" });
  }
  if (!hasAnyRole("officer")) return null;
  const changes = CHANGES_BY_STATUS[authorization.standing] ?? [];
  const isAmendable = changes.includes("amend");
  const isExtendable = isAmendable || authorization.standing === "expired";
  function openWithRecord(form: "renew" | "unlink"): void {
    // These forms copy the private record. Refetch the record, so that the copy includes any correction made since the
    // page was opened.
    void refresh("details-record");
    setForm(form);
  }
  function openAmendment(): void {
    setForm(undefined);
    setOpenChange("amend");
  }
  const changeAction = (change: Change | "amend"): Action | false =>
    changes.includes(change) && [t(`do.${change}`), () => setOpenChange(change)];
  const correction: Action | false = Boolean(details) && [companyText("correct"), () => setForm("correct")];
  const isLoaded = details !== undefined;
  const usualActions = offered(
    changeAction("suspend"),
    changeAction("reinstate"),
    changeAction("amend"),
    isLoaded &&
      (!isAmendable || Boolean(authorization.valid_until)) && [companyText("renew"), () => openWithRecord("renew")],
    !isAmendable && correction,
  );
  const otherActions = offered(
    changeAction("revoke"),
    changeAction("withdraw"),
    changeAction("annul"),
    isAmendable && correction,
    isExtendable && [companyText("change.firstDay"), () => setForm("firstDay")],
    !isAmendable && authorization.consent && [companyText("change.consent"), () => setForm("consent")],
    isLoaded && [companyText("unlink"), () => openWithRecord("unlink")],
  );
  return (
    <Actions>
      {usualActions.map(([label, open]) => (
        <Button key={label} onClick={open}>
          {label}
        </Button>
      ))}
      <Button aria-expanded={isMenuOpen} onClick={() => setMenuOpen(!isMenuOpen)}>
        {t("moreActions")}
      </Button>
      <ul className={css.menu} hidden={!isMenuOpen}>
        {otherActions.map(([label, open]) => (
          <li key={label}>
            <Button kind="link" onClick={open}>
              {label}
            </Button>
          </li>
        ))}
      </ul>
      {form === "unlink" && <Unlink {...{ authorization, details }} onClose={() => setForm(undefined)} />}
      {(form === "period" || form === "firstDay" || form === "consent") && (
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
