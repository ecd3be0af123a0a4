/**
 * Buttons and form fields. They are native HTML elements, so that keyboards and screen readers work as users expect.
 */
import {
  type ComponentProps,
  createContext,
  type ReactElement,
  type ReactNode,
  useContext,
  useId,
  useLayoutEffect,
  useRef,
  useState,
} from "react";
import { Link } from "wouter";
import { refreshLists } from "../api/live";
import { useLanguage, useText } from "../text";
import { readNumber, writeNumber } from "../text/numbers";
import css from "./ui.module.css";

/** A button's style. A view has at most one filled button: `primary`, or `danger` for an irreversible action. */
type Kind = "primary" | "danger" | "link";
export type Options = readonly (readonly [value: string, label: string])[];

export function Button({ kind, ...props }: ComponentProps<"button"> & { kind?: Kind }): ReactElement {
  return <button type="button" className={css.button} data-kind={kind} {...props} />;
}

interface LinkButtonProps {
  kind?: Kind;
  href: string;
  "aria-label"?: string;
  children: ReactNode;
}

export function LinkButton({ kind, ...props }: LinkButtonProps): ReactElement {
  return <Link className={css.button} data-kind={kind} {...props} />;
}

interface FieldProps {
  label: string;
  hint?: string;
  error?: string;
  /** Marks the field as optional. Set `required` on every field that is not optional. */
  optional?: boolean;
  /** The field's name in the API. The field shows the node's error for that name. */
  "data-field"?: string;
}

/** The node's error for the field of the surrounding form whose `data-field` is among `names`. */
export const FieldError = createContext<{ names: string[]; text: string } | undefined>(undefined);

function useNodeError(name = ""): string | undefined {
  const error = useContext(FieldError);
  return error?.names.includes(name) ? error.text : undefined;
}

type Value = { value: string; onChange: (value: string) => void };
type Props<Tag extends "input" | "select" | "textarea"> = FieldProps & Value & Omit<ComponentProps<Tag>, keyof Value>;
type Control = { id: string; "aria-describedby": string; "aria-invalid": boolean };

/** The label, hint and error around any input element. */
export function Field(props: FieldProps & { children: (control: Control) => ReactNode }): ReactElement {
  const id = useId();
  const c = useText("common");
  const nodeError = useNodeError(props["data-field"]);
  const error = props.error || nodeError;
  return (
    <div className={css.field}>
      <label htmlFor={id}>
        {props.label} {props.optional && <small>({c("optional")})</small>}
      </label>
      {props.children({ id, "aria-describedby": `${id}-error ${id}-hint`, "aria-invalid": Boolean(error) })}
      <strong id={`${id}-error`} hidden={!error}>
        {error}
      </strong>
      <small id={`${id}-hint`} hidden={!props.hint}>
        {props.hint}
      </small>
    </div>
  );
}

/** With `type="number"`, the value is a plain decimal. Only `step="any"` allows a fraction. */
export function Input(props: Props<"input">): ReactElement {
  return props.type === "number" ? <NumberInput {...props} /> : <TextInput {...props} />;
}

/**
 * While the text in a number or country field cannot be parsed, the field's value is this prefix
 * followed by the text. A form's draft can store such a value, but the node will never accept it.
 */
export const UNPARSED_PREFIX = "?";

/** Replaces the browser's number field, which parses in the browser's language and guesses at ambiguous input. */
function NumberInput({ value, onChange, min = 0, max = Infinity, step, ...props }: Props<"input">): ReactElement {
  const t = useText("numbers");
  const language = useLanguage();
  const input = useRef<HTMLInputElement>(null);
  const [lastInput, setLastInput] = useState<{ text: string; value: string }>();
  const isAllowed = (number: string): boolean => step === "any" || !number.includes(".");
  // A form that stores the value as a JavaScript number passes back "NaN" for unparsed text.
  const currentValue = value === "NaN" ? (lastInput?.value ?? "") : value;
  const unparsedText = currentValue.startsWith(UNPARSED_PREFIX)
    ? currentValue.slice(UNPARSED_PREFIX.length)
    : undefined;
  const interpretations = readNumber(unparsedText ?? "").filter(isAllowed);
  function change(text: string): void {
    const [number, secondInterpretation] = readNumber(text, language).filter(isAllowed);
    const value = number && !secondInterpretation ? number : text.trim() && UNPARSED_PREFIX + text;
    setLastInput({ text, value });
    onChange(value);
  }
  function validationMessage(): string {
    if (unparsedText) return t(interpretations.length > 0 ? "ambiguous" : step === "any" ? "notDecimal" : "notWhole");
    if (currentValue && Number(currentValue) < Number(min)) return t("tooSmall", { min });
    return Number(currentValue) > Number(max) ? t("tooLarge", { max }) : "";
  }
  useLayoutEffect(() => input.current?.setCustomValidity(validationMessage()));
  // Show no error while the user is still typing a number, as in "62,".
  const isUnfinished =
    lastInput && /^[\d.,\s]*[.,\s]$/.test(lastInput.text) && document.activeElement === input.current;
  return (
    <div>
      <TextInput
        {...props}
        ref={input}
        type="text"
        inputMode={step === "any" ? "decimal" : "numeric"}
        error={(!isUnfinished && validationMessage()) || props.error}
        value={
          unparsedText ?? (lastInput?.value === currentValue ? lastInput.text : writeNumber(currentValue, language))
        }
        onChange={change}
        onInvalid={(event) => {
          // Suppress the browser's validation popup, which would hide the suggested interpretations.
          if (interpretations.length === 0) return;
          event.preventDefault();
          event.currentTarget.focus();
        }}
        onBlur={() => setLastInput(unparsedText ? { text: unparsedText, value: currentValue } : undefined)}
      />
      {interpretations.map((choice) => (
        <div key={choice}>
          <Button
            kind="link"
            onClick={() => {
              onChange(choice);
              input.current?.focus();
            }}
          >
            {t(choice.includes(".") ? "fractional" : "whole", { value: writeNumber(choice, language) })}
          </Button>
        </div>
      ))}
    </div>
  );
}

function TextInput({ label, hint, error, optional, onChange, ...props }: Props<"input">): ReactElement {
  return (
    <Field {...{ label, hint, error, optional }} data-field={props["data-field"]}>
      {(control) => (
        <input autoComplete="off" {...control} {...props} onChange={(event) => onChange(event.target.value)} />
      )}
    </Field>
  );
}

/**
 * A filter by day or month, which takes effect only when the value is complete. Browsers report partial values: the
 * year 0002 while the user types 2026, or every keystroke if they have no month picker.
 */
export function DayInput({
  type = "date",
  label,
  value,
  onChange,
}: {
  type?: "date" | "month";
  label: string;
  value: string;
  onChange: (day: string) => void;
}): ReactElement {
  const [typedText, setTypedText] = useState<string>();
  const [min, max] = ["1970-01-01", "9999-12-31"].map((it) => (type === "month" ? it.slice(0, 7) : it));
  function change(day: string): void {
    const isPartial = day !== "" && (day < "1970" || day.length !== max?.length);
    setTypedText(isPartial || day === "" ? day : undefined);
    if (!isPartial) onChange(day);
  }
  return (
    <Input
      type={type}
      label={label}
      placeholder={max?.replace(/\d/g, "0")}
      value={typedText ?? value}
      onChange={change}
      onBlur={() => setTypedText(undefined)}
      min={min}
      max={max}
    />
  );
}

/** A text filter. It applies only on Enter or when it loses the focus, because every search is audited. */
export function TextFilter(props: {
  label: string;
  placeholder?: string;
  value: string;
  onChange: (value: string) => void;
}): ReactElement {
  const [typedText, setTypedText] = useState<string>();
  function apply(): void {
    if (typedText !== undefined) props.onChange(typedText.trim());
    setTypedText(undefined);
  }
  return (
    <Input
      label={props.label}
      placeholder={props.placeholder}
      enterKeyHint="search"
      value={typedText ?? props.value}
      onChange={setTypedText}
      onBlur={apply}
      onKeyDown={({ key }) => {
        if (key !== "Enter") return;
        // If the text is unchanged, Enter repeats the search.
        if ((typedText?.trim() ?? props.value) === props.value) void refreshLists();
        apply();
      }}
    />
  );
}

export function TextArea({ label, hint, error, optional, onChange, ...props }: Props<"textarea">): ReactElement {
  return (
    <Field {...{ label, hint, error, optional }} data-field={props["data-field"]}>
      {(control) => <textarea {...control} {...props} onChange={(event) => onChange(event.target.value)} />}
    </Field>
  );
}

/**
 * A drop-down list. `blank` is the label of the empty choice, such as "All" in a filter. Pass `false` to omit the empty
 * choice.
 */
export function Select(allProps: Props<"select"> & { options: Options; blank?: string | false }): ReactElement {
  const c = useText("common");
  const { label, hint, error, optional, onChange, options, blank = c("choose"), ...props } = allProps;
  return (
    <Field {...{ label, hint, error, optional }} data-field={props["data-field"]}>
      {(control) => (
        <select {...control} {...props} onChange={(event) => onChange(event.target.value)}>
          {blank !== false && <option value="">{blank}</option>}
          {options.map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

type CheckProps = Omit<ComponentProps<"input">, "onChange"> & {
  label: ReactNode;
  onChange: (checked: boolean) => void;
};

export function Check({ label, onChange, ...props }: CheckProps): ReactElement {
  return (
    <label className={css.check}>
      <input type="checkbox" {...props} onChange={(event) => onChange(event.target.checked)} />
      <span>{label}</span>
    </label>
  );
}

/** A group of checkboxes. With `required`, the user must check at least one. */
export function Checks(props: {
  label: string;
  hint?: string;
  options: Options;
  value: string[];
  onChange: (value: string[]) => void;
  required?: boolean;
  error?: string;
  "data-field"?: string;
}): ReactElement {
  const id = useId();
  const error = useNodeError(props["data-field"]) ?? props.error;
  const { options, value, onChange } = props;
  const c = useText("common");
  const validationMessage = props.required && value.length === 0 ? c("chooseOne") : "";
  return (
    <fieldset className={css.field} aria-describedby={error && id}>
      <legend>{props.label}</legend>
      <div className={css.checks}>
        {options.map(([option, label]) => (
          <Check
            key={option}
            ref={(input) => input?.setCustomValidity(validationMessage)}
            label={label}
            data-field={props["data-field"]}
            aria-invalid={Boolean(error)}
            checked={value.includes(option)}
            onChange={(checked) => onChange(checked ? [...value, option] : value.filter((it) => it !== option))}
          />
        ))}
      </div>
      {error && <strong id={id}>{error}</strong>}
      {props.hint && <small>{props.hint}</small>}
    </fieldset>
  );
}
