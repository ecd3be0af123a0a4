/** The first lines of a result's page: what was found, how much, on which route, and with which firms. */
import type { ReactElement } from "react";
import { listAt } from "../../records/json";
import { outlineOf, useOutlineWords } from "../../records/outline";
import { documentOf } from "../../records/record";
import { factsOf, type Result, toneOf } from "../../records/results";
import { isGone } from "../../records/State";
import { useWords } from "../../records/words";
import { useFormat, useText } from "../../text";
import { useMembers, Verdict } from "../../ui/marks";
import css from "./controls.module.css";
import { VerdictFirms } from "./VerdictFirms";

const sentences = (parts: string[]): string => parts.map((it) => `${it}.`).join(" ");

/** `version` is set if the page's address asks for one version of the result. */
export function ResultVerdict({ result, version }: { result: Result; version?: number }): ReactElement {
  const t = useText("controls", "records", "resultFields", "codes");
  const format = useFormat();
  const members = useMembers();
  const words = useWords();
  const outlineWords = useOutlineWords();
  const owner = members.name(result.member);
  if (result.withdrawn) {
    return (
      <Verdict tone="neutral" detail={sentences([t.code("withdrawal", result.withdrawn)])}>
        {t("verdict.withdrawn", { owner, day: format.day(result.recorded_ms) })}
      </Verdict>
    );
  }
  const { finding, categories } = factsOf(result);
  const document = documentOf(result);
  const outline = outlineOf(document);
  const categoryNames = categories.map((it) => t.code("category", it));
  // An agreement may withhold the types of the irregularities. Their categories are public.
  const hasTypes = outline.found.length > 0 && outline.found.every((it) => it.type ?? it.drug);
  const found = hasTypes ? outlineWords.irregularities(outline) : categoryNames.join(", ");
  // An erased version does not say whether it was replaced.
  if (result.state === "replaced" || (version && isGone(result))) {
    const stated = found || t.code("finding", finding);
    return (
      <Verdict tone="neutral" detail={t("earlierStated", { version: result.version, found: stated })}>
        {t("verdict.earlier")}
      </Verdict>
    );
  }
  const measures = listAt(document, "/measures").map(String);
  const isSeizure = Boolean(found) && measures.includes("seized");
  const otherMeasures = measures.filter((it) => !isSeizure || it !== "seized");
  const route = outlineWords.route(outline);
  function headline(): string {
    if (isSeizure) return t("verdict.seized", { owner, found });
    if (found) return t(finding === "minor" ? "verdict.foundMinor" : "verdict.found", { owner, found });
    return t.code("verdict", finding, { owner });
  }
  const detail = (
    <>
      {route && <b className={css.route}>{route}</b>} {document && <VerdictFirms document={document} />}{" "}
      {sentences(otherMeasures.map((it) => words.value("/measures/0", it)))}
    </>
  );
  return (
    <Verdict tone={toneOf(result)} detail={detail}>
      {headline()}
    </Verdict>
  );
}
