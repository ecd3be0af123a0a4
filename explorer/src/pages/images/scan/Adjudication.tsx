/** A third person's decision on the objects about which the annotators disagree. */
import { type ReactElement, useState } from "react";
import { api, filed, ok, WAIT } from "../../../api/client";
import { useSession } from "../../../api/session";
import { useText } from "../../../text";
import { Note } from "../../../ui/feedback";
import { Button, Check, Input } from "../../../ui/fields";
import { Form } from "../../../ui/forms";
import { Actions, Section } from "../../../ui/layout";
import { useDraft } from "../../../ui/state";
import { Losses } from "./Losses";
import { objectsOf, ShowButton } from "./Objects";
import { type ScanData, useAuthor, useConflicts } from "./record";
import css from "./scan.module.css";
import type { Viewer } from "./viewer";

/** The choice "nothing is there". No annotation has an empty id. */
const NOTHING = "";

interface Props {
  scan: ScanData;
  viewer: Viewer;
  onSaved: (outcome: string) => Promise<void>;
}

export function Adjudication({ scan, viewer, onSaved }: Props): ReactElement | null {
  const [t, { account, can }, author, conflict] = [
    useText("scan", "common"),
    useSession(),
    useAuthor(scan),
    useConflicts(),
  ];
  const { id, version, public: published } = scan.record;
  const [again, setAgain] = useState(false);
  const draft = useDraft(`adjudicate:${id}`, { commitment: "", choices: {} as Record<number, string>, reason: "" });
  // Choices refer to the annotations that the user saw.
  const choices = draft.value.commitment === published.commitment ? draft.value.choices : {};
  const objects = objectsOf(scan).filter((it) => !it.unanimous);
  if (objects.length === 0) return null;

  const involved = objects.some(({ marks }) => marks.some((it) => it.author === account.pseudonym));
  if (involved || !can("annotator", "officer"))
    return scan.content?.adjudication ? null : <Note>{t(involved ? "involved" : "adjudicators")}</Note>;
  if (scan.content?.adjudication && !again) {
    return (
      <Actions>
        <Button onClick={() => setAgain(true)}>{t("adjudicateAgain")}</Button>
      </Actions>
    );
  }

  async function submit(): Promise<void> {
    const body = {
      version,
      accept: objects.flatMap((it) => choices[it.number] || []),
      reject: objects.flatMap((it) => (choices[it.number] === NOTHING ? it.annotations : [])),
      reason: draft.value.reason.trim(),
    };
    const { outcome } = await ok(
      api.POST("/v1/library/scans/{id}/adjudication", { params: { ...WAIT, path: { id } }, body }),
    )
      .then(filed)
      .catch(conflict);
    await onSaved(outcome);
    if (outcome !== "proposed") draft.clear();
  }
  return (
    <Section title={t("adjudication")}>
      <Form submit={t("decide")} onSubmit={submit}>
        <p>{t("adjudicationHint")}</p>
        {objects.map(({ number, marks }) => (
          <fieldset key={number} className={css.choice}>
            <legend>
              <ShowButton {...{ viewer, marks }} text={t("objectNo", { number })} />
            </legend>
            {[...marks, undefined].map((mark) => {
              const value = mark?.id ?? NOTHING;
              return (
                <Check
                  key={value}
                  type="radio"
                  name={`object-${number}`}
                  required
                  label={mark ? t("markBy", { label: mark.label, author: author(mark.author) }) : t("object.rejected")}
                  checked={choices[number] === value}
                  onChange={() =>
                    draft.set({ commitment: published.commitment, choices: { ...choices, [number]: value } })
                  }
                />
              );
            })}
          </fieldset>
        ))}
        <Input label={t("reason")} required pattern=".*\S.*" maxLength={500} {...draft.bind("reason")} />
        <Losses scan={scan} />
      </Form>
    </Section>
  );
}
