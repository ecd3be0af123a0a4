/** Shows a record's fields exactly as notarized, labelled with their field names from the schema. */
import { fieldPath, type Scalar } from "precinto";
import { type ReactElement, useState } from "react";
import { useText } from "../text";
import { Button } from "../ui/fields";
import { Table } from "../ui/tables";
import css from "./records.module.css";

const INITIAL_ROW_COUNT = 50;

function Value({ value }: { value: Scalar }): ReactElement {
  const c = useText("common");
  if (typeof value === "boolean") return <>{c(value ? "yes" : "no")}</>;
  return <span className={css.value}>{typeof value === "object" ? "–" : value}</span>;
}

export function Fields({ fields }: { fields: Map<string, Scalar> }): ReactElement {
  const t = useText("audit", "common");
  const rows = [...fields];
  const [showsAll, setShowsAll] = useState(rows.length <= INITIAL_ROW_COUNT);
  return (
    <>
      <Table
        label={t("field")}
        rows={showsAll ? rows : rows.slice(0, INITIAL_ROW_COUNT)}
        empty=""
        columns={[
          { title: t("field"), text: ([pointer]) => fieldPath(pointer) },
          { title: t("value"), cell: ([, value]) => <Value value={value} /> },
        ]}
      />
      {!showsAll && (
        <Button kind="link" onClick={() => setShowsAll(true)}>
          {t("moreFields", { count: rows.length })}
        </Button>
      )}
    </>
  );
}
