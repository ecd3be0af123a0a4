/** The node's warnings about documents that it accepts. */
import type { ReactElement } from "react";
import type { Schemas } from "../api/client";
import { useText } from "../text";
import { NodeDetail, Note } from "../ui/feedback";

type Warning = Schemas["FaultAnswer"];

const isAboutModel = (warning: Warning): boolean => warning.pointer === "/selection/model";
const distinctHints = (warnings: Warning[]): string[] => [...new Set(warnings.map((it) => it.hint))];

/**
 * Shows each distinct warning once. The warnings about models share an explanation, and `label` introduces each of the
 * others, which concern units.
 */
export function FilingWarnings({ warnings, label }: { warnings: Warning[]; label?: string }): ReactElement {
  const t = useText("records");
  const modelHints = distinctHints(warnings.filter(isAboutModel));
  return (
    <>
      {modelHints.length > 0 && (
        <Note tone="suspended">
          <p>{t("modelWarning")}</p>
          {modelHints.map((hint) => (
            <NodeDetail key={hint} text={hint} />
          ))}
        </Note>
      )}
      {distinctHints(warnings.filter((it) => !isAboutModel(it))).map((hint) => (
        <Note key={hint} tone="suspended">
          <p>
            {label} {t("unitWarning")}
          </p>
          <NodeDetail text={hint} />
        </Note>
      ))}
    </>
  );
}
