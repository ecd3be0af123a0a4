/**
 * The questions that the user must answer before a file can be imported. Each question shows an input field for
 * the import option that resolves it.
 */
import { type ReactElement, useState } from "react";
import { ApiError } from "../api/client";
import { useText } from "../text";
import { NodeDetail, Note } from "../ui/feedback";
import { COLUMN_STEP_OPTIONS, useOptionLabel } from "./causes";
import { ProposedBadge } from "./Choice";
import css from "./import.module.css";
import { type Answer, hasControl, OptionField } from "./OptionField";
import type { FilePreview, Remedy, RowError } from "./reading";

export interface Question {
  code?: string;
  /** The node's description of the problem, in English. */
  detail: string;
  remedy: Remedy;
}

export type Answers = Partial<Record<string, Answer>>;

type ImportProblem = Omit<Question, "remedy"> & { remedy?: Remedy | null };

const MAX_OFFERED_VALUES = 50;

/**
 * Groups problems by the import option that would fix them, and returns one question per option. If the option takes a
 * list, the question offers the values from all problems in the group.
 */
export function questionsOf(problems: (ImportProblem | Error | null | undefined)[]): Question[] {
  const questions = new Map<string, Question>();
  for (const problem of problems) {
    const candidate =
      problem instanceof Error
        ? problem instanceof ApiError && { detail: "", remedy: problem.fieldError.remedy }
        : problem;
    if (!candidate || !candidate.remedy || COLUMN_STEP_OPTIONS.includes(candidate.remedy.option)) continue;
    // `all` means that the option takes all of the `values`, not just one.
    const { option, values, all } = candidate.remedy;
    const existing = questions.get(option);
    if (!existing) questions.set(option, { ...candidate, remedy: candidate.remedy });
    else if (all && existing.remedy.values.length < MAX_OFFERED_VALUES) {
      existing.remedy = { option, all, values: [...new Set([...existing.remedy.values, ...values])] };
    }
  }
  return [...questions.values()];
}

/** Converts a row's error to the input of `questionsOf`. */
export const problemOfRow = ({ code, cause, field, value, reason, line, remedy }: RowError): ImportProblem => ({
  code: cause ? `${code}.${cause}` : code,
  detail: [`line ${line}:`, field, value && JSON.stringify(value), reason].filter(Boolean).join(" "),
  remedy,
});

/** Whether a preview's problem is shown as a question. */
export const isQuestion = (problem: FilePreview["problem"]): boolean => questionsOf([problem]).length > 0;

/** Converts answers to strings, for a form that stores its options as text. */
export const asTexts = (answers: Answers): Record<string, string> =>
  Object.fromEntries(Object.entries(answers).map(([option, it]) => [option, String(it ?? "")]));

interface Props {
  questions: Question[];
  /** The present value of each option. */
  answers: object;
  /** The options whose value is only proposed. */
  proposed?: string[];
  onChange: (changes: Answers) => void;
}

/** Shows the questions. An answered question stays visible, so that the user can change the answer. */
export function Questions({ questions, answers, proposed = [], onChange }: Props): ReactElement {
  const t = useText("import");
  const causes = useText("rowErrors", "causes");
  const labelOf = useOptionLabel();
  const [earlierQuestions, setEarlierQuestions] = useState<Question[]>([]);
  const valueOf = ({ remedy }: Question): Answer => (answers as Answers)[remedy.option];
  const isStillAsked = ({ remedy }: Question): boolean => questions.some((it) => it.remedy.option === remedy.option);
  const shown = questionsOf([
    ...earlierQuestions.filter((it) => valueOf(it) !== undefined || isStillAsked(it)),
    ...questions,
  ]);
  const title = ({ code, remedy }: Question): string | undefined =>
    t.first(`question.${remedy.option}`) ?? causes.first(code);
  function answer(question: Question, value: Answer): void {
    setEarlierQuestions(shown);
    onChange({ [question.remedy.option]: value });
  }
  return (
    <>
      {shown.map((question) => {
        const { option, values } = question.remedy;
        const value = valueOf(question);
        return (
          <Note key={option} tone={value === undefined || proposed.includes(option) ? "suspended" : "neutral"}>
            <p>{title(question)}</p>
            <div className={css.detail}>
              <NodeDetail text={question.detail} />
            </div>
            {hasControl(option) ? (
              <div className={css.answer}>
                <OptionField isRequired {...{ option, values, value }} onChange={(it) => answer(question, it)} />
                {proposed.includes(option) && <ProposedBadge />}
              </div>
            ) : (
              <p>{t("setOption", { option: labelOf(option) })}</p>
            )}
          </Note>
        );
      })}
    </>
  );
}
