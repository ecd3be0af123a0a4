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

export const scheduledOf = (versions: Version[]): Version[] =>
  versions.filter((it) => it.phase === "scheduled").sort((one, other) => one.effective_ms - other.effective_ms);

/** Returns a function that describes changed terms, with their values before and after. */
export function useChangeText(): (changes: Version["changes"]) => string {
  const t = useText("operators");
  const c = useText("common");
  const format = useFormat();
  const list = (prefix: string) => (value: string) =>
    value
      .split("+")
      .map((it) => t.code(prefix, it))
      .join(", ");
  const flag = (value: string): string => c(value === "true" ? "yes" : "no");
  const terms: Record<string, [string, (value: string) => string]> = {
    types: [t("types"), list("type")],
    roles: [t("roles"), list("role")],
    valid_from: [t("validFrom"), (value) => format.day(value)],
    valid_until: [t("validUntil"), (value) => (value ? format.day(value) : c("noEnd"))],
    consent: [t("consent"), flag],
    publish: [t("published"), flag],
    record: [t("privateRecord"), (value) => value.slice(0, 12) || "–"],
  };
  return (changes) =>
    changes
      .map(({ term, from, to }) => {
        const [label, show] = terms[term] ?? [term, String];
        return `${label}: ${show(from)} → ${show(to)}`;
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

/** Lists the scheduled changes. To let the user cancel them, pass the authorization's number as `own`. */
export function Schedule({ versions, own }: { versions: Version[]; own?: string }): ReactElement {
  const t = useText("operators", "common");
  const format = useFormat();
  const text = useVersionText();
  const [versionToCancel, setVersionToCancel] = useState<Version>();
  const line = (it: Version): string => `${t("scheduled", { time: format.time(it.effective_ms) })} ${text(it)}`;
  // Only the last scheduled amendment can be cancelled, because each amendment builds on the one before it.
  const lastAmendment = scheduledOf(versions).findLast((it) => it.action === "amend");
  async function cancel(number: string, { version }: Version): Promise<void> {
    const body = { number, version, follows: versions.length };
    requireCommitted(
      await ok(api.POST("/v1/aeo/authorizations/cancel", { params: WAIT, body })).finally(() => refresh("aeo")),
    );
    announce(t("done"));
  }
  return (
    <>
      {scheduledOf(versions).map((version) => (
        <Note key={version.version} tone="suspended">
          <p>{line(version)}</p>
          {own && (version === lastAmendment || ["suspend", "reinstate"].includes(version.action)) && (
            <Button kind="link" onClick={() => setVersionToCancel(version)}>
              {t("do.cancel")}
            </Button>
          )}
        </Note>
      ))}
      {own && versionToCancel && (
        <FormDialog
          title={t("cancellation")}
          submit={t("do.cancel")}
          cancel={t("keep")}
          onSubmit={() => cancel(own, versionToCancel)}
          onClose={() => setVersionToCancel(undefined)}
        >
          <p>{line(versionToCancel)}</p>
          <p>{t("cancellationReason", { reason: t("class.correction") })}</p>
        </FormDialog>
      )}
    </>
  );
}

interface ChangeDraft<T> {
  draft: Draft<T & { began: number }>;
  /** A notice with the changes that were recorded since the user began to edit. */
  notice: ReactNode;
  /**
   * Sends the change by calling `write` with the last version that the user has seen. After a conflict, the user has
   * seen `notice`, so the next attempt passes the newest version.
   */
  send: (write: (follows: number) => Promise<Schemas["TransactionAnswer"]>) => Promise<void>;
}

/** Stores the input of a change form, together with the version at which the user began to edit. */
export function useChangeDraft<T extends object>(name: string, initial: T, versions: Version[]): ChangeDraft<T> {
  const t = useText("operators");
  const format = useFormat();
  const text = useVersionText();
  const [openedVersion] = useState(versions.length);
  const draft = useDraft(name, { ...initial, began: openedVersion }, "began");
  const [wasRefused, setRefused] = useState(false);
  const [isSent, setSent] = useState(false);
  const newerVersions = isSent ? [] : versions.slice(draft.value.began);
  return {
    draft,
    notice: newerVersions.length > 0 && (
      <Note tone="suspended">
        <p>{t("changedMeanwhile")}</p>
        {newerVersions.map((version) => (
          <p key={version.version}>
            <strong>{text(version)}</strong>{" "}
            {version.phase !== "cancellation" && `(${t("from", { day: format.day(version.effective_ms) })})`}
          </p>
        ))}
      </Note>
    ),
    async send(write) {
      try {
        requireCommitted(await write(wasRefused ? versions.length : draft.value.began));
      } catch (error) {
        await refresh("aeo");
        if (error instanceof ApiError && error.code === "not-newest") setRefused(true);
        throw error;
      }
      setSent(true);
      draft.clear();
      await refresh("aeo");
    },
  };
}
