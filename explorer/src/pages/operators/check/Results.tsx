/** The results of a list check: a summary, the rows, and the buttons that download an export or a proof. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useEffect, useMemo, useRef, useState } from "react";
import { LostAuthorizations, useStatusText } from "../../../shared/coverage";
import { useIncompleteText, useNotPermittedText, useRolesText } from "../../../shared/findings";
import { useLookoutText } from "../../../shared/lookouts";
import { type Authorization, identifierText, OperatorLink, useStandingText } from "../../../shared/operators";
import { changeWatchList } from "../../../shared/watching";
import { isoDay, useFormat, useText } from "../../../text";
import { Export } from "../../../ui/Export";
import { announce, ErrorNote, Loaded, Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { type Cell, download } from "../../../ui/files";
import { Actions } from "../../../ui/layout";
import { Issuer, Status, type Tone, Verdict } from "../../../ui/marks";
import { Outdated } from "../../../ui/Outdated";
import { useFilters } from "../../../ui/state";
import { Table } from "../../../ui/tables";
import css from "./check.module.css";
import {
  CHECK_QUERY,
  type CheckResult,
  decide,
  checkState,
  type Outcome,
  OUTCOMES,
  loadProof,
  type Row,
  subjectOf,
} from "./checking";
import { Lines, lookoutsOf, merge, type Merged, Spellings, withMostFindings } from "./merged";
import { Findings, isWithheldCandidate, Lookouts, useEvidenceText, useReasonText, valuesOf } from "./parts";
import { Queue } from "./Queue";

const PAGE_ROWS = 50;

const TONES: Record<Outcome, Tone> = {
  eligible: "valid",
  "not-eligible": "ended",
  undecided: "open",
  unknown: "neutral",
  invalid: "neutral",
  container: "neutral",
  plate: "neutral",
  vessel: "neutral",
  seal: "neutral",
  "transport-document": "neutral",
};

interface Props {
  /** A description of the columns that were read; empty for a list with one column. */
  columnsRead: string;
  /** Shows the form again. */
  onEdit: () => void;
  /** The warnings to show above the rows. */
  children: ReactNode;
}

export function Results({ columnsRead, onEdit, children }: Props): ReactElement {
  const t = useText("listCheck", "operators", "common");
  const format = useFormat();
  const query = useQuery(CHECK_QUERY);
  const containerRef = useRef<HTMLElement>(null);
  const wasLoaded = useRef(query.isSuccess);
  useEffect(() => {
    // Scroll to the results only when they are new. After the browser's Back button, keep the scroll position.
    if (wasLoaded.current || !query.isSuccess) return;
    wasLoaded.current = true;
    containerRef.current?.focus({ preventScroll: true });
    containerRef.current?.firstElementChild?.scrollIntoView({ block: innerWidth < 480 ? "start" : "center" });
  }, [query.isSuccess, containerRef]);
  function renderSummary(checkResult: CheckResult): ReactElement {
    const { rows, eligible, criteria, effective_ms, known_ms, cut_off } = checkResult;
    const timesText = t("asked", { day: format.day(effective_ms), time: format.time(cut_off?.now_ms ?? known_ms) });
    const party = checkState.preview?.parties?.find((it) => it.chosen);
    const role = `${t("role")}: ${criteria.role ? t.code("role", criteria.role) : t("any")}`;
    const facts = [
      timesText,
      party && `${t("party")}: ${party.column}`,
      role,
      t.code("type", criteria.type ?? ""),
      columnsRead,
    ];
    const count = rows.filter((it) => it.findings).length;
    const refused = rows.filter((it) => it.outcome === "not-eligible").length;
    const lookoutCount = rows.filter((it) => it.lookouts?.length).length;
    // Eligibility applies only to firms.
    const firmCount = rows.filter((it) => !subjectOf(it)).length;
    const noFirmsKey = rows.every((it) => it.container) ? "onlyContainers" : "noFirms";
    const qualified = rows.filter((it) => it.suspended_or_revoked).length;
    const unidentified = firmCount - eligible - refused;
    const eligibleText =
      firmCount > 0 ? t("verdict", { eligible, count: firmCount }) : t(noFirmsKey, { count: rows.length });
    const firmsTone = eligible === firmCount ? "valid" : eligible === 0 || refused > 0 ? "ended" : "neutral";
    return (
      <div>
        <Verdict
          tone={firmCount > 0 ? firmsTone : count + lookoutCount > 0 ? "ended" : "neutral"}
          cachedResult={checkResult}
          detail={
            <>
              {refused > 0 && <b>{eligibleText}</b>}{" "}
              {refused > 0 && unidentified > 0 && t("unidentified", { count: unidentified })}{" "}
              {qualified > 0 && <b>{t("withLost", { count: qualified })}</b>}{" "}
              {count > 0 && <b className={css.alarm}>{t("withFindings", { count })}</b>}{" "}
              {lookoutCount > 0 && <b className={css.alarm}>{t("withLookouts", { count: lookoutCount })}</b>}
            </>
          }
        >
          {refused > 0 ? t("refused", { count: refused }) : eligibleText}
        </Verdict>
        <small>{facts.filter(Boolean).join(" · ")}</small>
      </div>
    );
  }
  return (
    <section ref={containerRef} className={css.results} tabIndex={-1} aria-label={t("results")}>
      <div className={css.answer}>
        {query.data && renderSummary(query.data)}
        <Button kind="link" onClick={onEdit}>
          {t("edit")}
        </Button>
      </div>
      <Outdated list={CHECK_QUERY.queryKey} />
      {children}
      <Loaded query={query}>
        {(checkResult) => (
          <>
            <Rows checkResult={checkResult} />
            {checkResult.findings === "failed" && <Note tone="suspended">{t("findingsFailed")}</Note>}
            <ResultActions checkResult={checkResult} columnsRead={columnsRead} />
          </>
        )}
      </Loaded>
    </section>
  );
}

/** Returns the headings of the list, if it has several columns. */
function inputHeadings(): string[] {
  const headings = checkState.preview?.columns.map((it) => it.heading) ?? [];
  return headings.length > 1 ? headings : [];
}

function ResultActions({ checkResult, columnsRead }: { checkResult: CheckResult; columnsRead: string }): ReactElement {
  const t = useText("listCheck", "operators", "common");
  const reasonOf = useReasonText(checkResult);
  const evidenceOf = useEvidenceText();
  const { rows, criteria, effective_ms, known_ms, names: canReadNames, unnamed: namelessCount } = checkResult;
  const operators = useMemo(() => [...new Set(rows.flatMap((it) => it.authorization?.operator ?? []))], [rows]);
  const name = `list-check-${isoDay(effective_ms)}`;
  const withholdingText = useText("withholding");
  const proof = useMutation({
    async mutationFn() {
      const result = await loadProof(checkResult);
      if (!result) throw new Error(t("proofDiffers"));
      download(`${name}.precinto`, result.file);
      return result.disclosesGrounds;
    },
  });
  const watch = useMutation({
    mutationFn: () => changeWatchList({ add: operators }),
    onSuccess: () => announce(t("watching", { count: operators.length })),
  });
  const standingText = useStandingText();
  const statusText = useStatusText();
  const rolesText = useRolesText();
  const lookoutText = useLookoutText();
  const notPermittedText = useNotPermittedText(checkResult);
  const incompleteText = useIncompleteText(checkResult);
  function exportRows(): Cell[][] {
    const day = isoDay(effective_ms);
    const time = new Date(checkResult.cut_off?.now_ms ?? known_ms).toISOString();
    const describeAuthorization = (it: Authorization, row: Row): string =>
      [
        it.name,
        it.member,
        it.number,
        standingText(it),
        isWithheldCandidate(row, it) && withholdingText("action.withhold"),
      ]
        .filter(Boolean)
        .join(", ");
    type Column = [title: string, text: (row: Row) => Cell];
    const inputColumns = inputHeadings().map((title, index): Column => [title, (it) => it.cells[index]]);
    const findings: Column = [
      t("findingsExport"),
      (it) => {
        if (typeof it.findings !== "number") return t("notCounted");
        if (incompleteText) return [`${it.findings}.`, incompleteText, notPermittedText].filter(Boolean).join(" ");
        return it.findings === 0 && notPermittedText ? `${t("noneOfPermitted")} ${notPermittedText}` : it.findings;
      },
    ];
    const screeningColumns: Column[] = [
      [t("findingRoles"), (it) => rolesText(it.finding_roles)],
      [t("container"), (it) => it.container],
      [
        t("lookouts"),
        (it) => (typeof it.findings === "number" ? it.lookouts?.map(lookoutText).join(" | ") : t("notChecked")),
      ],
      [t("conveyance"), (it) => (it.container ? undefined : subjectOf(it)?.value)],
    ];
    const columns: Column[] = [
      [t("line"), (it) => it.line],
      ...(inputColumns.length > 0 ? inputColumns : [[t("entry"), (it) => valuesOf(it.parts).join()] satisfies Column]),
      [t("eligible"), (it) => (subjectOf(it) ? undefined : t(it.eligible ? "yes" : "no"))],
      ...(checkResult.findings ? [findings] : []),
      [t("result"), (it) => t(`outcome.${it.outcome}`)],
      [t("reason"), (it) => [reasonOf(it), ...(it.suspended_or_revoked ?? []).map(statusText)].join(". ")],
      [t("match"), evidenceOf],
      [t("picked"), (it) => it.acceptedParts && valuesOf(it.acceptedParts).join(" ")],
      [t("operator"), (it) => it.authorization?.name],
      [t("identifier"), ({ authorization }) => authorization?.identifier && identifierText(authorization.identifier)],
      [t("issuer"), (it) => it.authorization?.member],
      [t("number"), (it) => it.authorization?.number],
      [t("status"), ({ authorization }) => authorization && standingText(authorization)],
      [t("others"), (row) => row.others.map((it) => describeAuthorization(it, row)).join("; ")],
      [t("columnsRead"), () => columnsRead],
      [t("role"), () => (criteria.role ? t.code("role", criteria.role) : t("any"))],
      [t("types"), () => (criteria.type ? t.code("type", criteria.type) : t("any"))],
      [t("asOf"), () => day],
      [t("checkedAt"), () => time],
      ...(checkResult.findings ? screeningColumns : []),
    ];
    return [columns.map(([title]) => title), ...rows.map((row) => columns.map(([, text]) => text(row)))];
  }
  const isUnmatchedName = (it: Row): boolean =>
    !it.authorization && !it.read_as && !subjectOf(it) && it.outcome !== "invalid";
  const error = proof.error ?? watch.error;
  return (
    <>
      <Actions>
        {operators.length > 0 && (
          <Button aria-disabled={watch.isPending} onClick={() => watch.isPending || watch.mutate()}>
            {t("watch")}
          </Button>
        )}
        <Export label={t("export")} name={name} rows={exportRows} cachedResult={checkResult} />
        <Button kind="link" aria-disabled={proof.isPending} onClick={() => proof.isPending || proof.mutate()}>
          {t(proof.isPending ? "working" : "downloadProof")}
        </Button>
      </Actions>
      {error && <ErrorNote error={error} />}
      <div role="status">{proof.data && <Note tone="suspended">{withholdingText("proofDiscloses")}</Note>}</div>
      {(!canReadNames || namelessCount > 0) && rows.some(isUnmatchedName) && (
        <Note tone="suspended">
          {canReadNames ? t("unnamed", { count: namelessCount }) : t(checkResult.cut_off ? "namesCutOff" : "noNames")}
        </Note>
      )}
      <small>
        {t("filesHint")} {t("proofOfUnknown")}
      </small>
    </>
  );
}

function Rows({ checkResult }: { checkResult: CheckResult }): ReactElement {
  const t = useText("listCheck", "operators", "common");
  const importText = useText("import");
  const format = useFormat();
  const filters = useFilters("outcome", "page");
  const reasonOf = useReasonText(checkResult);
  const evidenceOf = useEvidenceText();
  const containerRef = useRef<HTMLDivElement>(null);
  const notPermittedText = useNotPermittedText(checkResult);
  const incompleteText = useIncompleteText(checkResult);
  const rowsWith = (outcome?: string): Row[] => checkResult.rows.filter((it) => !outcome || it.outcome === outcome);
  const rows = merge(rowsWith(filters.value.outcome), evidenceOf);
  const outcomes = OUTCOMES.filter((it) => it === filters.value.outcome || rowsWith(it).length > 0);
  const firstRowByGroup = new Map<string, Row>();
  for (const row of rowsWith("undecided")) firstRowByGroup.set(row.group, firstRowByGroup.get(row.group) ?? row);
  const unconfirmedRows = [...firstRowByGroup.values()];
  const pages = Math.ceil(rows.length / PAGE_ROWS);
  const clampPage = (page: number): number => Math.max(1, Math.min(page, pages));
  const page = clampPage(Math.trunc(Number(filters.value.page)) || 1);

  // The queue shows the first unconfirmed row at or after this position. A decided row is no longer unconfirmed, so the
  // queue moves to the next row without any change of this position.
  const [queuePosition, setQueuePosition] = useState<number>();
  const queuedRow =
    queuePosition === undefined
      ? undefined
      : (unconfirmedRows.find((it) => it.position >= queuePosition) ?? unconfirmedRows[0]);
  const isQueueOpen = Boolean(queuedRow);
  const wasQueueOpen = useRef(false);
  useEffect(() => {
    if (wasQueueOpen.current && !isQueueOpen) containerRef.current?.focus({ preventScroll: true });
    wasQueueOpen.current = isQueueOpen;
  }, [isQueueOpen, wasQueueOpen]);
  const undo = useMutation({
    mutationFn: (row: Row) => decide(checkResult, row, "undo"),
    onSuccess: (_, row) => setQueuePosition(checkResult.rows.findIndex((it) => it.group === row.group)),
  });

  function pageButton(name: "first" | "previous" | "next" | "last", to: number): ReactElement {
    function goToPage(): void {
      if (clampPage(to) === page) return;
      filters.set({ page: String(clampPage(to)) });
      containerRef.current?.scrollIntoView();
    }
    return (
      <Button aria-disabled={clampPage(to) === page} onClick={goToPage}>
        {importText(`page.${name}`)}
      </Button>
    );
  }
  const candidates = (row: Row): ReactElement => (
    <div>
      <div>{row.others.map((it) => it.name ?? it.number).join(" · ")}</div>
      {row.withheld_candidates && (
        <div>
          <Status tone="ended">{t("withheldCandidate")}</Status>
        </div>
      )}
      <Button
        kind="link"
        aria-label={`${t("review")}: ${t("line")} ${row.line}`}
        onClick={() => setQueuePosition(firstRowByGroup.get(row.group)?.position)}
      >
        {t("review")}
      </Button>
    </div>
  );
  function operator(row: Row): ReactNode {
    const { authorization, eligible, reason } = row;
    if (!authorization) return null;
    return (
      <div className={css.reason}>
        <OperatorLink authorization={authorization} name={authorization.name} />
        <small>
          <Issuer id={authorization.member} /> {authorization.name && <code>{authorization.number}</code>}
        </small>
        <small>{t("matchedBy", { evidence: evidenceOf(row) })}</small>
        {/* The issuer's status appears only if the result does not imply it. */}
        {!eligible && reason !== authorization.standing && (
          <small>{t("statusAtIssuer", { status: t.code("standing", authorization.standing) })}</small>
        )}
      </div>
    );
  }
  const otherValidAuthorization = (row: Row): Authorization | undefined =>
    row.outcome === "not-eligible" ? row.others.find((it) => it.standing === "valid") : undefined;
  // Also show the first column that the check did not use, because it usually holds the consignment's reference.
  const referenceColumn = inputHeadings().findIndex((it) => checkState.preview?.unread.includes(it));
  return (
    <div ref={containerRef} className={css.rows} tabIndex={-1}>
      {incompleteText && <Note tone="suspended">{incompleteText}</Note>}
      <div className={css.totals} role="group" aria-label={t("totals")}>
        {[undefined, ...outcomes].map((outcome) => (
          <button
            key={outcome ?? ""}
            type="button"
            aria-pressed={outcome === filters.value.outcome}
            onClick={() => filters.set({ outcome: outcome ?? "", page: "" })}
          >
            <b>{format.number(rowsWith(outcome).length)}</b>{" "}
            {outcome ? <Status tone={TONES[outcome]}>{t(`outcome.${outcome}`)}</Status> : t("all")}
          </button>
        ))}
      </div>
      {queuedRow && (
        <Queue checkResult={checkResult} unconfirmedRows={unconfirmedRows} row={queuedRow} onMove={setQueuePosition} />
      )}
      {!queuedRow && unconfirmedRows.length > 0 && (
        <Actions>
          <Button kind="primary" onClick={() => setQueuePosition(0)}>
            {t("reviewAll", { count: unconfirmedRows.length })}
          </Button>
        </Actions>
      )}
      {undo.error && <ErrorNote error={undo.error} />}
      <Table<Merged>
        label={t("entries")}
        rows={rows.slice((page - 1) * PAGE_ROWS, page * PAGE_ROWS)}
        rowKey={([it]) => String(it.position)}
        empty={t("noRows")}
        columns={[
          {
            title: t("entry"),
            cell: (it) => <Spellings rows={it} onUndo={(row) => undo.isPending || undo.mutate(row)} />,
          },
          {
            title: t("result"),
            cell([row]) {
              const other = otherValidAuthorization(row);
              return (
                <div className={css.reason}>
                  <Status tone={TONES[row.outcome]}>{t(`outcome.${row.outcome}`)}</Status>
                  <small>{reasonOf(row)}</small>
                  <LostAuthorizations rows={row.suspended_or_revoked} />
                  {other && (
                    <small>
                      {t("validOther")} <OperatorLink authorization={other} />
                    </small>
                  )}
                </div>
              );
            },
          },
          checkResult.findings === "counted" && {
            title: t("findings"),
            cell: (it) => (
              <>
                <Findings
                  row={withMostFindings(it)}
                  notPermittedText={notPermittedText}
                  isIncomplete={Boolean(incompleteText)}
                />
                <Lookouts lookouts={lookoutsOf(it)} />
              </>
            ),
          },
          { title: t("operator"), cell: ([it]) => (it.outcome === "undecided" ? candidates(it) : operator(it)) },
          { title: t("lines"), cell: (it) => <Lines rows={it} referenceColumn={referenceColumn} /> },
        ]}
      />
      {checkResult.findings === "counted" && (
        <small>
          {t("findingsHint")} {notPermittedText}
        </small>
      )}
      {pages > 1 && (
        <Actions>
          {pageButton("first", 1)}
          {pageButton("previous", page - 1)}
          <span role="status">{importText("page", { page: format.number(page), pages: format.number(pages) })}</span>
          {pageButton("next", page + 1)}
          {pageButton("last", pages)}
        </Actions>
      )}
    </div>
  );
}
