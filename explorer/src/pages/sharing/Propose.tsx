/** The form with which a supervisor proposes an agreement. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { useLocation } from "wouter";
import { api, ApiError, committed, ok, queries, type Schemas, WAIT } from "../../api/client";
import { useSession } from "../../api/session";
import { AGREEMENTS, partyOf } from "../../shared/agreements";
import { isoDay, useText } from "../../text";
import { announce, ErrorNote, Note } from "../../ui/feedback";
import { Button, Check, Checks, Input, type Options, Select } from "../../ui/fields";
import { FileDigest, type Hashed } from "../../ui/FileDigest";
import { Form } from "../../ui/forms";
import { Actions, Page, Row } from "../../ui/layout";
import { useMembers } from "../../ui/marks";
import { useDraft } from "../../ui/state";
import { agreementPath } from "./parts";
import css from "./sharing.module.css";

/** The record types, each with the fields that the form offers to withhold. The command line accepts any field. */
const FIELDS: Record<string, string[]> = {
  aeo: ["/addresses", "/contacts", "/identifiers", "/benefits"],
  "control-result": [
    "/author",
    "/operators",
    "/identifiers",
    "/office",
    "/place",
    "/route",
    "/selection",
    "/lines/*/description",
    "/lines/*/value",
    "/irregularities/*/concealment",
    "/measures",
    "/recovered",
  ],
  "reference-data": ["/author", "/identifiers", "/place", "/device"],
  document: ["/parties", "/identifiers", "/items/*/value"],
  "reference-table": [],
};

/** A share as it is typed. */
type Rule = Omit<Schemas["ShareForm"], "type" | "chapters"> & { chapters?: string };

export function Propose(): ReactElement {
  const [t, { can }] = [useText("sharing"), useSession()];
  return (
    <Page title={t("propose")} lead={t("termsLead")}>
      <div className={css.form}>
        {can("supervisor") ? <Proposal /> : <ErrorNote error={new ApiError("role-required")} />}
      </div>
    </Page>
  );
}

function Proposal(): ReactElement {
  const [t, members, { member }] = [useText("sharing", "common"), useMembers(), useSession()];
  const [, navigate] = useLocation();
  const replaceable = useQuery(AGREEMENTS).data?.filter((it) => partyOf(it, member)) ?? [];
  const draft = useDraft("agreement", {
    id: "",
    partners: [] as string[],
    types: [] as string[],
    rules: {} as Record<string, Rule>,
    purposes: [] as string[],
    from: isoDay(),
    until: "",
    keep: "",
    onward: "none",
    replaces: "",
    text: null as Hashed | null,
    twoPersons: false,
  });
  const { id, partners, types, rules, purposes, from, until, keep, onward, replaces, text, twoPersons } = draft.value;
  async function submit(): Promise<void> {
    const terms: Schemas["TermsForm"] = {
      shares: types.map((type) => ({
        ...rules[type],
        type,
        chapters: rules[type]?.chapters?.match(/\d+/g)?.map(Number),
      })),
      purposes,
      valid_from: from,
      valid_until: until || undefined,
      keep_days: keep ? Number(keep) : undefined,
      onward: onward === "none" ? undefined : onward,
      replaces: replaces || undefined,
      text: text?.digest,
      two_persons: twoPersons,
    };
    const body = { id, parties: [member, ...partners], terms };
    committed(await ok(api.POST("/v1/agreements", { params: WAIT, body })));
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
      <Checks
        label={t("partners")}
        options={members.options.filter(([it]) => it !== member)}
        required
        {...draft.bind("partners")}
      />
      <Checks
        label={t("records")}
        options={Object.keys(FIELDS).map((it) => [it, t.code("type", it)])}
        required
        {...draft.bind("types")}
      />
      {Object.keys(FIELDS)
        .filter((type) => types.includes(type) && FIELDS[type]?.length)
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
        <Select
          label={t("replaces")}
          blank={t("replacesNone")}
          options={replaceable.map((it) => [it.id, it.id])}
          {...draft.bind("replaces")}
        />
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
      <Note>{t(twoPersons ? "effect.initial" : "effect.sign")}</Note>
    </Form>
  );
}

function RuleFields(props: { type: string; rule: Rule; onChange: (rule: Rule) => void }): ReactElement {
  const { type, rule, onChange } = props;
  const [t, aeoOptions] = [useText("sharing", "codes"), useText("operators").options];
  const checks = (key: Exclude<keyof Rule, "chapters" | "withheld">, choices: Options): ReactElement => (
    <Checks
      label={t(`rule.${key}`)}
      options={choices}
      value={rule[key] ?? []}
      onChange={(value) => onChange({ ...rule, [key]: value })}
    />
  );
  const fields = FIELDS[type] ?? [];
  const without = (some: string[]): string[] => fields.filter((it) => !some.includes(it));
  const limited = [rule.chapters, rule.categories, rule.aeo_types, rule.aeo_roles].some((it) => it?.length);
  return (
    <div className={css.share} role="group" aria-label={t.code("type", type)}>
      <h2>{t.code("type", type)}</h2>
      <Checks
        label={t("sharedFields")}
        hint={t("sharedFieldsHint")}
        options={fields.map((it) => [it, t.code("field", it)])}
        value={without(rule.withheld ?? [])}
        onChange={(shared) => onChange({ ...rule, withheld: without(shared) })}
      />
      {type !== "document" && (
        // A limit that the draft has must be visible, but removing the last one must not close the group.
        <details ref={(it) => void (it && limited && (it.open = true))}>
          <summary>{t("limit")}</summary>
          {type === "control-result" && (
            <Input
              label={t("rule.chapters")}
              hint={t("chaptersHint")}
              pattern="\s*\d{1,2}([,\s]+\d{1,2})*\s*"
              value={rule.chapters ?? ""}
              onChange={(chapters) => onChange({ ...rule, chapters })}
            />
          )}
          {type === "aeo" ? (
            <>
              {checks("aeo_types", aeoOptions("type"))}
              {checks("aeo_roles", aeoOptions("role"))}
            </>
          ) : (
            checks("categories", t.options("category"))
          )}
        </details>
      )}
    </div>
  );
}
