/** The unconfirmed rows, one at a time. One key accepts a candidate or rejects all. */
import { useMutation } from "@tanstack/react-query";
import { type KeyboardEvent, type ReactElement, useEffect, useRef } from "react";
import { identifierText, Standing } from "../../../shared/operators";
import { useText } from "../../../text";
import { announce, ErrorNote } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Actions } from "../../../ui/layout";
import { Member, useMembers } from "../../../ui/marks";
import css from "./check.module.css";
import { type Checked, decide, type Decision, type Row } from "./checking";
import { Company, useReason, Values } from "./parts";

/** The keys of the candidates. A row has at most ten. */
const KEYS = "1234567890";

interface Props {
  checked: Checked;
  /** The rows that are still unconfirmed. */
  open: Row[];
  row: Row;
  /** Shows the first unconfirmed row from a position on, or closes the queue. */
  onMove: (position: number | undefined) => void;
}

export function Queue({ checked, open, row, onMove }: Props): ReactElement {
  const [t, members, reasonOf] = [useText("listCheck", "common"), useMembers(), useReason(checked)];
  const panel = useRef<HTMLElement>(null);
  useEffect(() => panel.current?.focus(), [row.position]);
  const decision = useMutation({
    async mutationFn(it: Decision) {
      if (!(await decide(checked, row, it))) throw new Error(t("notPickable"));
      announce(t("decided", { line: row.line }));
    },
  });
  const at = open.indexOf(row);
  const run = (it: Decision): void => void (decision.isPending || decision.mutate(it));
  function accept(index: number): void {
    const candidate = row.others[index];
    if (candidate) run({ candidate, country: members.find(candidate.member)?.country });
  }
  function skip(step: number): void {
    decision.reset();
    onMove(open.at((at + step) % open.length)?.position);
  }
  function onKeyDown(event: KeyboardEvent): void {
    // A held key must not decide the following rows unseen.
    if (event.repeat || event.ctrlKey || event.metaKey || event.altKey) return;
    const others: Partial<Record<string, () => void>> = {
      x: () => run("reject"),
      arrowright: () => skip(1),
      arrowleft: () => skip(-1),
      escape: () => onMove(undefined),
    };
    const key = event.key.toLowerCase();
    const act = KEYS.includes(key) ? () => accept(KEYS.indexOf(key)) : others[key];
    if (!act) return;
    event.preventDefault();
    act();
  }
  return (
    <section ref={panel} className={css.queue} tabIndex={-1} aria-label={t("queue")} onKeyDown={onKeyDown}>
      <div className={css.entry}>
        <small>{t("queuePlace", { line: row.line, at: at + 1, count: open.length })}</small>
        <strong>
          <Values of={row} />
        </strong>
        <small>{reasonOf(row)}</small>
      </div>
      <ul className={css.candidates}>
        {row.others.map((it, index) => (
          <li key={`${it.member}/${it.number}`}>
            <Button
              aria-label={`${KEYS[index] ?? ""} ${t("pick")}: ${it.name ?? ""} ${it.number}`}
              aria-keyshortcuts={KEYS[index]}
              aria-disabled={decision.isPending}
              onClick={() => accept(index)}
            >
              <kbd>{KEYS[index]}</kbd> {t("pick")}
            </Button>
            <div>
              <Company of={it} />
            </div>
            {it.identifier && <code>{identifierText(it.identifier)}</code>}
            <Member id={it.member} />
            <Standing standing={it.standing} isRefused />
          </li>
        ))}
      </ul>
      {decision.error && <ErrorNote error={decision.error} />}
      <Actions>
        <Button aria-keyshortcuts="X" aria-disabled={decision.isPending} onClick={() => run("reject")}>
          <kbd aria-hidden>X</kbd> {t("reject")}
        </Button>
        {open.length > 1 && (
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
