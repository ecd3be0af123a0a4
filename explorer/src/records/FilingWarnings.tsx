/** The node's warnings about documents that it accepts. */
import type { ReactElement } from "react";
import type { Schemas } from "../api/client";
import { useText } from "../text";
import { Note } from "../ui/feedback";

type Warning = Schemas["FaultAnswer"];

const isAboutModel = (warning: Warning): boolean => warning.pointer === "/selection/model";
const distinctHints = (warnings: Warning[]): string[] => [...new Set(warnings.map((it) => it.hint))];

/**
 * Shows each distinct warning once, in the node's English. The warnings about models share a translated explanation,
 * and `label` introduces each of the others.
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
            <p key={hint} lang="en">
              <small>{hint}</small>
            </p>
          ))}
        </Note>
      )}
      {distinctHints(warnings.filter((it) => !isAboutModel(it))).map((hint) => (
        <Note key={hint} tone="suspended">
          {label} <span lang="en">{hint}</span>
        </Note>
      ))}
    </>
  );
}
