/** Finds the form field that an error of the node concerns. */
import { ApiError } from "./client";

/** An error that the page itself finds in the control whose `data-field` is `field`. The message is translated. */
export class InputError extends Error {
  constructor(
    readonly field: string,
    message: string,
  ) {
    super(message);
  }
}

/** The field to correct, for the error codes that always concern the same field. */
const FIELD_BY_CODE: Partial<Record<string, string>> = {
  "number-taken": "number",
  "too-many-authorizations": "identifier",
  "alias-of-itself": "identifier",
  "effective-before-grant": "effective",
  "effective-time-out-of-range": "effective",
  "later-amendment": "effective",
  "not-suspended": "effective",
  "not-withheld": "effective",
  "mra-exists": "id",
  "agreement-exists": "id",
  "not-a-party": "parties",
  "kind-differs": "kind",
};

/** The shorter names that some forms use for fields of the API. */
const SHORT_NAMES: Partial<Record<string, string>> = {
  valid_from: "from",
  renew_from: "from",
  correct_from: "from",
  valid_until: "until",
  keep_days: "keep",
  parties: "partners",
  shares: "types",
};

/** Returns the API's name of the field that an error concerns. */
export function fieldOf({ code, message, fieldError }: ApiError): string | undefined {
  if (fieldError.field) return fieldError.field;
  if (fieldError.cause === "bad-label") return "label";
  if (fieldError.cause === "bad-argument") return "source";
  if (code !== "bad-arguments") return FIELD_BY_CODE[code];
  // A contract begins its message with the path of the argument, as in `terms.keep_days: must be …`.
  const path = /^(\S+): /.exec(message)?.[1]?.split(".");
  return path?.[0] === "identifier" ? "identifier" : path?.at(-1);
}

/** Returns the values of `data-field` that select the control which an error concerns. */
export function controlNamesOf(error: Error | null): string[] {
  if (error instanceof InputError) return [error.field];
  if (!(error instanceof ApiError)) return [];
  const field = fieldOf(error);
  return [error.fieldError.pointer, field, SHORT_NAMES[field ?? ""]].flatMap((it) => it || []);
}
