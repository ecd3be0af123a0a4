/** One agreement: whether it is in force, its terms, its parties, and the supervisor's next steps. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ApiError, requireCommitted, ok, WAIT } from "../../api/client";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import {
  AGREEMENTS,
  type Agreement as AgreementData,
  INITIALS_MS,
  type Party,
  partyOf,
  partyState,
  stateOf,
  type Step,
  stepsOf,
  TONES,
} from "../../shared/agreements";
import { useFormat, useText } from "../../text";
import { announce, Empty, Loaded, Note } from "../../ui/feedback";
import { Button, LinkButton } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions, Columns, Facts, Page, Section, Stack } from "../../ui/layout";
import { Member, Status, Time, useMembers, Verdict } from "../../ui/marks";
import { AgreementLink, Terms, useAnnexText } from "./parts";
import css from "./sharing.module.css";
import { TermChanges } from "./TermChanges";

export function Agreement({ id }: { id: string }): ReactElement {
  const t = useText("sharing");
  // Load all agreements, because this agreement's status depends on whether another one replaces it.
  const query = useQuery(AGREEMENTS);
  return (
    <Page title={t("agreementTitle", { id })}>
      <Loaded query={query}>
        {(agreements) => {
          const agreement = agreements.find((it) => it.id === id);
          if (!agreement) return <Empty>{t("unknown")}</Empty>;
          return (
            <Columns margin={<Parties agreement={agreement} agreements={agreements} />}>
              <Stack>
                <AgreementVerdict agreement={agreement} agreements={agreements} />
                <UnknownClauses agreement={agreement} />
                <Steps agreement={agreement} />
              </Stack>
              <Changes agreement={agreement} />
              <Section title={t("terms")}>
                <p>{t(agreement.terms.shares.length > 0 ? "termsLead" : "textLead")}</p>
                <Terms agreement={agreement} />
                <Flags agreement={agreement} />
                <RevealedFields agreement={agreement} />
              </Section>
            </Columns>
          );
        }}
      </Loaded>
    </Page>
  );
}

type Props = { agreement: AgreementData; agreements: AgreementData[] };

function Changes({ agreement: { terms, changes } }: { agreement: AgreementData }): ReactElement | null {
  return terms.replaces && changes ? <TermChanges replacedId={terms.replaces} changes={changes} /> : null;
}

/** States whether the shared control results may flag consignments. */
function Flags({ agreement: { permits_flags } }: { agreement: AgreementData }): ReactElement | null {
  const t = useText("sharing");
  if (typeof permits_flags !== "boolean") return null;
  return permits_flags ? <Note>{t("permitsFlags")}</Note> : <Note tone="suspended">{t("noFlags")}</Note>;
}

/** Tells the signers that other agreements or photos may reveal a field that the agreement withholds. */
function RevealedFields({ agreement }: { agreement: AgreementData }): ReactElement {
  const t = useText("sharing");
  const format = useFormat();
  const others = Object.keys(agreement.shared_elsewhere ?? {});
  return (
    <>
      {others.length > 0 && <Note tone="suspended">{t("sharedElsewhere", { ids: format.list(others) })}</Note>}
      {Boolean(agreement.shown_by_photos?.length) && <Note tone="suspended">{t("photosShowPlace")}</Note>}
    </>
  );
}

/** Warns that the agreement has clauses of a later release. */
function UnknownClauses({ agreement: { unknown_clauses } }: { agreement: AgreementData }): ReactElement | null {
  const t = useText("sharing");
  if (!unknown_clauses?.length) return null;
  return (
    <Note tone="ended">
      <p>{t("unknownClauses")}</p>
      <p className={css.digest}>{t("unknownClauseList", { list: unknown_clauses.join(", ") })}</p>
    </Note>
  );
}

/** Lists what the annex shares, because a signature confirms the annex. */
function AnnexSummary({ agreement }: { agreement: AgreementData }): ReactElement {
  const t = useText("sharing");
  const annexText = useAnnexText();
  return (
    <Facts
      items={agreement.terms.shares.map((share) => [t.code("type", share.type), annexText({ agreement, share })])}
    />
  );
}

function AgreementVerdict({ agreement, agreements }: Props): ReactElement {
  const t = useText("sharing");
  const format = useFormat();
  const { name } = useMembers();
  const { member } = useSession();
  const { state, parties } = stateOf(agreement, agreements, member);
  const { valid_from, valid_until } = agreement.terms;
  const ownParty = partyOf(agreement, member);
  const isShownInVerdict = (it: Party): boolean =>
    state === "unsigned" ? !it.signed_ms : state === "in-force" || partyState(it) === state;
  const values = {
    list: format.list(parties.filter(isShownInVerdict).map((it) => name(it.member))),
    day: format.day(state === "expired" && valid_until ? valid_until : valid_from),
  };
  return (
    <>
      <Verdict tone={TONES[state]} detail={!ownParty && t("notParty")}>
        {t(`verdict.${state}`, values)}
      </Verdict>
      {state === "unsigned" && ownParty?.initialled_ms && partyState(ownParty) === "initialled" && (
        <Note tone="suspended">{t("secondPerson", { time: format.time(ownParty.initialled_ms + INITIALS_MS) })}</Note>
      )}
    </>
  );
}

function Parties({ agreement, agreements }: Props): ReactElement {
  const t = useText("sharing", "common");
  const successors = agreements.filter((it) => it.terms.replaces === agreement.id);
  return (
    <>
      <Section title={t("parties")}>
        <Stack>
          {agreement.parties.map((party) => {
            const state = partyState(party);
            const since = party.left_ms ?? party.suspended_ms ?? party.signed_ms ?? party.initialled_ms;
            return (
              <div key={party.member}>
                <Member id={party.member} />
                <p>
                  <Status tone={TONES[state]}>{t(`party.${state}`)}</Status>{" "}
                  {since && state !== "unsigned" && <Time at={since} />}
                </p>
              </div>
            );
          })}
        </Stack>
      </Section>
      {successors.length > 0 && (
        <Facts items={successors.map((it) => [t("successor"), <AgreementLink id={it.id} />])} />
      )}
    </>
  );
}

function Steps({ agreement }: { agreement: AgreementData }): ReactElement | null {
  const t = useText("sharing", "common");
  const { member, hasAnyRole } = useSession();
  const [openStep, setOpenStep] = useState<Step>();
  // "initial" is a verb here: the first of two supervisors initials (pre-approves) the agreement.
  const isSigningStep = (step: Step): boolean => step === "sign" || step === "initial";
  // The node refuses to sign clauses that it does not know.
  const steps = stepsOf(agreement, member).filter((it) => !isSigningStep(it) || !agreement.unknown_clauses?.length);
  async function submit(step: Step): Promise<void> {
    const path = { id: agreement.id, change: isSigningStep(step) ? "sign" : step };
    const query = { ...WAIT.query, annex: (isSigningStep(step) && agreement.annex) || undefined };
    try {
      requireCommitted(await ok(api.POST("/v1/agreements/{id}/{change}", { params: { path, query } })));
    } catch (error) {
      // The supervisor who initialled an agreement must not also sign it. The API does not say who that was, so the
      // page explains the error instead of hiding the button.
      throw error instanceof ApiError && error.code === "same-person" ? new Error(t("samePerson")) : error;
    }
    announce(t("done"));
    await refresh("agreements");
  }
  if (!hasAnyRole("supervisor") || !partyOf(agreement, member)) return null;
  return (
    <Actions>
      {steps.map((step) => (
        <Button key={step} kind={isSigningStep(step) ? "primary" : undefined} onClick={() => setOpenStep(step)}>
          {t(`do.${step}`)}
        </Button>
      ))}
      <LinkButton href={`/sharing/propose?${new URLSearchParams({ replaces: agreement.id })}`}>
        {t("proposeSuccessor")}
      </LinkButton>
      {openStep && (
        <FormDialog
          title={t("agreementTitle", { id: agreement.id })}
          submit={t(`do.${openStep}`)}
          danger={openStep === "leave"}
          onSubmit={() => submit(openStep)}
          onClose={() => setOpenStep(undefined)}
        >
          <p>
            {t(
              agreement.terms.shares.length > 0 || openStep === "initial"
                ? `effect.${openStep}`
                : `textEffect.${openStep}`,
            )}
          </p>
          {isSigningStep(openStep) && <Flags agreement={agreement} />}
          {isSigningStep(openStep) && <RevealedFields agreement={agreement} />}
          {isSigningStep(openStep) && agreement.annex && <AnnexSummary agreement={agreement} />}
          {isSigningStep(openStep) && <Changes agreement={agreement} />}
          {isSigningStep(openStep) && agreement.terms.text && (
            <p className={css.digest}>
              {t("legalText")}: {agreement.terms.text}
            </p>
          )}
        </FormDialog>
      )}
    </Actions>
  );
}
