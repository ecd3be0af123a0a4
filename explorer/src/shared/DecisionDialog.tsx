/** The supervisor's form that withholds benefits, lifts a withholding, or releases a linked operator. */
import type { ReactElement } from "react";
import { api, ApiError, ok, requireCommitted, type Schemas, WAIT } from "../api/client";
import { refresh } from "../api/live";
import { useSession } from "../api/session";
import { isoDay, useFormat, useText } from "../text";
import { announce, ErrorNote, Note } from "../ui/feedback";
import { Input, Select } from "../ui/fields";
import { FormDialog } from "../ui/forms";
import { useDraft } from "../ui/state";
import { useCategoriesText, useRolesText } from "./findings";
import { releasable, titleOf, useWithholdings } from "./withholdings";

/**
 * A supervisor's decision. `lift` ends a direct withholding, and `release` ends the extension of another operator's
 * withholding to this one.
 */
export type Action = "withhold" | "lift" | "release";

/** The ledger accepts a decision up to 366 days late. One day less leaves time to submit it. */
const MAX_BACKDATING_MS = 365 * 86_400_000;

/** The errors of a lifting that a colleague's decision has overtaken. */
const STALE_CODES = ["decision-changed", "not-newest"];

interface Props {
  action: Action;
  authorization: { member: string; number: string; operator: string };
  name: string;
  /** The id of the control result to preselect. */
  result?: string;
  /** This member's findings, to which a withholding can refer. */
  findings?: Schemas["FirmFinding"][];
  onClose: () => void;
}

export function DecisionDialog({
  action,
  result = "",
  authorization,
  name,
  findings = [],
  onClose,
}: Props): ReactElement {
  const t = useText("withholding", "operators", "common");
  const format = useFormat();
  const findingText = useCategoriesText();
  const rolesText = useRolesText();
  const { member, number, operator } = authorization;
  const query = useWithholdings({ party: useSession().member, operator, lifted: true });
  const row = query.data?.[0];
  const released = action === "release" && row ? releasable(row) : undefined;
  const others = row?.extensions?.filter((it) => action !== "withhold" && !it.until_ms && it !== released) ?? [];
  const results = action === "withhold" ? findings : [];
  const isOffered = results.some((it) => it.id === result);
  const draft = useDraft(`${action}:${member}/${number}:${result}`, {
    class: "",
    reference: "",
    effective: "",
    result,
  });
  // The node needs a day to release an operator from an extension that has ended.
  const firstDay = released?.until_ms && isoDay(Math.max(released.effective_ms, Date.now() - MAX_BACKDATING_MS));
  const effective = draft.value.effective || firstDay || undefined;
  const day = format.day(effective ?? released?.effective_ms ?? Date.now());
  const effect = t(`applies.${action}`, { day });
  async function submit(): Promise<void> {
    const body = {
      ...{ member, number, class: draft.value.class, reference: draft.value.reference, effective },
      // A restored draft may name a control result that the form no longer offers. Omit that control result from the
      // request.
      result: results.find((it) => it.id === draft.value.result)?.id,
    };
    const ends = { withhold: undefined, lift: operator, release: released?.source.operator }[action];
    const path = action === "withhold" ? "/v1/aeo/withholdings" : "/v1/aeo/withholdings/lift";
    // A release that the form can no longer describe could end a colleague's new withholding instead.
    if (action === "release" && !ends) throw new Error(t("changed"));
    try {
      requireCommitted(await ok(api.POST(path, { params: WAIT, body: { ...body, ends } })));
    } catch (error) {
      throw error instanceof ApiError && STALE_CODES.includes(error.code) ? new Error(t("changed")) : error;
    }
    await refresh("aeo", "withholdings", "status-changes");
    announce(`${name}: ${effect}`);
  }
  const submitText = t(action === "release" ? "confirmRelease" : action);
  return (
    <FormDialog title={`${t(action)}: ${name}`} submit={submitText} draft={draft} onSubmit={submit} onClose={onClose}>
      <p>{t(`effect.${action}`)}</p>
      {query.error && <ErrorNote error={query.error} retry={() => query.refetch()} />}
      {others.length > 0 && (
        <Note tone="suspended">
          {t(`stillCovered.${action === "lift" ? "lift" : "release"}`, {
            others: format.list(others.map((it) => titleOf(it.source))),
          })}
        </Note>
      )}
      <Select label={t("reason")} options={t.options("class")} required {...draft.bind("class")} />
      <Input label={t("reference")} hint={t("ownReferenceHint")} optional maxLength={64} {...draft.bind("reference")} />
      <Input
        type="date"
        label={t("effective")}
        hint={t(action === "release" ? "releaseHint" : "effectiveHint")}
        optional
        max={isoDay()}
        {...draft.bind("effective")}
      />
      <p role="status">
        <b>{query.isSuccess && effect}</b>
      </p>
      {results.length > 0 && (
        <Select
          label={t("result")}
          hint={t(result && !isOffered ? "partnerResultHint" : "resultHint")}
          optional
          blank={t("noResult")}
          options={results.map((it) => [
            it.id,
            [findingText(it), format.time(it.controlled_ms), rolesText(it.roles)].filter(Boolean).join(", "),
          ])}
          {...draft.bind("result")}
        />
      )}
      <Note tone="suspended">{t("public")}</Note>
    </FormDialog>
  );
}
