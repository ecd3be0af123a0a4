/** The firms in the first lines of a result's page, by name if this node knows the name. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../../api/client";
import { type JsonObject, listAt, textAt } from "../../records/json";
import { TRADER_ROLES } from "../../records/results";
import { useWords } from "../../records/words";
import { useFormat, useText } from "../../text";
import css from "./controls.module.css";

const MAX_SHOWN = 3;

/** The kinds of match in which the identifier itself names the operator. Any other match may be another firm. */
const EXACT_MATCHES = ["identifier", "other-identifier", "number"];

/** The roles of the firms that send or receive the goods. Only a firm that is known by name has the last two. */
const LEADING_ROLES = [...TRADER_ROLES, "consignor", "consignee"];

interface Firm {
  roles: string[];
  /** Empty if the firm is known only by name, or if an agreement withholds the scheme. */
  scheme: string;
  /** The identifier; empty if the firm is known only by name. */
  value: string;
  /** The name and country of a firm that is known only by name. */
  name: string;
  country: string;
}

/** Returns each firm of a result once, with the senders and receivers of the goods first. */
function firmsOf(document: JsonObject): Firm[] {
  const firms = new Map<string, Firm>();
  for (const entry of [...listAt(document, "/operators"), ...listAt(document, "/named_operators")]) {
    const firm = {
      scheme: textAt(entry, "/scheme"),
      value: textAt(entry, "/value"),
      name: textAt(entry, "/name"),
      country: textAt(entry, "/country"),
    };
    const key = JSON.stringify(firm);
    const roles = [...(firms.get(key)?.roles ?? []), textAt(entry, "/role")].filter(Boolean);
    if (firm.value || firm.name) firms.set(key, { ...firm, roles });
  }
  const leads = (firm: Firm): number => Number(firm.roles.some((it) => LEADING_ROLES.includes(it)));
  return [...firms.values()].sort((a, b) => leads(b) - leads(a));
}

/** Returns the legal name of the AEO with this identifier, or null. The node reports the read to the name's owner. */
async function lookUpName({ scheme, value }: Firm): Promise<string | null> {
  const [row] = (await ok(api.POST("/v1/aeo/check", { body: { entries: [value], scheme } }))).rows;
  return (row && EXACT_MATCHES.includes(row.match) && row.authorization?.name) || null;
}

/** A link to the search for a firm. If the lookup of the name fails, the link shows the identifier. */
function IdentifiedFirm({ firm }: { firm: Firm }): ReactElement {
  const identifier = useFormat().identifier(firm);
  const { data: name } = useQuery({
    queryKey: ["check", "name", firm.scheme, firm.value],
    queryFn: () => lookUpName(firm),
    enabled: firm.scheme !== "",
    gcTime: 0,
  });
  return (
    <Link href={`/search?${new URLSearchParams({ q: firm.value })}`} title={name ? identifier : undefined}>
      {/* A printout is given to outsiders, so it omits the name, which comes from another private record. */}
      {name && <bdi className={css.screenOnly}>{name}</bdi>}
      <span className={name ? css.printOnly : undefined}>{identifier}</span>
    </Link>
  );
}

export function VerdictFirms({ document }: { document: JsonObject }): ReactElement {
  const t = useText("controls", "resultEntry");
  const words = useWords();
  const firms = firmsOf(document);
  const rolesText = ({ roles, value }: Firm): string =>
    roles.map((it) => words.value(value ? "/operators/0/role" : "/named_operators/0/role", it)).join(", ");
  return (
    <>
      {firms.slice(0, MAX_SHOWN).map((firm, index) => (
        <span key={index} className={css.firm}>
          {rolesText(firm) || t("firm")}:{" "}
          {firm.value ? (
            <IdentifiedFirm firm={firm} />
          ) : (
            <bdi>{words.value("/named_operators/0", { name: firm.name, country: firm.country || undefined })}</bdi>
          )}{" "}
          {index === MAX_SHOWN - 1 && firms.length > MAX_SHOWN && t("moreFirms", { count: firms.length - MAX_SHOWN })}
        </span>
      ))}
    </>
  );
}
