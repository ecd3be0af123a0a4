/** The node's warnings about documents that it accepts. */
import type { ReactElement } from "react";
import type { Schemas } from "../api/client";
import { useText } from "../text";
import { NodeDetail, Note } from "../ui/feedback";
import { LinkButton } from "../ui/fields";
import { Actions, Stack } from "../ui/layout";
import { isSchemaWarning, SchemaWarning } from "./SchemaWarning";

type Warning = Schemas["FaultAnswer"];

const isAboutModel = (warning: Warning): boolean => warning.pointer === "/selection/model";
const isAboutPhoto = (warning: Warning): boolean => warning.pointer.startsWith("/photos/");
const isAboutUnit = (it: Warning): boolean => !isAboutModel(it) && !isAboutPhoto(it) && !isSchemaWarning(it);
const distinctHints = (warnings: Warning[]): string[] => [...new Set(warnings.map((it) => it.hint))];

/**
 * Shows each distinct warning once. The warnings about models share an explanation, as do those about partners.
 * `label` introduces each of the others, which concern photos and units.
 */
export function FilingWarnings({ warnings, label }: { warnings: Warning[]; label?: string }): ReactElement {
  const t = useText("records", "resultFields", "rowErrors");
  const modelHints = distinctHints(warnings.filter(isAboutModel));
  return (
    <>
      <SchemaWarning warnings={warnings} />
      {modelHints.length > 0 && (
        <Note tone="suspended">
          <p>{t("modelWarning")}</p>
          {modelHints.map((hint) => (
            <NodeDetail key={hint} text={hint} />
          ))}
        </Note>
      )}
      {warnings.filter(isAboutPhoto).map(({ pointer, code, hint }) => (
        <Note key={pointer + hint} tone="suspended">
          <p>
            {label} <b>{t("entry.photos", { n: Number(pointer.split("/")[2]) + 1 })}.</b> {t.first(code)}
          </p>
          <NodeDetail text={hint} />
        </Note>
      ))}
      {distinctHints(warnings.filter(isAboutUnit)).map((hint) => (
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

/** A record that the node has accepted with warnings. `path` is the page that follows them. */
export interface Filed {
  message: string;
  path: string;
  warnings: Warning[];
}

/** The content that replaces a form after a filing with warnings. */
export function FiledWithWarnings({ message, path, warnings }: Filed): ReactElement {
  const t = useText("resultEntry");
  return (
    <Stack>
      <p role="status">{message}</p>
      <FilingWarnings warnings={warnings} />
      <Actions>
        <LinkButton kind="primary" href={path}>
          {t("afterWarnings")}
        </LinkButton>
      </Actions>
    </Stack>
  );
}
