/**
 * The notices that the account has not dismissed: changes of agreements, arrangements and statuses, withholdings, and
 * partners' results.
 */
import { type ReactElement, type ReactNode, useRef, useState } from "react";
import { Link } from "wouter";
import { useSession } from "../../api/session";
import { READERS } from "../../records/paths";
import { useIncompleteText, useNotPermittedText } from "../../shared/findings";
import { countNotices, type Notices } from "../../shared/watching";
import { useText } from "../../text";
import { announce, Empty, ErrorNote, Loaded, Note } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Actions, Section } from "../../ui/layout";
import { AgreementNotices } from "./AgreementNotices";
import { ArrangementNotices } from "./ArrangementNotices";
import { ChangeGroups } from "./ChangeGroups";
import { ChangeTable } from "./ChangeTable";
import { dismissalOfAll, ROW_LIMITS, useDismiss, useNotices } from "./notices";
import { OwnFindings } from "./OwnFindings";
import { ResultTable } from "./ResultTable";
import css from "./today.module.css";
import { ExtensionNotices, NamesakeNotices, useDecisionButton } from "./WithheldFirms";
import { WithholdingNotices } from "./Withholdings";

/** `children` places the section of the notices on the page. It also gets the notices, once they are loaded. */
export function StatusChanges({
  children,
}: {
  children: (section: ReactElement, notices?: Notices) => ReactElement;
}): ReactElement {
  const t = useText("watch", "common");
  const { hasAnyRole } = useSession();
  const sectionRef = useRef<HTMLDivElement>(null);
  const [limit, setLimit] = useState(ROW_LIMITS[0] ?? 0);
  const query = useNotices(limit);
  const notPermittedText = useNotPermittedText(query.data);
  const incompleteText = useIncompleteText(query.data);
  function confirm(message: string): void {
    announce(message);
    // Move the focus to the section, because the pressed button no longer exists.
    sectionRef.current?.focus({ preventScroll: true });
  }
  const [dismiss, error] = useDismiss(() => confirm(t("dismissed")));
  const [button, dialog] = useDecisionButton();
  const nextLimit = ROW_LIMITS.find((it) => it > limit);
  const moreButton = (shownCount: number, totalCount: number): ReactNode =>
    totalCount > shownCount && (
      <Actions>
        <span>{t("outOf", { part: shownCount, whole: totalCount })}</span>
        {nextLimit && <Button onClick={() => setLimit(nextLimit)}>{t("more")}</Button>}
      </Actions>
    );
  function renderLists(notices: Notices): ReactElement {
    const {
      changes,
      total,
      groups = [],
      arrangements = [],
      agreements = [],
      results = [],
      total_results,
      withholdings = [],
      total_withholdings = 0,
      extensions = [],
      total_extensions = 0,
      namesakes = [],
      total_namesakes = 0,
      own_findings = [],
      total_own_findings = 0,
    } = notices;
    const count = countNotices(notices);
    const areResultsPending = total_results === undefined;
    // Count the notices that "dismiss all" will dismiss. The request lists results, withholdings, their extensions to
    // linked operators, namesakes, and this member's findings one by one. Of these kinds, it therefore dismisses only
    // the notices that the page displays.
    const shownCount =
      results.length + withholdings.length + extensions.length + namesakes.length + own_findings.length;
    const remainingCount =
      (total_results ?? 0) + total_withholdings + total_extensions + total_namesakes + total_own_findings - shownCount;
    return (
      <>
        {count === 0 && (
          <Empty>
            {t(
              areResultsPending || notPermittedText || incompleteText || !hasAnyRole(...READERS)
                ? "noStatusChanges"
                : "noChanges",
            )}
          </Empty>
        )}
        {own_findings.length > 0 && <OwnFindings rows={own_findings} dismiss={dismiss} />}
        {moreButton(own_findings.length, total_own_findings)}
        {results.length > 0 && <ResultTable rows={results} dismiss={dismiss} onHandled={() => confirm(t("handled"))} />}
        {moreButton(results.length, total_results ?? 0)}
        {namesakes.length > 0 && <NamesakeNotices rows={namesakes} button={button} dismiss={dismiss} />}
        {moreButton(namesakes.length, total_namesakes)}
        {extensions.length > 0 && <ExtensionNotices rows={extensions} button={button} dismiss={dismiss} />}
        {moreButton(extensions.length, total_extensions)}
        {withholdings.length > 0 && <WithholdingNotices rows={withholdings} dismiss={dismiss} />}
        {moreButton(withholdings.length, total_withholdings)}
        {arrangements.length > 0 && <ArrangementNotices rows={arrangements} dismiss={dismiss} />}
        {agreements.length > 0 && <AgreementNotices rows={agreements} dismiss={dismiss} />}
        {groups.length + changes.length > 0 && (
          <div className={css.findings}>
            <h3>{t("statusChanges")}</h3>
          </div>
        )}
        <ChangeGroups groups={groups} dismiss={dismiss} />
        {changes.length > 0 && <ChangeTable rows={changes} dismiss={dismiss} />}
        {moreButton(changes.length, total)}
        {areResultsPending && <Note tone="suspended">{t("findingsPending")}</Note>}
        {incompleteText && <Note tone="suspended">{incompleteText}</Note>}
        {notPermittedText && <Note>{notPermittedText}</Note>}
        {(count > 1 || groups.length > 0) && (
          <Actions>
            <Button {...dismiss(dismissalOfAll(notices))}>{t("dismissAll", { count: count - remainingCount })}</Button>
            {remainingCount > 0 && <span>{t("remaining", { count: remainingCount })}</span>}
          </Actions>
        )}
      </>
    );
  }
  const section = (
    <div ref={sectionRef} className={css.changes} tabIndex={-1}>
      <Section title={t("changes")} actions={<Link href="/operators/watched">{t("title")}</Link>}>
        {error && <ErrorNote error={error} />}
        <Loaded query={query}>{renderLists}</Loaded>
      </Section>
      {dialog}
    </div>
  );
  return children(section, query.data);
}
