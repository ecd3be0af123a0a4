/** An input that accepts an operator's name, tax number or authorization number, and shows the matching firm. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { type ReactElement, useEffect, useState } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useFaultHint } from "../../records/advice";
import { Grid, SchemaField, useEditor, useValidationErrorText } from "../../records/inputs";
import inputCss from "../../records/inputs.module.css";
import { get, type JsonObject, textAt } from "../../records/json";
import { useFormat, useText } from "../../text";
import { ErrorNote } from "../../ui/feedback";
import { Button, Input } from "../../ui/fields";
import { Member } from "../../ui/marks";

type Holder = Schemas["AuthorizationRow"];
type LookupResult = Schemas["CheckedAnswer"] & { canReadNames: boolean };
type Identifier = { scheme: string; value: string };

/** The debounce delay between the last keystroke and the lookup. */
const DEBOUNCE_MS = 400;

const identifierOf = (it: Holder): Identifier => it.identifier ?? { scheme: "aeo", value: it.number };

/**
 * Returns the identifier to record. If the user typed the identifier of a firm's branch, the node returns the
 * identifier of the head office. The control result must name the branch, so the typed text is recorded instead.
 */
function identifierToRecord({ evidence, read_as, authorization }: LookupResult, text: string): Identifier | undefined {
  if (!evidence?.includes("branch")) return read_as ?? (authorization ? identifierOf(authorization) : undefined);
  const value = text.replace(/[\s./-]/g, "");
  return read_as?.value.length === value.length ? { scheme: read_as.scheme, value } : undefined;
}

async function lookUpOperator(entry: string, scheme: string, signal: AbortSignal): Promise<LookupResult | null> {
  await new Promise((resolve) => setTimeout(resolve, DEBOUNCE_MS));
  const body = { entries: [entry], scheme: scheme || undefined };
  const { rows, names } = await ok(api.POST("/v1/aeo/check", { body, signal }));
  return rows[0] ? { ...rows[0], canReadNames: names } : null;
}

export function OperatorField({ pointer }: { pointer: string }): ReactElement {
  const t = useText("resultEntry");
  const errorText = useValidationErrorText();
  const hintOf = useFaultHint();
  const { document, faults, change } = useEditor();
  const [isFocused, setFocused] = useState(false);
  const scheme = textAt(document, `${pointer}/scheme`);
  const value = textAt(document, `${pointer}/value`);
  const {
    data: lookup,
    error,
    isPlaceholderData,
  } = useQuery({
    queryKey: ["check", "operator", scheme, value],
    enabled: /[\p{L}\d]/u.test(value),
    gcTime: 0,
    // Keep the previous result while loading. If the layout shifted during a click, the click would be lost.
    placeholderData: keepPreviousData,
    queryFn: ({ signal }) => lookUpOperator(value, scheme, signal),
  });
  function setIdentifier(identifier: Partial<Identifier>): void {
    const entry = get(document, pointer) as JsonObject;
    change(pointer, { ...entry, scheme: identifier.scheme ?? "", value: identifier.value ?? "" });
  }
  // Replace the typed text with the matching identifier, but only after the user has left the field.
  const matchedIdentifier = lookup ? identifierToRecord(lookup, value) : undefined;
  const identifierToApply = !scheme && !isFocused && !isPlaceholderData ? matchedIdentifier : undefined;
  useEffect(() => {
    if (identifierToApply) setIdentifier(identifierToApply);
  });
  const fault = faults.find((it) => it.pointer === `${pointer}/value`);
  const needsScheme = Boolean(error ?? (lookup && value && !(lookup.authorization && (scheme || matchedIdentifier))));
  return (
    <Grid>
      <SchemaField pointer={`${pointer}/role`} />
      <div className={inputCss.wide}>
        <Input
          label={t("firm")}
          hint={(fault && hintOf(fault)) || t("firmHint")}
          error={fault && errorText(fault)}
          value={value}
          onChange={(text) => setIdentifier({ value: text })}
          onFocus={() => setFocused(true)}
          onBlur={() => setFocused(false)}
        />
        <div role="status">
          {lookup && value && (
            <Firm lookup={lookup} scheme={scheme || (matchedIdentifier?.scheme ?? "")} onChoose={setIdentifier} />
          )}
        </div>
        {error && <ErrorNote error={error} />}
      </div>
      {(needsScheme || faults.some((it) => it.pointer === `${pointer}/scheme`)) && (
        <SchemaField pointer={`${pointer}/scheme`} />
      )}
    </Grid>
  );
}

function Firm(props: {
  lookup: LookupResult;
  scheme: string;
  onChoose: (identifier: Identifier) => void;
}): ReactElement {
  const { lookup, scheme, onChoose } = props;
  const t = useText("resultEntry");
  const format = useFormat();
  const nameOf = (it: Holder): string => [it.name, it.number].filter(Boolean).join(", ");
  if (lookup.authorization) {
    return (
      <p>
        <b dir="auto">{nameOf(lookup.authorization)}</b> <Member id={lookup.authorization.member} />{" "}
        {scheme && <small>{t("recordedAs", { register: format.scheme(scheme) })}</small>}
      </p>
    );
  }
  if (lookup.others.length === 0) {
    const needsNameAccess = !lookup.canReadNames && !lookup.read_as;
    const cause = scheme === "aeo" ? "firmNoNumber" : needsNameAccess ? "firmNoNames" : "firmUnknown";
    return <p>{t(lookup.match === "invalid" ? "firmInvalid" : cause)}</p>;
  }
  return (
    <>
      <p>{t("firmCandidates")}</p>
      {lookup.others.map((candidate) => (
        <p key={`${candidate.member}/${candidate.number}`}>
          <Button kind="link" onClick={() => onChoose(identifierOf(candidate))}>
            {nameOf(candidate)}
          </Button>{" "}
          <Member id={candidate.member} />
        </p>
      ))}
    </>
  );
}
