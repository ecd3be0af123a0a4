/** Translated explanations of row errors, and the labels of the import options that fix those errors. */
import { useAdvice } from "../records/advice";
import { choicesAt } from "../records/schema";
import { useWords } from "../records/words";
import { SCHEMES } from "../shared/operators";
import { useFormat, useText } from "../text";
import { useIsEnglish } from "../text/errors";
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

/** Returns a function that formats the ledger's value in a conflict. An error has that value only in its `reason`. */
function useRecordedValue(): (reason: string) => string | undefined {
  const t = useText("operators");
  const format = useFormat();
  return (reason) => {
    const [, day] = /^valid_from on the ledger is (\d{4}-\d\d-\d\d)$/.exec(reason) ?? [];
    if (day) return format.day(day);
    const [, standing] = /^(?:disagrees with the ledger, where \S+|the authorization) is (\S+)$/.exec(reason) ?? [];
    if (standing) return t.first(`standing.${standing}`);
    const [, scheme = "", value] = /^\S+ is recorded for (\S+) (\S+), but /.exec(reason) ?? [];
    return SCHEMES.includes(scheme) ? format.identifier({ scheme, value }) : undefined;
  };
}

/** Returns a function that describes an error's cause and remedy. */
function useCause(): (error: RowError) => string {
  const t = useText("rowErrors", "errors");
  const importText = useText("import");
  const labelOf = useOptionLabel();
  const adviceOn = useAdvice();
  const recordedValueIn = useRecordedValue();
  return ({ code = "", cause, field, value, reason, remedy, pointer }) => {
    if (cause === "rejected") return [t("rejected"), t.first(`error.${code}`)].join(" ");
    if (NOTATION_ERRORS.includes(code) && SCIENTIFIC.test(value)) return importText("roundedNumber");
    const recorded = recordedValueIn(reason);
    const sentences = [
      t.first(`${code}.${cause}`, code, `error.${code}`) ?? t(field ? "invalidCell" : "invalidRow"),
      recorded && importText("recordedValue", { value: recorded }),
      // The advice for a form does not cover a difference between the rows of a record.
      pointer && !reason.startsWith("differs from ") && adviceOn({ code, pointer }),
      remedy &&
        !COLUMN_STEP_OPTIONS.includes(remedy.option) &&
        importText("setOption", { option: labelOf(remedy.option) }),
    ];
    return sentences.filter(Boolean).join(" ");
  };
}

/** A row error with its column, its value and its explanation in the page's language. */
type ExplainedError = RowError & { explanation: string };

/** Returns a function that explains a row error, and translates the node's names of fields and its codes. */
export function useExplainedError(): (error: RowError) => ExplainedError {
  const t = useText("import");
  const causeOf = useCause();
  const words = useWords();
  const isEnglish = useIsEnglish();
  /** Returns the file's heading, or the field's title if the error has only the field's English name. */
  function placeOf({ code, field, pointer, lacksColumn }: RowError): string {
    // An error that compares rows names the field, not the file's heading.
    if (code === "repeated-number") return t("field.number");
    if (pointer) return lacksColumn || (!isEnglish && pointer === `/${field}`) ? words.path(pointer) : field;
    return !isEnglish && t.has(`field.${field}`) ? t.code("field", field) : field;
  }
  /** Returns the cell's text, or the title of the code to which the mapping has translated that text. */
  function valueOf({ pointer, value }: RowError): string {
    return !isEnglish && pointer && choicesAt(pointer)?.values.includes(value) ? words.value(pointer, value) : value;
  }
  return (error) => ({ ...error, field: placeOf(error), value: valueOf(error), explanation: causeOf(error) });
}
