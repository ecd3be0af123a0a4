/** The steps of a proposal, oldest first. */
import type { ReactElement } from "react";
import { outcomeOf, type Proposal } from "../../shared/governance";
import { useText } from "../../text";
import { Section } from "../../ui/layout";
import { Time, useMembers } from "../../ui/marks";
import css from "./governance.module.css";

export function Timeline({ proposal }: { proposal: Proposal }): ReactElement {
  const t = useText("governance");
  const { name } = useMembers();
  const steps = [
    { timeMs: proposal.created_ms, text: t("step.proposed", { member: name(proposal.proposer) }) },
    ...proposal.ballots.map(({ member, approve, time_ms }) => ({
      timeMs: time_ms,
      text: t(approve ? "step.yes" : "step.no", { member: name(member) }),
    })),
    ...(proposal.installs?.nodes ?? []).flatMap(({ node, status, time_ms }) =>
      time_ms ? { timeMs: time_ms, text: t(status === "failed" ? "step.failed" : "step.installed", { node }) } : [],
    ),
    ...(proposal.closed_ms ? [{ timeMs: proposal.closed_ms, text: t.code("status", outcomeOf(proposal)) }] : []),
  ].sort((a, b) => a.timeMs - b.timeMs);
  return (
    <Section title={t("timeline")}>
      <ol className={css.timeline}>
        {steps.map(({ timeMs, text }, index) => (
          <li key={index}>
            {text}
            <small>
              <Time at={timeMs} />
            </small>
          </li>
        ))}
      </ol>
    </Section>
  );
}
