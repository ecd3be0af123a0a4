/** The fields of a record exactly as they are notarized, under the names of the record's schema. */
import { fieldPath, type Scalar } from "precinto";
import { type ReactElement, useState } from "react";
import { useText } from "../text";
import { Button } from "../ui/fields";
import { Table } from "../ui/tables";
import css from "./records.module.css";

const FIRST_ROWS = 50;

function Value({ of }: { of: Scalar }): ReactElement {
  const c = useText("common");
  if (typeof of === "boolean") return <>{c(of ? "yes" : "no")}</>;
  return <span className={css.value}>{typeof of === "object" ? "–" : of}</span>;
}

export function Fields({ of }: { of: Map<string, Scalar> }): ReactElement {
  const t = useText("audit", "common");
  const rows = [...of];
  const [all, setAll] = useState(rows.length <= FIRST_ROWS);
  return (
    <>
      <Table
        label={t("field")}
        rows={all ? rows : rows.slice(0, FIRST_ROWS)}
        empty=""
        columns={[
          { title: t("field"), text: ([pointer]) => fieldPath(pointer) },
          { title: t("value"), cell: ([, value]) => <Value of={value} /> },
        ]}
      />
      {!all && (
        <Button kind="link" onClick={() => setAll(true)}>
          {t("moreFields", { count: rows.length })}
        </Button>
      )}
    </>
  );
}
