/** The renewal of an authorization: a later end date, a new period, or a new authorization of the same operator. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { DAY_MS, isoDay, useText } from "../../text";
import { Loaded, Note } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Dialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import type { Details, OtherAuthorization } from "./Company";
import { Certify } from "./TermsForms";

type Identifier = Schemas["IdentifierAnswer"];

/** Returns the identifier in `candidates` whose lookup tag is `operator`; null if there is none. */
async function findCertifiedIdentifier(operator: string, candidates: Identifier[]): Promise<Identifier | null> {
  if (candidates.length === 0) return null;
  const identifiers = candidates.map(({ scheme, value }) => ({ scheme, identifier: value }));
  const { tags } = await ok(api.POST("/v1/aeo/tags", { body: { identifiers } }));
  return candidates[tags.indexOf(operator)] ?? null;
}

export function Renew(props: {
  authorization: Schemas["StandingAnswer"];
  name: string;
  details?: Details;
  otherAuthorizations: OtherAuthorization[];
  /** Opens the amendment form, to set a later end date; absent if the authorization can no longer be amended. */
  onExtend?: () => void;
  /** Opens the form that adds a new period of validity under the same authorization number. */
  onAddPeriod: () => void;
  onClose: () => void;
}): ReactElement {
  const { authorization: old, details, onExtend, onClose } = props;
  const t = useText("company", "common");
  const successor = props.otherAuthorizations.find(
    (it) => it.member === old.member && ["valid", "not-yet-valid", "suspended"].includes(it.standing),
  );
  const [createsAuthorization, setCreatesAuthorization] = useState(!onExtend && !successor);
  const query = useQuery({
    queryKey: ["certified-identifier", old.operator, details?.identifiers],
    queryFn: () => old.identifier ?? findCertifiedIdentifier(old.operator, details?.identifiers ?? []),
    gcTime: 0,
  });
  const title = `${t("renewal")}: ${props.name}`;
  if (createsAuthorization && query.data !== undefined) {
    const startMs =
      old.standing !== "expired" && onExtend && old.valid_until ? Date.parse(old.valid_until) + DAY_MS : Date.now();
    const values = {
      ...{ name: details?.names?.[0]?.name ?? "", valid_from: isoDay(startMs) },
      ...{ street: details?.addresses?.[0]?.street ?? "", city: details?.addresses?.[0]?.city ?? "" },
      ...{ types: old.types, roles: old.roles, consent: old.consent, publish: Boolean(old.identifier) },
      ...(query.data && { scheme: query.data.scheme, identifier: query.data.value }),
    };
    return <Certify renewal={{ title, old, details, values }} onClose={onClose} />;
  }
  return (
    <Dialog title={title} onClose={onClose}>
      {successor && <Note tone="suspended">{t("hasSuccessor", { number: successor.number })}</Note>}
      {onExtend && <p>{t("renewHint")}</p>}
      {createsAuthorization && <Loaded query={query}>{() => null}</Loaded>}
      <Actions>
        {onExtend && <Button onClick={onExtend}>{t("extend")}</Button>}
        {onExtend && <Button onClick={props.onAddPeriod}>{t("change.period")}</Button>}
        <Button onClick={() => setCreatesAuthorization(true)}>{t("newAuthorization")}</Button>
        <Button onClick={onClose}>{t("cancel")}</Button>
      </Actions>
    </Dialog>
  );
}
