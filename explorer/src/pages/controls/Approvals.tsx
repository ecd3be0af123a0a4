/** Four-eyes approval of filings and withdrawals, on nodes that require it. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, filed, ok, type Schemas, WAIT } from "../../api/client";
import { usePerson, useSession } from "../../api/session";
import { useText } from "../../text";
import { common } from "../../text/common";
import { announce, Note } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Dialog, Form, FormDialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { Time } from "../../ui/marks";
import { List } from "../../ui/tables";
import { Content } from "./Content";
import { get, textAt } from "./json";
import { messages } from "./messages";
import { documentOf, reload, type } from "./records";
import { useWords } from "./words";

type Proposal = Schemas["WaitingProposal"];
type DialogProps = { of: Proposal; onClose: () => void };

const pending = (query: { cursor?: string; limit?: number }): Promise<Schemas["WaitingAnswer"]> =>
  ok(api.GET("/v1/records/{type}/pending", { params: { path: { type }, query } }));
const referenceOf = (it: Proposal): string => textAt(documentOf(it), "/reference") || it.id;

/** Whether any proposal awaits approval. The API does not say whether the node requires approvals. */
export function useHasProposals(): boolean {
  const { can } = useSession();
  const { data } = useQuery({
    queryKey: ["controls", "has-proposals"],
    queryFn: () => pending({ limit: 1 }).then((page) => page.pending.length > 0 || Boolean(page.next)),
    enabled: can("supervisor", "inspector", "officer"),
    staleTime: 60_000,
  });
  return data ?? false;
}

export function Approvals(): ReactElement {
  const [t, c, words, person, { account, can }] = [
    useText(messages),
    useText(common),
    useWords(),
    usePerson(),
    useSession(),
  ];
  const [open, setOpen] = useState<{ dialog: typeof Review; of: Proposal }>();
  return (
    <>
      <List<Proposal>
        label={t("approvals")}
        queryKey={["controls", "proposals"]}
        rowKey={(it) => it.id}
        empty={t("noApprovals")}
        load={(cursor) => pending({ cursor }).then((page) => ({ rows: page.pending, next: page.next }))}
        columns={[
          { title: t("field.reference"), text: referenceOf },
          {
            title: t("proposal"),
            text: (it) => (it.withdrawal ? `${t("withdraw")}: ${t.code("withdrawal", it.withdrawal)}` : t("file")),
          },
          { title: t("field.result"), text: (it) => words.value("/result", get(documentOf(it), "/result")) },
          { title: t("proposedBy"), text: (it) => person(it.proposed_by) ?? c.code("role", it.role) },
          { title: t("proposedAt"), cell: (it) => <Time at={it.proposed_ms} /> },
          {
            title: c("actions"),
            cell: (of) => (
              <Actions>
                <Button onClick={() => setOpen({ dialog: Review, of })}>{t("review")}</Button>
                {(can("supervisor") || of.proposed_by === account.pseudonym) && (
                  <Button onClick={() => setOpen({ dialog: Decline, of })}>{t("decline")}</Button>
                )}
              </Actions>
            ),
          },
        ]}
      />
      {open && <open.dialog of={open.of} onClose={() => setOpen(undefined)} />}
    </>
  );
}

function Review({ of, onClose }: DialogProps): ReactElement {
  const [t, c, { account, can }] = [useText(messages), useText(common), useSession()];
  const document = documentOf(of);
  async function approve(): Promise<void> {
    const body = { proposals: [{ id: of.id, proposal: of.proposal }] };
    filed((await ok(api.POST("/v1/records/{type}/approve", { params: { ...WAIT, path: { type } }, body }))).results[0]);
    announce(t("approved"));
    await reload();
    onClose();
  }
  return (
    <Dialog title={`${t(of.withdrawal ? "withdraw" : "file")}: ${referenceOf(of)}`} onClose={onClose}>
      {/* The focus starts here, so that the dialog opens at its top and not at the button. */}
      <div tabIndex={-1}>
        <Note tone={of.withdrawal ? "ended" : "neutral"}>
          {of.withdrawal ? `${t.code("withdrawal", of.withdrawal)}. ${t("withdrawHint")}` : t("proposed")}
        </Note>
      </div>
      {document && <Content document={document} />}
      {can("supervisor") && of.proposed_by !== account.pseudonym ? (
        <Form submit={t("approve")} danger={Boolean(of.withdrawal)} onSubmit={approve} onCancel={onClose} />
      ) : (
        <Actions>
          <Button onClick={onClose}>{c("close")}</Button>
        </Actions>
      )}
    </Dialog>
  );
}

function Decline({ of, onClose }: DialogProps): ReactElement {
  const t = useText(messages);
  async function submit(): Promise<void> {
    const body = { id: of.id, proposal: of.proposal };
    await ok(api.POST("/v1/records/{type}/decline", { params: { path: { type } }, body }));
    announce(t("declined"));
    await reload();
  }
  return (
    <FormDialog
      title={`${t("decline")}: ${referenceOf(of)}`}
      submit={t("decline")}
      danger
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{t("declineHint")}</p>
    </FormDialog>
  );
}
