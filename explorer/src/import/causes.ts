/** Translated explanations of row errors, and the labels of the import options that fix those errors. */
import { type Key, useText } from "../text";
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

/**
 * Returns a function that describes an error's cause and remedy. That function returns undefined if the error code has
 * no translation.
 */
export function useCause(): (error: RowError) => string | undefined {
  const t = useText("rowErrors");
  const importText = useText("import");
  const labelOf = useOptionLabel();
  return (error) => {
    if (error.cause === "rejected") return t("rejected");
    if (NOTATION_ERRORS.includes(error.code ?? "") && SCIENTIFIC.test(error.value)) return importText("roundedNumber");
    const key = error.cause ? `${error.code}.${error.cause}` : (error.code ?? "");
    if (!t.has(key)) return undefined;
    const cause = t(key as Key<"rowErrors">);
    return error.remedy ? `${cause} ${importText("setOption", { option: labelOf(error.remedy.option) })}` : cause;
  };
}
