/** Shows how the node parsed a table of declarations, and lets the user change the mapping and the options. */
import type { ReactElement } from "react";
import { errorsOf } from "../../import/causes";
import { Columns } from "../../import/Columns";
import { useDeclarationWords } from "../../import/declarations";
import { columnsOf, normalizeName, type Mapping, ruleOf } from "../../import/mapping";
import { MappingFile, Options } from "../../import/Options";
import { FileFormatSummary, Notices, Problem } from "../../import/parts";
import { isQuestion, Questions, questionsOf } from "../../import/Questions";
import type { FilePreview, Upload } from "../../import/reading";
import { SavedMappings } from "../../import/Saved";
import { Amounts } from "../../import/Units";
import { useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Input, Select } from "../../ui/fields";
import { Stack } from "../../ui/layout";
import css from "./analytics.module.css";

export interface Settings {
  mapping: Mapping;
  /** The value of a field in all rows, if no column supplies the field. */
  defaults: Record<string, string>;
}

/** The node's preview, with the file and the settings that produced it. */
export interface PreviewState extends Settings {
  file: Upload;
  /** The file as the node parsed it. */
  reading: FilePreview;
}

export const wasParsedWith = (lastPreview: PreviewState, { mapping, defaults }: Settings): boolean =>
  JSON.stringify([lastPreview.mapping, lastPreview.defaults]) === JSON.stringify([mapping, defaults]);

interface Props {
  /** The latest preview; undefined if the node could not parse the file. A file option may fix that. */
  lastPreview: PreviewState | undefined;
  /** The error of the latest preview request. */
  error: Error | null;
  settings: Settings;
  onChange: (changes: Partial<Settings>) => void;
  onLoad: (mapping: Mapping) => void;
}

/** Matches the fields that often have the same value in every row. The user can set a default for these fields. */
const DEFAULTABLE_FIELD_PATTERN = /(^direction|^transport_mode|^hs_edition|\/scheme|\/currency|\/unit)$/;

export function DeclarationMapping({
  lastPreview,
  error,
  settings: { mapping, defaults },
  onChange,
  onLoad,
}: Props): ReactElement {
  const t = useText("analytics");
  const importText = useText("import");
  const format = useFormat();
  const words = useDeclarationWords();
  const {
    problem,
    missing = [],
    unread = [],
    notices,
    amounts,
    unit_questions,
    fields = [],
  } = lastPreview?.reading ?? {};
  // The node parses the file again only when the user starts scoring. Until then, the page hides the problems that the
  // user has already fixed.
  const isStale = lastPreview && !wasParsedWith(lastPreview, { mapping, defaults });
  function isSupplied(field: string): boolean {
    const rule = ruleOf(mapping, field) ?? {};
    return Boolean(defaults[field]) || columnsOf(rule).length > 0 || (rule.value ?? "") !== "";
  }
  const stillMissing = isStale ? missing.filter((it) => !isSupplied(it)) : missing;
  const mappedColumns = Object.keys(mapping.fields ?? {}).flatMap((it) =>
    columnsOf(ruleOf(mapping, it) ?? {}).map(normalizeName),
  );
  const unusedColumns = isStale ? unread.filter((it) => !mappedColumns.includes(normalizeName(it))) : unread;
  const props = { kind: "declarations", mapping, onChange: (mapping: Mapping) => onChange({ mapping }) } as const;
  // A missing field that can have a default value gets an input in the "defaults" fieldset. The table of columns lists
  // the other required fields.
  const defaultFields = [...new Set([...Object.keys({ ...lastPreview?.defaults, ...defaults }), ...missing])].filter(
    (it) => DEFAULTABLE_FIELD_PATTERN.test(it),
  );
  const tableFields = fields.map((it) => ({
    ...it,
    required: (it.required || missing.includes(it.name)) && !defaultFields.includes(it.name),
  }));
  const hasBadColumns = !!problem && missing.length === 0 && !isQuestion(problem);
  function defaultValueInput(field: string): ReactElement {
    const options = words.choices(field);
    const input = {
      label: words.title(field),
      value: defaults[field] ?? "",
      onChange: (value: string) => onChange({ defaults: { ...defaults, [field]: value } }),
    };
    return options.length > 0 ? <Select key={field} options={options} {...input} /> : <Input key={field} {...input} />;
  }
  return (
    <Stack>
      {lastPreview && <FileFormatSummary {...lastPreview} />}
      <Questions
        questions={questionsOf([error, problem])}
        answers={mapping}
        onChange={(changes) => onChange({ mapping: { ...mapping, ...changes } })}
      />
      {problem && stillMissing.length > 0 && (
        <Problem detail={isStale ? "" : problem.detail}>
          {t("missingFields", { list: stillMissing.map(words.title).join("; ") })}
        </Problem>
      )}
      {hasBadColumns && <Problem detail={problem.detail}>{importText("badColumns")}</Problem>}
      {defaultFields.length > 0 && (
        <fieldset>
          <legend>
            <b>{t("defaults")}</b>
          </legend>
          <div className={css.fields}>{defaultFields.map(defaultValueInput)}</div>
        </fieldset>
      )}
      {lastPreview && (
        <Columns
          {...props}
          preview={{ ...lastPreview.reading, fields: tableFields, missing: [] }}
          previewMapping={lastPreview.mapping}
        />
      )}
      {unusedColumns.length > 0 && (
        <Note tone="suspended">{importText("unread", { list: format.list(unusedColumns) })}</Note>
      )}
      {!isStale && <Amounts amounts={amounts} />}
      <Notices notices={notices} />
      {mapping.zone && <small>{t("zoneIs", { zone: mapping.zone })}</small>}
      <details open={!lastPreview || hasBadColumns}>
        <summary>{t("readingOptions")}</summary>
        <Options {...props} errors={isStale ? [] : errorsOf(lastPreview?.reading)}>
          <SavedMappings {...props} unitQuestions={unit_questions} onChange={onLoad} />
          <MappingFile {...props} onChange={onLoad} />
        </Options>
      </details>
      {isStale && <small>{t("readAgain")}</small>}
    </Stack>
  );
}
