/** Buttons and form fields. They are native controls, so that keyboards and screen readers work as users expect. */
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

/** A view has at most one filled button: `primary`, or `danger` for what cannot be undone. */
type Kind = "primary" | "danger" | "link";
export type Options = readonly (readonly [value: string, label: string])[];

export function Button({ kind, ...props }: ComponentProps<"button"> & { kind?: Kind }): ReactElement {
  return <button type="button" className={css.button} data-kind={kind} {...props} />;
}

export function LinkButton({ kind, href, children }: { kind?: Kind; href: string; children: ReactNode }): ReactElement {
  return (
    <Link className={css.button} data-kind={kind} href={href}>
      {children}
    </Link>
  );
}

interface FieldProps {
  label: string;
  hint?: string;
  error?: string;
  /** Marks the field as optional. Set `required` on the others. */
  optional?: boolean;
  /** The field's name in the API. The field shows the node's error for that name. */
  "data-field"?: string;
}

/** The node's error for one field of the surrounding form. */
export const FieldError = createContext<{ field: string; text: string } | undefined>(undefined);

type Value = { value: string; onChange: (value: string) => void };
type Props<Tag extends "input" | "select" | "textarea"> = FieldProps & Value & Omit<ComponentProps<Tag>, keyof Value>;
type Control = { id: string; "aria-describedby": string; "aria-invalid": boolean };

/** The label, hint and error around any control. */
export function Field(props: FieldProps & { children: (control: Control) => ReactNode }): ReactElement {
  const id = useId();
  const c = useText("common");
  const nodeError = useContext(FieldError);
  const error = props.error || (nodeError && nodeError.field === props["data-field"] ? nodeError.text : undefined);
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
 * While a number field's text cannot be parsed, its value is that text with this prefix. The draft can store such a
 * value, but the node will never accept it as a number.
 */
export const UNPARSED_PREFIX = "?";

/** Replaces the browser's number field, which parses in the browser's language and guesses at ambiguous input. */
function NumberInput({ value, onChange, min = 0, max = Infinity, step, ...props }: Props<"input">): ReactElement {
  const t = useText("numbers");
  const language = useLanguage();
  const input = useRef<HTMLInputElement>(null);
  const [typed, setTyped] = useState<{ text: string; value: string }>();
  const isAllowed = (number: string): boolean => step === "any" || !number.includes(".");
  // A form that stores the value as a JavaScript number passes back "NaN" for unparsed text.
  const current = value === "NaN" ? (typed?.value ?? "") : value;
  const unparsed = current.startsWith(UNPARSED_PREFIX) ? current.slice(UNPARSED_PREFIX.length) : undefined;
  const choices = readNumber(unparsed ?? "").filter(isAllowed);
  function change(text: string): void {
    const [number, other] = readNumber(text, language).filter(isAllowed);
    const value = number && !other ? number : text.trim() && UNPARSED_PREFIX + text;
    setTyped({ text, value });
    onChange(value);
  }
  function problem(): string {
    if (unparsed) return t(choices.length > 0 ? "ambiguous" : step === "any" ? "notDecimal" : "notWhole");
    if (current && Number(current) < Number(min)) return t("tooSmall", { min });
    return Number(current) > Number(max) ? t("tooLarge", { max }) : "";
  }
  useLayoutEffect(() => input.current?.setCustomValidity(problem()));
  // Show no error while the user is still typing a number, as in "62,".
  const isUnfinished = typed && /^[\d.,\s]*[.,\s]$/.test(typed.text) && document.activeElement === input.current;
  return (
    <div>
      <TextInput
        {...props}
        ref={input}
        type="text"
        inputMode={step === "any" ? "decimal" : "numeric"}
        error={(!isUnfinished && problem()) || props.error}
        value={unparsed ?? (typed?.value === current ? typed.text : writeNumber(current, language))}
        onChange={change}
        onInvalid={(event) => {
          // Suppress the browser's validation popup, which would hide the suggested interpretations.
          if (choices.length === 0) return;
          event.preventDefault();
          event.currentTarget.focus();
        }}
        onBlur={() => setTyped(unparsed ? { text: unparsed, value: current } : undefined)}
      />
      {choices.map((choice) => (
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
      {(control) => <input autoComplete="off" {...control} {...props} onChange={(it) => onChange(it.target.value)} />}
    </Field>
  );
}

/**
 * A filter by day or month, which takes effect only when the value is complete. Browsers report partial values: the
 * year 0002 while the user types 2026, or every keystroke if they have no month control.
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
  const [typed, setTyped] = useState<string>();
  const [min, max] = ["1970-01-01", "9999-12-31"].map((it) => (type === "month" ? it.slice(0, 7) : it));
  function change(day: string): void {
    const partial = day !== "" && (day < "1970" || day.length !== max?.length);
    setTyped(partial || day === "" ? day : undefined);
    if (!partial) onChange(day);
  }
  return (
    <Input
      type={type}
      label={label}
      placeholder={max?.replace(/\d/g, "0")}
      value={typed ?? value}
      onChange={change}
      onBlur={() => setTyped(undefined)}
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
  const [typed, setTyped] = useState<string>();
  function apply(): void {
    if (typed !== undefined) props.onChange(typed.trim());
    setTyped(undefined);
  }
  return (
    <Input
      label={props.label}
      placeholder={props.placeholder}
      enterKeyHint="search"
      value={typed ?? props.value}
      onChange={setTyped}
      onBlur={apply}
      onKeyDown={({ key }) => {
        if (key !== "Enter") return;
        if ((typed?.trim() ?? props.value) === props.value) void refreshLists();
        apply();
      }}
    />
  );
}

export function TextArea({ label, hint, error, optional, onChange, ...props }: Props<"textarea">): ReactElement {
  return (
    <Field {...{ label, hint, error, optional }} data-field={props["data-field"]}>
      {(control) => <textarea {...control} {...props} onChange={(it) => onChange(it.target.value)} />}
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
        <select {...control} {...props} onChange={(it) => onChange(it.target.value)}>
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
      <input type="checkbox" {...props} onChange={(it) => onChange(it.target.checked)} />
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
}): ReactElement {
  const { options, value, onChange } = props;
  const c = useText("common");
  const problem = props.required && value.length === 0 ? c("chooseOne") : "";
  return (
    <fieldset className={css.field}>
      <legend>{props.label}</legend>
      <div className={css.checks}>
        {options.map(([option, label]) => (
          <Check
            key={option}
            ref={(input) => input?.setCustomValidity(problem)}
            label={label}
            checked={value.includes(option)}
            onChange={(checked) => onChange(checked ? [...value, option] : value.filter((it) => it !== option))}
          />
        ))}
      </div>
      {props.hint && <small>{props.hint}</small>}
    </fieldset>
  );
}
