/**
 * Shows a model's warnings. Some are stored in the model card; the others come from the node's health check, which also
 * returns a verdict.
 */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useFormat, useLanguage, useText } from "../../text";
import { ErrorNote, Note } from "../../ui/feedback";
import { Status, type Tone } from "../../ui/marks";
import { corrected, mergeWarnings, type Model, type Warning } from "./card";
import { retryWhileBusy } from "./requests";
import { type Review, toneOf } from "./review";

/**
 * Shows a message from the node, which is in English and contains the numbers. In other languages, a translated summary
 * appears above it.
 */
function Message({
  tone,
  translationKey,
  name,
  message,
}: {
  tone: Tone;
  translationKey: [string, string];
  /** The name of the model that the message concerns. */
  name: string;
  message: string;
}): ReactElement {
  const t = useText("analytics");
  const language = useLanguage();
  const translated = language.code !== "en" && t.has(translationKey.join("."));
  return (
    <Note tone={tone}>
      {translated && <p>{t.code(...translationKey, { name })}</p>}
      <p lang="en">{translated ? <small>{message}</small> : message}</p>
    </Note>
  );
}

export const Warnings = ({ warnings, name }: { warnings: Warning[]; name: string }): ReactElement[] =>
  warnings.map(({ code, message }, index) => (
    <Message key={index} tone="suspended" translationKey={["warning", code]} name={name} message={message} />
  ));

const ABOUT_ONE_TEST = [
  "missing-scores",
  "outdated-stand-in",
  "random-among-the-rest",
  "unchecked-draw",
  "unchecked-selections",
  "unconfirmed-draw",
];

const hasHealthCheck = (model: Model): boolean => !model.card.classifier && model.status !== "withdrawn";

/** While the verdict is pending, the page polls every `ms` milliseconds, at most `requests` times. */
const VERDICT_POLLING = { ms: 3_000, requests: 200 };

function useHealth(model: Model | undefined): UseQueryResult<Schemas["ModelHealth"]> {
  const params = { path: { id: model?.id ?? "" } };
  return useQuery({
    queryKey: ["model-health", params.path.id],
    queryFn: ({ signal }) =>
      retryWhileBusy(() => ok(api.GET("/v1/records/model/{id}/health", { params, signal })), signal),
    refetchInterval: ({ state: { data, error, dataUpdateCount } }) =>
      data?.since_training?.verdict === "pending" &&
      !error &&
      dataUpdateCount < VERDICT_POLLING.requests &&
      VERDICT_POLLING.ms,
    enabled: model !== undefined && hasHealthCheck(model),
    retry: false,
  });
}

/** Returns a model's card with the correction of its health check. */
export function useCorrectedCard<C extends Model["card"]>(model: Model<C> | undefined): C | undefined {
  const healthWarnings = useHealth(model).data?.warnings ?? [];
  return model && corrected(model.card, healthWarnings);
}

export function ModelWarnings({ model }: { model: Model }): ReactElement {
  return (
    <>
      <HealthWarnings model={model} />
      <CardWarnings model={model} />
    </>
  );
}

/** The model card's warnings, without those that the health check also reports. */
export function CardWarnings({ model }: { model: Model }): ReactElement {
  const healthWarnings = useHealth(model).data?.warnings ?? [];
  const { warnings: cardWarnings } = corrected(model.card, healthWarnings);
  const warnings = mergeWarnings(healthWarnings, cardWarnings).slice(healthWarnings.length);
  return <Warnings warnings={warnings} name={model.card.reference} />;
}

/**
 * The warnings in `extraWarnings`, followed by those of the node's health check. A running or failed check is shown
 * too, so that the user cannot mistake it for a check without warnings.
 */
export function HealthWarnings({
  model,
  extraWarnings = [],
}: {
  model: Model;
  extraWarnings?: Warning[];
}): ReactElement {
  const t = useText("analytics");
  const health = useHealth(model);
  const name = model.card.reference;
  return (
    <>
      {health.isLoading && <small data-loading>{t("checkingHealth")}</small>}
      {health.error && (
        <>
          <p>{t("healthUnknown", { name })}</p>
          <ErrorNote error={health.error} retry={() => health.refetch()} />
        </>
      )}
      <Warnings warnings={mergeWarnings(extraWarnings, health.data?.warnings ?? [])} name={name} />
    </>
  );
}

/**
 * The verdict on the model's performance since its training. Renders nothing if a warning already states the verdict.
 */
export function HealthVerdict({ model }: { model: Model }): ReactNode {
  const { since_training, warnings = [] } = useHealth(model).data ?? {};
  const { verdict = "", summary = "" } = since_training ?? {};
  // A model that is tested only on request has the verdict `unknown` without a warning.
  const isUntested = verdict === "unknown" && !warnings.some((it) => it.code === "not-evaluated");
  const tone = isUntested ? "neutral" : toneOf(verdict);
  return (
    tone !== "suspended" && (
      <Message tone={tone} translationKey={["standing", verdict]} name={model.card.reference} message={summary} />
    )
  );
}

/**
 * The caveats of an evaluation. A model cannot be tested on cases that it was trained on, so the node then tests a
 * second model that was trained without them (the holdout model). This component names each model to which that
 * applies. It also lists the warnings that are not already in `cardWarnings`.
 */
export function ReviewNotes({ review, cardWarnings }: { review: Review; cardWarnings: Warning[] }): ReactElement {
  const t = useText("analytics");
  const format = useFormat();
  const names = review.models.flatMap((it) => (it?.holdout ? it.model : []));
  // A card's `missing-scores` counts the cases of the card's test, so it does not replace that of this evaluation.
  // The same applies to the causes for which a test abstains.
  const shown = cardWarnings.filter((it) => !ABOUT_ONE_TEST.includes(it.code));
  return (
    <>
      {names.length > 0 && <Note>{t("holdout", { names: format.list(names), count: names.length })}</Note>}
      <Warnings warnings={mergeWarnings(shown, review.warnings).slice(shown.length)} name={review.models[0].model} />
    </>
  );
}

/** States the rule for the cases of an evaluation. If the evaluation had controls, also says how many it left out. */
export function FairCases({ review: { cases, left_out } }: { review: Review }): ReactElement {
  const t = useText("analytics");
  return (
    <>
      {t("fairCases")} {cases + left_out > 0 && t("leftOutControls", { count: left_out })}
    </>
  );
}

export function VerdictMark({ verdict }: { verdict: string }): ReactElement {
  return <Status tone={toneOf(verdict)}>{useText("analytics").code("health", verdict)}</Status>;
}

export function VerdictCell({ model }: { model: Model }): ReactNode {
  const { data, isLoading } = useHealth(model);
  return data?.since_training ? <VerdictMark verdict={data.since_training.verdict} /> : isLoading ? "…" : "–";
}

/**
 * A table cell with the number of a model's warnings. Serious warnings are also listed by name, unless the verdict
 * already states them.
 */
export function WarningsCell({ model }: { model: Model }): ReactElement {
  const t = useText("analytics");
  const { data, isLoading, error } = useHealth(model);
  const healthWarnings = data?.warnings ?? [];
  const codes = mergeWarnings(healthWarnings, corrected(model.card, healthWarnings).warnings).map((it) => it.code);
  // A warning counts as serious if the translations have a short name for it.
  const seriousCodes = codes.filter((it) => it !== data?.since_training?.verdict && t.has(`health.${it}`));
  const notes = error
    ? [t("healthUnknown", { name: model.card.reference })]
    : seriousCodes.map((it) => t.code("health", it));
  return (
    <span data-loading={isLoading || undefined}>
      {codes.length}
      {isLoading && " …"}
      {notes.length > 0 && <strong> ({notes.join("; ")})</strong>}
    </span>
  );
}
