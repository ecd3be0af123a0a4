/** The retention periods of members' own records, as the sharing page and Today show them. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, requireCommitted, type Schemas, WAIT } from "../api/client";
import { refresh } from "../api/live";
import { useSession } from "../api/session";
import { recordPath } from "../records/paths";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { LinkButton } from "../ui/fields";
import { Hash } from "../ui/marks";

export type Period = Schemas["RetentionPeriod"];
export type Preview = Schemas["ExpiryPreview"];

export const RETENTION_PATH = "/sharing/retention";

/** Interval at which the periods are read again while the node is still counting. */
const COUNTING_POLL_MS = 3_000;

export function usePeriods(): UseQueryResult<Period[]> {
  const { member } = useSession();
  const isCounting = (it: Period): boolean =>
    it.member === member && [it.approved, it.proposed].some((pending) => pending && !pending.preview);
  return useQuery({
    queryKey: ["agreements", "retention"],
    queryFn: async () => (await ok(api.GET("/v1/retention"))).periods,
    refetchInterval: ({ state }) => Boolean(state.data?.some(isCounting)) && COUNTING_POLL_MS,
    gcTime: 0,
  });
}

export async function changeRetention(body: Schemas["RetentionForm"]): Promise<void> {
  requireCommitted(await ok(api.POST("/v1/retention", { params: WAIT, body })));
  await refresh("agreements");
}

/** Returns a function that says what a period's next cutoff erases. */
export function usePreviewText(): (preview?: Preview | null) => string {
  const t = useText("retention");
  const format = useFormat();
  return (preview) =>
    preview
      ? t("erases", { day: format.day(preview.due_ms), count: preview.expiring, month: format.month(preview.cutoff) })
      : t("counting");
}

/** Warns of each approved period of this member that has not started yet. */
export function ComingExpiries({ periods, hasLink }: { periods: Period[]; hasLink?: boolean }): ReactElement {
  const t = useText("retention", "sharing", "common");
  const { member } = useSession();
  const previewText = usePreviewText();
  return (
    <>
      {periods.map(
        ({ type, approved, ...period }) =>
          period.member === member &&
          approved && (
            <Note key={type} tone="suspended">
              <p>
                <b>{t("coming", { type: t.code("type", type), months: approved.months })}</b>{" "}
                {previewText(approved.preview)} {t("canStop")}
              </p>
              {hasLink && <LinkButton href={RETENTION_PATH}>{t("review")}</LinkButton>}
            </Note>
          ),
      )}
    </>
  );
}

/** Links to control results of this member. */
export function ResultLinks({ ids }: { ids: string[] }): ReactElement[] {
  const session = useSession();
  const path = (id: string): string | undefined =>
    recordPath(session, { type: "control-result", member: session.member, id });
  return ids.map((id) => <Hash key={id} value={id} href={path(id)} />);
}

/** Warns of each cutoff that is due, but that the node does not raise. */
export function PostponedExpiries({ periods }: { periods: Period[] }): ReactElement {
  const t = useText("retention", "sharing");
  return (
    <>
      {periods.map(
        ({ type, postponed, preview }) =>
          postponed && (
            <Note key={type} tone="suspended">
              <b>{t("postponed", { type: t.code("type", type) })}</b>{" "}
              {preview?.cited.length ? (
                <>
                  {t("cited", { count: preview.cited.length })} <ResultLinks ids={preview.cited} />
                </>
              ) : (
                t("postponedCause")
              )}
            </Note>
          ),
      )}
    </>
  );
}
