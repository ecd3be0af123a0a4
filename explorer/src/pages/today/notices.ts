/** Loads and dismisses the account's notices about changes and findings. */
import { keepPreviousData, useMutation, useQuery, type UseQueryResult } from "@tanstack/react-query";
import { useEffect } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { refresh } from "../../api/live";
import { NOTICE_COUNTS, type Notices, RETRY_POLL_MS, statusChanges } from "../../shared/watching";

/**
 * The row limits of the lists; each click on "more" moves to the next one. The first is small, because showing an
 * operator's name is reported to the record's owner as a read. The last is the API's maximum.
 */
export const ROW_LIMITS = [10, 100, 1000];

/**
 * Loads the notices.
 *
 * Partners' results arrive without a ledger event, so a second query polls the counts and a digest of the results. The
 * full list is refetched only if that digest has changed. The list contains operators' names, and each read of a name
 * is reported to the record's owner.
 */
export function useNotices(limit: number): UseQueryResult<Notices> {
  const query = useQuery({
    ...statusChanges(limit),
    placeholderData: keepPreviousData,
    // Poll while the node updates its index. The responses contain no names during that time, so the polling is not
    // reported to the owners as reads.
    refetchInterval: ({ state }) => !!state.data?.indexing && RETRY_POLL_MS,
  });
  const { data, dataUpdatedAt, errorUpdatedAt, isFetching, refetch } = query;
  const differsFromList = (counts?: Notices): boolean =>
    Boolean(data) &&
    counts?.total_results !== undefined &&
    (counts.results_digest !== data?.results_digest || counts.total_namesakes !== data?.total_namesakes);
  const counts = useQuery({
    ...NOTICE_COUNTS,
    // If the two digests differ, either the counts or the list is outdated. Refetch the counts first. `isStale` below
    // refetches the list only if the digests still differ once the counts are newer than the list.
    refetchInterval: ({ state }) => !query.isError && differsFromList(state.data) && RETRY_POLL_MS,
  });
  const isStale =
    differsFromList(counts.data) && !isFetching && counts.dataUpdatedAt > Math.max(dataUpdatedAt, errorUpdatedAt);
  useEffect(() => void (isStale && refetch()), [isStale, refetch]);
  return query;
}

/** The reasons for which benefits do not apply at all. They are not shown as a refusal. */
const NOT_APPLICABLE_REASONS = ["own-authorization", "no-arrangement"];

/** Whether a partner's operator gets no benefits now. */
export const isRefused = ({ decision }: { decision?: Schemas["DecisionAnswer"] }): boolean =>
  Boolean(decision && !decision.eligible && !NOT_APPLICABLE_REASONS.includes(decision.reason));

export type Dismissal = Schemas["DismissForm"];

/** Returns the props for a button that dismisses the notices in `body`. */
export type Dismiss = (body: Dismissal) => { "aria-disabled": boolean; onClick: () => void };

export async function sendDismissal(body: Dismissal): Promise<void> {
  await ok(api.POST("/v1/aeo/changes/dismiss", { body }));
  await refresh("status-changes");
}

export function useDismiss(onDone: () => void): [dismiss: Dismiss, error: Error | null] {
  const { mutate, isPending, error } = useMutation({
    async mutationFn(body: Dismissal) {
      await sendDismissal(body);
      onDone();
    },
  });
  return [(body) => ({ "aria-disabled": isPending, onClick: () => isPending || mutate(body) }), error];
}

export const withholdingDismissal = ({
  party,
  operator,
  recorded_ms,
}: Schemas["WithholdingRow"]): Schemas["DismissedWithholding"] => ({ party, operator, recorded_ms });

export const resultDismissal = ({
  member,
  id,
  recorded_ms,
  awaited,
}: Schemas["ResultNotice"]): Schemas["DismissedFinding"] => ({
  member,
  id,
  recorded_ms,
  awaited,
});

export const ownFindingDismissal = ({
  member,
  id,
  recorded_ms,
}: Schemas["FindingNotice"]): Schemas["DismissedFinding"] => ({
  member,
  id,
  recorded_ms,
});

export const agreementDismissal = ({ change, ...notice }: Schemas["AgreementNotice"]): Schemas["DismissedAgreement"] =>
  notice;

/**
 * Builds the request that dismisses all notices. `until_ms` dismisses the changes up to `time_ms`, the time of the
 * newest block. A node that is cut off gets no new blocks, but still reports the changes that take effect after
 * `time_ms`, such as expiries. `until_ms` does not cover those changes, so the request lists them one by one.
 */
export function dismissalOfAll(notices: Notices): Dismissal {
  const { changes, arrangements = [], results = [], time_ms } = notices;
  const isAfterNewestBlock = (it: { changed_ms: number }): boolean => it.changed_ms > time_ms;
  return {
    until_ms: time_ms,
    withholdings: [...(notices.withholdings ?? []), ...(notices.extensions ?? [])].map(withholdingDismissal),
    namesakes: notices.namesakes?.map((it) => it.authorization.operator),
    agreements: notices.agreements?.map(agreementDismissal),
    // Only the displayed results are dismissed, so that no seizure leaves the list unseen.
    findings: [...results.map(resultDismissal), ...(notices.own_findings ?? []).map(ownFindingDismissal)],
    changes: changes
      .filter(isAfterNewestBlock)
      .map(({ authorization: { member, number }, changed_ms }) => ({ member, number, changed_ms })),
    arrangements: arrangements
      .filter(isAfterNewestBlock)
      .map(({ mra, partner, changed_ms }) => ({ mra, partner, changed_ms })),
  };
}
