/** The findings of the controls of a scan's cargo, and an officer's decision on each. */
import { type ReactElement, useState } from "react";
import { Link } from "wouter";
import { api, ok, requireFiled, type Schemas, WAIT } from "../../../api/client";
import { useSession } from "../../../api/session";
import { listAt, put } from "../../../records/json";
import { documentOf } from "../../../records/record";
import { pathOf } from "../../../records/results";
import { Correction } from "../../../records/scans/Correction";
import { Losses } from "../../../records/scans/Losses";
import { useConflictHandler } from "../../../records/scans/saving";
import { type } from "../../../records/scans/scans";
import { useText } from "../../../text";
import { announce } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Dialog, Form } from "../../../ui/forms";
import { Actions, Section } from "../../../ui/layout";
import { Day, Member, Status } from "../../../ui/marks";
import { Table } from "../../../ui/tables";
import { reload, type ScanData } from "./record";

type Finding = Schemas["ScanFinding"];
type Action = "link" | "state" | "dismiss" | "confirm" | "reopen";

const isOpen = ({ state }: Finding): boolean => state === "open" || state === "unconfirmed";

export function Findings({ scan }: { scan: ScanData }): ReactElement | null {
  const t = useText("scan", "codes", "common");
  const { member, hasAnyRole } = useSession();
  const [dialog, setDialog] = useState<{ finding: Finding; action: Action }>();
  const close = (): void => setDialog(undefined);
  const { record, findings } = scan;
  if (findings.length === 0 || record.withdrawn) return null;
  // Removing the mark together with the last finding saves a version by the node, which would conflict with the user's
  // next change.
  const isLastOpen = findings.filter(isOpen).length === 1;
  function actionsOf({ state, result }: Finding): Action[] {
    if (state === "unconfirmed") return ["confirm"];
    if (state !== "open") return state === "dismissed" ? ["reopen"] : [];
    // A scan can be linked only to a result of its own member.
    return [result?.member === member ? "link" : "state", "dismiss"];
  }
  function threatsOf({ result }: Finding): string {
    const types = result?.irregularities.map((it) => t.code("irregularity-types", it)) ?? [];
    return (types.length > 0 ? types : (result?.categories.map((it) => t.code("category", it)) ?? [])).join(", ");
  }
  const renderActions = (finding: Finding): ReactElement => (
    <Actions>
      {actionsOf(finding).map((action) => (
        <Button key={action} onClick={() => setDialog({ finding, action })}>
          {t(`finding.${action}`)}
        </Button>
      ))}
    </Actions>
  );
  return (
    <Section title={t("findings")}>
      <Table
        label={t("findings")}
        rows={findings}
        empty=""
        columns={[
          {
            title: t("controlResult"),
            cell: ({ result }) =>
              result ? (
                <>
                  <Link href={pathOf(result)}>{result.reference ?? `${result.id.slice(0, 8)}…`}</Link>
                  <p>
                    <Member id={result.member} />
                  </p>
                </>
              ) : (
                t("resultNotShown")
              ),
          },
          { title: t("threats"), text: threatsOf },
          { title: t("date"), cell: ({ result }) => result?.controlled && <Day at={result.controlled} /> },
          {
            title: t("status"),
            cell: (it) => <Status tone={isOpen(it) ? "suspended" : "valid"}>{t(`findingState.${it.state}`)}</Status>,
          },
          record.member === member && hasAnyRole("officer") && { title: t("actions"), cell: renderActions },
        ]}
      />
      {findings.some((it) => it.state === "unconfirmed") && <p>{t("unconfirmedHint")}</p>}
      {dialog && (
        <Dialog title={t(`finding.${dialog.action}`)} onClose={close}>
          {threatsOf(dialog.finding) && (
            <p>
              <strong>{t("foundInControl", { threats: threatsOf(dialog.finding) })}</strong>
            </p>
          )}
          {dialog.action === "link" || dialog.action === "state" ? (
            <Correction
              id={record.id}
              link={dialog.action === "link" ? dialog.finding.result?.id : undefined}
              threatsFrom={dialog.action === "state" ? dialog.finding.result : undefined}
              settlesLastFinding={isLastOpen && scan.annotations.length === 0}
              onClose={close}
            />
          ) : (
            <Dismissal
              scan={scan}
              findingKey={dialog.finding.key}
              action={dialog.action}
              isLastOpen={isLastOpen}
              onClose={close}
            />
          )}
        </Dialog>
      )}
    </Section>
  );
}

interface DismissalProps {
  scan: ScanData;
  findingKey: string;
  action: "dismiss" | "confirm" | "reopen";
  isLastOpen: boolean;
  onClose: () => void;
}

function Dismissal({ scan: { record }, findingKey, action, isLastOpen, onClose }: DismissalProps): ReactElement {
  const t = useText("scan");
  const handleConflict = useConflictHandler();
  async function submit(): Promise<void> {
    const document = documentOf(record) ?? {};
    const others = listAt(document, "/dismissed_findings").filter((it) => it !== findingKey);
    const keys = action === "reopen" ? others : [...others, findingKey];
    const corrected = put(document, "/dismissed_findings", keys.length > 0 ? keys : undefined);
    const staysMarked = action === "reopen" || !isLastOpen;
    const body = { records: [put(corrected, "/open_finding", staysMarked || undefined)], follows: [record.version] };
    const { outcome } = await ok(api.POST("/v1/records/{type}", { params: { ...WAIT, path: { type } }, body }))
      .then((it) => requireFiled(it.results[0]))
      .catch(handleConflict);
    announce(t.code("outcome", outcome));
    onClose();
    await reload();
  }
  return (
    <Form submit={t(`findingSubmit.${action}`)} onSubmit={submit} onCancel={onClose}>
      <p>{t(`findingLead.${action}`)}</p>
      <Losses record={record} />
    </Form>
  );
}
