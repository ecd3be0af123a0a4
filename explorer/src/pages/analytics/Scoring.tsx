/** Scores declarations from a form, a file or pasted text. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Select } from "../../ui/fields";
import { Row, Stack } from "../../ui/layout";
import { useFilters } from "../../ui/state";
import type { Json } from "../controls/json";
import css from "./analytics.module.css";
import { isRiskModel, type Model, MODELS } from "./card";
import { DeclarationFile } from "./DeclarationFile";
import { DeclarationForm } from "./DeclarationForm";
import { messages } from "./messages";
import { NoModels } from "./Models";
import { Scores } from "./Scores";

export function Scoring(): ReactElement {
  const query = useQuery(MODELS);
  return (
    <Loaded query={query}>
      {(all) => {
        const models = all.filter((it) => isRiskModel(it) && it.status !== "withdrawn");
        return models.length > 0 ? <Scorer models={models} /> : <NoModels />;
      }}
    </Loaded>
  );
}

function Scorer({ models }: { models: Model[] }): ReactElement {
  const t = useText(messages);
  const filters = useFilters("model", "input");
  const [scores, setScores] = useState<{ of: Schemas["ScoresAnswer"]; declarations: Json[] }>();
  const chosen =
    models.find((it) => it.card.reference === filters.value.model) ??
    models.find((it) => it.status === "active") ??
    models[0];
  const model = chosen?.card.reference ?? "";
  const input = filters.value.input === "file" ? "file" : "form";
  const Source = input === "file" ? DeclarationFile : DeclarationForm;
  async function submit(read: () => Promise<unknown[]>): Promise<void> {
    // Earlier scores must not appear beside the error of a later input.
    setScores(undefined);
    const body = { declarations: (await read()) as never[] };
    const of = await ok(api.POST("/v1/analytics/score", { params: { query: { model } }, body }));
    setScores({ of, ...body });
  }
  return (
    <>
      <div className={css.narrow}>
        <Stack>
          <Row>
            <Select
              label={t("model")}
              options={models.map(({ card, status }) => [
                card.reference,
                `${card.reference} (${t.code("status", status)})`,
              ])}
              blank={false}
              {...filters.bind("model")}
              value={model}
            />
            <Select
              label={t("input")}
              options={["form", "file"].map((it) => [it, t.code("input", it)])}
              blank={false}
              {...filters.bind("input")}
              value={input}
            />
          </Row>
          <Source onSubmit={submit} />
          <small>{t("notStored")}</small>
        </Stack>
      </div>
      {scores && <Scores {...scores} />}
    </>
  );
}
