/** The list of all members' authorizations. */
import type { ReactElement } from "react";
import { AuthorizationList } from "../../shared/AuthorizationList";
import { useText } from "../../text";
import { DayInput, Select } from "../../ui/fields";
import { FilterBar } from "../../ui/layout";
import { useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";

export function Authorizations(): ReactElement {
  const t = useText("operators");
  const c = useText("common");
  const members = useMembers();
  const filters = useFilters("member", "standing", "role", "ends_within_days", "effective");
  const periods = ["30", "90", "365"].map((days) => [days, t("within", { days })] as const);
  // The status `issuer-unproven` occurs only in proofs, so the filter does not offer it.
  const standings = t.options("standing").filter(([it]) => it !== "issuer-unproven");
  const days = filters.value.ends_within_days;
  return (
    <>
      <FilterBar filters={filters.value}>
        <Select label={t("issuer")} blank={c("all")} options={members.filterOptions} {...filters.bind("member")} />
        <Select label={c("status")} blank={c("all")} options={standings} {...filters.bind("standing")} />
        <Select label={t("role")} blank={c("all")} options={t.options("role")} {...filters.bind("role")} />
        <Select label={t("expiring")} blank={c("all")} options={periods} {...filters.bind("ends_within_days")} />
        <DayInput label={t("asOf")} {...filters.bind("effective")} />
      </FilterBar>
      <AuthorizationList
        filters={{ ...filters.value, ends_within_days: days ? Number(days) : undefined }}
        empty={t("noAuthorizations")}
      />
    </>
  );
}
