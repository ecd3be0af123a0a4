/** The causes of row errors in the page's language, and the reading options that settle them. */
import { type Key, useText } from "../text";
import type { Mapping } from "./mapping";
import type { Reading, RowError } from "./reading";

type Option = Exclude<keyof Mapping, "fields" | "ignore">;

/** For these codes, the translated cause and the option's label say all that the node's English text says. */
const OPTIONS: Partial<Record<string, Option>> = {
  "ambiguous-date": "days",
  "ambiguous-number": "decimal",
  "no-zone": "zone",
  "two-digit-year": "date_format",
  "serial-date": "date_format",
  placeholder: "empty",
  "hidden-row": "hidden_rows",
  "struck-row": "struck_rows",
  "equal-row": "equal_rows",
};

/** The errors of an identifier or a code that a spreadsheet wrote as, for example, `2.1E+11`. */
const CODE_ERRORS = ["bad-identifier", "check-digit", "changed-by-spreadsheet"];
const SCIENTIFIC = /^\s*\d([.,]\d+)?E\+\d+\s*$/i;

export const optionFor = ({ code = "" }: RowError): Option | undefined => OPTIONS[code];

export const errorsOf = (reading?: Reading): RowError[] => reading?.rows.flatMap((row) => row.errors) ?? [];

/** Returns an error's cause and remedy; undefined for a code without a translation. */
export function useCause(): (error: RowError) => string | undefined {
  const [t, i] = [useText("rowErrors"), useText("import")];
  return (error) => {
    if (CODE_ERRORS.includes(error.code ?? "") && SCIENTIFIC.test(error.value)) return i("roundedNumber");
    const key = error.cause ? `${error.code}.${error.cause}` : (error.code ?? "");
    if (!t.has(key)) return undefined;
    const [cause, option] = [t(key as Key<"rowErrors">), optionFor(error)];
    return option ? `${cause} ${i("setOption", { option: i(`option.${option}`) })}` : cause;
  };
}
