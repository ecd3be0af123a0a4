/** Small components of the import's column step: a drop-down list of codes, and the badge of a proposed value. */
import type { ReactElement } from "react";
import { useText } from "../text";
import type { Options } from "../ui/fields";
import css from "./import.module.css";

export const ProposedBadge = (): ReactElement => <mark className={css.proposed}>{useText("import")("proposed")}</mark>;

interface Props {
  label: string;
  options: Options;
  /** The chosen code; undefined until one is chosen. The empty string is a valid code. */
  value: string | undefined;
  /** Whether the user can clear the selection. */
  isClearable?: boolean;
  onChange: (value: string | undefined) => void;
}

/** A drop-down list of codes for a table cell. The current value is offered even if `options` does not contain it. */
export function CodeSelect({ label, options, value, isClearable, onChange }: Props): ReactElement {
  const t = useText("import", "common");
  const isUnlisted = value !== undefined && !options.some(([code]) => code === value);
  // Each option value is a code prefixed with "=", so that the empty code differs from "nothing chosen".
  return (
    <select
      aria-label={label}
      value={value === undefined ? "" : `=${value}`}
      onChange={({ target }) => onChange(target.value ? target.value.slice(1) : undefined)}
    >
      {(isClearable || value === undefined) && <option value="">{t("choose")}</option>}
      {isUnlisted && <option value={`=${value}`}>{value || t("leaveEmpty")}</option>}
      {options.map(([code, text]) => (
        <option key={code} value={`=${code}`}>
          {text || code}
        </option>
      ))}
    </select>
  );
}
