/** Lists the pending proposals, followed by the closed ones. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { useSession } from "../../api/session";
import {
  FINAL_STATUSES,
  isPending,
  loadProposals,
  needsBallot,
  outcomeOf,
  PENDING,
  type Proposal,
  proposalPath,
  toneOf,
  useSummary,
} from "../../shared/governance";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Select } from "../../ui/fields";
import { Row, Section } from "../../ui/layout";
import { Day, Member, Status, Verdict } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { type Column, List, Table } from "../../ui/tables";
import css from "./governance.module.css";

export function Proposals(): ReactElement {
  const t = useText("governance");
  const c = useText("common");
  const { member } = useSession();
  const summary = useSummary();
  const query = useQuery(PENDING);
  const filters = useFilters("status");
  const status = FINAL_STATUSES.find((it) => it === filters.value.status);
  const columns: Column<Proposal>[] = [
    { title: c("ordinal"), text: (it) => it.id },
    {
      title: c("proposal"),
      cell: (proposal) => (
        <div className={css.summary}>
          <Link href={proposalPath(proposal.id)}>{summary(proposal.changes)}</Link>
          <small>{proposal.reason}</small>
        </div>
      ),
    },
    {
      title: c("status"),
      cell: (proposal) => (
        <div className={css.lines}>
          <Status tone={toneOf(proposal)}>{t.code("status", outcomeOf(proposal))}</Status>
          {needsBallot(proposal, member) && <strong>{t("needsBallot")}</strong>}
        </div>
      ),
    },
    { title: t("yesVotes"), text: ({ yes, needed }) => t("tally", { yes, needed }) },
    { title: c("proposedBy"), cell: (it) => <Member id={it.proposer} /> },
  ];
  const rowKey = ({ id }: Proposal): string => String(id);
  return (
    <>
      <Loaded query={query}>
        {(pending) => {
          const awaitingBallot = pending.filter((it) => needsBallot(it, member));
          return (
            <>
              <Verdict tone={awaitingBallot.length > 0 ? "neutral" : "valid"}>
                {t("due", { count: awaitingBallot.length })}
              </Verdict>
              <Section title={t("pending")}>
                <Table
                  label={t("pendingProposals")}
                  rows={[...awaitingBallot, ...pending.filter((it) => !awaitingBallot.includes(it))]}
                  rowKey={rowKey}
                  empty={t("nonePending")}
                  columns={[...columns, { title: t("expires"), cell: (it) => <Day at={it.expires_ms} /> }]}
                />
              </Section>
            </>
          );
        }}
      </Loaded>
      <Section title={c("history")}>
        <Row>
          <Select
            label={c("status")}
            blank={c("all")}
            options={FINAL_STATUSES.map((it) => [it, t(`status.${it}`)])}
            {...filters.bind("status")}
          />
        </Row>
        {/* This list is refetched automatically, because a proposal moves here from the table above when it closes. */}
        <List<Proposal>
          label={t("closedProposals")}
          queryKey={["governance", "history", status]}
          rowKey={rowKey}
          empty={t(status ? "noMatch" : "noHistory")}
          load={async (cursor) => {
            const { rows, next } = await loadProposals(status, cursor);
            return { rows: rows.filter((it) => !isPending(it)), next };
          }}
          columns={[...columns, { title: t("closed"), cell: (it) => it.closed_ms && <Day at={it.closed_ms} /> }]}
        />
      </Section>
    </>
  );
}
