/** The input field for one import option. */
import { type ReactElement, useId } from "react";
import { useText } from "../text";
import { Check, Checks, Input, type Options, Select } from "../ui/fields";
import { useOptionLabel } from "./causes";

/** The value that the user chose for an option; undefined if the option is not set. */
export type Answer = string | number | boolean | string[] | undefined;

/** The options that have a fixed set of values. Maps each option to the message key prefix of its value labels. */
const CHOICES: Partial<Record<string, string>> = {
  days: "days",
  decimal: "decimal",
  typed_dates: "typedDates",
  typed_numbers: "typedNumbers",
  hidden_rows: "decision",
  struck_rows: "decision",
  equal_rows: "decision",
  first_day: "firstDay",
};
const LIST_OPTIONS = ["empty", "ignore", "harmless"];
const SWITCHES = ["restore", "accept_irregular_rfc"];
const TEXT_OPTIONS = ["date_format", "sheet", "encoding", "separator", "heading_row"];

const ENCODINGS = [
  ...["utf-8", "utf-16le", "windows-1250", "windows-1251", "windows-1252", "windows-1256", "iso-8859-15"],
  ...["macintosh", "cp437", "cp850", "cp852", "euc-kr", "gb18030", "shift_jis"],
];

/** Whether `OptionField` can show an input field for the import option. If not, the page provides its own field. */
export const hasControl = (option: string): boolean =>
  [...Object.keys(CHOICES), ...LIST_OPTIONS, ...SWITCHES, ...TEXT_OPTIONS, "zone"].includes(option);

interface Props {
  option: string;
  /** The values that the node offers. */
  values?: string[];
  value: Answer;
  /** Whether the file requires this option. If so, the empty choice prompts for a value instead of naming a default. */
  isRequired?: boolean;
  error?: string;
  onChange: (value: Answer) => void;
}

export function OptionField({ option, values = [], value, isRequired, error, onChange }: Props): ReactElement {
  const t = useText("import", "common");
  const label = useOptionLabel()(option);
  const id = useId();
  if (SWITCHES.includes(option)) {
    return <Check label={label} checked={value === true} onChange={(it) => onChange(it || undefined)} />;
  }
  if (LIST_OPTIONS.includes(option)) {
    const chosen = Array.isArray(value) ? value : [];
    const set = (it: string[]): void => onChange(it.length > 0 ? it : undefined);
    if (values.length > 0)
      return <Checks label={label} options={values.map((it) => [it, it])} value={chosen} onChange={set} />;
    return <Input {...{ label, error }} value={chosen.join(";")} onChange={(it) => set(it ? it.split(/; */) : [])} />;
  }
  const text = String(value ?? "");
  const field = {
    label,
    error,
    value: text,
    onChange: (it: string) => onChange(it === "" ? undefined : option === "heading_row" ? Number(it) : it),
  };
  function dropDown(options: Options, defaultLabel: string): ReactElement {
    const isListed = !text || options.some(([it]) => it === text);
    return (
      <Select
        {...field}
        blank={isRequired ? t("choose") : defaultLabel}
        options={isListed ? options : [[text, text], ...options]}
      />
    );
  }
  const toOptions = (all: string[]): Options => all.map((it) => [it, it]);
  const prefix = CHOICES[option];
  if (prefix) {
    const options: Options = values.length > 0 ? values.map((it) => [it, t.code(prefix, it)]) : t.options(prefix);
    return dropDown(options, t(prefix === "decision" ? "undecided" : "unambiguous"));
  }
  if (option === "zone")
    return dropDown(toOptions([...new Set(["UTC", ...Intl.supportedValuesOf("timeZone")])]), t("unstated"));
  if (values.length > 0) return dropDown(toOptions(values), t("automatic"));
  if (option === "date_format") return <Input hint={t("dateFormatHint")} {...field} />;
  if (option === "heading_row") return <Input placeholder={t("automatic")} type="number" min={1} {...field} />;
  if (option !== "encoding") return <Input placeholder={t("automatic")} {...field} />;
  return (
    <>
      <Input placeholder={t("automatic")} list={id} {...field} />
      <datalist id={id}>
        {ENCODINGS.map((it) => (
          <option key={it} value={it} />
        ))}
      </datalist>
    </>
  );
}
