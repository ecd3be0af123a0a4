/** The forms that grant an authorization and amend its terms. */
import type { ReactElement } from "react";
import { useLocation } from "wouter";
import { api, requireCommitted, requireFiled, ok, type Schemas, WAIT } from "../../api/client";
import { useSession } from "../../api/session";
import { operatorPath, useHomeCountry, useSchemeOptions } from "../../shared/operators";
import { isoDay, useFormat, useText } from "../../text";
import { announce, Note } from "../../ui/feedback";
import { Check, Checks, Input, Select } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Row, Stack } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import type { Details } from "./Company";
import { Schedule, useChangeDraft, useChangeText, type Version } from "./Schedule";

interface Terms {
  types: string[];
  roles: string[];
  consent: boolean;
}

function TermsFields({ value, set }: { value: Terms; set: (changes: Partial<Terms>) => void }): ReactElement {
  const t = useText("operators");
  return (
    <>
      <Checks
        label={t("types")}
        options={t.options("type")}
        required
        value={value.types}
        onChange={(types) => set({ types })}
      />
      <Checks
        label={t("roles")}
        options={t.options("role")}
        required
        value={value.roles}
        onChange={(roles) => set({ roles })}
      />
      <Check label={t("consents")} checked={value.consent} onChange={(consent) => set({ consent })} />
    </>
  );
}

/** The authorization that is being renewed, and the form's initial values. */
interface Renewal {
  title: string;
  old: Schemas["StandingAnswer"];
  details?: Details;
  values: Partial<Terms & Record<"name" | "street" | "city" | "scheme" | "identifier" | "valid_from", string>>;
}

export function Certify({ renewal, onClose }: { renewal?: Renewal; onClose: () => void }): ReactElement {
  const companyText = useText("company");
  const format = useFormat();
  const t = useText("operators", "common");
  const { member } = useSession();
  const [, navigate] = useLocation();
  const { country, scheme } = useHomeCountry();
  const schemes = useSchemeOptions();
  const draft = useDraft(renewal ? `renewal:${renewal.old.number}` : "certify", {
    ...{ name: "", street: "", city: "", identifier: "", number: "", valid_from: isoDay(), valid_until: "" },
    ...{ types: [] as string[], roles: [] as string[], consent: false, publish: false, granted: false },
    irregular: false,
    scheme,
    ...renewal?.values,
  });
  const { name, street, city, granted, irregular, ...form } = draft.value;
  // The RFC is the Mexican tax identifier. `irregular` means that the user accepts an RFC whose check digit is wrong.
  const isRfc = form.scheme === "mx-rfc";
  // The city is normally required. The exception is the renewal of a record without an address, such as an imported
  // one. There, the city is required only if the user starts to enter an address.
  const needsCity = Boolean(!renewal || renewal.details?.addresses?.length || street.trim() || city.trim());
  const hasKnownIdentifier = Boolean(renewal?.values.identifier);
  async function submit(): Promise<void> {
    const { number, scheme, identifier } = form;
    const { names = [], addresses = [], identifiers = [], ...unchanged } = renewal?.details ?? {};
    const address = {
      kind: "registered",
      country,
      ...addresses[0],
      street: street.trim() || undefined,
      city: city.trim(),
    };
    const record = {
      ...unchanged,
      number,
      names: [{ kind: "legal", ...names[0], name: name.trim() }, ...names.slice(1)],
      addresses: needsCity ? [address, ...addresses.slice(1)] : undefined,
      identifiers:
        hasKnownIdentifier && identifiers.length > 0
          ? identifiers
          : [{ scheme, value: identifier.trim() }, ...identifiers],
    };
    const submitRecord = async (mode: Schemas["BatchMode"]): Promise<Schemas["FilingAnswer"]> => {
      const body = { mode, records: [record] };
      return requireFiled(
        (await ok(api.POST("/v1/records/{type}", { params: { ...WAIT, path: { type: "aeo" } }, body }))).results[0],
      );
    };
    // Granting the authorization and filing the private record are two transactions. If the filing fails, the draft
    // remembers that the authorization is granted, and the next attempt only files the record.
    if (!granted) {
      if (renewal && !hasKnownIdentifier) {
        const { tags } = await ok(api.POST("/v1/aeo/tags", { body: { identifiers: [{ scheme, identifier }] } }));
        if (tags[0] !== renewal.old.operator) throw new Error(companyText("otherOperator"));
      }
      // Validate the record without filing it, so that an invalid record prevents the grant.
      await submitRecord("check");
      requireCommitted(
        await ok(
          api.POST("/v1/aeo/authorizations", {
            params: WAIT,
            body: {
              ...form,
              valid_until: form.valid_until || undefined,
              accept_irregular_rfc: (isRfc && irregular) || undefined,
            },
          }),
        ),
      );
      draft.set({ granted: true });
    }
    const { outcome } = await submitRecord("strict");
    // Read the authorization back to build its URL, because the node normalizes the number.
    const { authorization } = await ok(
      api.GET("/v1/aeo/numbers/{member}/{number}", { params: { path: { member, number } } }),
    );
    draft.clear();
    announce(outcome === "proposed" ? companyText("detailsProposed") : t("done"));
    navigate(operatorPath(authorization));
  }
  return (
    <FormDialog
      title={renewal?.title ?? t("do.certify")}
      submit={renewal ? companyText("renew") : t("do.certify")}
      draft={draft}
      onSubmit={submit}
      onClose={onClose}
    >
      {renewal && <p>{companyText("newHint", { number: renewal.old.number })}</p>}
      {granted && <Note tone="suspended">{t("onlyDetailsLeft")}</Note>}
      <Input label={t("legalName")} hint={t("privateHint")} required {...draft.bind("name")} />
      <Row>
        <Input label={t("street")} optional {...draft.bind("street")} />
        <Input label={t("city")} required={needsCity} {...draft.bind("city")} />
      </Row>
      <fieldset disabled={granted}>
        <Stack>
          <Row>
            <Select
              label={t("scheme")}
              options={schemes}
              disabled={hasKnownIdentifier}
              required
              {...draft.bind("scheme")}
            />
            <Input label={t("identifier")} required readOnly={hasKnownIdentifier} {...draft.bind("identifier")} />
          </Row>
          {isRfc && (
            <Check label={t("irregularRfc")} checked={irregular} onChange={(irregular) => draft.set({ irregular })} />
          )}
          <Row>
            <Input
              label={t("number")}
              hint={t("numberHint")}
              required
              data-field="number"
              value={form.number}
              onChange={(it) => draft.set({ number: it.toUpperCase() })}
            />
            <Input type="date" label={t("validFrom")} required {...draft.bind("valid_from")} />
            <Input
              type="date"
              label={t("validUntil")}
              hint={
                renewal?.old.valid_until
                  ? companyText("previousEnd", { day: format.day(renewal.old.valid_until) })
                  : undefined
              }
              optional
              min={form.valid_from}
              {...draft.bind("valid_until")}
            />
          </Row>
          <TermsFields value={form} set={draft.set} />
          <Check label={t("publish")} checked={form.publish} onChange={(publish) => draft.set({ publish })} />
        </Stack>
      </fieldset>
    </FormDialog>
  );
}

/** Returns the terms that apply when an amendment takes effect: at the start of `day`, or now if `day` is empty. */
function termsOn(day: string, versions: Version[], currentTerms: Version["terms"]): Version["terms"] {
  const time = Math.max(day ? Date.parse(day) : 0, Math.min(...versions.map((it) => it.effective_ms)));
  if (!day && time <= Date.now()) return currentTerms;
  const setsTermsByThen = (it: Version): boolean => ["certify", "amend"].includes(it.action) && it.effective_ms <= time;
  return versions.findLast(setsTermsByThen)?.terms ?? currentTerms;
}

export function Amend(props: {
  authorization: Schemas["StandingAnswer"];
  versions: Version[];
  name: string;
  onClose: () => void;
}): ReactElement {
  const t = useText("operators", "common");
  const changeText = useChangeText();
  const { number } = props.authorization;
  // The draft stores only the checkboxes and fields that the user changed, so that it still applies after a colleague
  // amends the terms.
  const initial = { ticks: {} as Record<string, boolean>, until: null as string | null, effective: "" };
  const { draft, notice, send } = useChangeDraft(`amendment:${number}`, initial, props.versions);
  const { ticks, until, effective } = draft.value;
  const previousTerms = termsOn(effective, props.versions, props.authorization);
  const codes = (prefix: string): string[] => t.options(prefix).map(([code]) => code);
  const selectedCodes = (prefix: string, previousCodes: string[]): string[] =>
    [...new Set([...previousCodes, ...codes(prefix)])].filter((it) => ticks[it] ?? previousCodes.includes(it));
  const terms = {
    types: selectedCodes("type", previousTerms.types),
    roles: selectedCodes("role", previousTerms.roles),
    valid_until: (until ?? previousTerms.valid_until) || undefined,
    consent: ticks.consent ?? previousTerms.consent,
  };
  function saveCheckboxChanges(changes: Partial<Terms>): void {
    const checkedCodes = (source: Terms): string[] => [
      ...source.types,
      ...source.roles,
      ...(source.consent ? ["consent"] : []),
    ];
    const old = checkedCodes(terms);
    const next = checkedCodes({ ...terms, ...changes });
    const toggled = [...old, ...next].filter((it) => old.includes(it) !== next.includes(it));
    draft.set({ ticks: { ...ticks, ...Object.fromEntries(toggled.map((it) => [it, next.includes(it)])) } });
  }
  const changes = (["types", "roles", "valid_until", "consent"] as const)
    .map((term) => ({ term, from: [previousTerms[term]].flat().join("+"), to: [terms[term]].flat().join("+") }))
    .filter(({ from, to }) => from !== to);
  async function submit(): Promise<void> {
    const body = { ...terms, number, record: previousTerms.record, effective: effective || undefined };
    await send((follows) => ok(api.POST("/v1/aeo/authorizations/amend", { params: WAIT, body: { ...body, follows } })));
    announce(t("done"));
  }
  return (
    <FormDialog
      title={`${t("action.amend")}: ${props.name}`}
      submit={t("do.amend")}
      draft={draft}
      onSubmit={submit}
      onClose={props.onClose}
    >
      <Schedule versions={props.versions} />
      <TermsFields value={terms} set={saveCheckboxChanges} />
      <Row>
        <Input
          type="date"
          label={t("validUntil")}
          hint={t("untilHint")}
          optional
          value={terms.valid_until ?? ""}
          onChange={(until) => draft.set({ until })}
        />
        <Input type="date" label={t("effective")} hint={t("effectiveHint")} optional {...draft.bind("effective")} />
      </Row>
      {changes.length > 0 && (
        <p>
          <strong>{t("yourChanges")}</strong> {changeText(changes)}
        </p>
      )}
      {notice}
    </FormDialog>
  );
}
