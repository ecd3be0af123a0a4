/** The results of a checked list: totals, rows, and their export and proof. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useEffect, useMemo, useRef } from "react";
import { queries } from "../../../api/client";
import { type Authorization, identifierText, OperatorLink, Standing, useFlawText } from "../../../shared/operators";
import { changeWatchList } from "../../../shared/watching";
import { isoDay, useFormat, useText } from "../../../text";
import { Export } from "../../../ui/Export";
import { announce, ErrorNote, Loaded, Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { type Cell, download } from "../../../ui/files";
import { Actions, Section, Stack } from "../../../ui/layout";
import { Issuer, Member, Status, type Tone, Verdict } from "../../../ui/marks";
import { Outdated } from "../../../ui/Outdated";
import { useFilters } from "../../../ui/state";
import { Table } from "../../../ui/tables";
import css from "./check.module.css";
import { CHECKED, type Checked, entryFor, kept, type Outcome, OUTCOMES, proofOf, type Row } from "./checking";

const PAGE_ROWS = 50;
/** A cell of a file can have megabytes. The node checks no entry of this length. */
const MAX_SHOWN_LENGTH = 601;

const TONES: Record<Outcome, Tone> = {
  eligible: "valid",
  "not-eligible": "ended",
  undecided: "suspended",
  unknown: "neutral",
  invalid: "neutral",
};

const shortened = (text: string): string =>
  text.length > MAX_SHOWN_LENGTH ? `${text.slice(0, MAX_SHOWN_LENGTH)}…` : text;

/** `children` are the warnings that must be in view with the results. */
export function Results({ children }: { children: ReactNode }): ReactElement {
  const [t, query, top] = [useText("listCheck"), useQuery(CHECKED), useRef<HTMLDivElement>(null)];
  const wasLoaded = useRef(query.isSuccess);
  useEffect(() => {
    // New results come into view. After Back, the page keeps its position.
    if (wasLoaded.current || !query.isSuccess) return;
    wasLoaded.current = true;
    top.current?.focus({ preventScroll: true });
    top.current?.scrollIntoView();
  }, [query.isSuccess, top]);
  return (
    <div ref={top} className={css.results} tabIndex={-1}>
      <Section title={t("results")}>
        <Outdated list={CHECKED.queryKey} />
        {children}
        <Loaded query={query}>
          {(checked) => (
            <Stack>
              <Summary checked={checked} />
              <Rows checked={checked} />
            </Stack>
          )}
        </Loaded>
      </Section>
    </div>
  );
}

/** Returns a function that says why a row is eligible or not. */
function useReason({ names, unnamed }: Checked): (row: Row) => string {
  const [t, flawText] = [useText("listCheck", "operators"), useFlawText()];
  return ({ reason, flaw, arrangements, read_as }) => {
    if (reason === "due") return t("due", { ids: arrangements.flatMap((it) => (it.due ? it.mra : [])).join(", ") });
    if (reason !== "not-found") return flaw ? flawText(flaw) : t.code("reason", reason);
    const mayBeUnnamed = !read_as && !flaw && (!names || unnamed > 0);
    return [t(mayBeUnnamed ? "notFoundByName" : "notFound"), flaw && flawText(flaw)].filter(Boolean).join(" ");
  };
}

function Summary({ checked }: { checked: Checked }): ReactElement {
  const [t, format, reasonOf] = [useText("listCheck", "operators", "common"), useFormat(), useReason(checked)];
  const { rows, eligible, question, effective_ms, known_ms, names, unnamed } = checked;
  const operators = useMemo(() => [...new Set(rows.flatMap((it) => it.authorization?.operator ?? []))], [rows]);
  const name = `list-check-${isoDay(effective_ms)}`;
  const [role, type] = [t.code("role", question.role ?? ""), t.code("type", question.type ?? "")];
  const proof = useMutation({
    async mutationFn() {
      const file = await proofOf(checked);
      if (!file) throw new Error(t("proofDiffers"));
      download(`${name}.precinto`, file);
    },
  });
  const watch = useMutation({
    mutationFn: () => changeWatchList({ add: operators }),
    onSuccess: () => announce(t("watching", { count: operators.length })),
  });
  function cells(): Cell[][] {
    const [day, time] = [isoDay(effective_ms), new Date(known_ms).toISOString()];
    const named = (it: Authorization): string =>
      [it.name, it.member, it.number, t.code("standing", it.standing)].filter(Boolean).join(", ");
    const columns: [title: string, text: (row: Row) => Cell][] = [
      [t("line"), (it) => it.line],
      [t("entry"), (it) => shortened(it.text)],
      [t("eligible"), (it) => t(it.eligible ? "yes" : "no")],
      [t("result"), (it) => t(`outcome.${it.outcome}`)],
      [t("reason"), reasonOf],
      [t("match"), (it) => t.code("match", it.match)],
      [t("picked"), (it) => it.picked],
      [t("operator"), (it) => it.authorization?.name],
      [t("identifier"), ({ authorization: it }) => it?.identifier && identifierText(it.identifier)],
      [t("issuer"), (it) => it.authorization?.member],
      [t("number"), (it) => it.authorization?.number],
      [t("status"), ({ authorization: it }) => it && t.code("standing", it.standing)],
      [t("others"), (it) => it.others.map(named).join("; ")],
      [t("role"), () => role],
      [t("types"), () => type],
      [t("asOf"), () => day],
      [t("checkedAt"), () => time],
    ];
    return [columns.map(([title]) => title), ...rows.map((row) => columns.map(([, text]) => text(row)))];
  }
  const isUnnamed = (it: Row): boolean => !it.authorization && !it.read_as && it.outcome !== "invalid";
  const asked = t("asked", { day: format.day(effective_ms), time: format.time(known_ms) });
  const error = proof.error ?? watch.error;
  return (
    <>
      <div>
        <Verdict tone={eligible === rows.length ? "valid" : "neutral"}>
          {t("verdict", { eligible, count: rows.length })}
        </Verdict>
        <p>{[asked, role, type].filter(Boolean).join(" · ")}</p>
      </div>
      {(!names || unnamed > 0) && rows.some(isUnnamed) && (
        <Note tone="suspended">{names ? t("unnamed", { count: unnamed }) : t("noNames")}</Note>
      )}
      <Actions>
        {operators.length > 0 && (
          <Button aria-disabled={watch.isPending} onClick={() => watch.isPending || watch.mutate()}>
            {t("watch")}
          </Button>
        )}
        <Export label={t("export")} name={name} rows={cells} />
        <Button kind="link" aria-disabled={proof.isPending} onClick={() => proof.isPending || proof.mutate()}>
          {t(proof.isPending ? "working" : "downloadProof")}
        </Button>
      </Actions>
      <small>
        {t("filesHint")} {t("proofOfUnknown")}
      </small>
      {error && <ErrorNote error={error} />}
    </>
  );
}

function Rows({ checked }: { checked: Checked }): ReactElement {
  const [t, i, format] = [useText("listCheck", "operators", "common"), useText("import"), useFormat()];
  const [view, reasonOf, top] = [useFilters("outcome", "page"), useReason(checked), useRef<HTMLDivElement>(null)];
  const having = (outcome?: string): Row[] => checked.rows.filter((it) => !outcome || it.outcome === outcome);
  const rows = having(view.value.outcome);
  const pages = Math.ceil(rows.length / PAGE_ROWS);
  const within = (page: number): number => Math.max(1, Math.min(page, pages));
  const page = within(Math.trunc(Number(view.value.page)) || 1);

  /** Replaces a row's entry by a candidate's identifier or number, or without a candidate restores the entry. */
  const pick = useMutation({
    async mutationFn({ row, candidate }: { row: Row; candidate?: Authorization }) {
      const { request } = kept;
      const picked = candidate && (await entryFor(candidate, checked.question));
      if (candidate && !picked) throw new Error(t("notPickable"));
      if (!request || request !== kept.request) return;
      request.entries = request.entries.map((it, at) => (at === row.position ? { ...it, picked } : it));
      await queries.refetchQueries({ queryKey: CHECKED.queryKey }, { throwOnError: true });
      announce(t("checkedAgain", { line: row.line }));
      // The pressed button is gone.
      top.current?.focus({ preventScroll: true });
    },
  });
  const choices = (row: Row, candidates: Authorization[]): ReactElement => (
    <ul className={css.candidates}>
      {candidates.map((it) => (
        <li key={`${it.member}/${it.number}`}>
          <div>
            <Company of={it} />
            {it.identifier && <code className={css.number}>{identifierText(it.identifier)}</code>}
            <Member id={it.member} /> · <Standing standing={it.standing} />
          </div>
          <Button
            aria-label={`${t("pick")}: ${it.name ?? ""} ${it.number}`}
            aria-disabled={pick.isPending}
            onClick={() => pick.isPending || pick.mutate({ row, candidate: it })}
          >
            {t("pick")}
          </Button>
        </li>
      ))}
    </ul>
  );
  function go(name: "first" | "previous" | "next" | "last", to: number): ReactElement {
    function turn(): void {
      if (within(to) === page) return;
      view.set({ page: String(within(to)) });
      top.current?.scrollIntoView();
    }
    return (
      <Button aria-disabled={within(to) === page} onClick={turn}>
        {i(`page.${name}`)}
      </Button>
    );
  }
  const validOther = (row: Row): Authorization | undefined =>
    row.outcome === "not-eligible" ? row.others.find((it) => it.standing === "valid") : undefined;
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
            <b>{format.number(having(outcome).length)}</b>{" "}
            {outcome ? <Status tone={TONES[outcome]}>{t(`outcome.${outcome}`)}</Status> : t("all")}
          </button>
        ))}
      </div>
      <Table<Row>
        label={t("entries")}
        rows={rows.slice((page - 1) * PAGE_ROWS, page * PAGE_ROWS)}
        rowKey={(it) => String(it.position)}
        empty={t("noRows")}
        span={{ from: 4, cell: (it) => !it.authorization && it.others.length > 0 && choices(it, it.others) }}
        columns={[
          { title: t("line"), text: (it) => it.line },
          {
            title: t("entry"),
            cell: (row) => (
              <div className={css.entry}>
                <bdi>{shortened(row.text)}</bdi>
                {row.picked && (
                  <small>
                    {t("checkedAs", { entry: row.picked })}{" "}
                    <Button kind="link" onClick={() => pick.isPending || pick.mutate({ row })}>
                      {t("undo")}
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
                  {pick.error && pick.variables.row.position === row.position && <ErrorNote error={pick.error} />}
                </div>
              );
            },
          },
          { title: t("match"), text: (it) => t.code("match", it.match) },
          { title: t("operator"), cell: ({ authorization: it }) => it && <Company of={it} /> },
          { title: t("issuer"), cell: ({ authorization: it }) => it && <Issuer id={it.member} /> },
          { title: t("status"), cell: ({ authorization: it }) => it && <Standing standing={it.standing} /> },
        ]}
      />
      {pages > 1 && (
        <Actions>
          {go("first", 1)}
          {go("previous", page - 1)}
          <span role="status">{i("page", { page: format.number(page), pages: format.number(pages) })}</span>
          {go("next", page + 1)}
          {go("last", pages)}
        </Actions>
      )}
    </div>
  );
}

function Company({ of }: { of: Authorization }): ReactElement {
  return (
    <>
      <OperatorLink of={of} name={of.name} />
      {of.name && <code className={css.number}>{of.number}</code>}
    </>
  );
}
