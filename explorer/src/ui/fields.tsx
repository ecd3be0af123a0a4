/** Buttons and form fields. They are native controls, so that keyboards and screen readers work as users expect. */
import { type ComponentProps, type ReactElement, type ReactNode, useId, useState } from "react";
import { Link } from "wouter";
import { refreshLists } from "../api/live";
import { useText } from "../text";
import { common } from "../text/common";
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
}
type Value = { value: string; onChange: (value: string) => void };
type Props<Tag extends "input" | "select" | "textarea"> = FieldProps & Value & Omit<ComponentProps<Tag>, keyof Value>;
type Control = { id: string; "aria-describedby": string; "aria-invalid": boolean };

/** The label, hint and error around any control. */
export function Field(props: FieldProps & { children: (control: Control) => ReactNode }): ReactElement {
  const [id, c] = [useId(), useText(common)];
  return (
    <div className={css.field}>
      <label htmlFor={id}>
        {props.label} {props.optional && <small>({c("optional")})</small>}
      </label>
      {props.children({ id, "aria-describedby": `${id}-error ${id}-hint`, "aria-invalid": Boolean(props.error) })}
      <strong id={`${id}-error`} hidden={!props.error}>
        {props.error}
      </strong>
      <small id={`${id}-hint`} hidden={!props.hint}>
        {props.hint}
      </small>
    </div>
  );
}

export function Input({ label, hint, error, optional, onChange, ...props }: Props<"input">): ReactElement {
  return (
    <Field {...{ label, hint, error, optional }}>
      {(control) => <input autoComplete="off" {...control} {...props} onChange={(it) => onChange(it.target.value)} />}
    </Field>
  );
}

/** A date filter, which takes effect once its year is complete. A browser reports the year 0002 while the user types 2026. */
export function DayInput({
  label,
  value,
  onChange,
}: {
  label: string;
  value: string;
  onChange: (day: string) => void;
}): ReactElement {
  const [typed, setTyped] = useState<string>();
  function change(day: string): void {
    const partial = day !== "" && day < "1970";
    setTyped(partial || day === "" ? day : undefined);
    if (!partial) onChange(day);
  }
  return (
    <Input
      type="date"
      label={label}
      value={typed ?? value}
      onChange={change}
      onBlur={() => setTyped(undefined)}
      min="1970-01-01"
      max="9999-12-31"
    />
  );
}

/** Takes effect on Enter or when it loses the focus, because every search is audited. */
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
    <Field {...{ label, hint, error, optional }}>
      {(control) => <textarea {...control} {...props} onChange={(it) => onChange(it.target.value)} />}
    </Field>
  );
}

/** `blank` is the label of the empty choice, such as "All" in a filter; `false` offers none. */
export function Select(all: Props<"select"> & { options: Options; blank?: string | false }): ReactElement {
  const c = useText(common);
  const { label, hint, error, optional, onChange, options, blank = c("choose"), ...props } = all;
  return (
    <Field {...{ label, hint, error, optional }}>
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

/** Any number of choices; with `required`, at least one. */
export function Checks(props: {
  label: string;
  options: Options;
  value: string[];
  onChange: (value: string[]) => void;
  required?: boolean;
}): ReactElement {
  const { options, value, onChange } = props;
  const c = useText(common);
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
    </fieldset>
  );
}
