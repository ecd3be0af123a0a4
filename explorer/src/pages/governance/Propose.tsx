/** The form with which an administrator drafts a proposal, and the preview before it is submitted. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { useLocation } from "wouter";
import { api, ApiError, ok, CLI_PREFIX } from "../../api/client";
import { GOVERNANCE } from "../../api/governance";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { proposalPath } from "../../shared/governance";
import { DAY_MS, isoDay, useFormat, useText } from "../../text";
import { announce, ErrorNote, Loaded, Note } from "../../ui/feedback";
import { Button, Input, TextArea } from "../../ui/fields";
import { Form, FormDialog } from "../../ui/forms";
import { Actions, Facts, Page, Row, Stack } from "../../ui/layout";
import { Time, useMembers } from "../../ui/marks";
import { useDraft, useFilters } from "../../ui/state";
import { ActionFields, actionBody, type Choices, type ActionDraft, loadChoices, type ProposalRequest } from "./Action";
import { Changes } from "./Changes";
import css from "./governance.module.css";
import { Command, Notices, Override, Warnings } from "./parts";

const MAX_ACTIONS = 16;
const MAX_REASON_BYTES = 1000;
/** The maximum number of days until a proposal expires. */
const MAX_DAYS = 365;

const loadPreview = (body: ProposalRequest) => ok(api.POST("/v1/proposals/preview", { body }));
type ProposalPreview = { body: ProposalRequest; preview: Awaited<ReturnType<typeof loadPreview>> };

export function Propose(): ReactElement {
  const t = useText("governance");
  const { hasAnyRole } = useSession();
  return (
    <Page title={t("propose")} lead={t("proposeLead")}>
      <div className={css.form}>
        {hasAnyRole("admin") ? <DraftLoader /> : <ErrorNote error={new ApiError("role-required")} />}
      </div>
    </Page>
  );
}

function DraftLoader(): ReactElement {
  const rules = useQuery(GOVERNANCE);
  const choices = useQuery({ queryKey: ["governance", "choices"], queryFn: loadChoices });
  return (
    <Loaded query={rules}>
      {(governance) => (
        <Stack>
          <Notices governance={governance} />
          {governance.enabled && <Loaded query={choices}>{(it) => <Draft choices={{ ...it, governance }} />}</Loaded>}
        </Stack>
      )}
    </Loaded>
  );
}

function Draft({ choices }: { choices: Choices }): ReactElement {
  const t = useText("governance", "common");
  const [, navigate] = useLocation();
  const [previewed, setPreviewed] = useState<ProposalPreview>();
  // The URL parameter `cancel` is the number of an earlier proposal that the new one would cancel.
  const { cancel } = useFilters("cancel").value;
  const firstAction: ActionDraft = cancel ? { kind: "cancel-proposal", target: cancel } : {};
  const draft = useDraft(`proposal${cancel ?? ""}`, {
    actions: [firstAction],
    reason: "",
    days: "30",
    notBefore: "",
    height: "",
  });
  const { actions, reason, days, notBefore, height } = draft.value;
  const reasonError = new TextEncoder().encode(reason).length > MAX_REASON_BYTES ? t("reasonTooLong") : "";
  async function preview(): Promise<void> {
    const body: ProposalRequest = {
      reason,
      actions: actions.map((it) => actionBody(it, choices)),
      expires_ms: Date.now() + Number(days) * DAY_MS,
      not_before_ms: notBefore ? Date.parse(`${notBefore}Z`) : undefined,
      not_before_height: height ? Number(height) : undefined,
    };
    setPreviewed({ body, preview: await loadPreview(body) });
  }
  async function submit(body: ProposalRequest): Promise<void> {
    const { proposal } = await ok(api.POST("/v1/proposals", { body }));
    await refresh("governance");
    draft.clear();
    announce(t("proposed"));
    navigate(proposalPath(proposal.id));
  }
  return (
    <>
      <Form submit={t("preview")} draft={draft} onSubmit={preview} onCancel={() => navigate("/governance")}>
        {actions.map((action, index) => (
          <div key={index} className={css.action} role="group" aria-label={t("action", { number: index + 1 })}>
            <h2>{t("action", { number: index + 1 })}</h2>
            <ActionFields
              action={action}
              choices={choices}
              onChange={(changed) => draft.set({ actions: actions.with(index, changed) })}
            />
            {actions.length > 1 && (
              <Actions>
                <Button kind="link" onClick={() => draft.set({ actions: actions.toSpliced(index, 1) })}>
                  {t("removeAction")}
                </Button>
              </Actions>
            )}
          </div>
        ))}
        {actions.length < MAX_ACTIONS && (
          <Actions>
            <Button onClick={() => draft.set({ actions: [...actions, {}] })}>{t("addAction")}</Button>
          </Actions>
        )}
        <TextArea
          ref={(it) => it?.setCustomValidity(reasonError)}
          label={t("reason")}
          hint={t("reasonHint")}
          error={reasonError}
          rows={3}
          required
          {...draft.bind("reason")}
        />
        <Row>
          <Input type="number" label={t("expiresDays")} required min={1} max={MAX_DAYS} {...draft.bind("days")} />
          <Input
            type="datetime-local"
            label={t("notBeforeUtc")}
            optional
            min={`${isoDay()}T00:00`}
            max="9999-12-31T23:59"
            {...draft.bind("notBefore")}
          />
          <Input
            type="number"
            label={t("notBeforeHeight")}
            optional
            min={1}
            max={Number.MAX_SAFE_INTEGER}
            {...draft.bind("height")}
          />
        </Row>
      </Form>
      <Note>
        <p>{t("needsFiles")}</p>
        <Command>{CLI_PREFIX} proposal new --reason TEXT --add REQUEST</Command>
        <Command>{CLI_PREFIX} proposal new --reason TEXT --install MODULE.wasm</Command>
      </Note>
      {previewed && <Preview {...previewed} onSubmit={submit} onClose={() => setPreviewed(undefined)} />}
    </>
  );
}

function Preview(
  props: ProposalPreview & { onSubmit: (body: ProposalRequest) => Promise<void>; onClose: () => void },
): ReactElement {
  const t = useText("governance");
  const format = useFormat();
  const members = useMembers();
  const [force, setForce] = useState(false);
  const { body, preview } = props;
  return (
    <FormDialog
      title={t("previewTitle")}
      submit={t("submit")}
      cancel={t("edit")}
      onSubmit={() => props.onSubmit({ ...body, force })}
      onClose={props.onClose}
    >
      <Changes changes={preview.changes} />
      <p className={css.reason}>{body.reason}</p>
      <Facts
        items={[
          [t("electorate"), format.list(preview.electorate.map(members.name))],
          [t("notBefore"), body.not_before_ms && <Time at={body.not_before_ms} />],
          [t("notBeforeHeight"), body.not_before_height && format.number(body.not_before_height)],
          [t("expires"), body.expires_ms && <Time at={body.expires_ms} />],
        ]}
      />
      <p>
        {t("needed", { needed: preview.needed, total: preview.electorate.length })} {t("notABallot")}
      </p>
      <Warnings warnings={preview.cautions} />
      <Override warnings={preview.warnings} checked={force} onChange={setForce} />
    </FormDialog>
  );
}
