/** One proposal: its status, its effect, the ballots and the installations. */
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

type Props = { of: Proposal };

/** Warnings depend on the connections between nodes, which change without an event. */
const POLL_MS = 5_000;

export function ProposalPage({ id }: { id: number }): ReactElement {
  const t = useText("governance");
  const summary = useSummary();
  const query = useQuery({
    queryKey: ["governance", "proposal", id],
    queryFn: () => loadProposal(id),
    refetchInterval: ({ state }) => (state.data && isPending(state.data) ? POLL_MS : false),
  });
  const unknown = query.error instanceof ApiError && query.error.code === "unknown-proposal";
  return (
    <Page
      title={t("proposalTitle", { id })}
      lead={query.data && summary(query.data.changes)}
      actions={<LinkButton href="/governance">{t("allProposals")}</LinkButton>}
    >
      {unknown ? (
        <Empty>{t("unknown")}</Empty>
      ) : (
        <Loaded query={query}>{(proposal) => <Content of={proposal} />}</Loaded>
      )}
    </Page>
  );
}

function Content({ of }: Props): ReactElement {
  const t = useText("governance", "common");
  const format = useFormat();
  const margin = (
    <>
      <Facts
        items={[
          [t("proposedBy"), <Member id={of.proposer} />],
          [t("notBefore"), of.not_before_ms ? <Time at={of.not_before_ms} /> : null],
          [t("notBeforeHeight"), of.not_before_height ? format.number(of.not_before_height) : null],
          [t("expires"), isPending(of) && <Time at={of.expires_ms} />],
        ]}
      />
      <Timeline of={of} />
    </>
  );
  return (
    <Columns margin={margin}>
      <Stack>
        <ProposalVerdict of={of} />
        <Warnings warnings={[...of.warnings, ...of.cautions]} />
        <Steps of={of} />
      </Stack>
      <Section title={t("reason")}>
        <p className={css.reason}>{of.reason}</p>
      </Section>
      <Section title={t("changes")}>
        <Changes changes={of.changes} />
      </Section>
      {of.new_keys.length + of.new_addresses.length > 0 && <NewKeysAndAddresses of={of} />}
      {of.modules.length > 0 && <Modules of={of} />}
      <Ballots of={of} />
      <Installs of={of} />
    </Columns>
  );
}

function ProposalVerdict({ of }: Props): ReactElement {
  const t = useText("governance");
  const format = useFormat();
  const members = useMembers();
  const { member } = useSession();
  const verdict = `verdict.${outcomeOf(of)}`;
  const values = {
    count: Math.max(0, of.needed - of.yes),
    time: format.time(of.closed_ms ?? of.not_before_ms ?? 0),
    height: of.not_before_height ?? 0,
  };
  const waiting = `waiting.${of.waiting}`;
  const awaited = of.required.filter((it) => !ballotOf(of, it));
  return (
    <>
      <Verdict
        tone={toneOf(of)}
        then={
          needsBallot(of, member)
            ? t("yourBallot")
            : of.status === "accepted" && t.has(waiting) && t(waiting as "waiting.time", values)
        }
      >
        {t.has(verdict) ? t(verdict as "verdict.open", values) : of.status}
      </Verdict>
      {of.status === "open" && awaited.length > 0 && (
        <p>{t("required", { list: format.list(awaited.map(members.name)) })}</p>
      )}
      {isPending(of) && !of.electorate.includes(member) && <p>{t("notEntitled")}</p>}
      {of.failure && (
        <Note tone="ended">
          <p lang="en">{of.failure}</p>
        </Note>
      )}
    </>
  );
}

function NewKeysAndAddresses({ of }: Props): ReactElement {
  const t = useText("governance");
  const members = useMembers();
  const holder = (member: string, node?: number | null): string =>
    node ? t("nodeOf", { node, member: members.name(member) }) : members.name(member);
  return (
    <Section title={t("newcomers")}>
      {isPending(of) && <p>{t("newcomersHint")}</p>}
      <Facts
        items={[
          ...of.new_keys.map(({ member, node, purpose, key_id }): [string, ReactNode] => [
            `${holder(member, node)} · ${t.code("key", purpose)}`,
            <Hash value={key_id} whole />,
          ]),
          ...of.new_addresses.map(({ node, addresses }): [string, ReactNode] => [
            t("addressesOf", { node }),
            <code>{addresses.join(", ")}</code>,
          ]),
        ]}
      />
    </Section>
  );
}

function Modules({ of }: Props): ReactElement {
  const t = useText("governance");
  return (
    <Section title={t("modules")}>
      <Facts items={of.modules.map((it) => [it.contract, <Hash value={it.code_hash} whole />])} />
      <p>{t("rebuild")}</p>
      <Command>
        {channel && `PRECINTO_CHANNEL=${channel} `}make verify-proposal PROPOSAL={of.id}
      </Command>
      {isPending(of) && (
        <>
          <p>{t("dryRun")}</p>
          <Command>
            {CLI_PREFIX} contract dry-run {of.id} --audit DIR
          </Command>
        </>
      )}
    </Section>
  );
}

function Ballots({ of }: Props): ReactElement {
  const t = useText("governance");
  const c = useText("common");
  const { yes, no, needed, electorate } = of;
  function ballot(member: string): ReactElement {
    const cast = ballotOf(of, member);
    if (!cast) return <Status tone="neutral">{t(isPending(of) ? "notVotedYet" : "notVoted")}</Status>;
    return (
      <>
        <Status tone={cast.approve ? "valid" : "ended"}>{c(cast.approve ? "yes" : "no")}</Status>{" "}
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
        rows={[...new Set([...electorate, ...of.ballots.map((it) => it.member)])]}
        empty=""
        columns={[
          {
            title: c("administration"),
            cell: (member) => (
              <>
                <Member id={member} /> {of.required.includes(member) && <small>{t("mustApprove")}</small>}
              </>
            ),
          },
          { title: t("ballot"), cell: ballot },
          {
            title: c("recorded"),
            cell(member) {
              const cast = ballotOf(of, member);
              return cast && <Time at={cast.time_ms} />;
            },
          },
        ]}
      />
    </Section>
  );
}

const INSTALL_TONES: Record<string, Tone> = { installed: "valid", failed: "ended" };

function Installs({ of: { installs } }: Props): ReactNode {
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
