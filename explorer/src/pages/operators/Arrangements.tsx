/** Mutual recognition arrangements (MRAs). */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, requireCommitted, ok, WAIT } from "../../api/client";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { ARRANGEMENTS, type Mra, nextStep, type Step } from "../../shared/arrangements";
import { isoDay, useFormat, useText } from "../../text";
import { announce, Loaded } from "../../ui/feedback";
import { Button, Check, Checks, Input } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Facts, Row } from "../../ui/layout";
import { Member, Status, useMembers } from "../../ui/marks";
import { useDraft } from "../../ui/state";
import { Table } from "../../ui/tables";

function useArrangementText(): { coverageText: (mra: Mra) => string; periodText: (mra: Mra) => string } {
  const t = useText("operators", "common");
  const format = useFormat();
  const roles = useText("operators").options("role");
  const members = useMembers();
  return {
    coverageText: (it) =>
      `${it.types.join(", ")}: ${it.roles.length === roles.length ? t("allRoles") : it.roles.map((role) => t.code("role", role)).join(", ")}${it.needs_consent ? `. ${t("needsConsent")}` : ""}`,
    periodText: (mra) =>
      [
        `${format.day(mra.valid_from)} – ${mra.valid_until ? format.day(mra.valid_until) : t("noEnd")}`,
        ...mra.activations.map(
          ({ a, b, from }) => `${format.list([a, b].map(members.name))}: ${t("validFrom")} ${format.day(from)}`,
        ),
      ].join(". "),
  };
}

export function Arrangements(): ReactElement {
  const t = useText("operators");
  const c = useText("common");
  const { member, hasAnyRole } = useSession();
  const { coverageText, periodText } = useArrangementText();
  const [dialog, setDialog] = useState<{ mra: Mra; step: Step }>();
  const query = useQuery(ARRANGEMENTS);
  const nextStepButton = (mra: Mra): ReactElement | undefined => {
    const step = nextStep(mra, member);
    return step && <Button onClick={() => setDialog({ mra, step })}>{t(`mra.${step}`)}</Button>;
  };
  return (
    <>
      <p>{t("startRule")}</p>
      <Loaded query={query}>
        {(rows) => (
          <Table
            label={t("arrangements")}
            rows={rows}
            empty={t("noArrangements")}
            columns={[
              { title: t("arrangement"), cell: (it) => <code>{it.id}</code> },
              { title: c("parties"), cell: (it) => <Parties mra={it} /> },
              { title: t("covers"), text: coverageText },
              { title: t("period"), text: periodText },
              hasAnyRole("supervisor") && { title: c("actions"), cell: nextStepButton },
            ]}
          />
        )}
      </Loaded>
      {dialog && <StepDialog {...dialog} onClose={() => setDialog(undefined)} />}
    </>
  );
}

function Parties({ mra }: { mra: Mra }): ReactElement[] {
  const t = useText("operators");
  const format = useFormat();
  const members = useMembers();
  return mra.parties.map((member) => {
    // `departure` is about leaving this arrangement; `removalText` is about leaving the network.
    const departure = mra.departures.find((it) => it.member === member);
    const removalText = members.departureText(member);
    // The next step is "leave" only for a party that has already accepted the arrangement.
    const accepted = nextStep(mra, member) === "leave";
    return (
      <div key={member}>
        <Member id={member} />{" "}
        <Status tone={removalText || departure ? "ended" : accepted ? "valid" : "neutral"}>
          {removalText ??
            (departure
              ? t("party.left", { day: format.day(departure.effective_ms) })
              : t(accepted ? "party.accepted" : "party.awaited"))}
        </Status>
      </div>
    );
  });
}

function StepDialog({ mra, step, onClose }: { mra: Mra; step: Step; onClose: () => void }): ReactElement {
  const t = useText("operators", "common");
  const { coverageText, periodText } = useArrangementText();
  async function submit(): Promise<void> {
    const params = { ...WAIT, path: { id: mra.id } };
    requireCommitted(
      await ok(
        step === "accept"
          ? api.POST("/v1/aeo/mras/{id}/accept", { params })
          : api.POST("/v1/aeo/mras/{id}/leave", { params, body: {} }),
      ),
    );
    announce(t("done"));
    await refresh("aeo");
  }
  return (
    <FormDialog
      title={`${t("arrangement")} ${mra.id}`}
      submit={t(`mra.${step}`)}
      danger={step === "leave"}
      onSubmit={submit}
      onClose={onClose}
    >
      <Facts
        items={[
          [t("parties"), <Parties mra={mra} />],
          [t("covers"), coverageText(mra)],
          [t("period"), periodText(mra)],
        ]}
      />
      <p>{t(`confirm.${step}`)}</p>
      {step === "accept" && <p>{t("startRule")}</p>}
    </FormDialog>
  );
}

export function ProposeArrangement({ onClose }: { onClose: () => void }): ReactElement {
  const t = useText("operators", "common");
  const members = useMembers();
  const { member } = useSession();
  const draft = useDraft("arrangement", {
    id: "",
    parties: [] as string[],
    types: [] as string[],
    roles: [] as string[],
    valid_from: isoDay(),
    valid_until: "",
    needs_consent: false,
  });
  async function submit(): Promise<void> {
    const body = {
      ...draft.value,
      parties: [member, ...draft.value.parties],
      valid_until: draft.value.valid_until || undefined,
    };
    requireCommitted(await ok(api.POST("/v1/aeo/mras", { params: WAIT, body })));
    draft.clear();
    announce(t("done"));
    await refresh("aeo");
  }
  return (
    <FormDialog title={t("mra.propose")} submit={t("mra.propose")} draft={draft} onSubmit={submit} onClose={onClose}>
      <Input label={t("shortName")} hint={t("nameHint")} required pattern="[a-z0-9\-]+" {...draft.bind("id")} />
      <Checks
        label={t("partners")}
        options={members.options.filter(([id]) => id !== member)}
        required
        {...draft.bind("parties")}
      />
      <Checks label={t("types")} options={t.options("type")} required {...draft.bind("types")} />
      <Checks label={t("roles")} options={t.options("role")} required {...draft.bind("roles")} />
      <Row>
        <Input type="date" label={t("validFrom")} required {...draft.bind("valid_from")} />
        <Input
          type="date"
          label={t("validUntil")}
          optional
          min={draft.value.valid_from}
          {...draft.bind("valid_until")}
        />
      </Row>
      <p>{t("startRule")}</p>
      <Check
        label={t("needsConsent")}
        checked={draft.value.needs_consent}
        onChange={(needs_consent) => draft.set({ needs_consent })}
      />
    </FormDialog>
  );
}
