/**
 * The buttons with which an administrator votes on a proposal or withdraws it. Both actions are final, so both need a
 * confirmation.
 */
import { type ReactElement, type ReactNode, useState } from "react";
import { api, ok } from "../../api/client";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { mayVote, needsBallot, type Proposal } from "../../shared/governance";
import { useText } from "../../text";
import { announce } from "../../ui/feedback";
import { Button, LinkButton } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { useMembers } from "../../ui/marks";
import { Changes } from "./Changes";
import { Override, Warnings } from "./parts";

type Step = "yes" | "no" | "withdraw";

export function Steps({ proposal }: { proposal: Proposal }): ReactNode {
  const t = useText("governance");
  const { member, hasAnyRole } = useSession();
  const [openStep, setOpenStep] = useState<Step>();
  if (!hasAnyRole("admin")) return needsBallot(proposal, member) && <p>{t("adminVotes")}</p>;
  const steps: Step[] = mayVote(proposal, member) ? ["yes", "no"] : [];
  if (proposal.status === "open" && proposal.proposer === member) steps.push("withdraw");
  if (steps.length === 0 && proposal.status !== "accepted" && !openStep) return null;
  return (
    <Actions>
      {steps.map((step) => (
        <Button key={step} onClick={() => setOpenStep(step)}>
          {t(`do.${step}`)}
        </Button>
      ))}
      {proposal.status === "accepted" && (
        <LinkButton href={`/governance/propose?cancel=${proposal.id}`}>{t("do.cancel")}</LinkButton>
      )}
      {openStep && <Confirmation proposal={proposal} step={openStep} onClose={() => setOpenStep(undefined)} />}
    </Actions>
  );
}

function Confirmation({
  proposal,
  step,
  onClose,
}: {
  proposal: Proposal;
  step: Step;
  onClose: () => void;
}): ReactElement {
  const t = useText("governance");
  const { member } = useSession();
  const members = useMembers();
  const [force, setForce] = useState(false);
  async function submit(): Promise<void> {
    const params = { path: { id: proposal.id } };
    try {
      if (step === "withdraw") await ok(api.POST("/v1/proposals/{id}/withdraw", { params }));
      else await ok(api.POST("/v1/proposals/{id}/ballot", { params, body: { approve: step === "yes", force } }));
    } finally {
      // Refresh after an error too, because the proposal may have closed or have a new warning.
      await refresh("governance");
    }
    announce(t(step === "withdraw" ? "withdrawn" : "voted"));
  }
  return (
    <FormDialog
      title={t("proposalTitle", { id: proposal.id })}
      submit={t(`do.${step}`)}
      danger={step !== "yes"}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{t(`confirm.${step}`, { member: members.name(member) })}</p>
      <Changes changes={proposal.changes} />
      {step === "yes" && <Warnings warnings={proposal.cautions} />}
      {step === "yes" && <Override warnings={proposal.warnings} checked={force} onChange={setForce} />}
    </FormDialog>
  );
}
