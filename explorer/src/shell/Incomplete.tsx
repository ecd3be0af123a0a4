/** The warning that the page may lack records or decisions that another node of the member holds. */
import { type ReactElement, useSyncExternalStore } from "react";
import { incompleteOwners, mayLackDecisions, onIncomplete } from "../api/incomplete";
import { useFormat, useText } from "../text";
import { Button } from "../ui/fields";
import { useMembers } from "../ui/marks";
import css from "./shell.module.css";

export function Incomplete(): ReactElement | null {
  const c = useText("common");
  const format = useFormat();
  const members = useMembers();
  const owners = useSyncExternalStore(onIncomplete, () => incompleteOwners().join());
  const lacksDecisions = useSyncExternalStore(onIncomplete, mayLackDecisions);
  if (!owners && !lacksDecisions) return null;
  return (
    <p className={css.warning} role="alert">
      {owners && `${c("heldElsewhere", { members: format.list(owners.split(",").map(members.name)) })} `}
      {lacksDecisions && `${c("decidedElsewhere")} `}
      <Button kind="link" onClick={() => location.reload()}>
        {c("refresh")}
      </Button>
    </p>
  );
}
