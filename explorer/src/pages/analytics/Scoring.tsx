/** Scores and screens declarations from a form, a file or pasted text. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useEffect, useRef, useState } from "react";
import { Link } from "wouter";
import { useText } from "../../text";
import { Loaded, Note, Progress } from "../../ui/feedback";
import { Button, Select } from "../../ui/fields";
import { Actions, Row, Stack } from "../../ui/layout";
import { useFilters } from "../../ui/state";
import css from "./analytics.module.css";
import { type Model, MODELS_QUERY, type RiskCard, scoringModels } from "./card";
import { DeclarationFile } from "./DeclarationFile";
import { DeclarationForm } from "./DeclarationForm";
import { useModelOptions } from "./parts";
import { type ScoringProgress, type Entry, type Outcome, scoreAll } from "./requests";
import { Scores } from "./Scores";
import { HealthWarnings, HealthVerdict } from "./Warnings";

export function Scoring(): ReactElement {
  const { value } = useFilters("model");
  const query = useQuery(MODELS_QUERY);
  return (
    <Loaded query={query}>
      {(allModels) => {
        const models = scoringModels(allModels);
        const chosenModel =
          models.find((it) => it.card.reference === value.model) ??
          models.find((it) => it.status === "active") ??
          models[0];
        return <Scorer models={models} model={chosenModel} />;
      }}
    </Loaded>
  );
}

/** Without a model, the declarations are only screened. */
function Scorer({ models, model }: { models: Model[]; model?: Model<RiskCard> }): ReactElement {
  const t = useText("analytics");
  const c = useText("common");
  const optionsOf = useModelOptions();
  const filters = useFilters("model", "input");
  const modelName = model?.card.reference;
  const [scores, setScores] = useState<{ outcome: Outcome; model?: Model<RiskCard> }>();
  const [progress, setProgress] = useState<ScoringProgress>();
  const abortController = useRef<AbortController>(undefined);
  const input = filters.value.input === "file" ? "file" : "form";
  const Source = input === "file" ? DeclarationFile : DeclarationForm;
  /**
   * Cancels the scoring and clears its results, so that old scores never appear beside another model, another input or
   * an error.
   */
  function reset(): void {
    abortController.current?.abort();
    setScores(undefined);
    setProgress(undefined);
  }
  // `reset` is the effect's cleanup: it runs when the model or the input changes, and on unmount.
  useEffect(() => reset, [modelName, input]);
  async function submit(read: () => Promise<Entry[]>): Promise<void> {
    reset();
    const { signal } = (abortController.current = new AbortController());
    try {
      const entries = await read();
      signal.throwIfAborted();
      const outcome = await scoreAll(modelName, entries, signal, setProgress);
      if (!signal.aborted) setScores({ outcome, model });
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      if (!signal.aborted) setProgress(undefined);
    }
  }
  return (
    <>
      <div className={input === "form" ? css.narrow : undefined}>
        <Stack>
          {!model && (
            <Note>
              {t("noModels")} {t("onlyScreening")} <Link href="/analytics">{t("toTraining")}</Link>
            </Note>
          )}
          <Row>
            {modelName && (
              <Select
                label={t("model")}
                options={optionsOf(models)}
                blank={false}
                {...filters.bind("model")}
                value={modelName}
              />
            )}
            <Select
              label={t("input")}
              options={["form", "file"].map((it) => [it, t.code("input", it)])}
              blank={false}
              {...filters.bind("input")}
              value={input}
            />
          </Row>
          <Source onSubmit={submit} onChange={reset} />
          {progress && (progress.waiting || progress.total > 1) && (
            <>
              <Progress
                label={progress.waiting ? t("waitingForRates") : t("scoringProgress", { ...progress })}
                {...progress}
              />
              <Actions>
                <Button onClick={reset}>{c("cancel")}</Button>
              </Actions>
            </>
          )}
          {model && !scores && (
            <>
              <HealthWarnings model={model} />
              <HealthVerdict model={model} />
            </>
          )}
          <small>{t("notStored")}</small>
        </Stack>
      </div>
      {scores && <Scores {...scores} />}
    </>
  );
}
