/** Translates the messages of the browser's own validation, which otherwise follow the browser's language. */
import { type ComponentProps, useState } from "react";
import { useFormat, useText } from "../text";

/** Returns the event handlers that a `form` element needs. */
export function useTranslatedValidity(): ComponentProps<"form"> {
  const t = useText("validity", "causes");
  const format = useFormat();
  const [translated] = useState(() => new Map<HTMLInputElement, string>());
  function messageOf({ validity, type, min, max, minLength }: HTMLInputElement): string {
    if (validity.badInput) return t("bad-time");
    if (validity.valueMissing) return t(type === "checkbox" ? "unticked" : "required");
    if (validity.tooShort) return t("tooShort", { count: minLength });
    if (validity.tooLong) return t("too-long");
    if (!validity.rangeUnderflow && !validity.rangeOverflow) return t("wrong-form");
    if (type !== "date") return t("out-of-range");
    return validity.rangeUnderflow ? t("tooEarly", { day: format.day(min) }) : t("tooLate", { day: format.day(max) });
  }
  // A custom message keeps its control invalid, so every action of the user removes the messages.
  function clear(): void {
    for (const [control, message] of translated) {
      if (!control.willValidate || control.validationMessage === message) control.setCustomValidity("");
    }
    translated.clear();
  }
  return {
    onInvalid({ target }) {
      const control = target as HTMLInputElement;
      if (control.validity.customError) return;
      control.setCustomValidity(messageOf(control));
      translated.set(control, control.validationMessage);
    },
    onChangeCapture: clear,
    onClickCapture: clear,
    onKeyDownCapture: clear,
  };
}
