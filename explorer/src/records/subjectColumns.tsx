/**
 * The goods, operators and route columns in a list of control results. Their values come from the private documents.
 */
import type { ReactElement } from "react";
import { isWithheld } from "../shared/fieldGroups";
import { useFormat, useText } from "../text";
import { Withheld } from "../ui/marks";
import type { Column } from "../ui/tables";
import { useOutlineWords } from "./outline";
import css from "./records.module.css";
import type { Result } from "./results";
import { useWords } from "./words";

/** The maximum number of HS codes, origins or operators in a cell. An export includes all of them. */
const MAX_SHOWN = 2;

type Operator = NonNullable<Result["subject"]>["operators"][number];

/** Shows the mark "withheld" in an empty cell, if the result's owner withholds the field at `pointer`. */
function WithheldMark({ result, pointer }: { result: Result; pointer: string }): ReactElement | false {
  return isWithheld(result.withheld ?? [], pointer) && <Withheld />;
}

export function useSubjectColumns(): Column<Result>[] {
  const t = useText("resultFields");
  const linkText = useText("resultLinks");
  const words = useWords();
  const format = useFormat();
  const outline = useOutlineWords();
  const role = (operator: Operator): string => words.value("/operators/0/role", operator.role);
  const rawIdentifier = (operator: Operator): string => [operator.scheme, operator.value].filter(Boolean).join(" ");
  return [
    {
      title: linkText("goods"),
      text: ({ subject }) => subject && [subject.hs.join(", "), subject.description].filter(Boolean).join(": "),
      cell(result) {
        const { subject } = result;
        if (!subject) return null;
        return (
          <div className={css.goods}>
            {subject.hs.length === 0 && <WithheldMark result={result} pointer="/lines/0/hs" />}
            {subject.hs
              .slice(0, MAX_SHOWN)
              .map((it) => words.value("/lines/0/hs", it))
              .join(", ")}{" "}
            {subject.hs.length > MAX_SHOWN && linkText("moreCodes", { count: subject.hs.length - MAX_SHOWN })}
            <small className={css.clipped} title={subject.description ?? undefined}>
              {subject.description}
            </small>
          </div>
        );
      },
    },
    { title: t("field.origin"), exportOnly: true, text: ({ subject }) => subject?.origins.join(", ") },
    {
      title: t("field.operators"),
      text: ({ subject }) =>
        subject?.operators.map((it) => [role(it), rawIdentifier(it)].filter(Boolean).join(": ")).join(", "),
      cell(result) {
        const { subject } = result;
        if (subject?.operators.length === 0) return <WithheldMark result={result} pointer="/operators/0/value" />;
        return subject?.operators.slice(0, MAX_SHOWN).map((operator, index) => (
          <small key={index} className={css.operator} title={role(operator)}>
            {format.identifier(operator)}
            {index === MAX_SHOWN - 1 &&
              subject.operators.length > MAX_SHOWN &&
              ` (+${subject.operators.length - MAX_SHOWN})`}
          </small>
        ));
      },
    },
    {
      title: t("field.route"),
      text: ({ subject }) => subject && outline.route(subject),
      cell(result) {
        const { subject } = result;
        if (!subject) return null;
        const originNames = subject.origins.map((it) => format.country(it));
        const origins = [...originNames.slice(0, MAX_SHOWN), ...(originNames.length > MAX_SHOWN ? ["…"] : [])].join(
          ", ",
        );
        return (
          <>
            {outline.route(subject) || <WithheldMark result={result} pointer="/route/departure" />}
            {origins && <small className={css.line}>{linkText("origins", { origins })}</small>}
          </>
        );
      },
    },
    {
      title: t("field.irregularities"),
      exportOnly: true,
      text: ({ subject, withdrawn }) => (subject && !withdrawn ? outline.irregularities(subject) : undefined),
    },
  ];
}
