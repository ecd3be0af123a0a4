/** The dialog in which a field's values are translated and reshaped. */
import { type ReactElement, useId, useState } from "react";
import { useText } from "../text";
import { Button, Check, Input, type Options, Select } from "../ui/fields";
import { FormDialog } from "../ui/forms";
import { Actions, Row } from "../ui/layout";
import { Table } from "../ui/tables";
import css from "./import.module.css";
import { columnsOf, fieldKey, type Rule, withColumns } from "./mapping";

/**
 * The wildcard of a translation table. As the source, it matches all unlisted values. As the target, it leaves the
 * value unchanged.
 */
const ANY = "*";

interface CodeProps {
  label: string;
  value: string;
  onChange: (value: string) => void;
  choices?: Options;
}

/** A text field in a table, with suggestions. */
export function CodeInput({ label, value, onChange, choices = [] }: CodeProps): ReactElement {
  const id = useId();
  return (
    <>
      <input
        aria-label={label}
        autoComplete="off"
        list={id}
        value={value}
        onChange={(it) => onChange(it.target.value)}
      />
      <datalist id={id}>
        {choices.map(([code, text]) => (
          <option key={code} value={code} label={text} />
        ))}
      </datalist>
    </>
  );
}

interface Props {
  title: string;
  rule: Rule;
  /** The columns of the file. */
  columns: Options;
  /** Values that the column is known to have. */
  values: string[];
  choices: Options;
  /** The other mapped fields. The user can choose one as the rule's `when` condition. */
  otherFields: Options;
  onChange: (rule: Rule) => void;
  onClose: () => void;
}

type Pair = [from: string, to: string];
const isKeepAll = ([from, to]: Pair): boolean => from === ANY && to === ANY;

export function Conversion({ title, values, choices, otherFields, onChange, onClose, ...props }: Props): ReactElement {
  const t = useText("import", "common");
  const [rule, setRule] = useState(props.rule);
  const initialPairs = Object.entries(props.rule.codes ?? {});
  const [pairs, setPairs] = useState(initialPairs.filter((it) => !isKeepAll(it)));
  const [keepsUnlisted, setKeepsUnlisted] = useState(initialPairs.some(isKeepAll));
  const unlisted = values.filter((value) => !pairs.some(([from]) => from === value));

  async function apply(): Promise<void> {
    const trimmedPairs: Pair[] = pairs.map(([from, to]) => [from.trim(), to.trim()]);
    if (keepsUnlisted && trimmedPairs.length > 0) trimmedPairs.push([ANY, ANY]);
    const duplicate = trimmedPairs.find(([from], index) => trimmedPairs.findIndex((it) => it[0] === from) !== index);
    if (duplicate) throw new Error(t("twice", { value: duplicate[0] }));
    onChange({ ...rule, codes: trimmedPairs.length > 0 ? Object.fromEntries(trimmedPairs) : undefined });
  }
  const numberInput = (step: "pad" | "take" | "scale" | "round"): ReactElement => (
    <Input
      type="number"
      min={{ pad: 1, take: 1, scale: -9, round: 0 }[step]}
      max={step === "scale" ? 9 : 255}
      label={t(`rule.${step}`)}
      value={String(rule[step] ?? "")}
      onChange={(it) => setRule({ ...rule, [step]: it === "" ? undefined : Number(it) })}
    />
  );
  const pairColumn = (title: string, side: 0 | 1, choices?: Options) => ({
    title,
    cell: ([index, pair]: [number, Pair]) => (
      <CodeInput
        label={`${title} ${index + 1}`}
        choices={choices}
        value={pair[side]}
        onChange={(it) => setPairs(pairs.with(index, pair.with(side, it) as Pair))}
      />
    ),
  });
  const joinedColumns = columnsOf(rule);
  const joinedColumnSelect = (index: number): ReactElement => {
    const name = joinedColumns[index] ?? "";
    const isListed = !name || props.columns.some(([it]) => it === name);
    return (
      <Select
        key={index}
        label={t("rule.columns", { count: index + 1 })}
        blank={t("noColumn")}
        options={isListed ? props.columns : [[name, name], ...props.columns]}
        value={name}
        onChange={(it) => setRule(withColumns(rule, joinedColumns.toSpliced(index, 1, it).filter(Boolean)))}
      />
    );
  };
  const when = otherFields.find(([name]) => fieldKey(name) === fieldKey(rule.when ?? ""))?.[0] ?? "";
  return (
    <FormDialog title={`${t("convert")}: ${title}`} submit={t("apply")} onSubmit={apply} onClose={onClose}>
      {joinedColumns.length > 0 && (
        <>
          <Row>
            {/* One select for each column after the first, and an empty one for adding a column. */}
            {joinedColumns.map((_, index) => joinedColumnSelect(index + 1))}
            {rule.columns && (
              <Input label={t("rule.join")} value={rule.join ?? " "} onChange={(join) => setRule({ ...rule, join })} />
            )}
          </Row>
          <div className={css.pairs}>
            <h3>{t("translations")}</h3>
            <Table<[number, Pair]>
              label={t("translations")}
              empty={t("noTranslations")}
              rows={[...pairs.entries()]}
              columns={[
                pairColumn(t("from"), 0),
                pairColumn(t("to"), 1, choices),
                {
                  title: t("remove"),
                  cell: ([index]) => (
                    <Button
                      kind="link"
                      aria-label={`${t("remove")} ${index + 1}`}
                      onClick={() => setPairs(pairs.toSpliced(index, 1))}
                    >
                      {t("remove")}
                    </Button>
                  ),
                },
              ]}
            />
            <Actions>
              <Button onClick={() => setPairs([...pairs, ...unlisted.map((it): Pair => [it, it])])}>
                {t("addValues")}
              </Button>
              <Button onClick={() => setPairs([...pairs, ["", ""]])}>{t("addValue")}</Button>
            </Actions>
            {pairs.length > 0 && <small>{t("translationHint")}</small>}
            {pairs.length > 0 && <Check label={t("keepOthers")} checked={keepsUnlisted} onChange={setKeepsUnlisted} />}
          </div>
          <Row>
            {numberInput("pad")}
            {numberInput("take")}
            {numberInput("scale")}
          </Row>
          <Row>
            {numberInput("round")}
            <Input
              label={t("rule.prefix")}
              value={rule.prefix ?? ""}
              onChange={(it) => setRule({ ...rule, prefix: it || undefined })}
            />
          </Row>
        </>
      )}
      <Select
        label={t("rule.when")}
        blank={t("always")}
        options={otherFields}
        value={when}
        onChange={(it) => setRule({ ...rule, when: it || undefined })}
      />
    </FormDialog>
  );
}
