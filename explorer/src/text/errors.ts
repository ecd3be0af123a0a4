/** Translated explanations of the node's errors. */
import type { ApiError } from "../api/client";
import { fieldOf } from "../api/fields";
import { useLanguage, useText } from ".";

/** Whether the page has the language of the node's own messages. */
export const useIsEnglish = (): boolean => useLanguage().code.split("-")[0] === "en";

/** The codes that say only that some value is invalid. */
const GENERAL_CODES = ["invalid-field", "bad-arguments"];

/**
 * Returns a function that gives the most specific message for an error: that of its cause, of its field, or of its
 * code. The function returns undefined for an unknown code.
 */
export function useErrorText(): (error: ApiError) => string | undefined {
  const t = useText("causes", "fieldErrors", "errors", "rowErrors");
  const c = useText("common");
  return (error) => {
    const { cause, resource } = error.fieldError;
    const fieldKey = GENERAL_CODES.includes(error.code) ? `${resource}.${fieldOf(error)}` : undefined;
    const text = t.first(cause, fieldKey, `error.${error.code}`);
    const line = error.code === "bad-file" && /^line (\d+): /.exec(error.message)?.[1];
    return text && line ? c("atLine", { line, text }) : text;
  };
}
