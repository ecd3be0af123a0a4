/** The form with which a supervisor proposes an agreement. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { useLocation } from "wouter";
import { api, ApiError, requireCommitted, ok, queries, type Schemas, WAIT } from "../../api/client";
import { useSession } from "../../api/session";
import { type Agreement, AGREEMENTS, partyOf } from "../../shared/agreements";
import { ANNEXES, GROUPS, NOTES } from "../../shared/fieldGroups";
import { isoDay, useText } from "../../text";
import { announce, ErrorNote, Loaded, Note } from "../../ui/feedback";
import { Button, Check, Checks, Input, Select } from "../../ui/fields";
import { FileDigest, type HashedFile } from "../../ui/FileDigest";
import { Form } from "../../ui/forms";
import { Actions, Page, Row, Stack } from "../../ui/layout";
import { useMembers } from "../../ui/marks";
import { useDraft, useFilters } from "../../ui/state";
import { agreementPath } from "./parts";
import { type Rule, RuleFields } from "./RuleFields";
import css from "./sharing.module.css";
import { ProposedChanges } from "./TermChanges";

/** By default, a new agreement withholds remarks and notes. The supervisor can choose to share them. */
const DEFAULT_RULES: Record<string, Rule> = { "control-result": { withheld: NOTES } };

export function Propose(): ReactElement {
  const t = useText("sharing", "common");
  const { hasAnyRole, member } = useSession();
  const filters = useFilters("replaces");
  const query = useQuery(AGREEMENTS);
  function renderForm(agreements: Agreement[]): ReactElement {
    const replaceable = agreements.filter((it) => partyOf(it, member));
    const predecessor = replaceable.find((it) => it.id === filters.value.replaces);
    return (
      <Stack>
        <Select
          label={t("replaces")}
          blank={t("replacesNone")}
          hint={t("replacesHint")}
          options={replaceable.map((it) => [it.id, it.id])}
          {...filters.bind("replaces")}
        />
        <Proposal key={predecessor?.id} predecessor={predecessor} />
      </Stack>
    );
  }
  return (
    <Page title={t("propose")} lead={t("termsLead")}>
      <div className={css.form}>
        {hasAnyRole("supervisor") ? (
          <Loaded query={query}>{renderForm}</Loaded>
        ) : (
          <ErrorNote error={new ApiError("role-required")} />
        )}
      </div>
    </Page>
  );
}

function rulesOf({ shares, schemas = [] }: Schemas["TermsForm"]): Record<string, Rule> {
  const entries = shares.map(({ type, chapters, ...rule }): [string, Rule] => {
    const annex = schemas.some((it) => it === ANNEXES[type]?.schema);
    return [type, { ...rule, chapters: chapters?.join(", "), annex }];
  });
  return Object.fromEntries(entries);
}

function shareOf(type: string, { chapters, annex, ...rule }: Rule = {}): Schemas["ShareForm"] {
  return { ...rule, type, chapters: chapters?.match(/\d+/g)?.map(Number) };
}

/** The agreement form. If the new agreement replaces `predecessor`, the form starts with the predecessor's terms. */
function Proposal({ predecessor }: { predecessor?: Agreement }): ReactElement {
  const t = useText("sharing", "common");
  const members = useMembers();
  const { member } = useSession();
  const [, navigate] = useLocation();
  const partnerOptions = members.options.filter(([it]) => it !== member);
  const oldTerms = predecessor?.terms;
  const draft = useDraft(predecessor ? `agreement:${predecessor.id}` : "agreement", {
    id: "",
    partners: partnerOptions.map(([it]) => it).filter((it) => predecessor && partyOf(predecessor, it)),
    types: oldTerms?.shares.map((it) => it.type) ?? [],
    rules: { ...DEFAULT_RULES, ...(oldTerms && rulesOf(oldTerms)) },
    purposes: oldTerms?.purposes ?? [],
    from: isoDay(),
    until: oldTerms?.valid_until && oldTerms.valid_until >= isoDay() ? oldTerms.valid_until : "",
    keep: String(oldTerms?.keep_days ?? ""),
    // The rule for passing the shared records on to others.
    onward: oldTerms?.onward ?? "none",
    // The name and digest of the file with the agreement's legal text.
    text: (predecessor && oldTerms?.text
      ? { name: t("textOf", { id: predecessor.id }), digest: oldTerms.text }
      : null) as HashedFile | null,
    twoPersons: Boolean(oldTerms?.two_persons),
  });
  const {
    id,
    partners,
    types,
    rules,
    purposes,
    from,
    until,
    keep: retentionDays,
    onward,
    text,
    twoPersons,
  } = draft.value;
  const parties = [member, ...partners];
  const schemas = types.flatMap((type) => (rules[type]?.annex && ANNEXES[type]?.schema) || []);
  const terms: Schemas["TermsForm"] = {
    shares: types.map((type) => shareOf(type, rules[type])),
    schemas: schemas.length > 0 ? schemas : undefined,
    purposes,
    valid_from: from,
    valid_until: until || undefined,
    keep_days: retentionDays ? Number(retentionDays) : undefined,
    onward: onward === "none" ? undefined : onward,
    replaces: predecessor?.id,
    text: text?.digest,
    two_persons: twoPersons,
  };
  async function submit(): Promise<void> {
    const body = { id, parties, terms };
    try {
      requireCommitted(await ok(api.POST("/v1/agreements", { params: WAIT, body })));
    } catch (error) {
      const lacksAnnexes = terms.schemas && error instanceof ApiError && error.code === "contract-outdated";
      throw lacksAnnexes ? new Error(t("annexNotSupported")) : error;
    }
    await queries.invalidateQueries({ queryKey: AGREEMENTS.queryKey });
    draft.clear();
    announce(t("done"));
    navigate(agreementPath(id));
  }
  return (
    <Form
      submit={t(twoPersons ? "proposeInitial" : "proposeSign")}
      onSubmit={submit}
      draft={draft}
      onCancel={() => navigate("/sharing/agreements")}
    >
      <Input
        label={t("shortName")}
        hint={t("idHint")}
        required
        pattern="[a-z0-9\-]+"
        maxLength={32}
        {...draft.bind("id")}
      />
      <Checks label={t("partners")} options={partnerOptions} required {...draft.bind("partners")} />
      <Checks
        label={t("records")}
        options={Object.keys(GROUPS).map((it) => [it, t.code("type", it)])}
        required
        {...draft.bind("types")}
      />
      {Object.keys(GROUPS)
        .filter((type) => types.includes(type) && GROUPS[type]?.length)
        .map((type) => (
          <RuleFields
            key={type}
            type={type}
            rule={rules[type] ?? {}}
            onChange={(rule) => draft.set({ rules: { ...rules, [type]: rule } })}
          />
        ))}
      <Checks
        label={t("purposes")}
        hint={t("purposesHint")}
        options={t.options("purpose")}
        required
        {...draft.bind("purposes")}
      />
      <Row>
        <Input type="date" label={t("firstDay")} required {...draft.bind("from")} />
        <Input type="date" label={t("lastDay")} optional min={from} {...draft.bind("until")} />
        <Input type="number" label={t("retentionDays")} optional min={1} max={36525} {...draft.bind("keep")} />
      </Row>
      <Row>
        <Select label={t("onward")} blank={false} options={t.options("onward")} {...draft.bind("onward")} />
      </Row>
      <FileDigest label={t("legalTextFile")} optional {...draft.bind("text")} />
      {text && (
        <Actions>
          <Button kind="link" onClick={() => draft.set({ text: null })}>
            {t("removeText")}
          </Button>
        </Actions>
      )}
      <Check label={t("twoPersons")} checked={twoPersons} onChange={(twoPersons) => draft.set({ twoPersons })} />
      {predecessor && <ProposedChanges replacedId={predecessor.id} body={{ parties, terms }} />}
      <Note>{t(twoPersons ? "effect.initial" : "effect.sign")}</Note>
    </Form>
  );
}
