/** Imports a list of authorizations or a table of control results: file, columns, preview, writing. */
import { useMutation } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { ApiError } from "../api/client";
import { useText } from "../text";
import { ErrorNote, Loading } from "../ui/feedback";
import { Button, Check } from "../ui/fields";
import { Actions, Page, Section, Stack } from "../ui/layout";
import { useDraft } from "../ui/state";
import { Columns } from "./Columns";
import type { Mapping } from "./mapping";
import { MappingFile, Options } from "./Options";
import { FileField, HowRead, Problem, type Step, Steps } from "./parts";
import { Preview } from "./Preview";
import { read, type Reading, type RowKind, type Upload } from "./reading";
import { Run } from "./Run";

/** A reading, with the file and the mapping from which the node made it. */
interface Read {
  file: Upload;
  mapping: Mapping;
  reading: Reading;
}

const reveal = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: "center" });

export default function RowImport({ kind, list }: { kind: RowKind; list: string }): ReactElement {
  const [t, c] = [useText("import"), useText("common")];
  const draft = useDraft(`import:${kind}`, { mapping: {} as Mapping });
  const { mapping } = draft.value;
  // This option turns a check off, so it does not carry over to another file.
  const [irregular, setIrregular] = useState(false);
  const [restore, setRestore] = useState(false);
  const [file, setFile] = useState<Upload>();
  const [last, setLast] = useState<Read>();
  const [step, setStep] = useState<Step>("file");
  const settings = { mapping, accept_irregular_rfc: irregular || undefined };

  // Only the callback of the latest call runs, so a slow reading of an earlier file is dropped.
  const reader = useMutation({
    gcTime: 0,
    mutationFn: async ({ file, mapping, accept_irregular_rfc }: { file: Upload } & typeof settings): Promise<Read> => ({
      ...{ file, mapping },
      reading: await read(kind, file, { mapping, accept_irregular_rfc }),
    }),
  });
  function choose(chosen: Upload | undefined): void {
    setFile(chosen);
    setLast(undefined);
    setIrregular(false);
    setStep(chosen ? "columns" : "file");
    reader.reset();
    // A decision about the rows of one file does not hold for another.
    const kept = { ...mapping, hidden_rows: undefined, struck_rows: undefined, equal_rows: undefined };
    draft.set({ mapping: kept });
    if (chosen) reader.mutate({ file: chosen, mapping: kept, accept_irregular_rfc: undefined }, { onSuccess: setLast });
  }
  function preview(): void {
    if (!file || reader.isPending) return;
    const onSuccess = (result: Read): void => {
      setLast(result);
      if (!result.reading.problem) setStep("preview");
    };
    reader.mutate({ file, ...settings }, { onSuccess });
  }
  function load(loaded: Mapping): void {
    draft.set({ mapping: loaded });
    // The loaded options may change the headings.
    if (file) reader.mutate({ file, ...settings, mapping: loaded }, { onSuccess: setLast });
  }

  const problem = !reader.isPending && !reader.error && last?.reading.problem;
  return (
    <Page title={t(`title.${kind}`)} lead={t(`lead.${kind}`)}>
      <Steps steps={["file", "columns", "preview", "write"]} current={step} />
      {(step === "file" || step === "columns") && <FileField value={file} onChange={choose} />}
      {last && <HowRead {...last} />}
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
              <Problem detail={problem.detail}>{t("badColumns")}</Problem>
            </div>
          )}
          {!last && reader.isPending ? (
            <Loading />
          ) : (
            <fieldset disabled={reader.isPending}>
              <Stack>
                <Section title={t("step.columns")}>
                  <MappingFile name={`${kind}.toml`} mapping={mapping} onChange={load} />
                  {last && (
                    <Columns
                      kind={kind}
                      reading={last.reading}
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
                    mapping={mapping}
                    onChange={(mapping) => draft.set({ mapping })}
                  >
                    {kind === "authorizations" && (
                      <Check label={t("irregular")} checked={irregular} onChange={setIrregular} />
                    )}
                  </Options>
                </Section>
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
