/** The withholdings of one operator's benefits: the supervisor's form, and the decisions of all parties. */
import { type ReactElement, useState } from "react";
import { api, committed, ok, type Schemas, WAIT } from "../../api/client";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { EraseGrounds } from "../../shared/EraseGrounds";
import { useFoundText } from "../../shared/findings";
import { UncoveredLink } from "../../shared/operators";
import {
  type Decision,
  ResultLink,
  useDecisionText,
  useFirmWithheldText,
  useGrounds,
  useWithholdings,
} from "../../shared/withholdings";
import { isoDay, useFormat, useText } from "../../text";
import { announce, ErrorNote, Note } from "../../ui/feedback";
import { Button, Input, Select } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { Day, Member, Time } from "../../ui/marks";
import { useDraft, useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import { Findings, useFindings } from "./Findings";

type Action = "withhold" | "lift";

interface Props {
  authorization: Schemas["StandingAnswer"];
  name: string;
  /** Whether the page shows today's status. */
  isToday: boolean;
  /** The decision that a supervisor can take now. */
  offered?: Action;
}

/** What stands beside the verdict: the findings, the open withholdings, and the supervisor's next decision. */
export function Concerns({ authorization, name, isToday, offered }: Props): ReactElement {
  const t = useText("withholding");
  const { member, can } = useSession();
  const text = useDecisionText();
  const firmText = useFirmWithheldText();
  const { operator } = authorization;
  const findings = useFindings(operator);
  const query = useWithholdings({ operator, lifted: true });
  const ofFirm = useWithholdings({ same_firm: operator });
  const relatives = ofFirm.data?.filter((it) => isToday && it.uncovered.some((other) => other.operator === operator));
  const [opened, setForm] = useState<{ action: Action; result?: string }>();
  const action = isToday && can("supervisor") ? offered : undefined;
  // Today links to the form for one finding.
  const filters = useFilters("withhold_for");
  const linked = action === "withhold" && !findings.isPending ? filters.value.withhold_for : undefined;
  const form = opened ?? (linked ? { action: "withhold" as const, result: linked } : undefined);
  function close(): void {
    setForm(undefined);
    if (filters.value.withhold_for) filters.set({ withhold_for: "" });
  }
  const open = query.data?.filter((it) => isToday && it.action === "withhold") ?? [];
  const uncovered = open.flatMap((it) => it.uncovered.map((other) => ({ ...other, since: it.effective_ms })));
  return (
    <>
      <Findings
        query={findings}
        onWithhold={action === "withhold" ? (result) => setForm({ action, result }) : undefined}
      />
      {query.error && <ErrorNote error={query.error} retry={() => query.refetch()} />}
      {ofFirm.error && !query.error && <ErrorNote error={ofFirm.error} retry={() => ofFirm.refetch()} />}
      {relatives?.map((it) => (
        <Note key={it.operator} tone="suspended">
          {firmText(it)} {it.authorizations[0]?.number}
        </Note>
      ))}
      {authorization.member === member &&
        open.map((it) => (
          <Note key={it.party} tone="suspended">
            {text(it)} <ResultLink of={it} />
          </Note>
        ))}
      {uncovered.length > 0 && <Uncovered rows={uncovered} />}
      {action && (
        <Actions>
          <Button onClick={() => setForm({ action })}>{t(action)}</Button>
        </Actions>
      )}
      {form && (
        <Decide
          {...{ ...form, authorization, name }}
          findings={findings.data?.findings.filter((it) => it.member === member) ?? []}
          onClose={close}
        />
      )}
    </>
  );
}

function Uncovered({ rows }: { rows: (Schemas["WithheldAuthorization"] & { since: number })[] }): ReactElement {
  const t = useText("withholding");
  return (
    <Note tone="suspended">
      <p>{t("uncovered", { count: rows.length })}</p>
      {rows.map((it) => (
        <p key={`${it.member}/${it.number}`}>
          <UncoveredLink of={it} since={it.since} /> {it.name}
        </p>
      ))}
    </Note>
  );
}

interface DecideProps extends Pick<Props, "authorization" | "name"> {
  action: Action;
  /** Id of the control result that is chosen at first. */
  result?: string;
  /** The own findings, to which a withholding can refer. */
  findings: Schemas["FindingAnswer"][];
  onClose: () => void;
}

function Decide({ action, result = "", authorization, name, findings, onClose }: DecideProps): ReactElement {
  const t = useText("withholding", "operators", "common");
  const format = useFormat();
  const found = useFoundText();
  const { member, number } = authorization;
  const { withhold_from = "" } = useFilters("withhold_from").value;
  const draft = useDraft(`${action}:${member}/${number}:${result}`, {
    class: "",
    reference: "",
    effective: action === "withhold" ? withhold_from : "",
    result,
  });
  const results = action === "withhold" ? findings : [];
  async function submit(): Promise<void> {
    const { reference, effective, result } = draft.value;
    const body = {
      ...{ member, number, class: draft.value.class, reference: reference.trim(), effective: effective || undefined },
      // A restored draft must not store a link that the form no longer shows.
      result: results.find((it) => it.id === result)?.id,
    };
    const path = action === "lift" ? "/v1/aeo/withholdings/lift" : "/v1/aeo/withholdings";
    committed(await ok(api.POST(path, { params: WAIT, body })));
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
        hint={t("effectiveHint")}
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
          options={results.map((it) => [it.id, `${found(it)}, ${format.time(it.controlled_ms)}`])}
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
  const grounds = useGrounds();
  const { data = [] } = useWithholdings({ operator, lifted: true });
  const rows = data.flatMap((it): Decision[] => [it, ...it.earlier.toReversed()]);
  const { member } = useSession();
  const own = data.find((it) => it.party === member);
  const places = own ? [own, ...own.earlier].map((it) => it.grounds ?? "ledger") : [];
  const erasable = places.includes("private") ? own?.authorizations[0] : undefined;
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
              cell: (it) => (
                <>
                  {grounds(it)} <ResultLink of={it} />
                </>
              ),
            },
            { title: t("recorded"), cell: (it) => <Time at={it.recorded_ms} /> },
          ]}
        />
        {erasable && (
          <Actions>
            <EraseGrounds member={erasable.member} number={erasable.number} hasPermanent={places.includes("ledger")} />
          </Actions>
        )}
      </>
    )
  );
}
