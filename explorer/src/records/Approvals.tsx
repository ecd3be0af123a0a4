/** Four-eyes approval of filings, withdrawals and erasures, on nodes that require it. */
import { type ComponentType, type ReactElement, useState } from "react";
import { api, requireFiled, ok, queries, type Schemas, WAIT } from "../api/client";
import { usePerson, useSession } from "../api/session";
import { useText } from "../text";
import { announce, Note } from "../ui/feedback";
import { Button } from "../ui/fields";
import { Dialog, Form, FormDialog } from "../ui/forms";
import { Actions } from "../ui/layout";
import { Time } from "../ui/marks";
import { type Column, List } from "../ui/tables";
import { type JsonObject, textAt } from "./json";
import { recordPath } from "./paths";
import { erasesReplaced, pending, type RecordKind } from "./proposals";
import { documentOf } from "./record";

type Proposal = Schemas["WaitingProposal"];

interface Props {
  subject: RecordKind;
  /** The label for a proposal that files a new record. */
  filing: string;
  /** The column that summarizes a proposed document. */
  summary: Column<Proposal>;
  content: ComponentType<{ id: string; document: JsonObject }>;
}
type DialogProps = Props & { of: Proposal; onClose: () => void };

const referenceOf = (it: Proposal): string => textAt(documentOf(it), "/reference") || it.id;

export function Approvals(props: Props): ReactElement {
  const { subject, filing, summary } = props;
  const t = useText("records", "resultFields", "erasure");
  const c = useText("common");
  const person = usePerson();
  const { account, can } = useSession();
  const [open, setOpen] = useState<{ dialog: typeof Review; of: Proposal }>();
  return (
    <>
      <List<Proposal>
        label={c("approvals")}
        queryKey={[subject.section, "proposals"]}
        rowKey={(it) => it.id}
        empty={t("noApprovals")}
        load={(cursor) => pending(subject.type, { cursor }).then((page) => ({ rows: page.pending, next: page.next }))}
        columns={[
          { title: t("field.reference"), text: referenceOf },
          {
            title: c("proposal"),
            text: (proposal) =>
              erasesReplaced(proposal)
                ? t("replaced")
                : proposal.withdrawal
                  ? `${t("withdraw")}: ${t.code("withdrawal", proposal.withdrawal)}`
                  : proposal.changes_version
                    ? t("correctionOf", { version: proposal.changes_version })
                    : filing,
          },
          summary,
          { title: c("proposedBy"), text: (it) => person(it.proposed_by) ?? c.code("accountRole", it.role) },
          { title: c("proposedAt"), cell: (it) => <Time at={it.proposed_ms} /> },
          {
            title: c("actions"),
            cell: (of) => (
              <Actions>
                <Button onClick={() => setOpen({ dialog: Review, of })}>{c("review")}</Button>
                {(can("supervisor") || of.proposed_by === account.pseudonym) && (
                  <Button onClick={() => setOpen({ dialog: Decline, of })}>{c("decline")}</Button>
                )}
              </Actions>
            ),
          },
        ]}
      />
      {open && <open.dialog {...props} of={open.of} onClose={() => setOpen(undefined)} />}
    </>
  );
}

function Review({ subject: { type, section }, filing, content: Document, of, onClose }: DialogProps): ReactElement {
  const t = useText("records", "erasure");
  const c = useText("common");
  const session = useSession();
  const { account, can } = session;
  const document = documentOf(of);
  const [action, hint] = erasesReplaced(of)
    ? [t("replaced"), `${t("replacedHint")} ${t("final")} ${t("lastReplaced")}`]
    : of.withdrawal
      ? [t("withdraw"), `${t.code("withdrawal", of.withdrawal)}. ${t("withdrawHint")}`]
      : [of.changes_version ? t("correctionOf", { version: of.changes_version }) : filing, t("proposed")];
  const present = of.changes_version ? recordPath(session, { type, member: session.member, id: of.id }) : undefined;
  async function approve(): Promise<void> {
    const body = { proposals: [{ id: of.id, proposal: of.proposal }] };
    requireFiled(
      (await ok(api.POST("/v1/records/{type}/approve", { params: { ...WAIT, path: { type } }, body }))).results[0],
    );
    announce(t("approved"));
    await queries.invalidateQueries({ queryKey: [section] });
    onClose();
  }
  return (
    <Dialog title={`${action}: ${referenceOf(of)}`} onClose={onClose}>
      {/* The focus starts here, so that the dialog opens at its top and not at the button. */}
      <div tabIndex={-1}>
        <Note tone={of.withdrawal ? "ended" : "neutral"}>
          {hint}{" "}
          {present && (
            <a href={present} target="_blank" rel="noreferrer">
              {t("showPresent")}
            </a>
          )}
        </Note>
      </div>
      {document && <Document id={of.id} document={document} />}
      {can("supervisor") && of.proposed_by !== account.pseudonym ? (
        <Form submit={c("approve")} danger={Boolean(of.withdrawal)} onSubmit={approve} onCancel={onClose} />
      ) : (
        <Actions>
          <Button onClick={onClose}>{c("close")}</Button>
        </Actions>
      )}
    </Dialog>
  );
}

function Decline({ subject: { type, section }, of, onClose }: DialogProps): ReactElement {
  const t = useText("records", "common");
  async function submit(): Promise<void> {
    const body = { id: of.id, proposal: of.proposal };
    await ok(api.POST("/v1/records/{type}/decline", { params: { path: { type } }, body }));
    announce(t("declined"));
    await queries.invalidateQueries({ queryKey: [section] });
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
