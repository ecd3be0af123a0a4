/** Four-eyes approval of filings, withdrawals and erasures, on nodes that require it. */
import { skipToken, useQuery } from "@tanstack/react-query";
import { type ComponentType, type ReactElement, useState } from "react";
import { useRouter } from "wouter";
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
import { erasesReplaced, fetchPendingPage, type RecordKind } from "./proposals";
import { ProposalsElsewhere } from "./ProposalsElsewhere";
import { documentOf } from "./record";

type Proposal = Schemas["WaitingProposal"];

interface Props {
  subject: RecordKind;
  /** The label for a proposal to create a new record. */
  filingLabel: string;
  /** The column that summarizes a proposed document. */
  summary: Column<Proposal>;
  content: ComponentType<{ id: string; document: JsonObject }>;
}
type DialogProps = Props & { entry: Proposal; onClose: () => void };

const referenceOf = (proposal: Proposal): string => textAt(documentOf(proposal), "/reference") || proposal.id;

export function Approvals(props: Props): ReactElement {
  const { subject, filingLabel, summary } = props;
  const t = useText("records", "resultFields", "erasure");
  const c = useText("common");
  const person = usePerson();
  const { account, hasAnyRole } = useSession();
  const [openDialog, setOpenDialog] = useState<{ dialog: typeof Review; entry: Proposal }>();
  // The numbers of proposals that wait at the member's other nodes. The query below never fetches; `load` writes the
  // numbers to the query cache. They are therefore still shown when the list uses cached rows and does not call `load`.
  const countsKey = ["record-proposals", "elsewhere", subject.type];
  const otherNodes =
    useQuery<Schemas["ProposalsAtNode"][]>({ queryKey: countsKey, queryFn: skipToken, gcTime: Infinity }).data ?? [];
  return (
    <>
      <ProposalsElsewhere counts={otherNodes} />
      <List<Proposal>
        label={c("approvals")}
        queryKey={[subject.section, "proposals"]}
        rowKey={(it) => it.id}
        empty={t(otherNodes.length > 0 ? "noApprovalsHere" : "noApprovals")}
        load={async (cursor) => {
          const page = await fetchPendingPage(subject.type, { cursor });
          queries.setQueryData(countsKey, page.other_nodes ?? []);
          return { rows: page.pending, next: page.next };
        }}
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
                    : filingLabel,
          },
          summary,
          { title: c("proposedBy"), text: (it) => person(it.proposed_by) ?? c.code("accountRole", it.role) },
          { title: c("proposedAt"), cell: (it) => <Time at={it.proposed_ms} /> },
          {
            title: c("actions"),
            cell: (entry) => (
              <Actions>
                <Button onClick={() => setOpenDialog({ dialog: Review, entry })}>{c("review")}</Button>
                {(hasAnyRole("supervisor") || entry.proposed_by === account.pseudonym) && (
                  <Button onClick={() => setOpenDialog({ dialog: Decline, entry })}>{c("decline")}</Button>
                )}
              </Actions>
            ),
          },
        ]}
      />
      {openDialog && <openDialog.dialog {...props} entry={openDialog.entry} onClose={() => setOpenDialog(undefined)} />}
    </>
  );
}

function Review({
  subject: { type, section },
  filingLabel,
  content: Document,
  entry,
  onClose,
}: DialogProps): ReactElement {
  const t = useText("records", "erasure");
  const c = useText("common");
  const session = useSession();
  const { account, hasAnyRole } = session;
  const document = documentOf(entry);
  const [action, hint] = erasesReplaced(entry)
    ? [t("replaced"), `${t("replacedHint")} ${t("final")} ${t("lastReplaced")}`]
    : entry.withdrawal
      ? [t("withdraw"), `${t.code("withdrawal", entry.withdrawal)}. ${t("withdrawHint")}`]
      : [entry.changes_version ? t("correctionOf", { version: entry.changes_version }) : filingLabel, t("proposed")];
  const { base } = useRouter();
  const currentVersionPath = entry.changes_version
    ? recordPath(session, { type, member: session.member, id: entry.id })
    : undefined;
  async function approve(): Promise<void> {
    // `id` identifies the record, and `proposal` the proposed change to it.
    const body = { proposals: [{ id: entry.id, proposal: entry.proposal }] };
    requireFiled(
      (await ok(api.POST("/v1/records/{type}/approve", { params: { ...WAIT, path: { type } }, body }))).results[0],
    );
    announce(t("approved"));
    await queries.invalidateQueries({ queryKey: [section] });
    onClose();
  }
  return (
    <Dialog title={`${action}: ${referenceOf(entry)}`} onClose={onClose}>
      {/* The focus starts here, so that the dialog opens at its top and not at the button. */}
      <div tabIndex={-1}>
        <Note tone={entry.withdrawal ? "ended" : "neutral"}>
          {hint}{" "}
          {currentVersionPath && (
            <a href={base + currentVersionPath} target="_blank" rel="noreferrer">
              {t("showPresent")}
            </a>
          )}
        </Note>
      </div>
      {document && <Document id={entry.id} document={document} />}
      {hasAnyRole("supervisor") && entry.proposed_by !== account.pseudonym ? (
        <Form submit={c("approve")} danger={Boolean(entry.withdrawal)} onSubmit={approve} onCancel={onClose} />
      ) : (
        <Actions>
          <Button onClick={onClose}>{c("close")}</Button>
        </Actions>
      )}
    </Dialog>
  );
}

function Decline({ subject: { type, section }, entry, onClose }: DialogProps): ReactElement {
  const t = useText("records", "common");
  async function submit(): Promise<void> {
    const body = { id: entry.id, proposal: entry.proposal };
    await ok(api.POST("/v1/records/{type}/decline", { params: { path: { type } }, body }));
    announce(t("declined"));
    await queries.invalidateQueries({ queryKey: [section] });
  }
  return (
    <FormDialog
      title={`${t("decline")}: ${referenceOf(entry)}`}
      submit={t("decline")}
      danger
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{t("declineHint")}</p>
    </FormDialog>
  );
}
