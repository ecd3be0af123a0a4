/** The items that await this account's decision. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useState } from "react";
import { useSession } from "../../api/session";
import { ProposalsElsewhere } from "../../records/ProposalsElsewhere";
import { AGREEMENTS } from "../../shared/agreements";
import { ARRANGEMENTS, nextStep } from "../../shared/arrangements";
import { Approvals } from "../../shared/AuthorizationApprovals";
import { needsBallot, PENDING, proposalPath, useSummary } from "../../shared/governance";
import { ComingExpiries, RETENTION_PATH, usePeriods } from "../../shared/retention";
import { countNotices, type Notices } from "../../shared/watching";
import { useFormat, useText } from "../../text";
import { ErrorNote, Loading } from "../../ui/feedback";
import { Button, LinkButton } from "../../ui/fields";
import { Section } from "../../ui/layout";
import { useMembers, Verdict } from "../../ui/marks";
import { useProposalText } from "./proposalText";
import {
  AEO_PROPOSALS,
  loadCandidateModels,
  EXPIRING_KEYS,
  hasEnded,
  RECORD_PROPOSALS,
  type RecordProposal,
} from "./queries";
import { Review } from "./Review";
import css from "./today.module.css";

/** An item that awaits a decision: its description, and the page or proposal to review. */
interface PendingItem {
  id: string;
  text: string;
  target: string | RecordProposal;
}

const APPROVAL_PAGES: Record<string, string> = {
  "control-result": "/controls/approvals",
  "reference-data": "/images/approvals",
};

/**
 * Shows a summary, then `children`, and then the pending items. The summary also counts the findings among the
 * `notices`. It gives no "all clear" message while there may be notices, because a notice may need a decision too.
 */
export function Awaiting({ notices, children }: { notices?: Notices; children: ReactNode }): ReactElement {
  const t = useText("today");
  const c = useText("common");
  const format = useFormat();
  const { account, member, hasAnyRole } = useSession();
  const members = useMembers();
  const proposalText = useProposalText();
  const [openReview, setOpenReview] = useState<{ title: string; proposal: RecordProposal }>();
  const isSupervisor = hasAnyRole("supervisor");
  const aeoProposals = useQuery({ ...AEO_PROPOSALS, enabled: hasAnyRole("supervisor", "officer") });
  const arrangements = useQuery({ ...ARRANGEMENTS, enabled: isSupervisor });
  const agreements = useQuery({ ...AGREEMENTS, enabled: isSupervisor });
  const recordProposals = useQuery({ ...RECORD_PROPOSALS, enabled: isSupervisor });
  const models = useQuery({
    queryKey: ["candidates"],
    queryFn: () => loadCandidateModels(member),
    enabled: isSupervisor,
    gcTime: 0,
  });
  const keys = useQuery({ ...EXPIRING_KEYS, enabled: hasAnyRole("admin") });
  const governanceProposals = useQuery({ ...PENDING, enabled: hasAnyRole("admin") });
  const periods = usePeriods();
  const retentionText = useText("retention", "sharing");
  const summarize = useSummary();

  const partnerNames = (ids: string[]): string => format.list(ids.filter((it) => it !== member).map(members.name));
  // The most urgent items come first: partners do not receive a proposed record, such as a seizure, until its approval.
  const items: PendingItem[] = [
    ...(recordProposals.data?.pending ?? [])
      .filter((it) => it.proposed_by !== account.pseudonym)
      .map((proposal) => ({
        id: `proposal-${proposal.type}-${proposal.id}`,
        text: proposalText(proposal),
        target: APPROVAL_PAGES[proposal.type] ?? proposal,
      })),
    ...(keys.data ?? []).map(({ id, roles, validUntilMs }) => ({
      id: `key-${id}`,
      text: t("key", {
        id: id.slice(0, 8),
        roles: format.list(roles.map((it) => c.code("accountRole", it))),
        day: format.day(validUntilMs),
      }),
      target: "/admin/keys",
    })),
    // Check the role again. Other sections share these queries, so a query can have cached data even if it is disabled
    // here.
    ...((isSupervisor && arrangements.data) || [])
      .filter((it) => nextStep(it, member) === "accept" && !hasEnded(it))
      .map(({ id, parties }) => ({
        id: `arrangement-${id}`,
        text: t("arrangement", { id, partners: partnerNames(parties) }),
        target: "/operators/arrangements",
      })),
    ...((isSupervisor && agreements.data) || []).flatMap(({ id, parties, terms }) => {
      const ownParty = parties.find((it) => it.member === member);
      const remainingPartners = parties.filter((it) => it !== ownParty && !it.left_ms).map((it) => it.member);
      if (!ownParty || ownParty.signed_ms || ownParty.left_ms || remainingPartners.length === 0 || hasEnded(terms))
        return [];
      // An agreement is initialled if the first of two supervisors has approved it, and the second has yet to sign.
      const text = t(ownParty.initialled_ms ? "initialled" : "agreement", {
        id,
        partners: partnerNames(remainingPartners),
      });
      return { id: `agreement-${id}`, text, target: `/sharing/agreements/${encodeURIComponent(id)}` };
    }),
    ...((isSupervisor && periods.data) || []).flatMap(({ member: owner, type, proposed }) => {
      if (owner !== member || !proposed || proposed.proposed_by === account.pseudonym) return [];
      const text = retentionText("proposed", { type: retentionText.code("type", type), months: proposed.months });
      return { id: `retention-${type}`, text, target: RETENTION_PATH };
    }),
    ...((isSupervisor && periods.data) || [])
      .filter((it) => it.postponed)
      .map(({ type }) => ({
        id: `postponed-${type}`,
        text: retentionText("postponed", { type: retentionText.code("type", type) }),
        target: RETENTION_PATH,
      })),
    ...((hasAnyRole("admin") && governanceProposals.data) || [])
      .filter((it) => needsBallot(it, member))
      .map(({ id, changes, expires_ms }) => ({
        id: `ballot-${id}`,
        text: t("ballot", { id, summary: summarize(changes), day: format.day(expires_ms) }),
        target: proposalPath(id),
      })),
    ...(models.data ?? []).map(({ id, record, recorded_ms }) => ({
      id: `model-${id}`,
      text: t("model", {
        name: (record as { reference?: string } | null)?.reference ?? id.slice(0, 8),
        time: format.time(recorded_ms),
      }),
      target: `/analytics/models/${id}`,
    })),
  ];
  const approvable = aeoProposals.data?.filter(
    (it) => isSupervisor && !it.expired && it.proposed_by.pseudonym !== account.pseudonym,
  );
  const ownFindings = notices?.total_own_findings ?? 0;
  const partnerFindings = notices?.total_results ?? 0;
  const extensions = notices?.total_extensions ?? 0;
  const namesakes = notices?.total_namesakes ?? 0;
  const count = items.length + (approvable?.length ?? 0) + ownFindings + extensions + namesakes;
  const findingsText = [
    ownFindings > 0 && t("ownFindings", { count: ownFindings }),
    extensions > 0 && t("extensions", { count: extensions }),
    namesakes > 0 && t("namesakes", { count: namesakes }),
    partnerFindings > 0 && t("partnerFindings", { count: partnerFindings }),
  ]
    .filter(Boolean)
    .join(" ");
  const hasNotices = !notices || countNotices(notices) > 0;
  const otherNodes = recordProposals.data?.otherNodes ?? [];
  const showsVerdict = count > 0 || (!hasNotices && otherNodes.length === 0);
  const allQueries = [
    aeoProposals,
    arrangements,
    agreements,
    recordProposals,
    models,
    keys,
    governanceProposals,
    periods,
  ];
  const error = allQueries.find((it) => it.error)?.error;
  const isLoading = allQueries.some((it) => it.isLoading);
  function summary(): ReactNode {
    if (isLoading) return <Loading />;
    if (error)
      return <ErrorNote error={error} retry={() => allQueries.forEach((it) => it.error && void it.refetch())} />;
    return (
      showsVerdict && (
        <Verdict tone={count > 0 ? "suspended" : "valid"} detail={findingsText}>
          {t("awaits", { count })}
        </Verdict>
      )
    );
  }
  return (
    <>
      {summary()}
      <ComingExpiries periods={periods.data ?? []} hasLink />
      {children}
      {Boolean(aeoProposals.data?.length) && (
        <Section title={t("approvals")}>
          <Approvals />
        </Section>
      )}
      <ProposalsElsewhere counts={otherNodes} />
      {!isLoading && items.length > 0 && (
        <Section title={t("pending")}>
          <ul className={css.matters}>
            {items.map(({ id, text, target }) => (
              <li key={id}>
                {text}
                {typeof target === "string" ? (
                  <LinkButton href={target}>{c("review")}</LinkButton>
                ) : (
                  <Button onClick={() => setOpenReview({ title: text, proposal: target })}>{c("review")}</Button>
                )}
              </li>
            ))}
          </ul>
        </Section>
      )}
      {openReview && <Review {...openReview} onClose={() => setOpenReview(undefined)} />}
    </>
  );
}
