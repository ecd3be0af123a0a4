/** Translated advice on the validation errors of records. */
import type { Schemas } from "../api/client";
import { useText } from "../text";
import { useIsEnglish } from "../text/errors";
import { isIndex, steps } from "./json";
import { DECIMALS, ruleAt } from "./schema";

type Fault = Schemas["FaultAnswer"];

/**
 * Returns a function that says how to correct a field, if there is more to say than the error's code does. The message
 * belongs to the field's name, or else to its kind in the schema of control results.
 */
export function useAdvice(): (fault: Pick<Fault, "code" | "pointer">) => string | undefined {
  const t = useText("advice");
  return ({ code, pointer }) => {
    const { kind = "", examples: [example] = [] } = ruleAt(pointer);
    const name = steps(pointer).findLast((it) => !isIndex(it));
    // The examples of numbers and times have the stored format, which is not the one that people type.
    const hasExample =
      example && ["wrong-form", "unknown-code"].includes(code) && ![...DECIMALS, "time"].includes(kind);
    return t.first(`${code}.${name}`, `${code}.${kind}`) ?? (hasExample ? t("example", { example }) : undefined);
  };
}

/** Returns a function that gives the node's own hint on an English page, and the translated advice on any other. */
export function useFaultHint(): (fault: Fault) => string | undefined {
  const advice = useAdvice();
  return useIsEnglish() ? (fault) => fault.hint : advice;
}
