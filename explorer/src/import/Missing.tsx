/** The authorizations that are on the ledger but missing from the import file. The import can suspend them. */
import type { ReactElement } from "react";
import { OperatorLink, Standing } from "../shared/operators";
import { useText } from "../text";
import { Note } from "../ui/feedback";
import { Button } from "../ui/fields";
import { Section } from "../ui/layout";
import { Status } from "../ui/marks";
import { Table } from "../ui/tables";
import type { Absence } from "./reading";

const MAX_SHOWN = 200;
/**
 * Above this many rows, the table starts collapsed so that the preview stays in view. It always starts expanded if the
 * import will suspend authorizations.
 */
const MAX_EXPANDED_ROWS = 10;

/**
 * Lists the missing authorizations. Calls `onConfirm` with their count when the user confirms that the file is
 * complete.
 */
export function MissingAuthorizations({
  absence,
  hasUnreadRows,
  onConfirm,
}: {
  absence: Absence;
  /** Whether the number of any row is unknown. Such a row may hold an authorization that seems to be missing. */
  hasUnreadRows: boolean;
  onConfirm: (count: number) => void;
}): ReactElement | false {
  const t = useText("importStatuses");
  const commonText = useText("common");
  const importText = useText("import");
  const rows = absence.authorizations.filter((it) => it.standing !== "suspended");
  const counts = { count: rows.length, all: absence.in_force };
  // A row's `request` is the suspension that the import will send.
  const willSuspend = rows.some((it) => it.request);
  if (hasUnreadRows && !willSuspend)
    return rows.length > 0 && <Note tone={absence.problem ? "suspended" : "neutral"}>{t("lacksUnknown")}</Note>;
  return (
    rows.length > 0 && (
      <Section title={t("missing")}>
        <Note tone="suspended">
          <p>
            {t("lacks", counts)}{" "}
            {absence.problem ? t.code("problem", absence.problem.code) : t(willSuspend ? "willSuspend" : "stay")}
          </p>
          {absence.problem?.code === "truncated-list" && (
            <Button onClick={() => onConfirm(rows.length)}>{t("isComplete", counts)}</Button>
          )}
        </Note>
        <details open={rows.length <= MAX_EXPANDED_ROWS || willSuspend}>
          <summary>{t("showMissing")}</summary>
          <Table
            label={t("missing")}
            rows={rows.slice(0, MAX_SHOWN)}
            empty=""
            columns={[
              {
                title: commonText("status"),
                cell: (authorization) =>
                  authorization.request ? (
                    <Status tone="suspended">{importText("row.suspend")}</Status>
                  ) : (
                    <Standing standing={authorization.standing} />
                  ),
              },
              { title: commonText("operator"), cell: (it) => <OperatorLink authorization={it} name={it.name} /> },
              { title: importText("field.number"), cell: (it) => <code>{it.number}</code> },
            ]}
          />
          {rows.length > MAX_SHOWN && <small>{t("andMore", { count: rows.length - MAX_SHOWN })}</small>}
        </details>
      </Section>
    )
  );
}
