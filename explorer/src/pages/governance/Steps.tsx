/** An administrator's ballot, and the withdrawal of a proposal. Both are final, so both need a confirmation. */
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

export function Steps({ of }: { of: Proposal }): ReactNode {
  const t = useText("governance");
  const { member, can } = useSession();
  const [open, setOpen] = useState<Step>();
  if (!can("admin")) return needsBallot(of, member) && <p>{t("adminVotes")}</p>;
  const steps: Step[] = mayVote(of, member) ? ["yes", "no"] : [];
  if (of.status === "open" && of.proposer === member) steps.push("withdraw");
  if (steps.length === 0 && of.status !== "accepted" && !open) return null;
  return (
    <Actions>
      {steps.map((step) => (
        <Button key={step} onClick={() => setOpen(step)}>
          {t(`do.${step}`)}
        </Button>
      ))}
      {of.status === "accepted" && (
        <LinkButton href={`/governance/propose?cancel=${of.id}`}>{t("do.cancel")}</LinkButton>
      )}
      {open && <Confirmation of={of} step={open} onClose={() => setOpen(undefined)} />}
    </Actions>
  );
}

function Confirmation({ of, step, onClose }: { of: Proposal; step: Step; onClose: () => void }): ReactElement {
  const t = useText("governance");
  const { member } = useSession();
  const members = useMembers();
  const [force, setForce] = useState(false);
  async function submit(): Promise<void> {
    const params = { path: { id: of.id } };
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
      title={t("proposalTitle", { id: of.id })}
      submit={t(`do.${step}`)}
      danger={step !== "yes"}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{t(`confirm.${step}`, { member: members.name(member) })}</p>
      <Changes changes={of.changes} />
      {step === "yes" && <Warnings warnings={of.cautions} />}
      {step === "yes" && <Override warnings={of.warnings} checked={force} onChange={setForce} />}
    </FormDialog>
  );
}
