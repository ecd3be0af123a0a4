/** The results of a list check: a summary, the rows, and the buttons that download an export or a proof. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useEffect, useMemo, useRef, useState } from "react";
import { useSession } from "../../../api/session";
import { useNotPermitted } from "../../../shared/findings";
import { type Authorization, identifierText, OperatorLink, Standing, useStandingText } from "../../../shared/operators";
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
  proofOf,
  type Row,
} from "./checking";
import { Company, Findings, shortened, useEvidence, useReason, Values, valuesOf } from "./parts";
import { Queue } from "./Queue";

const PAGE_ROWS = 50;

const TONES: Record<Outcome, Tone> = {
  eligible: "valid",
  "not-eligible": "ended",
  undecided: "open",
  unknown: "neutral",
  invalid: "neutral",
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
  const top = useRef<HTMLElement>(null);
  const wasLoaded = useRef(query.isSuccess);
  useEffect(() => {
    // Scroll to the results only when they are new. After the browser's Back button, keep the scroll position.
    if (wasLoaded.current || !query.isSuccess) return;
    wasLoaded.current = true;
    top.current?.focus({ preventScroll: true });
    top.current?.firstElementChild?.scrollIntoView({ block: innerWidth < 480 ? "start" : "center" });
  }, [query.isSuccess, top]);
  function renderSummary(checked: CheckResult): ReactElement {
    const { rows, eligible, question, effective_ms, known_ms, cut_off } = checked;
    const timesText = t("asked", { day: format.day(effective_ms), time: format.time(cut_off?.now_ms ?? known_ms) });
    const party = checkState.reading?.parties?.find((it) => it.chosen);
    const role = `${t("role")}: ${question.role ? t.code("role", question.role) : t("any")}`;
    const facts = [
      timesText,
      party && `${t("party")}: ${party.column}`,
      role,
      t.code("type", question.type ?? ""),
      columnsRead,
    ];
    const count = rows.filter((it) => it.findings).length;
    return (
      <div>
        <Verdict
          tone={eligible === rows.length ? "valid" : "neutral"}
          of={checked}
          then={count > 0 && t("withFindings", { count })}
        >
          {t("verdict", { eligible, count: rows.length })}
        </Verdict>
        <small>{facts.filter(Boolean).join(" · ")}</small>
      </div>
    );
  }
  return (
    <section ref={top} className={css.results} tabIndex={-1} aria-label={t("results")}>
      <div className={css.answer}>
        {query.data && renderSummary(query.data)}
        <Button onClick={onEdit}>{t("edit")}</Button>
      </div>
      <Outdated list={CHECK_QUERY.queryKey} />
      {children}
      <Loaded query={query}>
        {(checked) => (
          <>
            <Rows checked={checked} />
            {checked.findings === "failed" && <Note tone="suspended">{t("findingsFailed")}</Note>}
            <Files checked={checked} columnsRead={columnsRead} />
          </>
        )}
      </Loaded>
    </section>
  );
}

/** Returns the headings of the list, if it has several columns. */
function inputHeadings(): string[] {
  const headings = checkState.reading?.columns.map((it) => it.heading) ?? [];
  return headings.length > 1 ? headings : [];
}

function Files({ checked, columnsRead }: { checked: CheckResult; columnsRead: string }): ReactElement {
  const t = useText("listCheck", "operators", "common");
  const reasonOf = useReason(checked);
  const evidenceOf = useEvidence();
  const { rows, question, effective_ms, known_ms, names, unnamed } = checked;
  const operators = useMemo(() => [...new Set(rows.flatMap((it) => it.authorization?.operator ?? []))], [rows]);
  const name = `list-check-${isoDay(effective_ms)}`;
  const withholding = useText("withholding");
  const proof = useMutation({
    async mutationFn() {
      const result = await proofOf(checked);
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
  const notPermitted = useNotPermitted(checked);
  function cells(): Cell[][] {
    const day = isoDay(effective_ms);
    const time = new Date(checked.cut_off?.now_ms ?? known_ms).toISOString();
    const describeAuthorization = (it: Authorization): string =>
      [it.name, it.member, it.number, standingText(it)].filter(Boolean).join(", ");
    type Column = [title: string, text: (row: Row) => Cell];
    const inputColumns = inputHeadings().map((title, index): Column => [title, (it) => it.cells[index]]);
    const findings: Column = [
      t("findingsExport"),
      (it) =>
        it.findings === 0 && notPermitted
          ? `${t("noneOfPermitted")} ${notPermitted}`
          : (it.findings ?? t("notCounted")),
    ];
    const columns: Column[] = [
      [t("line"), (it) => it.line],
      ...(inputColumns.length > 0 ? inputColumns : [[t("entry"), (it) => valuesOf(it.parts).join()] satisfies Column]),
      [t("eligible"), (it) => t(it.eligible ? "yes" : "no")],
      ...(checked.findings ? [findings] : []),
      [t("result"), (it) => t(`outcome.${it.outcome}`)],
      [t("reason"), reasonOf],
      [t("match"), evidenceOf],
      [t("picked"), (it) => it.picked && valuesOf(it.picked).join(" ")],
      [t("operator"), (it) => it.authorization?.name],
      [t("identifier"), ({ authorization: it }) => it?.identifier && identifierText(it.identifier)],
      [t("issuer"), (it) => it.authorization?.member],
      [t("number"), (it) => it.authorization?.number],
      [t("status"), ({ authorization: it }) => it && standingText(it)],
      [t("others"), (it) => it.others.map(describeAuthorization).join("; ")],
      [t("columnsRead"), () => columnsRead],
      [t("role"), () => (question.role ? t.code("role", question.role) : t("any"))],
      [t("types"), () => (question.type ? t.code("type", question.type) : t("any"))],
      [t("asOf"), () => day],
      [t("checkedAt"), () => time],
    ];
    return [columns.map(([title]) => title), ...rows.map((row) => columns.map(([, text]) => text(row)))];
  }
  const isUnnamed = (it: Row): boolean => !it.authorization && !it.read_as && it.outcome !== "invalid";
  const error = proof.error ?? watch.error;
  return (
    <>
      <Actions>
        {operators.length > 0 && (
          <Button aria-disabled={watch.isPending} onClick={() => watch.isPending || watch.mutate()}>
            {t("watch")}
          </Button>
        )}
        <Export label={t("export")} name={name} rows={cells} of={checked} />
        <Button kind="link" aria-disabled={proof.isPending} onClick={() => proof.isPending || proof.mutate()}>
          {t(proof.isPending ? "working" : "downloadProof")}
        </Button>
      </Actions>
      {error && <ErrorNote error={error} />}
      <div role="status">{proof.data && <Note tone="suspended">{withholding("proofDiscloses")}</Note>}</div>
      {(!names || unnamed > 0) && rows.some(isUnnamed) && (
        <Note tone="suspended">
          {names ? t("unnamed", { count: unnamed }) : t(checked.cut_off ? "namesCutOff" : "noNames")}
        </Note>
      )}
      <small>
        {t("filesHint")} {t("proofOfUnknown")}
      </small>
    </>
  );
}

function Rows({ checked }: { checked: CheckResult }): ReactElement {
  const t = useText("listCheck", "operators", "common");
  const i = useText("import");
  const format = useFormat();
  const view = useFilters("outcome", "page");
  const reasonOf = useReason(checked);
  const evidenceOf = useEvidence();
  const top = useRef<HTMLDivElement>(null);
  const notPermitted = useNotPermitted(checked);
  const rowsWith = (outcome?: string): Row[] => checked.rows.filter((it) => !outcome || it.outcome === outcome);
  const rows = rowsWith(view.value.outcome);
  const groups = new Map<string, Row>();
  for (const row of rowsWith("undecided")) groups.set(row.group, groups.get(row.group) ?? row);
  const unconfirmedRows = [...groups.values()];
  const mayForget = useSession().can("officer");
  const pages = Math.ceil(rows.length / PAGE_ROWS);
  const clampPage = (page: number): number => Math.max(1, Math.min(page, pages));
  const page = clampPage(Math.trunc(Number(view.value.page)) || 1);

  // The queue shows the first unconfirmed row at or after this position, so it advances after each decision.
  const [queuePosition, setQueuePosition] = useState<number>();
  const queuedRow =
    queuePosition === undefined
      ? undefined
      : (unconfirmedRows.find((it) => it.position >= queuePosition) ?? unconfirmedRows[0]);
  const isQueued = Boolean(queuedRow);
  const wasQueued = useRef(false);
  useEffect(() => {
    if (wasQueued.current && !isQueued) top.current?.focus({ preventScroll: true });
    wasQueued.current = isQueued;
  }, [isQueued, wasQueued]);
  const undo = useMutation({
    mutationFn: (row: Row) => decide(checked, row, "undo"),
    onSuccess: (_, row) => setQueuePosition(checked.rows.findIndex((it) => it.group === row.group)),
  });

  function pageButton(name: "first" | "previous" | "next" | "last", to: number): ReactElement {
    function turn(): void {
      if (clampPage(to) === page) return;
      view.set({ page: String(clampPage(to)) });
      top.current?.scrollIntoView();
    }
    return (
      <Button aria-disabled={clampPage(to) === page} onClick={turn}>
        {i(`page.${name}`)}
      </Button>
    );
  }
  const candidates = (row: Row): ReactElement => (
    <div className={css.offered}>
      <span>{row.others.map((it) => it.name ?? it.number).join(" · ")}</span>
      <Button
        aria-label={`${t("review")}: ${t("line")} ${row.line}`}
        onClick={() => setQueuePosition(groups.get(row.group)?.position)}
      >
        {t("review")}
      </Button>
    </div>
  );
  const validOther = (row: Row): Authorization | undefined =>
    row.outcome === "not-eligible" ? row.others.find((it) => it.standing === "valid") : undefined;
  // Also show the first column that the check did not use, because it usually holds the consignment's reference.
  const referenceColumn = inputHeadings().findIndex((it) => checkState.reading?.unread.includes(it));
  return (
    <div ref={top} className={css.rows} tabIndex={-1}>
      <div className={css.totals} role="group" aria-label={t("totals")}>
        {[undefined, ...OUTCOMES].map((outcome) => (
          <button
            key={outcome ?? ""}
            type="button"
            aria-pressed={outcome === view.value.outcome}
            onClick={() => view.set({ outcome: outcome ?? "", page: "" })}
          >
            <b>{format.number(rowsWith(outcome).length)}</b>{" "}
            {outcome ? <Status tone={TONES[outcome]}>{t(`outcome.${outcome}`)}</Status> : t("all")}
          </button>
        ))}
      </div>
      {queuedRow && <Queue checked={checked} open={unconfirmedRows} row={queuedRow} onMove={setQueuePosition} />}
      {!queuedRow && unconfirmedRows.length > 0 && (
        <Actions>
          <Button kind="primary" onClick={() => setQueuePosition(0)}>
            {t("reviewAll", { count: unconfirmedRows.length })}
          </Button>
        </Actions>
      )}
      {undo.error && <ErrorNote error={undo.error} />}
      <Table<Row>
        label={t("entries")}
        rows={rows.slice((page - 1) * PAGE_ROWS, page * PAGE_ROWS)}
        rowKey={(it) => String(it.position)}
        empty={t("noRows")}
        span={{ from: referenceColumn < 0 ? 3 : 4, cell: (it) => it.outcome === "undecided" && candidates(it) }}
        columns={[
          { title: t("line"), text: (it) => it.line },
          referenceColumn >= 0 && {
            title: inputHeadings()[referenceColumn] ?? "",
            cell: (it) => <bdi className={css.reference}>{shortened(it.cells[referenceColumn] ?? "")}</bdi>,
          },
          {
            title: t("entry"),
            cell: (row) => (
              <div className={css.entry}>
                <Values of={row} />
                {(row.picked ?? row.isRejected ?? (mayForget && row.confirmed)) && (
                  <small>
                    {row.picked && t("checkedAs", { entry: valuesOf(row.picked).join(" ") })}{" "}
                    <Button kind="link" onClick={() => undo.isPending || undo.mutate(row)}>
                      {t(row.confirmed ? "forget" : "undo")}
                    </Button>
                  </small>
                )}
              </div>
            ),
          },
          {
            title: t("result"),
            cell(row) {
              const other = validOther(row);
              return (
                <div className={css.reason}>
                  <Status tone={TONES[row.outcome]}>{t(`outcome.${row.outcome}`)}</Status>
                  <small>{reasonOf(row)}</small>
                  {other && (
                    <small>
                      {t("validOther")} <OperatorLink of={other} />
                    </small>
                  )}
                </div>
              );
            },
          },
          checked.findings === "counted" && {
            title: t("findings"),
            cell: (it) => <Findings of={it} notPermitted={notPermitted} />,
          },
          { title: t("match"), cell: (it) => it.authorization && evidenceOf(it) },
          { title: t("operator"), cell: ({ authorization: it }) => it && <Company of={it} /> },
          { title: t("issuer"), cell: ({ authorization: it }) => it && <Issuer id={it.member} /> },
          {
            title: t("status"),
            cell: ({ authorization: it, eligible }) => it && <Standing standing={it.standing} isRefused={!eligible} />,
          },
        ]}
      />
      {checked.findings === "counted" && (
        <small>
          {t("findingsHint")} {notPermitted}
        </small>
      )}
      {pages > 1 && (
        <Actions>
          {pageButton("first", 1)}
          {pageButton("previous", page - 1)}
          <span role="status">{i("page", { page: format.number(page), pages: format.number(pages) })}</span>
          {pageButton("next", page + 1)}
          {pageButton("last", pages)}
        </Actions>
      )}
    </div>
  );
}
