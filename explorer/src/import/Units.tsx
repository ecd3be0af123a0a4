/** The units of a file's masses, quantities and money: the question about each column, and how the column was read. */
import { type ReactElement, useState } from "react";
import { useWords } from "../records/words";
import { type Key, useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { Select } from "../ui/fields";
import type { FieldWords } from "./fields";
import css from "./import.module.css";
import { columnsOf, fieldKey, type Mapping, type Rule, ruleOf } from "./mapping";
import type { FilePreview, RowError, UnitQuestion } from "./reading";
import type { Source } from "./sources";

/** The answer for a unit that no power of ten converts. The column gets no `scale`, so the node refuses its rows. */
const OTHER = "other";

/** A field of a control result, whose format suits every amount with a unit or a currency. */
const QUANTITY = "/lines/0/quantity";

interface Props {
  questions?: UnitQuestion[];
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

/** Whether the mapping lacks a required answer. */
export const hasOpenUnits = (mapping: Mapping, questions: UnitQuestion[] = []): boolean =>
  questions.some((it) => it.required && ruleOf(mapping, it.field)?.scale === undefined);

/** Asks for the `scale` of each such column. An answered question stays visible, so that the user can change it. */
export function Units({ questions = [], problems, sources, words, onChange }: Props): ReactElement {
  const t = useText("import");
  const format = useFormat();
  const recordWords = useWords();
  const [answers, setAnswers] = useState<Record<string, string>>({});
  const asked = fieldsWithUnclearUnit(problems);
  function optionsOf({ sample, choices }: UnitQuestion, scale: number | undefined): [string, string][] {
    const options = choices.map(({ scale, unit, power }): [string, string] => {
      const name = unit ? recordWords.value(`${QUANTITY}/unit`, unit) : t("unit.any");
      return [String(scale), t(`unit.power${power}` as Key<"import">, { sample, unit: name })];
    });
    // The conversion dialog and a mapping file can set any other power of ten.
    if (scale !== undefined && !choices.some((it) => it.scale === scale))
      options.push([String(scale), t(scale > 0 ? "unit.multiply" : "unit.divide", { factor: 10 ** Math.abs(scale) })]);
    return [...options, [OTHER, t("unit.other")]];
  }
  function control(source: Source): ReactElement | undefined {
    const { field, rule, columns } = source;
    // The node's question is outdated if the user has since chosen another column.
    const question = questions.find(
      (it) => fieldKey(it.field) === fieldKey(field) && columns.some((own) => it.column.includes(own.heading)),
    );
    const answer = answers[keyOf(source)];
    if (!question || !(question.required || asked.includes(fieldKey(field)) || answer !== undefined)) return undefined;
    const column = format.list(columns.map((it) => it.label));
    const value = String(rule?.scale ?? (answer === OTHER ? OTHER : ""));
    return (
      <Note key={field} tone={rule?.scale === undefined ? "suspended" : "neutral"}>
        <p>{t("unit.question", { sample: question.sample, column, field: words.title(field) })}</p>
        {question.titles.length > 0 && <p>{t("unit.titles", { titles: question.titles.join(" · ") })}</p>}
        <div className={css.answer}>
          <Select
            label={t("unit.label", { column })}
            hint={value === OTHER ? t("unit.otherHint") : undefined}
            options={optionsOf(question, rule?.scale)}
            value={value}
            onChange={(it) => {
              setAnswers({ ...answers, [keyOf(source)]: it });
              onChange(field, { ...rule, scale: it === "" || it === OTHER ? undefined : Number(it) });
            }}
          />
        </div>
      </Note>
    );
  }
  return <>{sources.map(control)}</>;
}

/** Says how the node read each column of amounts, with a value of the file. */
export function Amounts({ amounts = [] }: Pick<FilePreview, "amounts">): ReactElement {
  const t = useText("import");
  const format = useFormat();
  const words = useWords();
  const text = ({ amount, unit }: (typeof amounts)[number]["read_as"]): string =>
    words.value(QUANTITY, unit ? { amount, unit } : { amount });
  if (amounts.length === 0) return <></>;
  return (
    <Note>
      {amounts.map(({ column, written, read_as, largest }, index) => (
        <p key={index}>
          {t("unit.reading", {
            ...{ column, written, amount: text(read_as) },
            ...{ count: largest.length, largest: format.list(largest.map(text)) },
          })}
        </p>
      ))}
    </Note>
  );
}
