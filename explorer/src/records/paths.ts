/** The pages of records, and the roles that may open them. */
import type { Role, Session } from "../api/session";

export const READERS: Role[] = ["inspector", "officer", "supervisor", "analyst", "auditor"];
export const IMAGE_READERS: Role[] = ["annotator", "officer", "supervisor", "analyst", "auditor"];

/** Returns the address of the list of irregularities that name an operator. `operator` has its identifiers. */
export const irregularitiesPath = (operator: string): string =>
  `/controls?${new URLSearchParams({ operator, finding: "discrepancy" })}`;

/** Returns the address of a record's page, if the record has one that the account may open. */
export function recordPath(
  session: Session,
  { type, member, id }: { type: string; member: string; id: string },
): string | undefined {
  if (type === "reference-data" && session.can(...IMAGE_READERS)) return `/images/${member}/${id}`;
  if (!session.can(...READERS)) return undefined;
  if (type === "model" && member === session.member) return `/analytics/models/${id}`;
  return type === "control-result" ? `/controls/${member}/${id}` : undefined;
}
