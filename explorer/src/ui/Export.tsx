/** The buttons that download a table as XLSX or CSV. */
import { useMutation } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { useText } from "../text";
import { common } from "../text/common";
import { ErrorNote } from "./feedback";
import { Button } from "./fields";
import { type Cell, csv, download } from "./files";

interface Props {
  label: string;
  /** Name of the file, without its extension. */
  name: string;
  /** Returns the headings and the rows. Codes and identifiers must be strings. */
  rows: () => Cell[][];
}

export function Export({ label, name, rows }: Props): ReactElement {
  const c = useText(common);
  const workbook = useMutation({
    async mutationFn() {
      const [cells, { fits, LIMITS, xlsx }] = [rows(), await import("./xlsx")];
      if (!fits(cells)) throw new Error(c("exceedsSheet", LIMITS));
      const file = xlsx(cells);
      download(`${name}.xlsx`, file, file.type);
    },
  });
  return (
    <>
      <Button kind="link" onClick={() => workbook.mutate()}>
        {label} (XLSX)
      </Button>
      <Button kind="link" onClick={() => download(`${name}.csv`, csv(rows()), "text/csv")}>
        {label} (CSV)
      </Button>
      {workbook.error && <ErrorNote error={workbook.error} />}
    </>
  );
}
