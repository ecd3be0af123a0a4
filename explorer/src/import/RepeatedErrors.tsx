/** The errors that many rows of a file share, such as an unknown code. A preview shows each once, with its count. */
import type { ReactElement } from "react";
import { useText } from "../text";
import { NodeDetail, Note } from "../ui/feedback";
import { useExplainedError } from "./causes";
import type { PreviewRow, RowError } from "./reading";

/** The errors that concern a value, in whichever row it stands. */
const VALUE_ERRORS = ["unknown-code", "unknown-value", "no-translation"];
/** The errors that concern a whole column. */
const COLUMN_ERRORS = ["unknown-unit", "other-unit"];
/** The maximum number of errors in the list. Any others stay in their rows. */
const MAX_LISTED = 20;

/** The first of several equal errors, and the number of rows that have this error. */
type Repeated = Map<string, { first: RowError; count: number }>;

function keyOf({ code = "", field, value, reason }: RowError): string {
  if (COLUMN_ERRORS.includes(code)) return JSON.stringify([field, reason]);
  return VALUE_ERRORS.includes(code) ? JSON.stringify([field, reason, value]) : "";
}

/** Returns the most frequent errors that several rows have. */
export function repeatedErrors(rows: PreviewRow[]): Repeated {
  const errors = rows.flatMap((it): RowError[] => it.errors);
  const groups: Repeated = new Map();
  for (const error of errors) {
    const key = keyOf(error);
    const { first = error, count = 0 } = groups.get(key) ?? {};
    if (key) groups.set(key, { first, count: count + 1 });
  }
  const repeated = [...groups].filter(([, it]) => it.count > 1);
  return new Map(repeated.sort(([, a], [, b]) => b.count - a.count).slice(0, MAX_LISTED));
}

/** Returns those of a row's errors that the list does not show. */
export const ownErrors = ({ errors }: PreviewRow, repeated: Repeated): RowError[] =>
  errors.filter((it) => !repeated.has(keyOf(it)));

export function RepeatedErrors({ repeated }: { repeated: Repeated }): ReactElement {
  const t = useText("import");
  const explain = useExplainedError();
  return (
    <>
      {[...repeated].map(([key, { first, count }]) => {
        const { code = "", field, value, explanation, reason, hint, line } = explain(first);
        return (
          <Note key={key} tone="suspended">
            <p>
              <strong>{field}</strong> {value && VALUE_ERRORS.includes(code) && <q>{value}</q>} {explanation}{" "}
              {t("repeated.count", { count, line: String(line) })}
            </p>
            <NodeDetail text={[reason, hint].filter(Boolean).join("; ")} />
          </Note>
        );
      })}
    </>
  );
}
