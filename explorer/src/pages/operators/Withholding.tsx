/** The withholdings of one operator's benefits: the supervisor's form, and the decisions of all parties. */
import { type ReactElement, useState } from "react";
import { api, requireCommitted, ok, type Schemas, WAIT } from "../../api/client";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { EraseGrounds } from "../../shared/EraseGrounds";
import { useCategoriesText, useRolesText } from "../../shared/findings";
import { OperatorLink } from "../../shared/operators";
import { type Decision, ResultLink, useDecisionText, useGrounds, useWithholdings } from "../../shared/withholdings";
import { isoDay, useFormat, useText } from "../../text";
import { announce, ErrorNote, Note } from "../../ui/feedback";
import { Button, Input, Select } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { Day, Member, Time } from "../../ui/marks";
import { useDraft, useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import { Findings, useFindings } from "./Findings";

/**
 * A supervisor's decision. A withholding extends to the other operators of the same firm, which are called linked
 * operators. `lift` ends a direct withholding, and `release` ends one that this operator inherited from a linked
 * operator.
 */
type Action = "withhold" | "lift" | "release";

interface Props {
  authorization: Schemas["StandingAnswer"];
  name: string;
  /** Whether the page shows today's status. */
  isToday: boolean;
  /** This member's withholding that is in force, if any. */
  withheld?: Decision | null;
  hasArrangement: boolean;
}

/**
 * Returns the decisions that a supervisor can take. An inherited withholding can be replaced by a direct one, which
 * stays in force after the linked operator's withholding is lifted.
 */
function availableActions({ withheld, hasArrangement }: Props): Action[] {
  if (withheld) return withheld.extends ? ["release", "withhold"] : ["lift"];
  return hasArrangement ? ["withhold"] : [];
}

/**
 * The information below the operator's status: the findings, the withholdings in force, and the supervisor's actions.
 */
export function FindingsAndWithholdings(props: Props): ReactElement {
  const { authorization, name, isToday, withheld } = props;
  const t = useText("withholding");
  const { member, hasAnyRole } = useSession();
  const decisionText = useDecisionText();
  const { operator } = authorization;
  const findings = useFindings(operator);
  const query = useWithholdings({ operator, lifted: true });
  const sameFirmQuery = useWithholdings({ same_firm: operator });
  const linkedOperators =
    sameFirmQuery.data?.filter(() => isToday).flatMap((it) => it.authorizations.slice(0, 1)) ?? [];
  const inheritedFrom = linkedOperators.find((it) => it.operator === withheld?.extends);
  const [openedForm, setForm] = useState<{ action: Action; result?: string }>();
  const actions = isToday && hasAnyRole("supervisor") ? availableActions(props) : [];
  const canWithhold = actions.includes("withhold");
  // The page "Today" links here with the URL parameter `withhold_for`, to open the form for a specific finding.
  const filters = useFilters("withhold_for");
  const resultIdInUrl = canWithhold && !findings.isPending ? filters.value.withhold_for : undefined;
  const form = openedForm ?? (resultIdInUrl ? { action: "withhold" as const, result: resultIdInUrl } : undefined);
  function close(): void {
    setForm(undefined);
    if (filters.value.withhold_for) filters.set({ withhold_for: "" });
  }
  const activeWithholdings = query.data?.filter((it) => isToday && it.action === "withhold") ?? [];
  return (
    <>
      <Findings
        query={findings}
        onWithhold={canWithhold ? (result) => setForm({ action: "withhold", result }) : undefined}
      />
      {query.error && <ErrorNote error={query.error} retry={() => query.refetch()} />}
      {sameFirmQuery.error && !query.error && (
        <ErrorNote error={sameFirmQuery.error} retry={() => sameFirmQuery.refetch()} />
      )}
      {linkedOperators.length > 0 && (
        <Note tone="suspended">
          {inheritedFrom && (
            <p>
              {t("source")} <OperatorLink authorization={inheritedFrom} /> {inheritedFrom.name}
            </p>
          )}
          {linkedOperators.some((it) => it !== inheritedFrom) && <p>{t("relatives")}</p>}
          {linkedOperators
            .filter((it) => it !== inheritedFrom)
            .map((linked) => (
              <p key={linked.operator}>
                <OperatorLink authorization={linked} /> {linked.name}
              </p>
            ))}
          {withheld?.unrecorded && <p>{t("unrecorded")}</p>}
        </Note>
      )}
      {authorization.member === member &&
        activeWithholdings.map((decision) => (
          <Note key={decision.party} tone="suspended">
            {decisionText(decision)} <ResultLink decision={decision} />
          </Note>
        ))}
      {actions.length > 0 && (
        <Actions>
          {actions.map((action) => (
            <Button key={action} onClick={() => setForm({ action })}>
              {t(action === "withhold" && withheld ? "withholdToo" : action)}
            </Button>
          ))}
        </Actions>
      )}
      {form && (
        <DecisionDialog
          {...{ ...form, authorization, name }}
          findings={findings.data?.findings.filter((it) => it.member === member) ?? []}
          onClose={close}
        />
      )}
    </>
  );
}

interface DecisionDialogProps extends Pick<Props, "authorization" | "name"> {
  action: Action;
  /** The id of the control result to preselect. */
  result?: string;
  /** This member's findings, to which a withholding can refer. */
  findings: Schemas["FirmFinding"][];
  onClose: () => void;
}

function DecisionDialog({
  action,
  result = "",
  authorization,
  name,
  findings,
  onClose,
}: DecisionDialogProps): ReactElement {
  const t = useText("withholding", "operators", "common");
  const format = useFormat();
  const findingText = useCategoriesText();
  const rolesText = useRolesText();
  const { member, number } = authorization;
  const draft = useDraft(`${action}:${member}/${number}:${result}`, {
    class: "",
    reference: "",
    effective: "",
    result,
  });
  const results = action === "withhold" ? findings : [];
  async function submit(): Promise<void> {
    const { reference, effective, result } = draft.value;
    const body = {
      ...{ member, number, class: draft.value.class, reference: reference.trim(), effective: effective || undefined },
      // A restored draft may name a control result that the form no longer offers. Omit that control result from the
      // request.
      result: results.find((it) => it.id === result)?.id,
    };
    const path = action === "withhold" ? "/v1/aeo/withholdings" : "/v1/aeo/withholdings/lift";
    requireCommitted(await ok(api.POST(path, { params: WAIT, body })));
    await refresh("aeo", "withholdings");
    announce(t("done"));
  }
  return (
    <FormDialog title={`${t(action)}: ${name}`} submit={t(action)} draft={draft} onSubmit={submit} onClose={onClose}>
      <p>{t(`effect.${action}`)}</p>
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
      {results.length > 0 && (
        <Select
          label={t("result")}
          hint={t("resultHint")}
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

/** All parties' decisions on an operator, newest first. */
export function Decisions({ operator }: { operator: string }): ReactElement | false {
  const t = useText("withholding", "operators", "common");
  const groundsText = useGrounds();
  const { data = [] } = useWithholdings({ operator, lifted: true });
  const rows = data.flatMap((it): Decision[] => [it, ...it.earlier.toReversed()]);
  const { member } = useSession();
  const ownDecision = data.find((it) => it.party === member);
  // A decision's grounds (such as its reason) can be erased if they are private, but not if they are on the ledger.
  const groundsLocations = ownDecision ? [ownDecision, ...ownDecision.earlier].map((it) => it.grounds ?? "ledger") : [];
  const authorizationForErasure = groundsLocations.includes("private") ? ownDecision?.authorizations[0] : undefined;
  return (
    rows.length > 0 && (
      <>
        <Table
          label={t("decisions")}
          rows={rows.sort((one, other) => other.recorded_ms - one.recorded_ms)}
          empty=""
          columns={[
            { title: t("decision"), text: (it) => t.code("action", it.action) },
            { title: t("administration"), cell: (it) => <Member id={it.party} /> },
            { title: t("effective"), cell: (it) => <Day at={it.effective_ms} /> },
            {
              title: t("reason"),
              cell: (decision) => (
                <>
                  {groundsText(decision)} <ResultLink decision={decision} />
                </>
              ),
            },
            { title: t("recorded"), cell: (it) => <Time at={it.recorded_ms} /> },
          ]}
        />
        {authorizationForErasure && (
          <Actions>
            <EraseGrounds
              member={authorizationForErasure.member}
              number={authorizationForErasure.number}
              hasPermanent={groundsLocations.includes("ledger")}
            />
          </Actions>
        )}
      </>
    )
  );
}
