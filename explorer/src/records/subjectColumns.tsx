/** The columns of a list of control results that come from the documents: goods, origin and operators. */
import { useFormat, useText } from "../text";
import type { Column } from "../ui/tables";
import css from "./records.module.css";
import type { Result } from "./results";
import { useWords } from "./words";

/** The HS codes, origins and operators that a cell shows. An export has all. */
const SHOWN = 2;

type Operator = NonNullable<Result["subject"]>["operators"][number];

export function useSubjectColumns(): Column<Result>[] {
  const [t, l, words, format] = [useText("resultFields"), useText("resultLinks"), useWords(), useFormat()];
  const role = (it: Operator): string => words.value("/operators/0/role", it.role);
  const identifier = (it: Operator): string => [it.scheme, it.value].filter(Boolean).join(" ");
  return [
    {
      title: l("goods"),
      text: ({ subject }) => subject && [subject.hs.join(", "), subject.description].filter(Boolean).join(": "),
      cell: ({ subject }) =>
        subject && (
          <div className={css.goods}>
            {subject.hs
              .slice(0, SHOWN)
              .map((it) => words.value("/lines/0/hs", it))
              .join(", ")}{" "}
            {subject.hs.length > SHOWN && l("moreCodes", { count: subject.hs.length - SHOWN })}
            <small className={css.clipped} title={subject.description ?? undefined}>
              {subject.description}
            </small>
          </div>
        ),
    },
    {
      title: t("field.origin"),
      text: ({ subject }) => subject?.origins.join(", "),
      cell: ({ subject }) => {
        const names = subject?.origins.map((it) => format.country(it)) ?? [];
        return [...names.slice(0, SHOWN), ...(names.length > SHOWN ? ["…"] : [])].join(", ");
      },
    },
    {
      title: t("field.operators"),
      text: ({ subject }) =>
        subject?.operators.map((it) => [role(it), identifier(it)].filter(Boolean).join(": ")).join(", "),
      cell: ({ subject }) =>
        subject?.operators.slice(0, SHOWN).map((it, at) => (
          <small key={at} className={css.operator} title={role(it)}>
            {identifier(it)}
            {at === SHOWN - 1 && subject.operators.length > SHOWN && " …"}
          </small>
        )),
    },
  ];
}
