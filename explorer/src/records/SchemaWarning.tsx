/** The node's warning that some partners have no agreement that shares a record's vehicles and related fields. */
import { type ReactElement, useState } from "react";
import type { Schemas } from "../api/client";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { reveal } from "../ui/forms";
import { useMembers } from "../ui/marks";

type Warning = Schemas["FaultAnswer"];

export const isSchemaWarning = (warning: Warning): boolean => warning.code === "schema-not-accepted";

/** Returns the ids of the partners that a warning's hint lists. */
function partnersIn({ hint }: Warning): string[] {
  return /: ([a-z0-9, -]+)\. A partner /.exec(hint)?.[1]?.split(", ") ?? [];
}

/** Shows the warnings as one note. `isBeforeFiling` adds that the user can still change the record. */
export function SchemaWarning(props: { warnings: Warning[]; isBeforeFiling?: boolean }): ReactElement | null {
  const t = useText("records");
  const format = useFormat();
  const members = useMembers();
  const warnings = props.warnings.filter(isSchemaWarning);
  if (warnings.length === 0) return null;
  const partners = [...new Set(warnings.flatMap(partnersIn))];
  const isMember = (id: string): boolean => members.options.some(([it]) => it === id);
  // If the hint has another wording than expected, show the hint itself, because only it names the partners.
  const hasNames = warnings.every((it) => partnersIn(it).length > 0) && partners.every(isMember);
  return (
    <Note tone="suspended">
      <p>
        <b>
          {hasNames ? t("schemaWarningFor", { partners: format.list(partners.map(members.name)) }) : t("schemaWarning")}
        </b>
      </p>
      {!hasNames &&
        [...new Set(warnings.map((it) => it.hint))].map((hint) => (
          <p key={hint} lang="en">
            <small>{hint}</small>
          </p>
        ))}
      <p>{t("schemaEffect")}</p>
      {props.isBeforeFiling && <p>{t("notFiledYet")}</p>}
    </Note>
  );
}

interface Confirmation {
  /** Shows the warning of a check, and returns whether the filing must wait because the user has not yet seen it. */
  interrupts: (checked: Schemas["FilingAnswer"] | undefined) => boolean;
  /** The note to show above the submit button. */
  note: ReactElement | false;
  /** The label of the submit button while the note is shown. */
  submit: string | undefined;
}

/** Makes a form show the warning once before it files. `applies` is whether the form has new values in these fields. */
export function useSchemaConfirmation(applies: boolean): Confirmation {
  const t = useText("records");
  const [shown, setShown] = useState<Warning[]>([]);
  const isShown = applies && shown.length > 0;
  return {
    interrupts(checked) {
      const warnings = applies ? (checked?.comparison?.warnings?.filter(isSchemaWarning) ?? []) : [];
      setShown(warnings);
      return warnings.some((warning) => !shown.some((it) => it.hint === warning.hint));
    },
    note: isShown && (
      <div role="alert" ref={reveal}>
        <SchemaWarning warnings={shown} isBeforeFiling />
      </div>
    ),
    submit: isShown ? t("fileAnyway") : undefined,
  };
}
