/** The withholdings of one operator's benefits: the supervisor's form, and the decisions of all parties. */
import { type ReactElement, useState } from "react";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { type Action, DecisionDialog } from "../../shared/DecisionDialog";
import { EraseGrounds } from "../../shared/EraseGrounds";
import { OperatorLink } from "../../shared/operators";
import {
  type Decision,
  releasable,
  ResultLink,
  useDecisionText,
  useExtensionText,
  useGrounds,
  useWithholdings,
  type Withholding,
} from "../../shared/withholdings";
import { useText } from "../../text";
import { ErrorNote, Note } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Actions } from "../../ui/layout";
import { Day, Member, Time } from "../../ui/marks";
import { usePrinting } from "../../ui/printing";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import { Findings, useFindings } from "./Findings";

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
function availableActions({ withheld, hasArrangement }: Props, own?: Withholding): Action[] {
  if (withheld) return withheld.extends ? ["release", "withhold"] : ["lift"];
  return [...(hasArrangement ? ["withhold" as const] : []), ...(own && releasable(own) ? ["release" as const] : [])];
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
  const own = query.data?.find((it) => it.party === member && isToday);
  const extensions = own?.extensions ?? [];
  const relatives = linkedOperators.filter((it) => extensions.every(({ source }) => source.operator !== it.operator));
  const extensionText = useExtensionText();
  // A printout goes to outsiders such as a bank, so it omits the decisions of other members, as a proof's answer does.
  const isPrinting = usePrinting();
  const [openedForm, setForm] = useState<{ action: Action; result?: string }>();
  const actions = isToday && hasAnyRole("supervisor") ? availableActions(props, own) : [];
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
      {extensions.length + relatives.length > 0 && (
        <Note tone="suspended">
          {extensions.map((it, index) => (
            <p key={index}>
              {t("source")} <OperatorLink authorization={it.source} /> {it.source.name}. {extensionText(it)}
            </p>
          ))}
          {relatives.length > 0 && <p>{t("relatives")}</p>}
          {relatives.map((linked) => (
            <p key={linked.operator}>
              <OperatorLink authorization={linked} /> {linked.name}
            </p>
          ))}
          {withheld?.unrecorded && <p>{t("unrecorded")}</p>}
        </Note>
      )}
      {authorization.member === member &&
        !isPrinting &&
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

/** All parties' decisions on an operator, newest first. A printout has only this member's. */
export function Decisions({ operator }: { operator: string }): ReactElement | false {
  const t = useText("withholding", "operators", "common");
  const groundsText = useGrounds();
  const { data = [] } = useWithholdings({ operator, lifted: true });
  const { member } = useSession();
  const isPrinting = usePrinting();
  const shown = data.filter((it) => !isPrinting || it.party === member);
  const rows = shown.flatMap((it): Decision[] => [it, ...it.earlier.toReversed()]);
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
