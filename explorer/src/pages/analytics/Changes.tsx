/** The buttons with which a supervisor activates, approves and retires a model. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useEffect, useRef, useState } from "react";
import { api, ApiError, requireCommitted, ok, queries, WAIT } from "../../api/client";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { announce, Note } from "../../ui/feedback";
import { Button, Input } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { useDraft } from "../../ui/state";
import {
  asRiskCard,
  type ComparableModel,
  isComparable,
  isExternal,
  type Model,
  modelInUse,
  MODELS_QUERY,
} from "./card";
import { CardTest } from "./External";
import { retryWhileBusy } from "./requests";
import { SameCases } from "./SameCases";
import { CardWarnings, HealthWarnings, HealthVerdict } from "./Warnings";

/** The longest reason that the node accepts. */
const MAX_REASON_LENGTH = 500;

/** Activates a built-in model, or approves an external one. */
export function Activate({ model, onDone }: { model: Model; onDone?: () => void }): ReactElement {
  const t = useText("analytics", "common");
  const { hasAnyRole } = useSession();
  const [open, setOpen] = useState(false);
  const draft = useDraft(`activation:${model.id}`, { reason: "" });
  // An older version of the `models` contract cannot store a reason. The form then offers to activate the model without
  // one.
  const [isContractOutdated, setContractOutdated] = useState(false);
  const waiting = useRef<AbortController>(undefined);
  useEffect(() => () => waiting.current?.abort(), [open]);
  const action = model.card.external ? "approve" : "activate";
  const months = asRiskCard(model.card)?.window;
  const title = t(`${action}Named`, { name: model.card.reference });
  async function submit(): Promise<void> {
    const params = { ...WAIT, path: { id: model.id } };
    const body = isContractOutdated ? {} : draft.value;
    try {
      // The node first loads the rates of a new window. Closing the dialog ends the wait.
      const request = () => ok(api.POST(`/v1/records/model/{id}/${action}`, { params, body }));
      waiting.current = new AbortController();
      requireCommitted(await retryWhileBusy(request, waiting.current.signal));
    } catch (error) {
      if (error instanceof ApiError && error.code === "contract-outdated" && action === "activate")
        setContractOutdated(true);
      throw error;
    }
    draft.clear();
    onDone?.();
    await queries.invalidateQueries({ queryKey: MODELS_QUERY.queryKey });
    announce(t("done"));
  }
  return (
    <>
      {hasAnyRole("supervisor") && !["active", "approved"].includes(model.status) && (
        <Button kind="primary" onClick={() => setOpen(true)}>
          {title}
        </Button>
      )}
      {open && (
        <FormDialog
          title={title}
          submit={t(isContractOutdated ? "activateWithout" : `do.${action}`)}
          draft={draft}
          onSubmit={submit}
          onClose={() => setOpen(false)}
        >
          <CardWarnings model={model} />
          <HealthVerdict model={model} />
          {isComparable(model) && <ComparisonWithModelInUse model={model} />}
          {/* The dialog scrolls down to the input field, so the most serious warnings come last, next to it. */}
          {isExternal(model) && <CardTest card={model.card} />}
          <HealthWarnings model={model} />
          <p>
            {t(`confirm.${action}`)} {months && t("activateWindow", { count: months })}
          </p>
          {isContractOutdated ? (
            <Note tone="suspended">{t("reasonUnsupported")}</Note>
          ) : (
            <Input
              label={t(action === "approve" ? "approvalReason" : "activationReason")}
              hint={t("activationHint")}
              required
              pattern=".*\S.*"
              maxLength={MAX_REASON_LENGTH}
              {...draft.bind("reason")}
            />
          )}
        </FormDialog>
      )}
    </>
  );
}

/**
 * Compares a model with the one in use. The form does not wait for the comparison, so a slow or failed comparison never
 * blocks an activation.
 */
function ComparisonWithModelInUse({ model }: { model: ComparableModel }): ReactNode {
  const models = useQuery(MODELS_QUERY).data ?? [];
  const other = modelInUse(models.filter(isComparable).filter((it) => it.id !== model.id));
  return other && <SameCases pair={[model, other]} brief />;
}

export function Retire({ model: { id, status, card } }: { model: Model }): ReactElement {
  const t = useText("analytics", "common");
  const { hasAnyRole } = useSession();
  const [open, setOpen] = useState(false);
  async function submit(): Promise<void> {
    requireCommitted(await ok(api.POST("/v1/records/model/{id}/retire", { params: { ...WAIT, path: { id } } })));
    await queries.invalidateQueries({ queryKey: MODELS_QUERY.queryKey });
    announce(t("done"));
  }
  return (
    <>
      {hasAnyRole("supervisor") && status !== "retired" && (
        <Button onClick={() => setOpen(true)}>{t("do.retire")}</Button>
      )}
      {open && (
        <FormDialog
          title={`${t("do.retire")}: ${card.reference}`}
          submit={t("do.retire")}
          onSubmit={submit}
          onClose={() => setOpen(false)}
        >
          {status === "active" && <Note tone="suspended">{t("retireActive")}</Note>}
          <p>{t(card.classifier ? "retireClassifier" : card.external ? "retireExternal" : "confirm.retire")}</p>
        </FormDialog>
      )}
    </>
  );
}
