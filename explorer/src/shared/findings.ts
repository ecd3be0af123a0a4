/** Text descriptions of findings, which several sections share. */
import type { Schemas } from "../api/client";
import { useFormat, useText } from "../text";
import { useMembers } from "../ui/marks";

/** Returns a function that lists a finding's irregularity categories. */
export function useCategoriesText(): (finding: Schemas["FindingAnswer"]) => string {
  const t = useText("watch");
  const codes = useText("codes");
  return ({ categories }) => categories.map((it) => codes.code("category", it)).join(", ") || t("irregularity");
}

/** Returns a function that formats the day of a control, or its month if the day is withheld. */
export function useControlDateText(): (finding: Schemas["FindingAnswer"]) => string {
  const format = useFormat();
  return ({ controlled_on, controlled_ms, month_only }) =>
    month_only && controlled_on ? format.month(controlled_on.slice(0, 7)) : format.day(controlled_on ?? controlled_ms);
}

/** Returns a function that lists a firm's roles in a consignment. A role that its owner withholds is empty. */
export function useRolesText(): (roles?: string[]) => string {
  const t = useText("resultFields", "operators", "screening");
  return (roles = []) => [...new Set(roles.filter(Boolean))].map((it) => t.code("role", it)).join(", ");
}

/** The fields in which a response names the members whose findings it omits. */
export type FindingGaps = Schemas["Unpermitted"];

/**
 * Returns a notice that lists the partners whose agreements do not allow their control results to be used for alerts.
 * Returns undefined if there are no such partners.
 */
export function useNotPermittedText(response: FindingGaps | undefined): string | undefined {
  const t = useText("watch");
  const format = useFormat();
  const members = useMembers();
  const partners = response?.findings_not_permitted?.map(members.name) ?? [];
  return partners.length > 0 ? t("notPermitted", { partners: format.list(partners) }) : undefined;
}

/** Returns a warning that lists the members whose findings the node lacks, or undefined if it lacks none. */
export function useIncompleteText(response: FindingGaps | undefined): string | undefined {
  const t = useText("watch");
  const format = useFormat();
  const members = useMembers();
  const owners = response?.findings_incomplete?.map(members.name) ?? [];
  return owners.length > 0 ? t("findingsIncomplete", { members: format.list(owners) }) : undefined;
}
