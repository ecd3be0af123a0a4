/** Builds the sentence with which the page "Today" describes a record that awaits approval. */
import { usePerson } from "../../api/session";
import { type JsonObject, listAt, textAt } from "../../records/json";
import { useOutlineWords } from "../../records/outline";
import { erasesReplaced } from "../../records/proposals";
import { documentOf } from "../../records/record";
import { choicesAt } from "../../records/schema";
import { useWords } from "../../records/words";
import { useText } from "../../text";
import type { RecordProposal } from "./queries";

/** Identifies the field in the schema. The index 0 stands for any irregularity. */
const SEVERITY_POINTER = "/irregularities/0/severity";

export function useProposalText(): (proposal: RecordProposal) => string {
  const t = useText("today");
  const c = useText("common");
  const ledgerText = useText("ledger");
  const person = usePerson();
  const words = useWords();
  const outline = useOutlineWords();

  /** Describes the most severe irregularity. If there is none, describes the result code. */
  function describeOutcome(result: JsonObject): string {
    const severities = choicesAt(SEVERITY_POINTER)?.values ?? [];
    const rank = (it: Parameters<typeof textAt>[0]): number => severities.indexOf(textAt(it, "/severity"));
    const [worst] = listAt(result, "/irregularities").toSorted((a, b) => rank(b) - rank(a));
    if (!worst) return words.value("/result", result.result);
    const [type, drug, amount, unit] = ["/type", "/drug/type", "/quantity/amount", "/quantity/unit"].map((it) =>
      textAt(worst, it),
    );
    const found = outline.irregularities({
      found: [{ type, drug, amount, unit }],
      irregularities: listAt(result, "/irregularities").length,
    });
    return t("severity", { severity: words.value(SEVERITY_POINTER, textAt(worst, "/severity")), found });
  }

  return (proposal) => {
    const document = documentOf(proposal);
    const action = erasesReplaced(proposal)
      ? "erasure"
      : proposal.withdrawal
        ? "withdrawal"
        : proposal.changes_version
          ? "correction"
          : "filing";
    const name = textAt(document, "/reference") || textAt(document, "/number");
    const sentence = t(action, {
      type: [ledgerText.code("record", proposal.type), name].filter(Boolean).join(" "),
      person: person(proposal.proposed_by) ?? c.code("accountRole", proposal.role),
    });
    return document && proposal.type === "control-result" && action !== "erasure"
      ? `${sentence} ${describeOutcome(document)}.`
      : sentence;
  };
}
