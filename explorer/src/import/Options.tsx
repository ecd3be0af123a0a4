/** The options with which a file is read, and the mapping file that stores them. */
import { useMutation } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useRef } from "react";
import { type Key, useText } from "../text";
import { announce, ErrorNote } from "../ui/feedback";
import { Button, Checks, Input, Select } from "../ui/fields";
import { download } from "../ui/files";
import { Actions, Stack } from "../ui/layout";
import { optionFor } from "./causes";
import css from "./import.module.css";
import { columnNames, fold, fromToml, type Mapping, toToml } from "./mapping";
import { Problem } from "./parts";
import type { MappedKind, Reading, RowError } from "./reading";

interface Props {
  mapping: Mapping;
  onChange: (mapping: Mapping) => void;
}

const ENCODINGS = [
  ...["utf-8", "utf-16le", "windows-1250", "windows-1251", "windows-1252", "windows-1256", "iso-8859-15"],
  ...["macintosh", "cp437", "cp850", "cp852", "euc-kr", "gb18030", "shift_jis"],
];

/** `errors` are those of the last reading. An option that settles some of them says so until it has a value. */
export function Options({
  columns,
  kind,
  errors,
  mapping,
  onChange,
  children,
}: Props & { columns: Reading["columns"]; kind: MappedKind; errors: RowError[]; children: ReactNode }): ReactElement {
  const [t, causes] = [useText("import"), useText("rowErrors")];
  function errorOf(name: keyof Mapping): string | undefined {
    const first = mapping[name] === undefined ? errors.find((it) => optionFor(it) === name) : undefined;
    return first && `${t("line")} ${first.line}: ${causes(first.code as Key<"rowErrors">)}`;
  }
  const bind = (name: Exclude<keyof Mapping, "fields" | "ignore" | "empty">) => ({
    label: t(`option.${name}`),
    error: errorOf(name),
    value: String(mapping[name] ?? ""),
    onChange: (it: string) =>
      onChange({ ...mapping, [name]: it === "" ? undefined : name === "heading_row" ? Number(it) : it }),
  });
  const named = columnNames(columns);
  const ignored = (mapping.ignore ?? []).map(
    (name) => named.find(([it], at) => fold(it) === fold(name) || name === `#${at + 1}`)?.[0] ?? name,
  );
  const suggestions = { zones: ["UTC", ...Intl.supportedValuesOf("timeZone")], encodings: ENCODINGS };
  return (
    <Stack>
      <div className={css.options}>
        <Select blank={t("unambiguous")} options={t.options("days")} {...bind("days")} />
        <Select blank={t("unambiguous")} options={t.options("decimal")} {...bind("decimal")} />
        <Input list="import-zones" {...bind("zone")} />
        <Input hint={t("dateFormatHint")} {...bind("date_format")} />
        <Input placeholder={t("automatic")} {...bind("sheet")} />
        <Input placeholder={t("automatic")} list="import-encodings" {...bind("encoding")} />
        <Input placeholder={t("automatic")} {...bind("separator")} />
        <Input placeholder={t("automatic")} type="number" min={1} {...bind("heading_row")} />
        <Select blank={t("undecided")} options={t.options("decision")} {...bind("hidden_rows")} />
        <Select blank={t("undecided")} options={t.options("decision")} {...bind("struck_rows")} />
        {kind !== "authorizations" && (
          <Select blank={t("undecided")} options={t.options("decision")} {...bind("equal_rows")} />
        )}
        <Input
          label={t("option.empty")}
          error={errorOf("empty")}
          value={mapping.empty?.join(";") ?? ""}
          onChange={(it) => onChange({ ...mapping, empty: it ? it.split(/; */) : undefined })}
        />
      </div>
      {Object.entries(suggestions).map(([name, values]) => (
        <datalist key={name} id={`import-${name}`}>
          {values.map((it) => (
            <option key={it} value={it} />
          ))}
        </datalist>
      ))}
      {children}
      {named.length > 0 && (
        <Checks
          label={t("ignore")}
          options={named}
          value={ignored}
          onChange={(it) => onChange({ ...mapping, ignore: it.length > 0 ? it : undefined })}
        />
      )}
    </Stack>
  );
}

export function MappingFile({ name, mapping, onChange }: Props & { name: string }): ReactElement {
  const [t, input] = [useText("import"), useRef<HTMLInputElement>(null)];
  const save = useMutation({ mutationFn: async () => download(name, await toToml(mapping), "application/toml") });
  const load = useMutation({
    mutationFn: fromToml,
    onSuccess(loaded) {
      onChange(loaded);
      announce(t("mappingLoaded"));
    },
  });
  return (
    <>
      <Actions>
        <Button kind="link" onClick={() => input.current?.click()}>
          {t("loadMapping")}
        </Button>
        <Button kind="link" onClick={() => save.mutate()}>
          {t("saveMapping")}
        </Button>
        <Button kind="link" onClick={() => onChange({})}>
          {t("resetMapping")}
        </Button>
        <input
          ref={input}
          hidden
          type="file"
          accept=".toml"
          onChange={({ target }) => {
            if (target.files?.[0]) load.mutate(target.files[0]);
            target.value = "";
          }}
        />
      </Actions>
      {load.error && <Problem detail={load.error.message}>{t("badMapping")}</Problem>}
      {save.error && <ErrorNote error={save.error} />}
    </>
  );
}
