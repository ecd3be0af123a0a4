/** The forms that renew an authorization under its number, correct its first day, and record a withdrawn consent. */
import type { ReactElement } from "react";
import { api, ok, type Schemas, WAIT } from "../../api/client";
import { DAY_MS, isoDay, useFormat, useText } from "../../text";
import { announce } from "../../ui/feedback";
import { Input } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Row } from "../../ui/layout";
import { useChangeDraft, type Version } from "./Schedule";

/** The kind of change: `period` renews, `firstDay` corrects the first day, and `consent` withdraws the consent. */
export type PeriodChange = "period" | "firstDay" | "consent";

export function Period(props: {
  change: PeriodChange;
  authorization: Schemas["StandingAnswer"];
  versions: Version[];
  name: string;
  onClose: () => void;
}): ReactElement {
  const { change, authorization, versions } = props;
  const t = useText("company", "operators", "common");
  const format = useFormat();
  // A change of the first day applies to the latest period, which may still be in the future.
  const lastVersion = versions.at(-1);
  const { types, roles, consent, record, valid_until } =
    change === "consent" ? authorization : (lastVersion?.terms ?? authorization);
  const nextStartDay = valid_until ? isoDay(Date.parse(valid_until) + DAY_MS) : "";
  const initial = { from: change === "period" ? nextStartDay : (lastVersion?.valid_from ?? ""), until: "" };
  const { draft, notice, send } = useChangeDraft(`${change}:${authorization.number}`, initial, versions);
  async function submit(): Promise<void> {
    const { from, until } = draft.value;
    const changes = {
      period: { renew_from: from, valid_until: until || undefined },
      firstDay: { correct_from: from },
      consent: { consent: false },
    }[change];
    const body = { number: authorization.number, types, roles, consent, record, valid_until, ...changes };
    await send((follows) => ok(api.POST("/v1/aeo/authorizations/amend", { params: WAIT, body: { ...body, follows } })));
    announce(t("done"));
  }
  return (
    <FormDialog
      title={`${t(`change.${change}`)}: ${props.name}`}
      submit={t(`change.${change}`)}
      draft={draft}
      onSubmit={submit}
      onClose={props.onClose}
    >
      <p>{t(`hint.${change}`)}</p>
      {change !== "consent" && (
        <Row>
          <Input type="date" label={t("validFrom")} required {...draft.bind("from")} />
          {change === "period" && (
            <Input
              type="date"
              label={t("validUntil")}
              hint={valid_until ? t("previousEnd", { day: format.day(valid_until) }) : undefined}
              optional
              min={draft.value.from}
              {...draft.bind("until")}
            />
          )}
        </Row>
      )}
      {notice}
    </FormDialog>
  );
}
