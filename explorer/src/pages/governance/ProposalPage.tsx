/** The page of one proposal: its status, its effect, the ballots, and which nodes have installed its contracts. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { ApiError, channel, CLI_PREFIX } from "../../api/client";
import { useSession } from "../../api/session";
import {
  ballotOf,
  isPending,
  loadProposal,
  needsBallot,
  outcomeOf,
  type Proposal,
  toneOf,
  useSummary,
} from "../../shared/governance";
import { useFormat, useText } from "../../text";
import { Empty, Loaded, Note } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { Columns, Facts, Page, Section, Stack } from "../../ui/layout";
import { Hash, Member, Status, Time, type Tone, useMembers, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Changes } from "./Changes";
import css from "./governance.module.css";
import { Command, Warnings } from "./parts";
import { Steps } from "./Steps";
import { Timeline } from "./Timeline";

type Props = { proposal: Proposal };

/**
 * The page polls a pending proposal, because its warnings depend on the connections between nodes. A connection can
 * change without a ledger event.
 */
const POLL_MS = 5_000;

export function ProposalPage({ id }: { id: number }): ReactElement {
  const t = useText("governance");
  const summary = useSummary();
  const query = useQuery({
    queryKey: ["governance", "proposal", id],
    queryFn: () => loadProposal(id),
    refetchInterval: ({ state }) => (state.data && isPending(state.data) ? POLL_MS : false),
  });
  const isUnknown = query.error instanceof ApiError && query.error.code === "unknown-proposal";
  return (
    <Page
      title={t("proposalTitle", { id })}
      lead={query.data && summary(query.data.changes)}
      actions={<LinkButton href="/governance">{t("allProposals")}</LinkButton>}
    >
      {isUnknown ? (
        <Empty>{t("unknown")}</Empty>
      ) : (
        <Loaded query={query}>{(proposal) => <Content proposal={proposal} />}</Loaded>
      )}
    </Page>
  );
}

function Content({ proposal }: Props): ReactElement {
  const t = useText("governance", "common");
  const format = useFormat();
  const margin = (
    <>
      <Facts
        items={[
          [t("proposedBy"), <Member id={proposal.proposer} />],
          [t("notBefore"), proposal.not_before_ms ? <Time at={proposal.not_before_ms} /> : null],
          [t("notBeforeHeight"), proposal.not_before_height ? format.number(proposal.not_before_height) : null],
          [t("expires"), isPending(proposal) && <Time at={proposal.expires_ms} />],
        ]}
      />
      <Timeline proposal={proposal} />
    </>
  );
  return (
    <Columns margin={margin}>
      <Stack>
        <ProposalVerdict proposal={proposal} />
        <Warnings warnings={[...proposal.warnings, ...proposal.cautions]} />
        <Steps proposal={proposal} />
      </Stack>
      <Section title={t("reason")}>
        <p className={css.reason}>{proposal.reason}</p>
      </Section>
      <Section title={t("changes")}>
        <Changes changes={proposal.changes} />
      </Section>
      {proposal.new_keys.length + proposal.new_addresses.length > 0 && <NewKeysAndAddresses proposal={proposal} />}
      {proposal.modules.length > 0 && <Modules proposal={proposal} />}
      <Ballots proposal={proposal} />
      <Installs proposal={proposal} />
    </Columns>
  );
}

function ProposalVerdict({ proposal }: Props): ReactElement {
  const t = useText("governance");
  const format = useFormat();
  const members = useMembers();
  const { member } = useSession();
  const verdictKey = `verdict.${outcomeOf(proposal)}`;
  const values = {
    count: Math.max(0, proposal.needed - proposal.yes),
    time: format.time(proposal.closed_ms ?? proposal.not_before_ms ?? 0),
    height: proposal.not_before_height ?? 0,
  };
  const waitingKey = `waiting.${proposal.waiting}`;
  // `proposal.required` lists the specific members that must approve. `proposal.needed` is only the number of yes
  // ballots that the proposal needs.
  const awaitedMembers = proposal.required.filter((it) => !ballotOf(proposal, it));
  return (
    <>
      <Verdict
        tone={toneOf(proposal)}
        detail={
          needsBallot(proposal, member)
            ? t("yourBallot")
            : proposal.status === "accepted" && t.has(waitingKey) && t(waitingKey as "waiting.time", values)
        }
      >
        {t.has(verdictKey) ? t(verdictKey as "verdict.open", values) : proposal.status}
      </Verdict>
      {proposal.status === "open" && awaitedMembers.length > 0 && (
        <p>{t("required", { list: format.list(awaitedMembers.map(members.name)) })}</p>
      )}
      {isPending(proposal) && !proposal.electorate.includes(member) && <p>{t("notEntitled")}</p>}
      {proposal.failure && (
        <Note tone="ended">
          <p lang="en">{proposal.failure}</p>
        </Note>
      )}
    </>
  );
}

function NewKeysAndAddresses({ proposal }: Props): ReactElement {
  const t = useText("governance");
  const members = useMembers();
  const holder = (member: string, node?: number | null): string =>
    node ? t("nodeOf", { node, member: members.name(member) }) : members.name(member);
  return (
    <Section title={t("newcomers")}>
      {isPending(proposal) && <p>{t("newcomersHint")}</p>}
      <Facts
        items={[
          ...proposal.new_keys.map(({ member, node, purpose, key_id }): [string, ReactNode] => [
            `${holder(member, node)} · ${t.code("key", purpose)}`,
            <Hash value={key_id} showInFull />,
          ]),
          ...proposal.new_addresses.map(({ node, addresses }): [string, ReactNode] => [
            t("addressesOf", { node }),
            <code>{addresses.join(", ")}</code>,
          ]),
        ]}
      />
    </Section>
  );
}

function Modules({ proposal }: Props): ReactElement {
  const t = useText("governance");
  return (
    <Section title={t("modules")}>
      <Facts items={proposal.modules.map((it) => [it.contract, <Hash value={it.code_hash} showInFull />])} />
      <p>{t("rebuild")}</p>
      <Command>
        {channel && `PRECINTO_CHANNEL=${channel} `}make verify-proposal PROPOSAL={proposal.id}
      </Command>
      {isPending(proposal) && (
        <>
          <p>{t("dryRun")}</p>
          <Command>
            {CLI_PREFIX} contract dry-run {proposal.id} --audit DIR
          </Command>
        </>
      )}
    </Section>
  );
}

function Ballots({ proposal }: Props): ReactElement {
  const t = useText("governance");
  const c = useText("common");
  const { yes, no, needed, electorate } = proposal;
  function ballot(member: string): ReactElement {
    const castBallot = ballotOf(proposal, member);
    if (!castBallot) return <Status tone="neutral">{t(isPending(proposal) ? "notVotedYet" : "notVoted")}</Status>;
    return (
      <>
        <Status tone={castBallot.approve ? "valid" : "ended"}>{c(castBallot.approve ? "yes" : "no")}</Status>{" "}
        {!electorate.includes(member) && <small>{t("notCounted")}</small>}
      </>
    );
  }
  return (
    <Section title={t("ballots")}>
      <p>
        {t("needed", { needed, total: electorate.length })} {t("cast", { yes, no })}
      </p>
      <Table
        label={t("ballotsByMember")}
        rows={[...new Set([...electorate, ...proposal.ballots.map((it) => it.member)])]}
        empty=""
        columns={[
          {
            title: c("administration"),
            cell: (member) => (
              <>
                <Member id={member} /> {proposal.required.includes(member) && <small>{t("mustApprove")}</small>}
              </>
            ),
          },
          { title: t("ballot"), cell: ballot },
          {
            title: c("recorded"),
            cell(member) {
              const castBallot = ballotOf(proposal, member);
              return castBallot && <Time at={castBallot.time_ms} />;
            },
          },
        ]}
      />
    </Section>
  );
}

const INSTALL_TONES: Record<string, Tone> = { installed: "valid", failed: "ended" };

function Installs({ proposal: { installs } }: Props): ReactNode {
  const t = useText("governance");
  const c = useText("common");
  if (!installs) return null;
  return (
    <Section title={t("installs")}>
      <p>{t("installed", { installed: installs.installed, needed: installs.needed })}</p>
      <Table
        label={t("installsByNode")}
        rows={installs.nodes}
        empty=""
        columns={[
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          { title: t("subject.node"), text: (it) => it.node },
          {
            title: c("status"),
            cell: (install) => (
              <div className={css.lines}>
                <Status tone={INSTALL_TONES[install.status] ?? "neutral"}>{t.code("install", install.status)}</Status>
                {install.problem && <small lang="en">{install.problem}</small>}
              </div>
            ),
          },
          { title: c("recorded"), cell: (it) => it.time_ms && <Time at={it.time_ms} /> },
        ]}
      />
    </Section>
  );
}
