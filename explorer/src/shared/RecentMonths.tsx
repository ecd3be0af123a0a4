/** Says that a summary of control results covers only the recent months, and offers all of them. */
import type { ReactNode } from "react";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { Button } from "../ui/fields";
import { useFilters } from "../ui/state";
import type { Summary } from "./summary";

export function RecentMonths({ summary: { limitedFrom } }: { summary: Summary }): ReactNode {
  const t = useText("resultCharts");
  const format = useFormat();
  const filters = useFilters("months");
  return (
    limitedFrom && (
      <Note>
        <p>{t("recentMonths", { month: format.month(limitedFrom) })}</p>
        <Button onClick={() => filters.set({ months: "all" })}>{t("allMonths")}</Button>
      </Note>
    )
  );
}
