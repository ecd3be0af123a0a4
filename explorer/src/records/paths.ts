/** The pages of records, and the roles that may open them. */
import type { Role, Session } from "../api/session";

/** The roles that may open control results and models. */
export const READERS: Role[] = ["inspector", "officer", "supervisor", "analyst", "auditor"];
export const IMAGE_READERS: Role[] = ["annotator", "officer", "supervisor", "analyst", "auditor"];

/**
 * Returns the URL path of the list of an operator's irregularities. `operator` is a comma-separated list of
 * identifiers.
 */
export const irregularitiesPath = (operator: string): string =>
  `/controls?${new URLSearchParams({ operator, finding: "discrepancy" })}`;

/**
 * Returns the URL path of a record's page; undefined if there is no such page or the account is not allowed to open it.
 */
export function recordPath(
  session: Session,
  { type, member, id }: { type: string; member: string; id: string },
): string | undefined {
  if (type === "reference-data" && session.hasAnyRole(...IMAGE_READERS)) return `/images/${member}/${id}`;
  if (!session.hasAnyRole(...READERS)) return undefined;
  if (type === "model" && member === session.member) return `/analytics/models/${id}`;
  return type === "control-result" ? `/controls/${member}/${id}` : undefined;
}
