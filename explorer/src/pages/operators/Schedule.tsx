/** The scheduled changes of an authorization, and the changes that a colleague makes while a form is open. */
import { type ReactElement, type ReactNode, useState } from "react";
import { api, ApiError, requireCommitted, ok, type Schemas, WAIT } from "../../api/client";
import { refresh } from "../../api/live";
import { useFormat, useText } from "../../text";
import { announce, Note } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { type Draft, useDraft } from "../../ui/state";

export type Version = Schemas["AuthorizationVersion"];

export const scheduledVersions = (versions: Version[]): Version[] =>
  versions.filter((it) => it.phase === "scheduled").sort((one, other) => one.effective_ms - other.effective_ms);

/** Returns a function that describes changed terms, with their values before and after. */
export function useChangeText(): (changes: Version["changes"]) => string {
  const t = useText("operators");
  const c = useText("common");
  const format = useFormat();
  const codeListFormatter = (prefix: string) => (value: string) =>
    value
      .split("+")
      .map((it) => t.code(prefix, it))
      .join(", ");
  const formatFlag = (value: string): string => c(value === "true" ? "yes" : "no");
  const terms: Record<string, [string, (value: string) => string]> = {
    types: [t("types"), codeListFormatter("type")],
    roles: [t("roles"), codeListFormatter("role")],
    valid_from: [t("validFrom"), (value) => format.day(value)],
    valid_until: [t("validUntil"), (value) => (value ? format.day(value) : c("noEnd"))],
    consent: [t("consent"), formatFlag],
    publish: [t("published"), formatFlag],
    record: [t("privateRecord"), (value) => value.slice(0, 12) || "–"],
  };
  return (changes) =>
    changes
      .map(({ term, from, to }) => {
        const [label, formatValue] = terms[term] ?? [term, String];
        return `${label}: ${formatValue(from)} → ${formatValue(to)}`;
      })
      .join("; ");
}

/** Returns a function that says what a version did. */
export function useVersionText(): (version: Version) => string {
  const t = useText("operators");
  const changeText = useChangeText();
  return ({ action, phase, changes }) =>
    phase === "cancellation"
      ? t("cancellation")
      : [t.code("action", action), changeText(changes)].filter(Boolean).join(". ");
}

/** Lists the scheduled changes. To let the user cancel them, pass the authorization's number as `cancellableNumber`. */
export function Schedule({
  versions,
  cancellableNumber,
}: {
  versions: Version[];
  cancellableNumber?: string;
}): ReactElement {
  const t = useText("operators", "common");
  const format = useFormat();
  const versionText = useVersionText();
  const [versionToCancel, setVersionToCancel] = useState<Version>();
  const scheduledChangeText = (it: Version): string =>
    `${t("scheduled", { time: format.time(it.effective_ms) })} ${versionText(it)}`;
  // Only the last scheduled amendment can be cancelled, because each amendment builds on the one before it.
  const lastAmendment = scheduledVersions(versions).findLast((it) => it.action === "amend");
  async function cancel(number: string, { version }: Version): Promise<void> {
    const body = { number, version, follows: versions.length };
    requireCommitted(
      await ok(api.POST("/v1/aeo/authorizations/cancel", { params: WAIT, body })).finally(() => refresh("aeo")),
    );
    announce(t("done"));
  }
  return (
    <>
      {scheduledVersions(versions).map((version) => (
        <Note key={version.version} tone="suspended">
          <p>{scheduledChangeText(version)}</p>
          {cancellableNumber && (version === lastAmendment || ["suspend", "reinstate"].includes(version.action)) && (
            <Button kind="link" onClick={() => setVersionToCancel(version)}>
              {t("do.cancel")}
            </Button>
          )}
        </Note>
      ))}
      {cancellableNumber && versionToCancel && (
        <FormDialog
          title={t("cancellation")}
          submit={t("do.cancel")}
          cancel={t("keep")}
          onSubmit={() => cancel(cancellableNumber, versionToCancel)}
          onClose={() => setVersionToCancel(undefined)}
        >
          <p>{scheduledChangeText(versionToCancel)}</p>
          <p>{t("cancellationReason", { reason: t("class.correction") })}</p>
        </FormDialog>
      )}
    </>
  );
}

interface ChangeDraft<T> {
  /** The form's input. `began` is the authorization's version at the time when the user began to edit. */
  draft: Draft<T & { began: number }>;
  /** A notice with the changes that were recorded since the user began to edit. */
  notice: ReactNode;
  /**
   * Sends the change by calling `write`. `follows` is the last version that the user has seen, and the node refuses the
   * change if a newer version exists. The first attempt passes `began`. After a refusal, `notice` shows the newer
   * versions to the user, so the next attempt passes the newest version.
   */
  send: (write: (follows: number) => Promise<Schemas["TransactionAnswer"]>) => Promise<void>;
}

/** Stores the input of a change form, together with the version at which the user began to edit. */
export function useChangeDraft<T extends object>(name: string, initial: T, versions: Version[]): ChangeDraft<T> {
  const t = useText("operators");
  const format = useFormat();
  const versionText = useVersionText();
  const [openedVersion] = useState(versions.length);
  const draft = useDraft(name, { ...initial, began: openedVersion }, "began");
  const [hadConflict, setHadConflict] = useState(false);
  const [isCommitted, setCommitted] = useState(false);
  // After the commit, the user's own change must not be listed as a colleague's.
  const newerVersions = isCommitted ? [] : versions.slice(draft.value.began);
  return {
    draft,
    notice: newerVersions.length > 0 && (
      <Note tone="suspended">
        <p>{t("changedMeanwhile")}</p>
        {newerVersions.map((version) => (
          <p key={version.version}>
            <strong>{versionText(version)}</strong>{" "}
            {version.phase !== "cancellation" && `(${t("from", { day: format.day(version.effective_ms) })})`}
          </p>
        ))}
      </Note>
    ),
    async send(write) {
      try {
        requireCommitted(await write(hadConflict ? versions.length : draft.value.began));
      } catch (error) {
        await refresh("aeo");
        if (error instanceof ApiError && error.code === "not-newest") setHadConflict(true);
        throw error;
      }
      setCommitted(true);
      draft.clear();
      await refresh("aeo");
    },
  };
}
