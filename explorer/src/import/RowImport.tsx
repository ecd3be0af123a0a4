/**
 * Imports authorizations or control results in four steps: choose the file, map the columns, preview the rows, and
 * write them.
 */
import { useMutation } from "@tanstack/react-query";
import { type FocusEvent, type ReactElement, useState } from "react";
import { ApiError } from "../api/client";
import { useFormat, useText } from "../text";
import { ErrorNote, Loading, Note } from "../ui/feedback";
import { Button } from "../ui/fields";
import { Actions, Page, Section, Stack } from "../ui/layout";
import { Attention } from "./Attention";
import { errorsOf } from "./causes";
import { EarlierChoices, useFileChoices } from "./choices";
import { Columns } from "./Columns";
import { useDrafting } from "./drafting";
import { useFieldWords } from "./fields";
import { browserZone, type Mapping, withStatedUnits } from "./mapping";
import { OptionField } from "./OptionField";
import { MappingFile, Options } from "./Options";
import { FileField, FileFormatSummary, Problem, type Step, Steps } from "./parts";
import { Preview } from "./Preview";
import { asConfirmed, withProposals } from "./proposals";
import { type Answers, isQuestion, Questions, questionsOf } from "./Questions";
import { fetchPreview, type FilePreview, type RowKind, type Upload } from "./reading";
import { Run } from "./Run";
import { SavedMappings, Template } from "./Saved";
import { withoutCoveringConstants } from "./sources";
import { StatusOption } from "./Statuses";

/**
 * The import options that are not part of the mapping. Each turns off a check, so they are reset for every new file.
 */
interface Switches {
  accept_irregular_rfc?: boolean;
  /** Whether a row may return an authorization to the terms of an earlier version. */
  restore?: boolean;
  first_day?: string;
  /** The reason class for suspending the authorizations that are missing from the file. */
  suspend_missing?: string;
  /** The number of such suspensions that the user has confirmed, after a warning that the file looks truncated. */
  expect_missing?: number;
  /**
   * The officer's decisions on rows without a date: the authorization numbers to reinstate, and those to keep
   * suspended.
   */
  reinstate?: string[];
  keep_suspended?: string[];
}

interface Settings extends Switches {
  mapping: Mapping;
  /** The reason class that is recorded with the status changes of this import. */
  statuses?: string;
}

/** The node's preview, with the file and the settings that produced it. */
interface PreviewState extends Settings {
  file: Upload;
  reading: FilePreview;
}

const BOOLEAN_SWITCHES = ["accept_irregular_rfc", "restore"] as const;
const REQUEST_OPTIONS: string[] = [
  ...BOOLEAN_SWITCHES,
  "first_day",
  "suspend_missing",
  "expect_missing",
  "reinstate",
  "keep_suspended",
];

/** Splits the user's answers into request options and mapping options. */
function splitAnswers(answers: Answers): { switches: Switches; options: Mapping } {
  const part = (isSwitch: boolean): object =>
    Object.fromEntries(Object.entries(answers).filter(([key]) => REQUEST_OPTIONS.includes(key) === isSwitch));
  return { switches: part(true), options: part(false) };
}

const scrollIntoView = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: "center" });

function ColumnProblem({ kind, reading }: { kind: RowKind; reading: FilePreview }): ReactElement {
  const t = useText("import");
  const causes = useText("causes");
  const format = useFormat();
  const words = useFieldWords(kind);
  const { code, detail = "" } = reading.problem ?? {};
  const missing = reading.missing?.map(words.title) ?? [];
  return (
    <Problem detail={detail}>
      {(code !== "bad-columns" && causes.first(code)) || t("badColumns")}{" "}
      {missing.length > 0 && t("missingFields", { list: format.list(missing) })}
    </Problem>
  );
}

export default function RowImport({ kind, listPath }: { kind: RowKind; listPath: string }): ReactElement {
  const t = useText("import", "common");
  const statusText = useText("importStatuses");
  const blank = withStatedUnits(kind, {});
  const choices = useFileChoices(`import:${kind}`, { mapping: blank });
  const { earlier } = choices;
  const { mapping } = choices.value;
  // `statuses` is the reason class for status changes, or undefined if the rows must not change any status. It is not
  // stored with the mapping, because the user must allow status changes for each file.
  const [statuses, setStatuses] = useState<string>();
  const [lacksReason, setLacksReason] = useState(false);
  const [switches, setSwitches] = useState<Switches>({});
  // Whether the rows that repeat an earlier version of their record are written too.
  const [restoresRecords, setRestoresRecords] = useState(false);
  const [file, setFile] = useState<Upload>();
  // These counters are React keys. A new file or preview remounts the components that remember the user's answers.
  const [fileKey, setFileKey] = useState(0);
  const [previewKey, setPreviewKey] = useState(0);
  const [previewed, setPreviewed] = useState<PreviewState>();
  const [step, setStep] = useState<Step>("file");
  const [isTyping, setTyping] = useState(false);

  // Only the callbacks of the latest call run, so a late response for an earlier file is ignored.
  const previewRequest = useMutation({
    gcTime: 0,
    mutationFn: ({ file, ...settings }: Omit<PreviewState, "reading">) => fetchPreview(kind, file, settings),
  });
  const drafting = useDrafting(kind, file, mapping, step === "columns" && !previewRequest.isPending && !isTyping);
  const { drafted } = drafting;
  const draft = drafted?.reading.draft ?? undefined;
  // Authorizations need no time zone, because their days are always in UTC.
  const zone = kind === "authorizations" ? undefined : browserZone();
  // The page shows the user's mapping, plus the rules that the node proposes and the user has not yet confirmed.
  const shown = withProposals(mapping, drafted?.mapping ?? {}, draft, zone);

  function changeMapping(mapping: Mapping): void {
    previewRequest.reset();
    choices.set({ mapping });
  }
  function applyAnswers(answers: Answers): void {
    const changes = splitAnswers(answers);
    setSwitches({ ...switches, ...changes.switches });
    changeMapping({ ...mapping, ...changes.options });
  }
  function chooseFile(chosen: Upload | undefined): void {
    setFile(chosen);
    setFileKey((it) => it + 1);
    setPreviewed(undefined);
    setSwitches({});
    setStatuses(undefined);
    setLacksReason(false);
    setTyping(false);
    setStep(chosen ? "columns" : "file");
    previewRequest.reset();
    choices.begin(chosen?.name ?? "");
  }
  /** Applies another file's mapping. The columns that `latest` shows take precedence over its constants. */
  function adoptMapping(other: Mapping, latest: PreviewState | undefined): void {
    const state = latest && { preview: latest.reading, previewMapping: latest.mapping, draft, mapping, shown };
    changeMapping(state ? withoutCoveringConstants(other, state) : other);
  }
  function requestPreview(request: Omit<PreviewState, "reading">): void {
    function onSuccess(reading: FilePreview): void {
      setPreviewed({ ...request, reading });
      setPreviewKey((it) => it + 1);
      setStep(reading.problem ? "columns" : "preview");
    }
    previewRequest.mutate(request, { onSuccess, onError: () => setStep("columns") });
  }
  function submit(): void {
    const isReasonMissing = statuses === "" || switches.suspend_missing === "";
    setLacksReason(isReasonMissing);
    if (!file || previewRequest.isPending || isReasonMissing) return;
    // A changed mapping may produce different rows, so the user's decisions on single rows are reset.
    const undecided = { ...switches, reinstate: undefined, keep_suspended: undefined };
    setSwitches(undecided);
    requestPreview({ file, ...undecided, statuses, mapping: asConfirmed(shown) });
  }
  /**
   * Repeats a preview with additional answers. Reuses that preview's mapping, because the current mapping may contain
   * newer proposals that the user has not confirmed.
   */
  function repeatPreview({ file, mapping, statuses }: PreviewState, answers: Answers): void {
    const changes = splitAnswers(answers);
    applyAnswers(answers);
    requestPreview({ file, ...switches, ...changes.switches, statuses, mapping: { ...mapping, ...changes.options } });
  }
  /** Returns to the columns, where the proposals that the user confirmed for the preview are now the user's own. */
  function leavePreview({ mapping }: PreviewState): void {
    changeMapping(mapping);
    setStep("columns");
  }

  const isCurrent = (it?: PreviewState): boolean => JSON.stringify(it?.mapping) === JSON.stringify(asConfirmed(shown));
  const latestPreview: PreviewState | undefined = step !== "columns" || isCurrent(previewed) ? previewed : drafted;
  const error = previewRequest.error ?? drafting.error;
  // Hide a preview's problem once the user has changed the mapping, because the change may have fixed the problem.
  const problem =
    !previewRequest.isPending && !error && isCurrent(latestPreview) ? latestPreview?.reading.problem : undefined;
  const questions = questionsOf([error, ...(draft?.questions ?? []), problem]);
  // The node would refuse a half-typed option, so the page requests no new draft while a text field has the focus.
  const onFocus = ({ target }: FocusEvent): void => setTyping(target.matches("input:not([type=checkbox])"));
  const fileSummary = latestPreview && <FileFormatSummary {...latestPreview} zone={latestPreview.mapping.zone} />;
  return (
    <Page title={t(`title.${kind}`)} lead={step === "file" && t(`lead.${kind}`)}>
      <Steps steps={["file", "columns", "preview", "write"]} current={step} />
      {step === "columns" && (
        <>
          {latestPreview && !error && (
            <Attention
              {...{ kind, questions, draft, mapping, shown }}
              answers={{ ...shown, ...switches }}
              preview={latestPreview.reading}
              previewMapping={latestPreview.mapping}
            />
          )}
          {error && (
            <div ref={scrollIntoView}>
              {error instanceof ApiError && error.code === "too-many-items" ? (
                <Problem detail={error.message}>{t("tooManyRows")}</Problem>
              ) : (
                <ErrorNote error={error} />
              )}
            </div>
          )}
          {latestPreview && problem && (latestPreview === previewed || !isQuestion(problem)) && (
            <div ref={scrollIntoView} key={`problem ${previewKey}`}>
              {isQuestion(problem) ? (
                <Problem detail="">{t("needsDecision")}</Problem>
              ) : (
                <ColumnProblem kind={kind} reading={latestPreview.reading} />
              )}
            </div>
          )}
        </>
      )}
      {(step === "file" || step === "columns") && (
        <FileField
          value={file}
          hidesHint={step === "columns" && !error}
          hint={kind === "authorizations" ? t("xmlHint") : undefined}
          onChange={chooseFile}
        />
      )}
      {step === "file" && <Template kind={kind} />}
      {step === "columns" && (
        <>
          {!latestPreview && !error ? (
            <Loading />
          ) : (
            <fieldset
              key={`file ${fileKey}`}
              disabled={previewRequest.isPending}
              aria-busy={drafting.isStale && !isTyping}
              onFocus={onFocus}
              onBlur={() => setTyping(false)}
            >
              <Stack>
                {earlier && (
                  <EarlierChoices
                    fileName={earlier.fileName}
                    onTake={() => adoptMapping(earlier.take().mapping, latestPreview)}
                  />
                )}
                <Questions
                  questions={questions}
                  answers={{ ...shown, ...switches }}
                  proposed={shown.zone === mapping.zone ? [] : ["zone"]}
                  onChange={applyAnswers}
                />
                {latestPreview && (
                  <Columns
                    {...{ kind, draft, mapping, shown }}
                    preview={latestPreview.reading}
                    previewMapping={latestPreview.mapping}
                    outdatedField={
                      (statuses !== undefined) !== (latestPreview.statuses !== undefined) ? "status" : undefined
                    }
                    onChange={changeMapping}
                  >
                    {shown.draft && <Note>{t("checkProposals")}</Note>}
                  </Columns>
                )}
                {fileSummary}
                <SavedMappings
                  kind={kind}
                  mapping={shown}
                  unitQuestions={draft?.unit_questions}
                  onChange={changeMapping}
                />
                <MappingFile kind={kind} blank={blank} mapping={shown} onChange={changeMapping} />
                {kind === "authorizations" && (
                  <Section title={statusText("title")}>
                    <StatusOption kind="apply" value={statuses} onChange={setStatuses} isReasonMissing={lacksReason} />
                    <StatusOption
                      kind="suspend"
                      value={switches.suspend_missing}
                      onChange={(it) => applyAnswers({ suspend_missing: it, expect_missing: undefined })}
                      isReasonMissing={lacksReason}
                    />
                  </Section>
                )}
                <details open={(Boolean(error) && questions.length === 0) || undefined}>
                  <summary>{t("options")}</summary>
                  <Options
                    kind={kind}
                    errors={errorsOf(latestPreview?.reading)}
                    mapping={mapping}
                    onChange={changeMapping}
                  >
                    {kind === "authorizations" &&
                      BOOLEAN_SWITCHES.map((option) => (
                        <OptionField
                          key={option}
                          option={option}
                          value={switches[option]}
                          onChange={(on) => applyAnswers({ [option]: on })}
                        />
                      ))}
                  </Options>
                </details>
              </Stack>
            </fieldset>
          )}
          <Actions>
            <Button kind="primary" aria-disabled={previewRequest.isPending} onClick={submit}>
              {t(previewRequest.isPending ? "working" : shown.draft ? "confirmAndPreview" : "preview")}
            </Button>
          </Actions>
        </>
      )}
      {step === "preview" && previewed && (
        <fieldset key={previewKey} disabled={previewRequest.isPending}>
          <Stack>
            <Preview
              kind={kind}
              reading={previewed.reading}
              statusReason={previewed.statuses ?? previewed.suspend_missing}
              answers={{ ...previewed.mapping, ...switches }}
              onUpdatePreview={(answers) => repeatPreview(previewed, answers)}
              onBack={() => leavePreview(previewed)}
              onImport={(restore) => {
                setRestoresRecords(restore);
                setStep("write");
              }}
            >
              {fileSummary}
            </Preview>
          </Stack>
        </fieldset>
      )}
      {step === "write" && previewed && (
        <Run
          kind={kind}
          reading={previewed.reading}
          restore={restoresRecords}
          readAgain={() =>
            fetchPreview(kind, previewed.file, {
              ...switches,
              mapping: previewed.mapping,
              statuses: previewed.statuses,
            })
          }
          listPath={listPath}
          onRestart={() => chooseFile(undefined)}
        />
      )}
      {step === "write" && fileSummary}
    </Page>
  );
}
