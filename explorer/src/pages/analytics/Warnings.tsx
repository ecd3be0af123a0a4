/** The warnings of a card, which never change, and those about the data that the node has now. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok } from "../../api/client";
import { useLanguage, useText } from "../../text";
import { ErrorNote, Note } from "../../ui/feedback";
import { isRiskModel, type Model, type Warning } from "./card";
import { whenLoaded } from "./requests";

/** The node's own message is in English and has the figures. Other languages get a translation above it. */
export function Warnings({ of }: { of: Warning[] }): ReactElement[] {
  const [t, language] = [useText("analytics"), useLanguage()];
  return of.map(({ code, message }, at) => {
    const translated = language.code !== "en" && t.has(`warning.${code}`);
    return (
      <Note key={at} tone="suspended">
        {translated && <p>{t.code("warning", code)}</p>}
        <p lang="en">{translated ? <small>{message}</small> : message}</p>
      </Note>
    );
  });
}

const hasHealth = (model: Model): boolean => isRiskModel(model) && model.status !== "withdrawn";

function useHealth(model: Model): UseQueryResult<Warning[]> {
  const params = { path: { id: model.id } };
  return useQuery({
    queryKey: ["model-health", model.id],
    queryFn: async ({ signal }) =>
      (await whenLoaded(() => ok(api.GET("/v1/records/model/{id}/health", { params, signal })), signal)).warnings,
    enabled: hasHealth(model),
    retry: false,
  });
}

export function ModelWarnings({ model }: { model: Model }): ReactElement {
  return (
    <>
      <HealthWarnings model={model} />
      <Warnings of={model.card.warnings} />
    </>
  );
}

/** The warnings about the present data. An unfinished or failed check is shown, so that it is never taken for a clean one. */
export function HealthWarnings({ model }: { model: Model }): ReactElement {
  const [t, health] = [useText("analytics"), useHealth(model)];
  return (
    <>
      {health.isLoading && <small data-loading>{t("checkingHealth")}</small>}
      {health.error && (
        <>
          <p>{t("healthUnknown")}</p>
          <ErrorNote error={health.error} retry={() => health.refetch()} />
        </>
      )}
      <Warnings of={health.data ?? []} />
    </>
  );
}

/** A cell with the number of a model's warnings, which names those about the present data. */
export function WarningsCell({ model }: { model: Model }): ReactElement {
  const [t, { data = [], isLoading, error }] = [useText("analytics"), useHealth(model)];
  const notes = error ? [t("healthUnknown")] : data.map((it) => t.code("health", it.code));
  return (
    <span data-loading={isLoading || undefined}>
      {model.card.warnings.length + data.length}
      {isLoading && " …"}
      {notes.length > 0 && <strong> ({notes.join("; ")})</strong>}
    </span>
  );
}
