/** Status badges for copies of records: this member's copies, and partners' copies of this member's records. */
import type { ReactElement } from "react";
import type { Schemas } from "../api/client";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { Status, type Tone } from "../ui/marks";
import css from "./records.module.css";

type Copy = { state?: string; withdrawn?: string | null };
type HolderProps = { holder: Schemas["HolderAnswer"] };

/** Whether the document was erased or has expired, and will therefore never arrive at this node. */
export const isGone = ({ state }: Copy): boolean => state === "erased" || state === "expired";

/** Returns a function that formats the "withdrawn" label with its reason. */
export function useWithdrawnLabel(): (reason: string) => string {
  const t = useText("records", "common");
  return (reason) => `${t("withdrawn")}: ${t.code("withdrawal", reason)}`;
}

/** The badge for a partner's record that has been corrected, when this node does not have the corrected version. */
export function Corrected(): ReactElement {
  return <Status tone="suspended">{useText("records")("corrected")}</Status>;
}

/** The badge colour of each state. `uncovered` means that no agreement in force covers a partner's record. */
const TONES: Record<string, Tone> = { current: "valid", uncovered: "suspended", draft: "open" };

/**
 * The status badges of one version of a record. If the record is withdrawn and the version is also replaced or erased,
 * both badges are shown.
 */
export function State({ copy: { state = "current", withdrawn } }: { copy: Copy }): ReactElement {
  const t = useText("records");
  const withdrawnLabel = useWithdrawnLabel();
  return (
    <div className={css.marks}>
      {state !== "withdrawn" && <Status tone={TONES[state] ?? "neutral"}>{t.code("state", state)}</Status>}
      {withdrawn && <Status tone="neutral">{withdrawnLabel(withdrawn)}</Status>}
    </div>
  );
}

/** The status badges of a partner's copy of one of this member's records. */
export function HolderState({ holder }: HolderProps): ReactElement {
  const t = useText("records");
  const format = useFormat();
  const nodes = holder.possible_copies?.map(String) ?? [];
  return (
    <>
      <HolderStatus holder={holder} />
      {nodes.length > 0 && <small className={css.line}>{t("possibleCopies", { nodes: format.list(nodes) })}</small>}
    </>
  );
}

function HolderStatus({ holder: { destroyed_ms, verified, replaced } }: HolderProps): ReactElement {
  const t = useText("records");
  const format = useFormat();
  if (destroyed_ms) return <Status tone="neutral">{t("erasedOn", { day: format.day(destroyed_ms) })}</Status>;
  return (
    <div className={css.marks}>
      <Status tone={verified ? "valid" : "suspended"}>{t(verified ? "copy.verified" : "copy.unconfirmed")}</Status>
      {replaced && (
        <Status tone={replaced.destroyed_ms ? "neutral" : "suspended"}>
          {t(replaced.destroyed_ms ? "replacedErased" : "replacedOrdered", {
            version: replaced.before,
            day: format.day(replaced.destroyed_ms ?? replaced.ordered_ms),
          })}
        </Status>
      )}
    </div>
  );
}

/** The time since which this node has all access reports about a record, if it lacks earlier ones. */
export function ReportsSince({ ms }: { ms?: number | null }): ReactElement | null {
  const t = useText("records");
  const format = useFormat();
  return ms ? <Note tone="suspended">{t("reportsSince", { time: format.time(ms) })}</Note> : null;
}

/**
 * The number of reads that a partner has reported for its copy, grouped by the readers' roles. `emptyText` is
 * shown if there are no reads.
 */
export function HolderReads({
  holder: { readers, missing_reports },
  emptyText,
}: HolderProps & { emptyText: string }): ReactElement {
  const t = useText("records");
  const c = useText("common");
  const counts = new Map<string, number>();
  for (const { training, roles, count } of readers) {
    const who = training ? t("purpose.risk-model-training") : roles.map((it) => c.code("accountRole", it)).join(", ");
    counts.set(who, (counts.get(who) ?? 0) + count);
  }
  if (counts.size === 0 && !missing_reports) return <>{emptyText}</>;
  return (
    <>
      {[...counts].map(([who, count]) => (
        <p key={who}>{t("readBy", { who, count })}</p>
      ))}
      {missing_reports && <p>{t("readsIncomplete")}</p>}
    </>
  );
}
