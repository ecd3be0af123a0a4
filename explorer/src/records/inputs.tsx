/**
 * Inputs that each edit one field of a drafted control result. A JSON pointer identifies the field, and the schema
 * determines the type of input and its choices. Scans and declarations use these inputs for the fields that they
 * share with control results.
 */
import {
  type ComponentProps,
  createContext,
  type ReactElement,
  type ReactNode,
  useContext,
  useRef,
  useState,
} from "react";
import { flushSync } from "react-dom";
import type { Schemas } from "../api/client";
import { useLanguage, useText } from "../text";
import { writeNumber } from "../text/numbers";
import { Button, Checks, Input, Select, TextArea, UNPARSED_PREFIX } from "../ui/fields";
import { useFaultHint } from "./advice";
import { CountryInput } from "./CountryInput";
import { newEntry, zoneAt } from "./draft";
import css from "./inputs.module.css";
import { get, isWithin, type Json, type JsonObject, listAt, nameOf, parentOf, textAt } from "./json";
import { DECIMALS, isRequired, ruleAt } from "./schema";
import { useWords } from "./words";

export type ValidationError = Schemas["FaultAnswer"];

interface Editor {
  document: JsonObject;
  faults: ValidationError[];
  /** The fields in which the user's value would replace a colleague's change. */
  clashes: string[];
  change: (pointer: string, value: Json | undefined) => void;
}

export const EditorContext = createContext<Editor>({ document: {}, faults: [], clashes: [], change: () => undefined });
export const useEditor = (): Editor => useContext(EditorContext);

export function useValidationErrorText(): (fault: ValidationError) => string {
  const t = useText("resultEntry");
  return ({ code, pointer }) => {
    if (code === "dangling" && pointer === "/prompted_by") return t("fault.dangling-prompt");
    if (code === "contradiction" && pointer.startsWith("/measures")) return t("fault.contradiction-measure");
    return t.code("fault", t.has(`fault.${code}`) ? code : "invalid");
  };
}

/** Rewrites a code as the schema expects it, while the user types. */
function normalize(kind: string, text: string): string {
  if (["place", "currency"].includes(kind)) return text.toUpperCase().replaceAll(" ", "");
  return kind === "hs" || kind === "national_code" ? text.replace(/[\s.]/g, "") : text;
}

const errorIdOf = ({ pointer, code }: ValidationError): string => `${code}:${pointer}`;

interface SchemaFieldProps {
  pointer: string;
  /** If false, the field is hidden unless it has a value, a validation error or the focus. */
  applies?: boolean;
  label?: string;
  hint?: string;
  wide?: boolean;
  required?: boolean;
  optional?: boolean;
  readOnly?: boolean;
  autoFocus?: boolean;
}

export function SchemaField({
  pointer: fieldPointer,
  applies = true,
  wide,
  readOnly,
  ...props
}: SchemaFieldProps): ReactElement | null {
  const { document, faults, clashes, change } = useEditor();
  const words = useWords();
  const errorText = useValidationErrorText();
  const hintOf = useFaultHint();
  const t = useText("resultEntry");
  const language = useLanguage();
  const [focused, setFocused] = useState(false);
  const value = textAt(document, fieldPointer);
  const { kind = "", examples } = ruleAt(fieldPointer);
  const options = words.options(fieldPointer);
  // A validation error on a whole object, such as a missing drug, appears at the object's required fields.
  // A vessel has no required field, so its errors appear at all its fields.
  const parent = parentOf(fieldPointer);
  const showsParentFault = isRequired(fieldPointer) || ruleAt(parent).kind === "vessel";
  const fault = faults.find(({ pointer }) => pointer === fieldPointer || (pointer === parent && showsParentFault));
  if (!applies && !value && !fault && !focused) return null;
  // An error on a whole list marks the required fields of its entries. Its text appears once, below the list.
  const listFault =
    isRequired(fieldPointer) && faults.find((it) => it.pointer === parentOf(parent) && ruleAt(it.pointer).items);
  const field = {
    ...props,
    ...(listFault && !fault && { "aria-invalid": true, "aria-describedby": errorIdOf(listFault) }),
    label: props.label ?? words.label(fieldPointer),
    error: fault ? errorText(fault) : clashes.some((it) => isWithin(fieldPointer, it)) ? t("bothChanged") : undefined,
    // For a missing field, ignore the node's hint, because it only repeats the field's title.
    hint: (fault && fault.code !== "missing" && hintOf(fault)) || props.hint,
    value,
    onChange: (text: string) => change(fieldPointer, normalize(kind, text)),
  };
  function control(): ReactElement {
    if (options) return <Select {...field} options={options} />;
    if (kind === "unit") return <UnitSelect {...field} />;
    if (kind === "country") return <CountryInput {...field} />;
    if (kind === "line") return <Input {...field} type="number" />;
    if (DECIMALS.includes(kind)) {
      const example = t("example", { value: writeNumber(examples?.[0] ?? "", language) });
      return <Input {...field} type="number" step="any" placeholder={example} />;
    }
    if (kind === "note") return <TextArea {...field} rows={2} />;
    if (kind === "time") {
      // Keep the stored UTC offset. If the user changes the day, use the browser's offset on the new day instead.
      const zone = (local: string): string =>
        local.slice(0, 10) === value.slice(0, 10) ? value.slice(19) : zoneAt(new Date(local));
      return (
        <Input
          {...field}
          type="datetime-local"
          max="9999-12-31T23:59"
          hint={field.hint ?? `UTC${value.slice(19).replace("Z", "")}`}
          value={value.slice(0, 16)}
          onChange={(local) => change(fieldPointer, local && `${local}:00${zone(local)}`)}
        />
      );
    }
    const placeholder = kind === "reference" || !examples ? undefined : t("example", { value: examples[0] ?? "" });
    return <Input {...field} placeholder={placeholder} readOnly={readOnly} />;
  }
  return (
    <div className={wide ? css.wide : undefined} onFocus={() => setFocused(true)} onBlur={() => setFocused(false)}>
      {control()}
    </div>
  );
}

/**
 * A drop-down list of the common units. The choice "other" adds a text field for any code of UN/ECE Recommendation 20.
 */
function UnitSelect(
  field: Pick<ComponentProps<typeof Input>, "label" | "hint" | "error" | "value" | "onChange">,
): ReactElement {
  const t = useText("resultFields", "resultEntry");
  const [hasChosenOther, setHasChosenOther] = useState(false);
  const isOther = hasChosenOther || (field.value !== "" && !t.has(`units.${field.value}`));
  function change(code: string, other: boolean): void {
    setHasChosenOther(other);
    field.onChange(code.toUpperCase().replaceAll(" ", ""));
  }
  return (
    <>
      <Select
        {...field}
        options={[...t.options("units"), ["other", t("otherUnit")]]}
        value={isOther ? "other" : field.value}
        onChange={(it) => change(it === "other" ? "" : it, it === "other")}
      />
      {isOther && <Input label={t("unitCode")} value={field.value} onChange={(it) => change(it, true)} />}
    </>
  );
}

export const Grid = ({ children }: { children: ReactNode }): ReactElement => <div className={css.grid}>{children}</div>;

function ValidationErrors({ faults }: { faults: ValidationError[] }): ReactElement {
  const errorText = useValidationErrorText();
  const hintOf = useFaultHint();
  return (
    <>
      {faults.map((fault) => (
        <p key={fault.pointer} id={errorIdOf(fault)} className={css.fault}>
          <strong>{errorText(fault)}</strong> <small>{hintOf(fault)}</small>
        </p>
      ))}
    </>
  );
}

/** A list of codes, as check boxes. */
export function Choices({ pointer: fieldPointer }: { pointer: string }): ReactElement {
  const { document, faults, change } = useEditor();
  const words = useWords();
  const errorText = useValidationErrorText();
  const hintOf = useFaultHint();
  const fault = faults.find((it) => isWithin(it.pointer, fieldPointer));
  return (
    <Checks
      label={words.label(fieldPointer)}
      options={words.options(`${fieldPointer}/0`) ?? []}
      value={listAt(document, fieldPointer).map(String)}
      onChange={(codes) => change(fieldPointer, codes)}
      error={fault && errorText(fault)}
      hint={fault && hintOf(fault)}
    />
  );
}

/** A list whose entries can be added and removed. `children` returns the fields of one entry. */
export function Entries({
  pointer: fieldPointer,
  children,
}: {
  pointer: string;
  children: (entryPointer: string) => ReactNode;
}): ReactElement {
  const t = useText("resultEntry", "common");
  const { document, faults, change } = useEditor();
  const words = useWords();
  const frame = useRef<HTMLDivElement>(null);
  const addButton = useRef<HTMLButtonElement>(null);
  const entries = listAt(document, fieldPointer);
  const listErrors = faults.filter((it) => it.pointer === fieldPointer);
  function append(): void {
    flushSync(() => change(fieldPointer, [...entries, newEntry(nameOf(fieldPointer), entries)]));
    frame.current?.querySelector<HTMLElement>(":scope > fieldset:last-of-type :is(input, select)")?.focus();
  }
  function remove(index: number): void {
    change(fieldPointer, entries.toSpliced(index, 1));
    addButton.current?.focus();
  }
  return (
    <div ref={frame} className={css.entries} data-invalid={listErrors.length > 0}>
      {entries.map((_, index) => (
        <fieldset key={index} aria-label={words.label(`${fieldPointer}/${index}`)}>
          <div>{children(`${fieldPointer}/${index}`)}</div>
          <Button kind="link" onClick={() => remove(index)}>
            {t("remove")}
          </Button>
        </fieldset>
      ))}
      <ValidationErrors faults={listErrors} />
      <Button
        ref={addButton}
        aria-describedby={listErrors.map(errorIdOf).join(" ") || undefined}
        kind="link"
        onClick={append}
      >
        {t.code("add", nameOf(fieldPointer))}
      </Button>
    </div>
  );
}

/** A collapsed group of rarely used fields. The fields are rendered only while the group is open. */
export function MoreFields({
  title,
  fields,
  children,
}: {
  title: string;
  fields: string[];
  children: ReactNode;
}): ReactElement {
  const { document, faults } = useEditor();
  // Start with the group open if one of its fields holds text that could not be parsed.
  const [open, setOpen] = useState(() =>
    JSON.stringify(fields.map((it) => get(document, it))).includes(`"${UNPARSED_PREFIX}`),
  );
  if (!open && faults.some(({ pointer }) => fields.some((it) => isWithin(pointer, it)))) setOpen(true);
  return (
    <details className={css.more} open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {open && <div>{children}</div>}
    </details>
  );
}
