/** The options with which a file is read, and the mapping file that stores them. */
import { useMutation } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useRef } from "react";
import { type Key, useText } from "../text";
import { announce, ErrorNote } from "../ui/feedback";
import { Button } from "../ui/fields";
import { download } from "../ui/files";
import { Actions, Stack } from "../ui/layout";
import css from "./import.module.css";
import { EntryError, fromToml, type Mapping, toToml, withStatedUnits } from "./mapping";
import { OptionField } from "./OptionField";
import { Problem } from "./parts";
import type { MappedKind, RowError } from "./reading";

interface Props {
  mapping: Mapping;
  onChange: (mapping: Mapping) => void;
}

const OPTIONS = [
  ...["days", "decimal", "zone", "date_format", "sheet", "encoding", "separator", "heading_row"],
  ...["hidden_rows", "struck_rows", "equal_rows", "empty"],
] as const;

/** The options that are shown only after they have a value. The node prompts for them when a file needs them. */
const PROMPTED_OPTIONS = ["typed_dates", "typed_numbers", "harmless"] as const;

/**
 * The form in which the user sets how the file is read. `errors` are the row errors of the last preview. If setting an
 * option would fix some of them, the first such error is shown at that option.
 */
export function Options(props: Props & { kind: MappedKind; errors: RowError[]; children: ReactNode }): ReactElement {
  const { kind, errors, mapping, onChange, children } = props;
  const t = useText("import");
  const rowErrorText = useText("rowErrors");
  function errorOf(option: string): string | undefined {
    const first = errors.find((it) => it.remedy?.option === option && rowErrorText.has(it.code ?? ""));
    return first && `${t("line")} ${first.line}: ${rowErrorText(first.code as Key<"rowErrors">)}`;
  }
  const field = (option: Exclude<keyof Mapping, "fields">): ReactElement => (
    <OptionField
      key={option}
      option={option}
      values={option === "harmless" ? mapping.harmless : undefined}
      value={mapping[option]}
      error={mapping[option] === undefined ? errorOf(option) : undefined}
      onChange={(it) => onChange({ ...mapping, [option]: it })}
    />
  );
  return (
    <Stack>
      <div className={css.options}>
        {OPTIONS.filter((it) => it !== "equal_rows" || kind !== "authorizations").map(field)}
      </div>
      {PROMPTED_OPTIONS.filter((it) => mapping[it]).map(field)}
      {children}
    </Stack>
  );
}

/** The buttons that load, download and reset a mapping. `blank` is the mapping with which a file starts. */
export function MappingFile({
  kind,
  mapping,
  blank = {},
  onChange,
}: Props & { kind: MappedKind; blank?: Mapping }): ReactElement {
  const t = useText("import");
  const input = useRef<HTMLInputElement>(null);
  const save = useMutation({
    mutationFn: async () => download(`${kind}.toml`, await toToml(withStatedUnits(kind, mapping)), "application/toml"),
  });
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
        <Button kind="link" onClick={() => onChange(blank)}>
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
      {load.error && (
        <Problem detail={load.error.message}>
          {t("badMapping")} {load.error instanceof EntryError && t("badEntry", { key: load.error.key })}
        </Problem>
      )}
      {save.error && <ErrorNote error={save.error} />}
    </>
  );
}
