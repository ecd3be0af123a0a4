/** Four-eyes approval of revocations and annulments. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, requireCommitted, ok, type Schemas, WAIT } from "../api/client";
import { refresh } from "../api/live";
import { usePerson, useSession } from "../api/session";
import { useText } from "../text";
import { announce, Loaded } from "../ui/feedback";
import { Button } from "../ui/fields";
import { FormDialog } from "../ui/forms";
import { Actions, Facts, Section } from "../ui/layout";
import { Day, Time } from "../ui/marks";
import { allPages, Table } from "../ui/tables";
import { OperatorLink } from "./operators";

type Proposal = Schemas["PendingAnswer"];
type Decision = "approve" | "decline";

/**
 * The member's pending proposals. With `number`, shows only the proposals for that authorization, or nothing if there
 * are none.
 */
export function Approvals({ number }: { number?: string }): ReactElement {
  const t = useText("operators");
  const c = useText("common");
  const person = usePerson();
  const { account, hasAnyRole } = useSession();
  const [dialog, setDialog] = useState<{ decision: Decision; proposal: Proposal }>();
  const query = useQuery({
    queryKey: ["aeo", "pending"],
    queryFn: () =>
      allPages(async (cursor) => {
        const page = await ok(api.GET("/v1/aeo/pending", { params: { query: { names: true, cursor } } }));
        return { rows: page.pending, next: page.next };
      }),
  });
  const allowedDecisions = (proposal: Proposal): Decision[] => [
    ...(hasAnyRole("supervisor") && !proposal.expired && proposal.proposed_by.pseudonym !== account.pseudonym
      ? (["approve"] as const)
      : []),
    ...(hasAnyRole("supervisor", "officer") ? (["decline"] as const) : []),
  ];
  const renderTable = (rows: Proposal[]): ReactElement => (
    <Table
      label={c("approvals")}
      rows={rows}
      rowKey={(it) => it.proposal}
      empty={t("noApprovals")}
      columns={[
        !number && { title: c("operator"), cell: (it) => <OperatorLink authorization={it} name={it.details?.name} /> },
        { title: c("change"), text: (it) => t.code("action", it.action) },
        { title: c("reason"), text: (it) => t.code("class", it.class) },
        { title: c("proposedBy"), text: (it) => person(it.proposed_by.pseudonym) },
        { title: t("expires"), cell: (it) => (it.expired ? t("standing.expired") : <Day at={it.expires_ms} />) },
        hasAnyRole("supervisor", "officer") && {
          title: c("actions"),
          cell: (proposal) => (
            <Actions>
              {allowedDecisions(proposal).map((decision) => (
                <Button key={decision} onClick={() => setDialog({ decision, proposal })}>
                  {c(decision)}
                </Button>
              ))}
            </Actions>
          ),
        },
      ]}
    />
  );
  const matchingProposals = query.data?.filter((it) => it.number === number) ?? [];
  return (
    <>
      {number ? (
        matchingProposals.length > 0 && (
          <Section title={t("awaits")} screenOnly>
            {renderTable(matchingProposals)}
          </Section>
        )
      ) : (
        <Loaded query={query}>{renderTable}</Loaded>
      )}
      {dialog && <DecisionDialog {...dialog} onClose={() => setDialog(undefined)} />}
    </>
  );
}

function DecisionDialog({
  decision,
  proposal,
  onClose,
}: {
  decision: Decision;
  proposal: Proposal;
  onClose: () => void;
}): ReactElement {
  const t = useText("operators", "common");
  const person = usePerson();
  async function submit(): Promise<void> {
    const body = { number: proposal.number, proposal: proposal.proposal };
    requireCommitted(await ok(api.POST(`/v1/aeo/authorizations/${decision}`, { params: WAIT, body })));
    announce(t("done"));
    await refresh("aeo");
  }
  const title = `${t.code("action", proposal.action)}: ${proposal.details?.name ?? proposal.number}`;
  return (
    <FormDialog title={title} submit={t(decision)} danger={decision === "approve"} onSubmit={submit} onClose={onClose}>
      <Facts
        items={[
          [t("number"), <code>{proposal.number}</code>],
          [t("reason"), t.code("class", proposal.class)],
          [t("reference"), proposal.reference],
          [t("effective"), typeof proposal.effective_ms === "number" && <Time at={proposal.effective_ms} />],
          [
            t("proposedBy"),
            <>
              {person(proposal.proposed_by.pseudonym)} <Time at={proposal.proposed_ms} />
            </>,
          ],
        ]}
      />
      <p>{t(`confirm.${decision}`)}</p>
      {decision === "approve" && proposal.action === "annul" && <p>{t("neverValid")}</p>}
    </FormDialog>
  );
}
