/** The company behind an authorization: its other authorizations, and its private record. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { EraseCopy, EraseReplaced } from "../../records/Erase";
import { Eligible, mayBeGreen, OperatorLink, sinceDay, Standing } from "../../shared/operators";
import { useFormat, useText } from "../../text";
import { ErrorNote, Loaded } from "../../ui/feedback";
import { Facts, Section } from "../../ui/layout";
import { Day, Issuer, Withheld } from "../../ui/marks";
import { allPages, Table } from "../../ui/tables";

type Authorization = Schemas["StandingAnswer"];
export type OtherAuthorization = Schemas["RegisterRow"];

export interface Address {
  kind: string;
  street?: string;
  city: string;
  region?: string;
  postcode?: string;
  country: string;
}

/** An `aeo` record. An agreement may withhold any field. */
export interface Details {
  names?: { kind: string; name: string }[];
  addresses?: Address[];
  identifiers?: { scheme: string; value: string }[];
}

export type DetailsRecord = { version: number; partial?: boolean; document: Details };

/** Loads the operator's other authorizations from all issuers, with their status on `day`. */
export function useOtherAuthorizations(
  authorization: Authorization | undefined,
  day: string | undefined,
): UseQueryResult<{ rows: OtherAuthorization[] }> {
  const { member, number, operator } = authorization ?? {};
  const queryForDay = (effective?: string) => ({
    queryKey: ["other-authorizations", { member, number, operator }, effective],
    gcTime: 0,
    async queryFn() {
      let changes_ms;
      const all = await allPages(async (cursor) => {
        const query = { operator, effective, cursor, sort: "since" as const, descending: true };
        const page = await ok(api.GET("/v1/aeo/register", { params: { query } }));
        changes_ms = page.changes_ms;
        return { rows: page.authorizations, next: page.next };
      });
      return { rows: all.filter((it) => it.member !== member || it.number !== number), changes_ms };
    },
  });
  const currentQuery = useQuery({ ...queryForDay(), enabled: Boolean(authorization) });
  // Send the second query, for `day`, only if the first query found other authorizations. Most operators have none, and
  // a needless query would read names, each of which is reported as a read to the record's owner.
  const needsDatedQuery = Boolean(day && currentQuery.data?.rows.length);
  const datedQuery = useQuery({ ...queryForDay(day), enabled: needsDatedQuery });
  return needsDatedQuery ? datedQuery : currentQuery;
}

/**
 * Links to a better authorization of the same operator, if there is one. Another authorization is better if it is
 * eligible and the page's authorization is not, or if it is valid and the page's authorization is not.
 */
export function BetterAuthorization(props: {
  otherAuthorizations: OtherAuthorization[];
  isValid: boolean;
  isEligible: boolean;
}): ReactElement | null {
  const t = useText("company");
  const eligible = props.otherAuthorizations.find((it) => it.eligible && !props.isEligible);
  const other = eligible ?? props.otherAuthorizations.find((it) => it.standing === "valid" && !props.isValid);
  if (!other) return null;
  return (
    <>
      {" "}
      {t(eligible ? "otherEligible" : "otherValid")} <OperatorLink authorization={other} />
    </>
  );
}

export function OtherAuthorizations({
  query,
}: {
  query: UseQueryResult<{ rows: OtherAuthorization[] }>;
}): ReactElement | null {
  const t = useText("company", "operators", "common");
  if (!query.error && !query.data?.rows.length) return null;
  return (
    <Section title={t("others")} screenOnly>
      <Loaded query={query}>
        {({ rows }) => (
          <Table
            label={t("authorizations")}
            rows={rows}
            empty=""
            columns={[
              {
                title: t("number"),
                cell: (authorization) => (
                  <>
                    <OperatorLink authorization={authorization} />
                    <div>{authorization.name}</div>
                  </>
                ),
              },
              { title: t("status"), cell: (it) => <Standing standing={it.standing} isRefused={!mayBeGreen(it)} /> },
              { title: t("since"), cell: (it) => sinceDay(it) && <Day at={it.since_ms} /> },
              { title: t("issuer"), cell: (it) => <Issuer id={it.member} /> },
              { title: t("eligible"), cell: (it) => <Eligible eligibility={it} /> },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}

/** Reads the newest version of an `aeo` record; null if this node does not hold it. */
export function useDetails(member: string, id: string | undefined): UseQueryResult<DetailsRecord | null> {
  return useQuery({
    queryKey: ["details-record", member, id],
    enabled: Boolean(id),
    gcTime: 0,
    async queryFn() {
      const params = { path: { type: "aeo", id: id ?? "" }, query: { member } };
      const { version, partial, record } = await ok(api.GET("/v1/records/{type}/{id}", { params }));
      return record ? { version, partial, document: record as Details } : null;
    },
  });
}

export function useAddressText(): (address: Address) => string {
  const format = useFormat();
  return ({ street, postcode, city, region, country }) =>
    [street, [postcode, city].filter(Boolean).join(" "), region, country && format.country(country)]
      .filter(Boolean)
      .join(", ");
}

interface CompanyProps {
  query: UseQueryResult<DetailsRecord | null>;
  /** The owner and the id of the `aeo` record. */
  member: string;
  id: string | undefined;
}

export function CompanyFacts({ query, member, id }: CompanyProps): ReactElement | null {
  const t = useText("company");
  const format = useFormat();
  const addressText = useAddressText();
  const session = useSession();
  if (!query.data && !query.error) return null;
  const { names = [], addresses = [], identifiers = [] } = query.data?.document ?? {};
  const withheldMark = query.data?.partial && <Withheld />;
  const record = { type: "aeo", name: names[0]?.name, onErased: () => refresh("details", "details-record") };
  const eraseButton =
    id &&
    query.data &&
    session.hasAnyRole("supervisor") &&
    (member !== session.member ? (
      <EraseCopy {...record} {...{ member, id }} />
    ) : (
      query.data.version > 1 && <EraseReplaced {...record} id={id} newest={query.data.version} />
    ));
  return (
    <Section title={t("title")} actions={eraseButton} screenOnly>
      {query.error && <ErrorNote error={query.error} retry={() => query.refetch()} />}
      <Facts
        items={[
          ...names.map((it): [string, string] => [t.code("name", it.kind), it.name]),
          [
            t("identifiers"),
            identifiers.length > 0
              ? identifiers.map((it, index) => <div key={index}>{format.identifier(it)}</div>)
              : withheldMark,
          ],
          ...addresses.map((it): [string, string] => [t.code("address", it.kind), addressText(it)]),
          [t("address"), addresses.length === 0 && withheldMark],
        ]}
      />
    </Section>
  );
}
