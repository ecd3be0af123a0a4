/** The fields of a record exactly as they are notarized, under the names of the record's schema. */
import type { Difference, Scalar } from "precinto";
import { type ReactElement, useState } from "react";
import { useText } from "../text";
import { Button } from "../ui/fields";
import { type Column, Table } from "../ui/tables";
import css from "./records.module.css";

const FIRST_ROWS = 50;

function Value({ of }: { of: Scalar | undefined }): ReactElement {
  const [t, c] = [useText("audit"), useText("common")];
  if (of === undefined) return <small>{t("absent")}</small>;
  if (typeof of === "boolean") return <>{c(of ? "yes" : "no")}</>;
  return <span className={css.value}>{typeof of === "object" ? "–" : of}</span>;
}

/** For example, "goods › 1 › hs" for `/goods/0/hs`. */
export const fieldPath = (pointer: string): string =>
  pointer
    .split("/")
    .slice(1)
    .map((it) => (/^\d{1,5}$/.test(it) ? Number(it) + 1 : it.replaceAll("~1", "/").replaceAll("~0", "~")))
    .join(" › ");

function FieldTable<T extends { pointer: string }>({
  rows,
  columns,
}: {
  rows: readonly T[];
  columns: Column<T>[];
}): ReactElement {
  const t = useText("audit", "common");
  const [all, setAll] = useState(rows.length <= FIRST_ROWS);
  return (
    <>
      <Table
        label={t("field")}
        rows={all ? rows : rows.slice(0, FIRST_ROWS)}
        empty=""
        columns={[{ title: t("field"), text: (it) => fieldPath(it.pointer) }, ...columns]}
      />
      {!all && (
        <Button kind="link" onClick={() => setAll(true)}>
          {t("moreFields", { count: rows.length })}
        </Button>
      )}
    </>
  );
}

export function Fields({ of }: { of: Map<string, Scalar> }): ReactElement {
  const t = useText("common");
  return (
    <FieldTable
      rows={[...of].map(([pointer, value]) => ({ pointer, value }))}
      columns={[{ title: t("value"), cell: (it) => <Value of={it.value} /> }]}
    />
  );
}

export function Differences({ of }: { of: readonly Difference[] }): ReactElement {
  const t = useText("audit");
  return (
    <FieldTable
      rows={of}
      columns={[
        { title: t("inFile"), cell: (it) => <Value of={it.found} /> },
        { title: t("notarized"), cell: (it) => <Value of={it.notarized} /> },
      ]}
    />
  );
}
