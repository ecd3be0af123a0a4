/** Translated explanations of row errors, and the labels of the import options that fix those errors. */
import { useAdvice } from "../records/advice";
import { useText } from "../text";
import type { FilePreview, RowError } from "./reading";

/**
 * The errors that occur when a spreadsheet writes an identifier or a code in scientific notation, such as `2.1E+11`.
 */
const NOTATION_ERRORS = ["bad-identifier", "check-digit", "changed-by-spreadsheet"];
const SCIENTIFIC = /^\s*\d([.,]\d+)?E\+\d+\s*$/i;

export const errorsOf = (reading?: FilePreview): RowError[] => reading?.rows.flatMap((row) => row.errors) ?? [];

/** Returns a function that gives the form label of an import option. */
export function useOptionLabel(): (option: string) => string {
  const t = useText("import");
  const statuses = useText("importStatuses");
  return (option) => (option === "statuses" ? statuses("apply") : t.code("option", option));
}

/** The import options that have no control of their own, because the user sets them while mapping columns to fields. */
export const COLUMN_STEP_OPTIONS = ["fields", "defaults"];

/** Returns a function that describes an error's cause and remedy. */
export function useCause(): (error: RowError) => string {
  const t = useText("rowErrors", "errors");
  const importText = useText("import");
  const labelOf = useOptionLabel();
  const adviceOn = useAdvice();
  return ({ code = "", cause, field, value, remedy, pointer }) => {
    if (cause === "rejected") return [t("rejected"), t.first(`error.${code}`)].join(" ");
    if (NOTATION_ERRORS.includes(code) && SCIENTIFIC.test(value)) return importText("roundedNumber");
    const sentences = [
      t.first(`${code}.${cause}`, code, `error.${code}`) ?? t(field ? "invalidCell" : "invalidRow"),
      // A contradiction may also be one between the rows of a record, which the advice for a form does not cover.
      pointer && code !== "contradiction" && adviceOn({ code, pointer }),
      remedy &&
        !COLUMN_STEP_OPTIONS.includes(remedy.option) &&
        importText("setOption", { option: labelOf(remedy.option) }),
    ];
    return sentences.filter(Boolean).join(" ");
  };
}
