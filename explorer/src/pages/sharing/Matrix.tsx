/** A matrix of the record types that each pair of members currently shares. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok, type Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { type Agreement, AGREEMENTS, pairsOf, partyOf } from "../../shared/agreements";
import { useFormat, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Member, Status, useMembers, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { agreementPath, allWithheld } from "./parts";
import css from "./sharing.module.css";

type Grant = Schemas["GrantAnswer"];
type Pair = { members: string[]; grants: Grant[] };

/**
 * Loads the grants for each pair of members that has an agreement. A grant says whether one record type is shared, or
 * why not. Agreements are mutual, so one request covers both directions.
 */
function loadGrants(members: string[], agreements: Agreement[]): Promise<Pair[]> {
  const pairs = pairsOf(members).filter((pair) => agreements.some((it) => pair.every((id) => partyOf(it, id))));
  return Promise.all(
    pairs.map(async ([owner, receiver]) => ({
      members: [owner, receiver],
      ...(await ok(api.GET("/v1/grants", { params: { query: { owner, receiver } } }))),
    })),
  );
}

export function Matrix(): ReactElement {
  const query = useQuery(AGREEMENTS);
  return <Loaded query={query}>{(agreements) => <Grants agreements={agreements} />}</Loaded>;
}

function Grants({ agreements }: { agreements: Agreement[] }): ReactElement {
  const t = useText("sharing");
  const format = useFormat();
  const { member } = useSession();
  const { name, options } = useMembers();
  const ids = options.map(([id]) => id);
  // The query key contains the agreements, so the query is refetched only when they change. Refetching after every
  // event of the agreements contract would be wasteful, because every access report causes such an event.
  const query = useQuery({
    queryKey: ["grants", agreements],
    queryFn: () => loadGrants(ids, agreements),
    placeholderData: keepPreviousData,
  });
  const grantsBetween = (one: string, other: string): Grant[] =>
    query.data?.find(({ members }) => members.includes(one) && members.includes(other))?.grants ?? [];
  const partners = ids.filter((id) => id !== member && grantsBetween(member, id).some((it) => it.agreement));
  return (
    <Loaded query={query}>
      {() => (
        <>
          <Verdict tone={partners.length > 0 ? "valid" : "neutral"}>
            {partners.length > 0 ? t("sharesWith", { list: format.list(partners.map(name)) }) : t("sharesNothing")}
          </Verdict>
          <div className={css.matrix}>
            <Table
              grid
              label={t("matrix")}
              rows={ids}
              empty=""
              columns={[
                { title: t("owner"), cell: (owner) => <Member id={owner} /> },
                ...ids.map((receiver) => ({
                  title: t("receiver", { member: name(receiver) }),
                  cell: (owner: string) =>
                    owner === receiver ? <span data-self>—</span> : <Cell grants={grantsBetween(owner, receiver)} />,
                })),
              ]}
            />
          </div>
          <p>
            <small>{t("matrixNote")}</small>
          </p>
        </>
      )}
    </Loaded>
  );
}

/**
 * The temporary reasons for not sharing a record type. A type that is not shared for any other reason is omitted from
 * the matrix.
 */
const STATE_BY_TEMPORARY_REASON: Record<string, "suspended" | "unsigned" | "not-yet-valid"> = {
  "agreement-suspended": "suspended",
  "not-signed": "unsigned",
  "not-yet-valid": "not-yet-valid",
};

function Cell({ grants }: { grants: Grant[] }): ReactElement {
  const t = useText("sharing");
  const shownGrants = grants.filter((it) => it.agreement || it.reason in STATE_BY_TEMPORARY_REASON);
  if (shownGrants.length === 0) return <small>{t("nothing")}</small>;
  return (
    <ul>
      {shownGrants.map(({ type, reason, agreement, share, also_withheld }) => {
        const label = t.code("type", type);
        const temporaryState = STATE_BY_TEMPORARY_REASON[reason];
        const limits = [share?.chapters, share?.categories, share?.aeo_types, share?.aeo_roles];
        const withheld = share ? allWithheld(share, also_withheld) : [];
        const notes = [
          temporaryState && t(`state.${temporaryState}`),
          limits.some((it) => it?.length) && t("someRecords"),
          withheld.length && t("withheldCount", { count: withheld.length }),
          withheld.includes("/vehicles") && t("withoutPlates"),
        ];
        return (
          <li key={type}>
            <Status tone={agreement ? "valid" : temporaryState === "suspended" ? "suspended" : "neutral"}>
              {agreement ? <Link href={agreementPath(agreement)}>{label}</Link> : label}
            </Status>
            <small>{notes.filter(Boolean).join(" · ")}</small>
          </li>
        );
      })}
    </ul>
  );
}
