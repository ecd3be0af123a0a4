/** The editor's drop-down list for choosing a label table. */
import type { ReactElement } from "react";
import { useText } from "../../../text";
import { Note } from "../../../ui/feedback";
import { Select } from "../../../ui/fields";
import { COMMON_OWNER } from "../library";
import css from "./scan.module.css";
import { nameOf, type TableChoice } from "./table";

export function TableField({ choice }: { choice: TableChoice }): ReactElement {
  const t = useText("scan");
  const { availableTables, current, chosen, labels } = choice;
  const changesTable = current && chosen && nameOf(current) !== nameOf(chosen);
  return (
    <>
      {availableTables.length > 1 && (
        <div className={css.narrow}>
          <Select
            label={t("labelTable")}
            hint={changesTable ? t("movesTable", { table: nameOf(current) }) : undefined}
            blank={chosen ? false : undefined}
            options={availableTables.map((it) => [
              nameOf(it),
              it.owner === COMMON_OWNER ? t("commonTable", { table: nameOf(it) }) : nameOf(it),
            ])}
            value={chosen ? nameOf(chosen) : ""}
            onChange={choice.choose}
          />
        </div>
      )}
      {availableTables.length === 0 && <Note tone="suspended">{t("noTables")}</Note>}
      {chosen && !labels && <Note tone="suspended">{t("tableMissing", { table: nameOf(chosen) })}</Note>}
    </>
  );
}
