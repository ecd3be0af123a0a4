/**
 * The form that undoes an import's "Same firm". It retires the alias, and removes the alias from the `aeo` record,
 * because either of the two makes that identifier eligible.
 */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ApiError, ok, requireCommitted, requireFiled, type Schemas, WAIT } from "../../api/client";
import { InputError } from "../../api/fields";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { useHomeCountry, useLastSameFirm, useSchemeOptions } from "../../shared/operators";
import { useText } from "../../text";
import { useErrorText } from "../../text/errors";
import { announce, Loaded } from "../../ui/feedback";
import { Input, Select } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Row } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import type { DetailsRecord } from "./Company";

type Identifier = Schemas["IdentifierAnswer"];

const formOf = ({ scheme, value }: Identifier): Schemas["IdentifierForm"] => ({ scheme, identifier: value });

async function tagsOf(identifiers: Identifier[]): Promise<string[]> {
  if (identifiers.length === 0) return [];
  return (await ok(api.POST("/v1/aeo/tags", { body: { identifiers: identifiers.map(formOf) } }))).tags;
}

/** Returns the aliases that `member` has declared for an operator, including retired ones. */
async function aliasesOf(operator: Identifier, member: string): Promise<Schemas["AliasAnswer"][]> {
  const params = { path: formOf(operator) };
  const { aliases } = await ok(api.GET("/v1/aeo/operators/{scheme}/{identifier}/aliases", { params }));
  return aliases.filter((it) => it.member === member);
}

/** Returns the identifier behind a lookup tag, if an authorization was granted to it and shows it. */
async function certifiedIdentifierOf(operator: string): Promise<Identifier | undefined> {
  const { authorizations } = await ok(api.GET("/v1/aeo/register", { params: { query: { operator } } }));
  const identifiers = authorizations.flatMap((it) => it.identifier ?? []);
  return identifiers[(await tagsOf(identifiers)).indexOf(operator)];
}

interface Props {
  authorization: Schemas["StandingAnswer"];
  details?: DetailsRecord | null;
  onClose: () => void;
}

export function Unlink({ authorization, details, onClose }: Props): ReactElement {
  const t = useText("company", "importStatuses", "operators", "common");
  const { member } = useSession();
  const schemes = useSchemeOptions();
  const home = useHomeCountry();
  const { number } = authorization;
  const listed = details?.document.identifiers ?? [];
  const known = [...listed, ...useLastSameFirm(number).value.identifiers];
  const errorText = useErrorText();
  // The ledger has only the lookup tag of an unpublished identifier. The user enters what no other source has.
  const query = useQuery({
    queryKey: ["certified-identifier", "alias", authorization.operator, known],
    gcTime: 0,
    async queryFn() {
      const tags = await tagsOf(known);
      const certified = authorization.identifier ?? known[tags.indexOf(authorization.operator)];
      const aliases = certified ? await aliasesOf(certified, member) : [];
      const [alias, otherAlias] = aliases.filter(
        (it) => it.in_force || tags.slice(0, listed.length).includes(it.alias),
      );
      if (!alias || otherAlias) return { certified, added: undefined };
      const added = alias.identifier ?? known[tags.indexOf(alias.alias)] ?? (await certifiedIdentifierOf(alias.alias));
      return { certified, added };
    },
  });
  const { certified, added } = query.data ?? {};
  const draft = useDraft(`unlink:${number}`, {
    addedScheme: added?.scheme ?? certified?.scheme ?? home.scheme,
    added: added?.value ?? "",
    recordedScheme: home.scheme,
    recorded: "",
  });

  /** Returns the lookup tag of a field's identifier. A malformed identifier is an error of that field. */
  async function tagAt(field: string, identifier: Identifier): Promise<string | undefined> {
    try {
      return (await tagsOf([identifier]))[0];
    } catch (error) {
      const text = error instanceof ApiError && error.code === "invalid-field" && errorText(error);
      throw text ? new InputError(field, text) : error;
    }
  }
  async function submit(): Promise<void> {
    const alias = { scheme: draft.value.addedScheme, value: draft.value.added };
    const operator = certified ?? { scheme: draft.value.recordedScheme, value: draft.value.recorded };
    const aliasTag = await tagAt("added", alias);
    const operatorTag = await tagAt("recorded", operator);
    const listedTags = await tagsOf(listed);
    if (operatorTag !== authorization.operator) throw new InputError("recorded", t("notRecorded", { number }));
    const declaration = (await aliasesOf(operator, member)).find((it) => it.alias === aliasTag);
    if (!declaration) throw new InputError("added", t("notLinked", { number }));
    // The alias is already retired if an earlier attempt failed at the record.
    if (declaration.in_force) {
      const body = { alias: formOf(alias), operator: formOf(operator) };
      requireCommitted(await ok(api.POST("/v1/aeo/aliases/retire", { params: WAIT, body })));
    }
    const kept = listed.filter((_, index) => listedTags[index] !== aliasTag);
    let isProposed = false;
    if (details && kept.length < listed.length) {
      const record = { ...details.document, identifiers: kept.length > 0 ? kept : [operator] };
      const body = { records: [record], follows: [details.version] };
      const params = { ...WAIT, path: { type: "aeo" } };
      const { results } = await ok(api.POST("/v1/records/{type}", { params, body }));
      void refresh("details", "details-record");
      isProposed = requireFiled(results[0]).outcome === "proposed";
    }
    draft.clear();
    announce(t(isProposed ? "proposed" : "done"));
  }
  const fields = (name: "added" | "recorded"): ReactElement => (
    <Row>
      <Select label={t("scheme")} options={schemes} required {...draft.bind(`${name}Scheme`)} />
      <Input
        label={t(`${name}Identifier`)}
        hint={added ? undefined : t(`${name}Hint`, { number })}
        required
        {...draft.bind(name)}
      />
    </Row>
  );
  return (
    <FormDialog
      title={`${t("unlink")}: ${number}`}
      submit={t("removeIdentifier")}
      draft={draft}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{t("unlinkEffect", { number })}</p>
      <Loaded query={query}>
        {() => (
          <>
            {fields("added")}
            {!certified && fields("recorded")}
          </>
        )}
      </Loaded>
    </FormDialog>
  );
}
