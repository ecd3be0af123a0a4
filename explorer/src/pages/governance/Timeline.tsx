/** The steps of a proposal, oldest first. */
import type { ReactElement } from "react";
import { outcomeOf, type Proposal } from "../../shared/governance";
import { useText } from "../../text";
import { Section } from "../../ui/layout";
import { Time, useMembers } from "../../ui/marks";
import css from "./governance.module.css";

export function Timeline({ of: proposal }: { of: Proposal }): ReactElement {
  const t = useText("governance");
  const { name } = useMembers();
  const steps = [
    { at: proposal.created_ms, text: t("step.proposed", { member: name(proposal.proposer) }) },
    ...proposal.ballots.map(({ member, approve, time_ms }) => ({
      at: time_ms,
      text: t(approve ? "step.yes" : "step.no", { member: name(member) }),
    })),
    ...(proposal.installs?.nodes ?? []).flatMap(({ node, status, time_ms }) =>
      time_ms ? { at: time_ms, text: t(status === "failed" ? "step.failed" : "step.installed", { node }) } : [],
    ),
    ...(proposal.closed_ms ? [{ at: proposal.closed_ms, text: t.code("status", outcomeOf(proposal)) }] : []),
  ].sort((a, b) => a.at - b.at);
  return (
    <Section title={t("timeline")}>
      <ol className={css.timeline}>
        {steps.map(({ at, text }, index) => (
          <li key={index}>
            {text}
            <small>
              <Time at={at} />
            </small>
          </li>
        ))}
      </ol>
    </Section>
  );
}
