/** The scores of a request with their reasons, and the declarations that the node refused. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { useFormat, useText } from "../../text";
import { common } from "../../text/common";
import { Export } from "../../ui/Export";
import { Note } from "../../ui/feedback";
import type { Cell } from "../../ui/files";
import { Actions, Section, Stack } from "../../ui/layout";
import { Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { type Json, listAt, textAt } from "../controls/json";
import { irregularities as irregularityTypes } from "../controls/text/irregularities";
import { links } from "../controls/text/links";
import css from "./analytics.module.css";
import { useFigures } from "./card";
import { messages } from "./messages";

type Reason = Schemas["ScoreReason"];

const isRelative = (feature: string): boolean => feature.endsWith("_vs_median");

/** Returns a reason as a sentence in the user's language; for a feature of a newer node, the node's own sentence. */
function useReason(): (reason: Reason) => string {
  const [t, format, types] = [useText(messages), useFormat(), useText(irregularityTypes)];
  function explain({ feature, value, controls, findings, members, irregularities }: Reason): string {
    const relative = isRelative(feature);
    if (typeof value !== "number") return t(relative ? "why.incomparable" : "why.missing");
    if (feature.startsWith("rate_")) {
      if (controls === 0) return t("why.unseen");
      const names = irregularities.map((it) => types.code("irregularity-types", it));
      const kinds = names.length > 0 ? ` (${names.join("; ")})` : "";
      return t("why.rate", { controls, findings, kinds, members: feature.startsWith("rate_own_") ? 0 : members });
    }
    // All other features are natural logarithms.
    const amount = format.number(Math.exp(value), { maximumSignificantDigits: relative ? 2 : 3 });
    return t(relative ? "why.ratio" : "why.amount", { amount: feature === "log_mass" ? `${amount} kg` : amount });
  }
  return (reason) =>
    `feature.${reason.feature}` in messages
      ? t("reason", { factor: t.code("feature", reason.feature), explanation: explain(reason) })
      : reason.text;
}

/** Returns the address of the controls of a reason's operator, which is the first one with its role. */
function controlsOf({ feature, controls }: Reason, declaration?: Json): string | undefined {
  const named = listAt(declaration, "/operators").find((it) => feature.split("_").includes(textAt(it, "/role")));
  if (!named || controls === 0) return undefined;
  return `/controls?${new URLSearchParams({ operator: `${textAt(named, "/scheme")} ${textAt(named, "/value")}` })}`;
}

function Reasons({ of, declaration }: { of: Reason[]; declaration?: Json }): ReactElement {
  const [t, l, sentence] = [useText(messages), useText(links), useReason()];
  if (of.length === 0) return <p>{t("noReasons")}</p>;
  return (
    <ul className={css.reasons}>
      {of.map((reason) => {
        const raises = reason.contribution > 0;
        const effect = t(raises ? "raises" : "lowers");
        const href = controlsOf(reason, declaration);
        return (
          <li key={reason.feature} data-tone={raises ? "ended" : "valid"}>
            <span role="img" aria-label={effect} title={effect}>
              {raises ? "▲" : "▼"}
            </span>
            <div>
              {sentence(reason)} {href && <Link href={href}>{l("ofOperator")}</Link>}
            </div>
          </li>
        );
      })}
    </ul>
  );
}

const reveal = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: "nearest" });

export function Scores({ of, declarations }: { of: Schemas["ScoresAnswer"]; declarations: Json[] }): ReactElement {
  const [t, c, { decimal }, sentence] = [useText(messages), useText(common), useFigures(), useReason()];
  const scored = of.scores.flatMap(({ score, ...it }, at) =>
    typeof score === "number" ? [{ ...it, score, declaration: declarations[at] }] : [],
  );
  scored.sort((a, b) => b.score - a.score);
  const faults = of.scores.flatMap((it, at) => it.faults?.map((fault) => ({ ...fault, position: at + 1 })) ?? []);
  const only = of.scores.length === 1 ? scored[0] : undefined;
  const incomplete = scored.some((it) =>
    it.reasons.some(({ feature, value }) => typeof value !== "number" && !isRelative(feature)),
  );
  function cells(): Cell[][] {
    const lines = scored.map((it) => [
      ...[it.reference, of.model, it.score, it.line, c(it.random ? "yes" : "no")],
      it.reasons.map((reason) => `${reason.contribution > 0 ? "▲" : "▼"} ${sentence(reason)}`).join(" "),
    ]);
    const titles = (["reference", "model", "score", "line", "drawn", "reasons"] as const).map((it) => t(it));
    return [titles, ...lines];
  }
  return (
    <div ref={reveal} className={css.result}>
      <Stack>
        {only ? (
          <Verdict tone="neutral" then={only.random && `${t("drawn")}.`}>
            {t("scoredOne", { reference: only.reference ?? "", score: decimal(only.score) })}
          </Verdict>
        ) : (
          <Verdict
            tone={scored.length > 0 ? "valid" : "ended"}
            then={of.refused > 0 && t("refusedMany", { count: of.refused })}
          >
            {t("scoredMany", { count: scored.length })}
          </Verdict>
        )}
        {incomplete && <Note tone="suspended">{t("incomplete")}</Note>}
        {faults.length > 0 && (
          <Section title={t("refused")}>
            <Table
              label={t("problem")}
              rows={faults}
              empty=""
              columns={[
                { title: t("position"), text: (it) => it.position },
                { title: t("field"), cell: (it) => <code>{it.pointer}</code> },
                { title: t("problem"), cell: (it) => <span lang="en">{it.hint}</span> },
              ]}
            />
          </Section>
        )}
        {scored.length > 0 && (
          <Section title={only ? t("reasons") : t("scores")}>
            {only ? (
              <>
                {only.line !== 1 && <p>{t("lineIs", { line: only.line ?? 1 })}</p>}
                <Reasons of={only.reasons} declaration={only.declaration} />
              </>
            ) : (
              <Table
                label={t("score")}
                rows={scored}
                empty=""
                columns={[
                  {
                    title: t("reference"),
                    cell: (it) => (
                      <>
                        <b>{it.reference}</b>
                        {it.random && <p>{t("drawn")}</p>}
                      </>
                    ),
                  },
                  { title: t("score"), numeric: true, text: (it) => decimal(it.score) },
                  { title: t("line"), numeric: true, text: (it) => it.line },
                  { title: t("reasons"), cell: (it) => <Reasons of={it.reasons} declaration={it.declaration} /> },
                ]}
              />
            )}
            <small>
              ▲ {t("raises")}. ▼ {t("lowers")}. {t("basis", { model: of.model, results: of.results })}
            </small>
            <Actions>
              <Export label={c("exportRows", { count: scored.length })} name="scores" rows={cells} />
            </Actions>
          </Section>
        )}
      </Stack>
    </div>
  );
}
