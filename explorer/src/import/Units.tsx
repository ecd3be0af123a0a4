/** The questions about headings that may state a unit or a multiplier, such as `Peso neto (TM)`. */
import { type ReactElement, useState } from "react";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { Select } from "../ui/fields";
import type { FieldWords } from "./fields";
import css from "./import.module.css";
import { columnsOf, fieldKey, type Rule } from "./mapping";
import type { RowError } from "./reading";
import type { Source } from "./sources";

/** The usual powers of ten. The conversion dialog takes any other. */
const SCALES = [0, 3, 6, -3];

interface Props {
  /** The draft's questions and the rows' errors. */
  problems: Pick<RowError, "remedy">[];
  sources: Source[];
  words: FieldWords;
  onChange: (field: string, rule: Rule) => void;
}

const keyOf = ({ field, rule }: Source): string => JSON.stringify([field, columnsOf(rule)]);

/** Returns the keys of the fields about whose unit the node asks. */
export function fieldsWithUnclearUnit(problems: Props["problems"]): string[] {
  const fields = new Set(problems.flatMap((it) => (it.remedy?.option === "fields" && it.remedy.values) || []));
  return [...fields].map(fieldKey);
}

/** Asks for the `scale` of each such column. An answered question stays visible, so that the user can change it. */
export function Units({ problems, sources, words, onChange }: Props): ReactElement {
  const t = useText("import");
  const format = useFormat();
  const [answered, setAnswered] = useState<string[]>([]);
  const asked = fieldsWithUnclearUnit(problems);
  const labelOf = (scale: number): string =>
    t(scale === 0 ? "unit.keep" : scale > 0 ? "unit.multiply" : "unit.divide", { factor: 10 ** Math.abs(scale) });
  function question(source: Source): ReactElement {
    const { field, rule, columns } = source;
    const column = format.list(columns.map((it) => it.label));
    return (
      <Note key={field} tone={rule?.scale === undefined ? "suspended" : "neutral"}>
        <p>{t("unit.question", { column, field: words.title(field) })}</p>
        <div className={css.answer}>
          <Select
            label={t("unit.label", { column })}
            options={[...new Set([...SCALES, rule?.scale ?? 0])].map((it) => [String(it), labelOf(it)])}
            value={String(rule?.scale ?? "")}
            onChange={(it) => {
              setAnswered([...answered, keyOf(source)]);
              onChange(field, { ...rule, scale: it === "" ? undefined : Number(it) });
            }}
          />
        </div>
      </Note>
    );
  }
  const isAsked = (it: Source): boolean => asked.includes(fieldKey(it.field)) || answered.includes(keyOf(it));
  return <>{sources.filter((it) => it.columns.length > 0 && isAsked(it)).map(question)}</>;
}
