/** The options that let an import file change the statuses of authorizations, and the resulting changes. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { Check, Select } from "../ui/fields";
import { Row, Section } from "../ui/layout";
import { Status, type Tone } from "../ui/marks";
import { useIdentifier } from "./fields";
import { Rows } from "./parts";
import { changedNumber, type PreviewRow } from "./reading";
import type { Task } from "./writing";

/** Maps the code of each status change to its display tone. The preview lists the changes in this order. */
const CHANGE_TONES: Record<string, Tone> = {
  suspend: "suspended",
  reinstate: "valid",
  revoke: "ended",
  "grant-suspended": "suspended",
};
export const CHANGE_CODES = Object.keys(CHANGE_TONES);

export const statusTone = (code: string): Tone => CHANGE_TONES[code] ?? "neutral";

interface OptionProps {
  /** `apply` takes the statuses from the rows. `suspend` suspends the authorizations that are missing from the file. */
  kind: "apply" | "suspend";
  /** The reason class. Empty until the user chooses one, and undefined if the option is off. */
  value: string | undefined;
  onChange: (value: string | undefined) => void;
  /** Whether the user has requested the preview without choosing a reason class. */
  isReasonMissing: boolean;
}

export function StatusOption({ kind, value, onChange, isReasonMissing }: OptionProps): ReactElement {
  const t = useText("importStatuses");
  const operatorText = useText("operators");
  return (
    <>
      <Check label={t(kind)} checked={value !== undefined} onChange={(it) => onChange(it ? "" : undefined)} />
      <small>{t(`${kind}Hint`)}</small>
      {value !== undefined && (
        <Row>
          <Select
            label={t(kind === "apply" ? "reason" : "missingReason")}
            hint={t("reasonHint")}
            error={isReasonMissing && !value ? t("needsReason") : undefined}
            options={operatorText.options("class")}
            required
            value={value}
            onChange={onChange}
          />
        </Row>
      )}
    </>
  );
}

/** The suspensions, reinstatements and proposed revocations of a preview. */
export function StatusPreview({ rows, reason }: { rows: PreviewRow[]; reason: string }): ReactElement {
  const t = useText("importStatuses");
  const commonText = useText("common");
  const importText = useText("import");
  const operatorText = useText("operators");
  const format = useFormat();
  const identifier = useIdentifier();
  const changes = rows.flatMap((row) => (row.status_change?.request ? [{ ...row, ...row.status_change }] : []));
  changes.sort((a, b) => CHANGE_CODES.indexOf(a.code) - CHANGE_CODES.indexOf(b.code));
  if (changes.length === 0) return <Note>{t("none")}</Note>;
  return (
    <Section title={t("changes")}>
      <p>
        {t("effect", { reason: operatorText.code("class", reason) })}{" "}
        {changes.some((it) => it.code === "revoke") && t("secondPerson")}
      </p>
      <Rows
        label={t("changeRows")}
        rows={changes}
        columns={[
          {
            title: commonText("change"),
            cell: ({ code }) => <Status tone={statusTone(code)}>{importText.code("row", code)}</Status>,
          },
          { title: commonText("operator"), text: (it) => it.understood?.name || identifier(it) },
          { title: importText("field.number"), cell: (it) => <code>{changedNumber(it)}</code> },
          {
            title: operatorText("effective"),
            text: (it) => (it.effective_ms ? format.day(it.effective_ms) : t("now")),
          },
          // `undoes` is the first day of the suspension or reinstatement that the change would end.
          changes.some((it) => it.undoes) && {
            title: t("check"),
            cell: ({ code, undoes }) =>
              undoes && (
                <b>
                  {t(code === "reinstate" ? "undoesSuspension" : "undoesReinstatement", { day: format.day(undoes) })}
                </b>
              ),
          },
        ]}
      />
    </Section>
  );
}

/**
 * Counts the committed status changes, and warns about new authorizations that should have been suspended but were not.
 */
export function StatusResult({ tasks }: { tasks: Task[] }): ReactElement {
  const t = useText("importStatuses");
  const format = useFormat();
  const count = (...codes: string[]): number =>
    tasks.filter(({ status }) => status?.isCommitted && codes.includes(status.code)).length;
  const counts = { suspended: count("suspend", "grant-suspended"), reinstated: count("reinstate") };
  const proposedCount = count("revoke");
  // Also warn if the grant was sent but not confirmed, because the authorization might be on the ledger anyway.
  const unsuspendedNumbers = tasks.flatMap(({ status, request, isUnconfirmed, outcome }) => {
    const mayBeGranted = request ? isUnconfirmed : status?.isGranted || outcome === "imported";
    return status?.code === "grant-suspended" && !status.isCommitted && mayBeGranted ? [status.number] : [];
  });
  return (
    <>
      {unsuspendedNumbers.length > 0 && (
        <div role="alert">
          <Note tone="ended">
            <strong>{t("notSuspended", { list: format.list(unsuspendedNumbers) })}</strong>
          </Note>
        </div>
      )}
      {counts.suspended + counts.reinstated > 0 && <p>{t("made", counts)}</p>}
      {proposedCount > 0 && (
        <Note tone="suspended">
          <p>{t("proposed", { count: proposedCount })}</p>
          <Link href="/operators/approvals">{t("toApprovals")}</Link>
        </Note>
      )}
    </>
  );
}
