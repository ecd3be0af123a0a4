/** The proposals that await approval at the member's other nodes. */
import type { ReactElement } from "react";
import type { Schemas } from "../api/client";
import { useText } from "../text";
import { Note } from "../ui/feedback";

/**
 * Shows one note for each node. `counts` can have several entries for a node, one per record type, which are added up.
 */
export function ProposalsElsewhere({ counts }: { counts: Schemas["ProposalsAtNode"][] }): ReactElement {
  const t = useText("records");
  const totals = new Map<number, number>();
  for (const { node, count } of counts) totals.set(node, (totals.get(node) ?? 0) + count);
  const isUnreachable = (node: number): boolean => counts.some((it) => it.node === node && it.unreachable);
  return (
    <>
      {[...totals].map(([node, count]) => (
        <Note key={node} tone="suspended">
          {t(isUnreachable(node) ? "proposalsUnreachable" : "proposalsElsewhere", { node, count })}
        </Note>
      ))}
    </>
  );
}
