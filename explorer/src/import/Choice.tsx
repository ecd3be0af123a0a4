/** The small parts of the column step: a list of codes, and the mark of a proposal. */
import type { ReactElement } from "react";
import { useText } from "../text";
import type { Options } from "../ui/fields";
import css from "./import.module.css";

export const Proposed = (): ReactElement => <mark className={css.proposed}>{useText("import")("proposed")}</mark>;

interface Props {
  label: string;
  options: Options;
  /** Undefined until a code is chosen. The empty text is a code. */
  value: string | undefined;
  /** Whether the user can return to no choice. */
  isClearable?: boolean;
  onChange: (value: string | undefined) => void;
}

/** A list of codes in a table. It also offers a present value that the options lack. */
export function CodeSelect({ label, options, value, isClearable, onChange }: Props): ReactElement {
  const t = useText("import", "common");
  const isListed = value === undefined || options.some(([code]) => code === value);
  return (
    <select
      aria-label={label}
      value={value === undefined ? "" : `=${value}`}
      onChange={({ target }) => onChange(target.value ? target.value.slice(1) : undefined)}
    >
      {(isClearable || value === undefined) && <option value="">{t("choose")}</option>}
      {!isListed && <option value={`=${value}`}>{value || t("leaveEmpty")}</option>}
      {options.map(([code, text]) => (
        <option key={code} value={`=${code}`}>
          {text || code}
        </option>
      ))}
    </select>
  );
}
