/** The first lines of the import step for columns: what the user must still answer or check. */
import type { ReactElement } from "react";
import { useFormat, useText } from "../text";
import { Verdict } from "../ui/marks";
import { errorsOf, useOptionLabel } from "./causes";
import { useFieldWords } from "./fields";
import { fieldKey } from "./mapping";
import type { Answers, Question } from "./Questions";
import type { MappedKind } from "./reading";
import { fileColumns, isNamed, type MappingState, type Source, sourcesOf, translationOf } from "./sources";
import { hasDraftedCodes } from "./Translations";
import { fieldsWithUnclearUnit } from "./Units";

interface Props extends MappingState {
  kind: MappedKind;
  questions: Question[];
  /** The present value of each option. */
  answers: object;
}

export function Attention({ kind, questions, answers, ...state }: Props): ReactElement {
  const t = useText("import");
  const format = useFormat();
  const words = useFieldWords(kind);
  const labelOf = useOptionLabel();
  const sources = sourcesOf(state, fileColumns(state));
  const errors = errorsOf(state.preview);
  const unclearUnits = fieldsWithUnclearUnit([...(state.draft?.questions ?? []), ...errors]);
  const needsAnswer = (source: Source): boolean =>
    (source.isRequired && !source.rule) ||
    (unclearUnits.includes(fieldKey(source.field)) && source.rule?.scale === undefined) ||
    (hasDraftedCodes(source) && !!source.drafted?.codes.some((it) => translationOf(source, it) === undefined));
  const hasErrors = ({ columns }: Source): boolean =>
    columns.some((column) => errors.some((it) => isNamed(column, it.field)));
  const titles = (matches: (source: Source) => boolean): string[] =>
    sources.filter(matches).map((it) => words.title(it.field));
  const options = questions.map((it) => it.remedy.option).filter((it) => (answers as Answers)[it] === undefined);
  const open = [...options.map(labelOf), ...titles(needsAnswer)];
  const faulty = titles((it) => hasErrors(it) && !needsAnswer(it));
  const proposed = titles((it) => it.isProposed);
  const errorText = faulty.length > 0 && t("attention.errors", { fields: format.list(faulty) });
  if (open.length > 0) {
    return (
      <Verdict tone="suspended" detail={[`${format.list(open)}.`, errorText].filter(Boolean).join(" ")}>
        {t("attention.open", { count: open.length })}
      </Verdict>
    );
  }
  return (
    <Verdict tone={errorText ? "suspended" : "neutral"} detail={errorText}>
      {t(proposed.length > 0 ? "attention.proposed" : "attention.none", { count: proposed.length })}
    </Verdict>
  );
}
