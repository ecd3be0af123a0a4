/** Control results that await four-eyes approval. */
import { type ReactElement } from "react";
import { type Schemas } from "../../api/client";
import { Approvals } from "../../records/Approvals";
import { get } from "../../records/json";
import { documentOf } from "../../records/record";
import { RESULTS } from "../../records/results";
import { useWords } from "../../records/words";
import { useText } from "../../text";
import { Content } from "./Content";

export function ResultApprovals(): ReactElement {
  const t = useText("resultFields", "resultEntry");
  const words = useWords();
  const text = (it: Schemas["WaitingProposal"]): string => words.value("/result", get(documentOf(it), "/result"));
  return (
    <Approvals
      subject={RESULTS}
      filingLabel={t("file")}
      summary={{ title: t("field.result"), text }}
      content={Content}
    />
  );
}
