/** Partners' results that are new, corrected or withdrawn since the account last dismissed them. */
import { type ReactElement, useState } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { useOutlineWords } from "../../records/outline";
import { pathOf } from "../../records/results";
import { useWords } from "../../records/words";
import { useControlDateText, useCategoriesText } from "../../shared/findings";
import { useDecidesForUnit } from "../../shared/lookouts";
import { mayBeGreen, operatorPath } from "../../shared/operators";
import { useFormat, useText } from "../../text";
import { Button, LinkButton } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Member, Status } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Holder, HolderStatus } from "./Holder";
import { type Dismiss, resultDismissal, sendDismissal } from "./notices";
import css from "./today.module.css";
import { WithholdButtons } from "./WithholdButtons";

type Notice = Schemas["ResultNotice"];
/** One version of a finding. `subject` holds its private content, if this node can read it. */
type Finding = Schemas["NoticedFinding"];
/** An operator that the control result mentions. */
type NamedOperator = Notice["operators"][number];

/**
 * Returns the finding to show in a row: the current version if this node can read it, and otherwise the replaced
 * version.
 */
const shownFinding = ({ finding, before }: Notice): Finding | undefined =>
  (finding?.subject ? finding : undefined) ?? before ?? finding ?? undefined;

function useFindingText(): (finding: Finding) => string {
  const outline = useOutlineWords();
  const categoriesText = useCategoriesText();
  return (it) => (it.subject && outline.irregularities(it.subject)) || categoriesText(it);
}

function FindingCell({ notice }: { notice: Notice }): ReactElement {
  const t = useText("watch");
  const recordsText = useText("records");
  const findingText = useFindingText();
  const { member } = useSession();
  const words = useWords();
  const { finding, before, change } = notice;
  const status = [t.code("change", change), notice.withdrawn && recordsText.code("withdrawal", notice.withdrawn)];
  const isUnchanged =
    finding && before && findingText(finding) === findingText(before) && finding.serious === before.serious;
  return (
    <>
      {change !== "new" && <div className={css.loss}>{status.filter(Boolean).join(": ")}</div>}
      <Link href={pathOf(notice)}>
        {finding ? findingText(finding) : before && t("was", { found: findingText(before) })}
      </Link>{" "}
      {finding?.serious ? (
        <Status tone="ended">{t("serious")}</Status>
      ) : (
        words.value("/irregularities/0/severity", finding?.subject?.found?.[0]?.severity)
      )}
      {finding && before && !isUnchanged && (
        <small className={css.detail}>{t(before.serious ? "wasSerious" : "was", { found: findingText(before) })}</small>
      )}
      {!(finding ?? before)?.subject && (
        <small className={css.detail}>{t(notice.awaited ? "awaited" : "unreadable")}</small>
      )}
      {notice.handled_by && <small className={css.detail}>{t("handledBy", { account: notice.handled_by })}</small>}
      {finding?.prompted_by && (
        <div>
          <Link href={pathOf({ member, id: finding.prompted_by })}>
            <b className={css.tag}>{t("answer")}</b>
          </Link>
        </div>
      )}
    </>
  );
}

function Route({ notice }: { notice: Notice }): ReactElement {
  const t = useText("watch");
  const outline = useOutlineWords();
  const subject = shownFinding(notice)?.subject;
  return (
    <>
      {subject && outline.route(subject)}{" "}
      {notice.concerns.includes("route") && <b className={css.tag}>{t("ownCountry")}</b>}
      <small className={css.detail}>{subject?.place}</small>
    </>
  );
}

/**
 * Groups a notice's operators by authorization, because one firm often has several roles, such as exporter and seller.
 */
function groupByAuthorization({ operators }: Notice): [NamedOperator, ...NamedOperator[]][] {
  const groups = new Map<string, [NamedOperator, ...NamedOperator[]]>();
  for (const operator of operators) {
    const key = operatorPath(operator.authorization);
    groups.set(key, [operator, ...(groups.get(key) ?? [])]);
  }
  return [...groups.values()];
}

function NamedHolder({
  entries,
  hasCurrentFinding,
}: {
  entries: [NamedOperator, ...NamedOperator[]];
  hasCurrentFinding: boolean;
}): ReactElement {
  const t = useText("watch");
  const fieldText = useText("resultFields");
  const format = useFormat();
  const { member } = useSession();
  const roles = entries.flatMap(({ role }) => (role ? fieldText.code("role", role) : []));
  const [operator] = entries;
  return (
    <div className={css.firm}>
      <Holder {...operator} />
      {roles.length > 0 && <small className={css.detail}>{t("inConsignment", { role: roles.join(", ") })}</small>}
      {operator.authorization.member === member && <b className={css.tag}>{t("ownAeo")}</b>}
      <HolderStatus
        authorization={operator.authorization}
        isRefused={!mayBeGreen(operator.decision)}
        hidesSuspendLink={operator.former || !hasCurrentFinding}
      />
      {operator.former && <div>{t("former")}</div>}
      {operator.suspended_ms && (
        <div className={css.loss}>{t("weSuspended", { day: format.day(operator.suspended_ms) })}</div>
      )}
      {operator.withheld_ms && (
        <div className={css.loss}>{t("weWithheld", { day: format.day(operator.withheld_ms) })}</div>
      )}
    </div>
  );
}

/**
 * Lists the authorizations that this member has acted against, for example by a suspension, since the control result
 * was first recorded. The node returns this list if it cannot determine which firms the earlier version of the finding
 * named, for example after an erasure. Any of these actions might then be based on that version, so an officer should
 * review them.
 */
function UnlinkedMeasures({
  measures: { total, authorizations },
}: {
  measures: Schemas["UnlinkedMeasures"];
}): ReactElement {
  const t = useText("watch");
  return (
    <>
      <div className={css.loss}>{t("unlinked")}</div>
      {authorizations.map((authorization) => (
        <div key={operatorPath(authorization)}>
          <Link href={operatorPath(authorization)}>{authorization.number}</Link>
        </div>
      ))}
      {total > authorizations.length && t("unlinkedMore", { count: total - authorizations.length })}
    </>
  );
}

function Firms({ notice }: { notice: Notice }): ReactElement {
  const t = useText("watch");
  const format = useFormat();
  const identifiers = (it?: Finding | null): string[] => [...new Set(it?.subject?.operators.map(format.identifier))];
  const currentIdentifiers = identifiers(shownFinding(notice));
  const formerIdentifiers = identifiers(notice.before).filter((it) => !currentIdentifiers.includes(it));
  return (
    <>
      {groupByAuthorization(notice).map((it) => (
        <NamedHolder
          key={operatorPath(it[0].authorization)}
          entries={it}
          hasCurrentFinding={Boolean(notice.finding?.subject)}
        />
      ))}
      {notice.unlinked_measures && <UnlinkedMeasures measures={notice.unlinked_measures} />}
      <small className={css.detail}>{currentIdentifiers.join(", ")}</small>
      {formerIdentifiers.length > 0 && (
        <small className={css.detail}>{t("was", { found: formerIdentifiers.join(", ") })}</small>
      )}
      {notice.concerns.includes("watched") && !notice.operators.some((it) => it.watched) && (
        <b className={css.tag}>{t("watched")}</b>
      )}{" "}
      {notice.concerns.includes("lookout") && <b className={css.tag}>{t("lookout")}</b>}
    </>
  );
}

/** A row's usual action: withhold the benefits of a firm with a serious finding, or else open the result. */
function MainAction({ notice, name }: { notice: Notice; name: string }): ReactElement {
  const t = useText("watch", "withholding");
  const { hasAnyRole } = useSession();
  const eligibleOperators = notice.operators.filter((it) => it.decision?.eligible && !it.former);
  if (hasAnyRole("supervisor") && notice.finding?.serious && eligibleOperators.length > 0)
    return <WithholdButtons label={t("withhold")} resultId={notice.id} operators={eligibleOperators} />;
  return (
    <LinkButton href={pathOf(notice)} aria-label={`${t("openResult")}: ${name}`}>
      {t("openResult")}
    </LinkButton>
  );
}

/** Whether a finding is serious, or this member has acted against a firm because of a finding that has changed. */
const isUrgent = ({ finding, concerns }: Notice): boolean => Boolean(finding?.serious) || concerns.includes("measure");

interface Props {
  rows: Notice[];
  dismiss: Dismiss;
  /** Called after the user has marked a result as handled for the whole unit. */
  onHandled: () => void;
}

export function ResultTable({ rows, dismiss, onHandled }: Props): ReactElement {
  const t = useText("watch", "common");
  const fieldText = useText("resultFields");
  const findingText = useFindingText();
  const controlledText = useControlDateText();
  const mayHandle = useDecidesForUnit();
  // The dialog keeps the version that the user saw, so that it cannot hide a correction that arrives meanwhile.
  const [noticeToHandle, setNoticeToHandle] = useState<Notice>();
  function nameOf(notice: Notice): string {
    const finding = shownFinding(notice);
    return [finding && findingText(finding), finding?.reference].filter(Boolean).join(", ");
  }
  return (
    <>
      <div className={css.findings}>
        <h3>{t("findings")}</h3>
      </div>
      <Table
        label={t("findings")}
        rows={rows.toSorted((a, b) => Number(isUrgent(b)) - Number(isUrgent(a)))}
        rowKey={pathOf}
        empty=""
        columns={[
          {
            title: t("finding"),
            cell: (notice) => (
              <>
                <FindingCell notice={notice} />
                <div className={css.mainAction}>
                  <MainAction notice={notice} name={nameOf(notice)} />
                </div>
              </>
            ),
          },
          {
            title: t("foundBy"),
            cell(notice) {
              const finding = shownFinding(notice);
              return (
                <>
                  <Member id={notice.member} />
                  <small className={css.detail}>{finding?.reference}</small>
                  <small className={css.detail}>{finding && controlledText(finding)}</small>
                </>
              );
            },
          },
          { title: fieldText("field.route"), cell: (it) => <Route notice={it} /> },
          { title: fieldText("field.operators"), cell: (it) => <Firms notice={it} /> },
          {
            title: t("actions"),
            numeric: true,
            cell: (notice) => (
              <div className={css.buttons}>
                <Button
                  kind="link"
                  aria-label={`${t("dismiss")}: ${nameOf(notice)}`}
                  {...dismiss({ findings: [resultDismissal(notice)] })}
                >
                  {t("dismiss")}
                </Button>
                {mayHandle && (
                  <Button
                    kind="link"
                    aria-label={`${t("handle")}: ${nameOf(notice)}`}
                    onClick={() => setNoticeToHandle(notice)}
                  >
                    {t("handle")}
                  </Button>
                )}
              </div>
            ),
          },
        ]}
      />
      <small>{t("findingsHint")}</small>
      {noticeToHandle && (
        <FormDialog
          title={nameOf(noticeToHandle) || t("finding")}
          submit={t("handleForUnit")}
          onSubmit={() => sendDismissal({ unit: true, findings: [resultDismissal(noticeToHandle)] }).then(onHandled)}
          onClose={() => setNoticeToHandle(undefined)}
        >
          {noticeToHandle.change === "withdrawn" || noticeToHandle.change === "cleared" ? (
            <p>{t("handleEnded")}</p>
          ) : (
            <p>
              {t("handleEffect")} {noticeToHandle.finding?.serious && t("stillFlags")}
            </p>
          )}
        </FormDialog>
      )}
    </>
  );
}
