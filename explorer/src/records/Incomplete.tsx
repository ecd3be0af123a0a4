/** The warning that a result may lack records that another node of the member holds. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { useMembers } from "../ui/marks";

export function Incomplete({ owners }: { owners: string[] | undefined }): ReactElement | null {
  const t = useText("records");
  const format = useFormat();
  const members = useMembers();
  if (!owners?.length) return null;
  return <Note tone="suspended">{t("heldElsewhere", { members: format.list(owners.map(members.name)) })}</Note>;
}
