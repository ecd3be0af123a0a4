/** The buttons that download a table as XLSX or CSV. A file is written only after all its rows have been read. */
import { type ReactElement, useEffect, useRef, useState } from "react";
import { cutOffSince, type CachedResult } from "../api/client";
import { incompleteOwners, mayLackDecisions, onIncomplete } from "../api/incomplete";
import { useText } from "../text";
import { ErrorNote, Progress } from "./feedback";
import { Button } from "./fields";
import { type Cell, csv, download } from "./files";
import css from "./ui.module.css";

interface Props {
  label: string;
  /** Name of the file, without its extension. */
  name: string;
  /** Returns the headings and the rows. Codes and identifiers must be strings. */
  rows: (signal: AbortSignal, onProgress: (count: number) => void) => Cell[][] | Promise<Cell[][]>;
  /**
   * The cached query result from which the rows come, if any. If the rows were read while the node was cut off from the
   * quorum, the export adds a column with the time at which the node was cut off.
   */
  cachedResult?: CachedResult;
  /** Sentences that say what else the rows may lack. The export adds them as a column. */
  caveats?: string[];
}

/** Appends a column that has the same text in every row, unless there is no text. */
function withColumn(rows: Cell[][], heading: string, text: string | undefined): Cell[][] {
  return text ? rows.map((row, index) => [...row, index === 0 ? heading : text]) : rows;
}

export function Export({ label, name, rows, cachedResult, caveats = [] }: Props): ReactElement {
  const c = useText("common");
  const controller = useRef<AbortController>(null);
  // `count` is the number of rows that a running export has read so far.
  const [{ count, error }, setState] = useState<{ count?: number; error?: Error }>({});
  useEffect(() => () => controller.current?.abort(), [controller]);

  async function save(format: "xlsx" | "csv"): Promise<void> {
    if (count !== undefined) return;
    const { signal } = (controller.current = new AbortController());
    setState({});
    const owners = new Set(cachedResult && (cachedResult.incomplete ?? incompleteOwners()));
    const notes = new Set(cachedResult && mayLackDecisions() ? [c("decidedElsewhere")] : []);
    const unsubscribe = onIncomplete((named, lacksDecisions) => {
      for (const owner of named) owners.add(owner);
      if (lacksDecisions) notes.add(c("decidedElsewhere"));
    });
    try {
      const cutOffAtStart = cutOffSince;
      const loadedRows = await rows(signal, (count) => signal.aborted || setState({ count }));
      const cutOffMs = cachedResult?.cutOffSince ?? cutOffAtStart ?? cutOffSince;
      const cutOffText = cutOffMs === undefined ? undefined : new Date(cutOffMs).toISOString().replace(/\.\d+/, "");
      const missing = owners.size > 0 ? [c("heldElsewhere", { members: [...owners].join(", ") })] : [];
      const datedRows = withColumn(loadedRows, c("cutOffSince"), cutOffText);
      const cells = withColumn(datedRows, c("resultIncomplete"), [...missing, ...notes, ...caveats].join(" "));
      const xlsxModule = format === "xlsx" && (await import("./xlsx"));
      signal.throwIfAborted();
      if (xlsxModule && !xlsxModule.fits(cells)) throw new Error(c("exceedsSheet", xlsxModule.LIMITS));
      const file = xlsxModule ? xlsxModule.xlsx(cells) : new Blob([csv(cells)], { type: "text/csv" });
      download(`${name}.${format}`, file, file.type);
      setState({});
    } catch (error) {
      if (!signal.aborted) setState({ error: error as Error });
    } finally {
      unsubscribe();
    }
  }
  function cancel(): void {
    controller.current?.abort();
    setState({});
  }
  return (
    <>
      {(["xlsx", "csv"] as const).map((format) => (
        <Button key={format} kind="link" aria-disabled={count !== undefined} onClick={() => save(format)}>
          {label} ({format.toUpperCase()})
        </Button>
      ))}
      {count !== undefined && (
        <>
          <Progress label={c("exporting", { count })} />
          <Button onClick={cancel}>{c("cancelExport")}</Button>
        </>
      )}
      {error && (
        <div className={css.line}>
          <p>{c("notExported")}</p>
          <ErrorNote error={error} />
        </div>
      )}
    </>
  );
}
