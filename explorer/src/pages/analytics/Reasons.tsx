/** Explains the reasons for a score in the user's language. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { type Json, listAt, textAt } from "../../records/json";
import { useFormat, useText } from "../../text";
import css from "./analytics.module.css";
import type { ScoredEntry } from "./requests";

type Reason = Schemas["ScoreReason"];
export type Threat = NonNullable<ScoredEntry["threats"]>[number];

export const isRelative = (feature: string): boolean => feature.endsWith("_vs_median");

export interface Wording {
  /**
   * Describes one reason for a declaration's overall score, or for its score on one threat. Falls back to the node's
   * sentence if the feature or threat has no translation.
   */
  reason: (reason: Reason, threat?: Threat) => string;
  /** Returns the translated names of a declaration's fields, separated by commas. */
  fields: (names: string[] | undefined) => string;
}

export function useWording(): Wording {
  const t = useText("analytics");
  const format = useFormat();
  const codeText = useText("codes");
  function explain(reason: Reason, threat: string): string {
    const { feature, value, controls, findings, members, irregularities, currency } = reason;
    const direction = reason.direction ?? "any";
    const relative = isRelative(feature);
    if (typeof value !== "number" && currency) return t("why.noRate", { currency });
    if (typeof value !== "number") return t(relative ? "why.incomparable" : "why.missing");
    if (/^(rate|recent)_/.test(feature)) {
      const recent = feature.startsWith("recent_");
      if (controls === 0) return t(recent ? "why.notRecently" : "why.unseen", { direction });
      const names = irregularities.map((it) => codeText.code("irregularity-types", it));
      const kinds = names.length > 0 ? ` (${names.join("; ")})` : "";
      const finding = t.code("findingOf", threat);
      const counts = { controls, findings, kinds, finding, members: feature.startsWith("rate_own_") ? 0 : members };
      // `value` is the ratio of actual to expected findings. If it is at most 1, add that the number of findings is not
      // unusual.
      const usualNote = findings > 0 && value <= 1 ? ` ${t("why.usual")}` : "";
      return t(recent ? "why.recent" : "why.rate", { ...counts, direction }) + usualNote;
    }
    // For all other features, `value` is the natural logarithm of an amount or a ratio.
    const amount = format.number(Math.exp(value), { maximumSignificantDigits: relative ? 2 : 3 });
    const unit = feature === "log_mass" ? "kg" : currency;
    return t(relative ? "why.ratio" : "why.amount", { amount: unit ? `${amount} ${unit}` : amount });
  }
  // Sentences are cached, because an export has up to a million reasons and most are equal. The node's sentence is part
  // of the key, since it contains every number that the translation uses.
  const sentenceCache = new Map<string, string>();
  return {
    reason(reason, threatScore) {
      const threat = threatScore?.threat ?? "overall";
      const { feature, text, members, irregularities } = reason;
      if (!(t.has(`feature.${feature}`) && t.has(`findingOf.${threat}`))) return text;
      const key = [feature, text, threat, members, irregularities].join();
      const sentence =
        sentenceCache.get(key) ??
        t("reason", { factor: t.code("feature", feature), explanation: explain(reason, threat) });
      sentenceCache.set(key, sentence);
      return sentence;
    },
    fields: (names = []) => names.map((it) => t.code("declared", it)).join(", "),
  };
}

/**
 * Returns the URL that lists the control results of the operator that a reason is about. The feature's name contains a
 * role, such as `importer`; the declaration's first operator with that role is used.
 */
function operatorControlsUrl({ feature, controls }: Reason, declaration?: Json): string | undefined {
  const operator = listAt(declaration, "/operators").find((it) => feature.split("_").includes(textAt(it, "/role")));
  if (!operator || controls === 0) return undefined;
  return `/controls?${new URLSearchParams({ operator: `${textAt(operator, "/scheme")} ${textAt(operator, "/value")}` })}`;
}

/** Lists the reasons for the overall score, or for the score of `threat` if it is set. */
export function Reasons({ entry, threat }: { entry: ScoredEntry; threat?: Threat }): ReactElement {
  const t = useText("analytics");
  const linkText = useText("resultLinks");
  const wording = useWording();
  const { reasons, line } = threat ?? entry;
  return (
    <>
      {listAt(entry.declaration, "/lines").length > 1 && <p>{t("lineIs", { line: String(line) })}</p>}
      {reasons.length === 0 && <p>{t("noReasons")}</p>}
      <ul className={css.reasons}>
        {reasons.map((reason) => {
          const raisesScore = reason.contribution > 0;
          const effect = t(raisesScore ? "raises" : "lowers");
          const href = operatorControlsUrl(reason, entry.declaration);
          return (
            <li key={reason.feature} data-tone={raisesScore ? "ended" : "valid"}>
              <span role="img" aria-label={effect} title={effect}>
                {raisesScore ? "▲" : "▼"}
              </span>
              <div>
                {wording.reason(reason, threat)} {href && <Link href={href}>{linkText("ofOperator")}</Link>}
              </div>
            </li>
          );
        })}
      </ul>
      {threat?.found_codes?.length ? <p>{t("foundCodesAre", { codes: threat.found_codes.join(", ") })}</p> : null}
    </>
  );
}
