/**
 * The review queue for rows with an unconfirmed match, one firm at a time. A single key press accepts a candidate or
 * rejects all candidates.
 */
import { useMutation } from "@tanstack/react-query";
import { type KeyboardEvent, type ReactElement, useEffect, useRef, useState } from "react";
import { ApiError } from "../../../api/client";
import { useSession } from "../../../api/session";
import { identifierText, Standing } from "../../../shared/operators";
import { useText } from "../../../text";
import { announce, ErrorNote } from "../../../ui/feedback";
import { Button, Check } from "../../../ui/fields";
import { Actions } from "../../../ui/layout";
import { Member, Status, useMembers } from "../../../ui/marks";
import css from "./check.module.css";
import { type CheckResult, decide, type Decision, type Row } from "./checking";
import { Company, isWithheldCandidate, useReasonText, Values } from "./parts";

/** The keyboard shortcuts of the candidates. A row has at most ten candidates. */
const KEYS = "1234567890";

interface Props {
  checkResult: CheckResult;
  /** The first row of each group that is still unconfirmed. A group is the rows that name the same firm. */
  unconfirmedRows: Row[];
  row: Row;
  /** Shows the first unconfirmed row at or after `position`. Undefined closes the queue. */
  onMove: (position: number | undefined) => void;
}

export function Queue({ checkResult, unconfirmedRows, row, onMove }: Props): ReactElement {
  const t = useText("listCheck", "common");
  const members = useMembers();
  const reasonOf = useReasonText(checkResult);
  const panel = useRef<HTMLElement>(null);
  useEffect(() => panel.current?.focus(), [row.position]);
  const [remember, setRemember] = useState(true);
  const mayRemember = useSession().hasAnyRole("officer") && Boolean(row.spelling);
  const count = checkResult.rows.filter((it) => it.group === row.group).length;
  function throwReadableError(error: unknown): never {
    const code = error instanceof ApiError ? error.code : "";
    if (code === "not-newest") throw new Error(t("confirmedOtherwise"));
    throw code === "invalid-field" || code === "too-many-items" ? new Error(t(`notRemembered.${code}`)) : error;
  }
  const decision = useMutation({
    async mutationFn(it: Decision) {
      if (!(await decide(checkResult, row, it).catch(throwReadableError))) throw new Error(t("notPickable"));
      announce(t("decided", { line: row.line }));
    },
  });
  const { reset } = decision;
  useEffect(reset, [reset, row.position]);
  const withholdingText = useText("withholding");
  const rowIndex = unconfirmedRows.indexOf(row);
  const submitDecision = (it: Decision): void => void (decision.isPending || decision.mutate(it));
  function accept(index: number): void {
    const candidate = row.others[index];
    if (!candidate) return;
    submitDecision({ candidate, country: members.find(candidate.member)?.country, remember: remember && mayRemember });
  }
  function skip(step: number): void {
    onMove(unconfirmedRows.at((rowIndex + step) % unconfirmedRows.length)?.position);
  }
  function onKeyDown(event: KeyboardEvent): void {
    // Ignore key repeats, so that holding a key cannot decide rows that the user has not seen.
    if (event.repeat || event.ctrlKey || event.metaKey || event.altKey) return;
    const keyActions: Partial<Record<string, () => void>> = {
      x: () => submitDecision("reject"),
      arrowright: () => skip(1),
      arrowleft: () => skip(-1),
      escape: () => onMove(undefined),
    };
    const key = event.key.toLowerCase();
    const action = KEYS.includes(key) ? () => accept(KEYS.indexOf(key)) : keyActions[key];
    if (!action) return;
    event.preventDefault();
    action();
  }
  return (
    <section ref={panel} className={css.queue} tabIndex={-1} aria-label={t("queue")} onKeyDown={onKeyDown}>
      <div className={css.entry}>
        <small>{t("queuePlace", { line: row.line, at: rowIndex + 1, count: unconfirmedRows.length })}</small>
        <strong>
          <Values row={row} />
        </strong>
        <small>{reasonOf(row)}</small>
        {count > 1 && <small>{t("sameRows", { count })}</small>}
      </div>
      <ul className={css.candidates}>
        {row.others.map((candidate, index) => (
          <li key={`${candidate.member}/${candidate.number}`}>
            <Button
              aria-label={`${KEYS[index] ?? ""} ${t("pick")}: ${candidate.name ?? ""} ${candidate.number}`}
              aria-keyshortcuts={KEYS[index]}
              aria-disabled={decision.isPending}
              onClick={() => accept(index)}
            >
              <kbd>{KEYS[index]}</kbd> {t("pick")}
            </Button>
            <div>
              <Company authorization={candidate} />
            </div>
            {candidate.identifier && <code>{identifierText(candidate.identifier)}</code>}
            <Member id={candidate.member} />
            {/* `isRefused` only keeps the badge from being green, because the match is not confirmed yet. */}
            <Standing standing={candidate.standing} isRefused />
            {isWithheldCandidate(row, candidate) && <Status tone="ended">{withholdingText("action.withhold")}</Status>}
          </li>
        ))}
      </ul>
      {mayRemember && <Check label={t("remember")} checked={remember} onChange={setRemember} />}
      {decision.error && <ErrorNote error={decision.error} />}
      <Actions>
        <Button aria-keyshortcuts="X" aria-disabled={decision.isPending} onClick={() => submitDecision("reject")}>
          <kbd aria-hidden>X</kbd> {t("reject")}
        </Button>
        {unconfirmedRows.length > 1 && (
          <Button aria-keyshortcuts="ArrowRight" onClick={() => skip(1)}>
            <kbd aria-hidden>→</kbd> {t("skip")}
          </Button>
        )}
        <Button kind="link" aria-keyshortcuts="Escape" onClick={() => onMove(undefined)}>
          {t("close")}
        </Button>
      </Actions>
    </section>
  );
}
