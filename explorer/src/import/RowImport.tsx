/** Imports a list of authorizations or a table of control results: file, columns, preview, writing. */
import { useMutation } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { ApiError } from "../api/client";
import { useFormat, useText } from "../text";
import { ErrorNote, Loading } from "../ui/feedback";
import { Button, Check } from "../ui/fields";
import { Actions, Page, Section, Stack } from "../ui/layout";
import { useDraft } from "../ui/state";
import { errorsOf } from "./causes";
import { Columns } from "./Columns";
import { useFieldWords } from "./fields";
import { forAnyFile, type Mapping, zoned } from "./mapping";
import { MappingFile, Options } from "./Options";
import { FileField, HowRead, Problem, type Step, Steps } from "./parts";
import { Preview } from "./Preview";
import { read, type Reading, type RowKind, type Upload } from "./reading";
import { Run } from "./Run";
import { SavedMappings, Template } from "./Saved";
import { StatusOption } from "./Statuses";

/** A reading, with the file and the mapping from which the node made it. */
interface Read {
  file: Upload;
  mapping: Mapping;
  /** The reason with which the statuses of the list apply. */
  statuses?: string;
  reading: Reading;
}

const reveal = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: "center" });

/** The node names the missing fields only in the English detail. Any other detail is shown as it is. */
const MISSING = /^missing columns: ([^;]+)(?:; |$)/;

function ColumnProblem({ kind, detail }: { kind: RowKind; detail: string }): ReactElement {
  const [t, format, words] = [useText("import"), useFormat(), useFieldWords(kind)];
  const missing = MISSING.exec(detail)?.[1]?.split(", ").map(words.title);
  return (
    <Problem detail={detail.replace(MISSING, "")}>
      {t("badColumns")} {missing && t("missingFields", { list: format.list(missing) })}
    </Problem>
  );
}

export default function RowImport({ kind, list }: { kind: RowKind; list: string }): ReactElement {
  const [t, c] = [useText("import"), useText("common")];
  const draft = useDraft(`import:${kind}`, { mapping: {} as Mapping });
  // The days of authorizations are UTC.
  const proposed = (it: Mapping): Mapping => (kind === "authorizations" ? it : zoned(it));
  const mapping = proposed(draft.value.mapping);
  // This option changes statuses, so the user chooses it again for each file.
  const [statuses, setStatuses] = useState<string>();
  const [lacksReason, setLacksReason] = useState(false);
  // This option turns a check off, so it does not carry over to another file.
  const [irregular, setIrregular] = useState(false);
  const [restore, setRestore] = useState(false);
  const [file, setFile] = useState<Upload>();
  const [last, setLast] = useState<Read>();
  const [step, setStep] = useState<Step>("file");
  const settings = { mapping, accept_irregular_rfc: irregular || undefined, statuses: statuses || undefined };

  // Only the callback of the latest call runs, so a slow reading of an earlier file is dropped.
  const reader = useMutation({
    gcTime: 0,
    mutationFn: async ({
      file,
      ...options
    }: { file: Upload; mapping: Mapping } & Partial<typeof settings>): Promise<Read> => ({
      file,
      ...options,
      reading: await read(kind, file, options),
    }),
  });
  function choose(chosen: Upload | undefined): void {
    setFile(chosen);
    setLast(undefined);
    setIrregular(false);
    setStatuses(undefined);
    setLacksReason(false);
    setStep(chosen ? "columns" : "file");
    reader.reset();
    const kept = forAnyFile(mapping);
    draft.set({ mapping: kept });
    if (chosen) reader.mutate({ file: chosen, mapping: kept }, { onSuccess: setLast });
  }
  function preview(): void {
    setLacksReason(statuses === "");
    if (!file || reader.isPending || statuses === "") return;
    const onSuccess = (result: Read): void => {
      setLast(result);
      if (!result.reading.problem) setStep("preview");
    };
    reader.mutate({ file, ...settings }, { onSuccess });
  }
  function load(loaded: Mapping): void {
    draft.set({ mapping: loaded });
    // The loaded options may change the headings.
    if (file) reader.mutate({ file, ...settings, mapping: proposed(loaded) }, { onSuccess: setLast });
  }

  // A problem applies only to the mapping with which the node read the file.
  const isCurrent = last && JSON.stringify(proposed(last.mapping)) === JSON.stringify(mapping);
  const problem = !reader.isPending && !reader.error && isCurrent && last.reading.problem;
  return (
    <Page title={t(`title.${kind}`)} lead={t(`lead.${kind}`)}>
      <Steps steps={["file", "columns", "preview", "write"]} current={step} />
      {(step === "file" || step === "columns") && (
        <FileField value={file} hint={kind === "authorizations" ? t("xmlHint") : undefined} onChange={choose} />
      )}
      {step === "file" && <Template kind={kind} />}
      {last && <HowRead {...last} zone={last.mapping.zone} />}
      {step === "columns" && (
        <>
          {reader.error && (
            <div ref={reveal}>
              {reader.error instanceof ApiError && reader.error.code === "too-many-items" ? (
                <Problem detail={reader.error.message}>{t("tooManyRows")}</Problem>
              ) : (
                <ErrorNote error={reader.error} />
              )}
            </div>
          )}
          {problem && (
            <div ref={reveal}>
              <ColumnProblem kind={kind} detail={problem.detail} />
            </div>
          )}
          {!last && reader.isPending ? (
            <Loading />
          ) : (
            <fieldset disabled={reader.isPending}>
              <Stack>
                <Section title={t("step.columns")}>
                  <SavedMappings kind={kind} mapping={mapping} onChange={load} />
                  <MappingFile name={`${kind}.toml`} mapping={mapping} onChange={load} />
                  {last && (
                    <Columns
                      kind={kind}
                      reading={last.reading}
                      outdated={(statuses !== undefined) !== (last.statuses !== undefined) ? "status" : undefined}
                      readWith={last.mapping}
                      mapping={mapping}
                      onChange={(mapping) => draft.set({ mapping })}
                    />
                  )}
                </Section>
                <Section title={t("options")}>
                  <Options
                    kind={kind}
                    columns={last?.reading.columns ?? []}
                    errors={errorsOf(last?.reading)}
                    mapping={mapping}
                    onChange={(mapping) => draft.set({ mapping })}
                  >
                    {kind === "authorizations" && (
                      <Check label={t("irregular")} checked={irregular} onChange={setIrregular} />
                    )}
                  </Options>
                </Section>
                {kind === "authorizations" && (
                  <StatusOption value={statuses} onChange={setStatuses} isRefused={lacksReason} />
                )}
              </Stack>
            </fieldset>
          )}
          <Actions>
            <Button kind="primary" aria-disabled={reader.isPending} onClick={preview}>
              {reader.isPending ? c("working") : t("preview")}
            </Button>
          </Actions>
        </>
      )}
      {step === "preview" && last && (
        <Preview
          kind={kind}
          reading={last.reading}
          statuses={last.statuses}
          onBack={() => setStep("columns")}
          onImport={(restore) => {
            setRestore(restore);
            setStep("write");
          }}
        />
      )}
      {step === "write" && last && (
        <Run
          kind={kind}
          reading={last.reading}
          restore={restore}
          readAgain={() => read(kind, last.file, settings)}
          list={list}
          onRestart={() => choose(undefined)}
        />
      )}
    </Page>
  );
}
