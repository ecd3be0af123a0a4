/**
 * Lists the erasures that this member has ordered and a partner has not yet confirmed. An erasure covers a whole record
 * or its replaced versions.
 */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../api/client";
import { useSession } from "../api/session";
import { recordPath } from "../records/paths";
import { useText } from "../text";
import { ErrorNote, Note } from "../ui/feedback";
import { Section } from "../ui/layout";
import { Hash, Member, Time, useMembers } from "../ui/marks";
import { Table } from "../ui/tables";

/**
 * The polling interval for the status of the record exchange. Polling is needed because deliveries between nodes cause
 * no ledger events.
 */
const POLL_MS = 5_000;

export const useExchange = (): UseQueryResult<Schemas["ExchangeAnswer"]> =>
  useQuery({ queryKey: ["exchange"], queryFn: () => ok(api.GET("/v1/exchange")), refetchInterval: POLL_MS, gcTime: 0 });

/** Shows nothing while no erasure is outstanding. */
export function OutstandingErasures(): ReactElement | null {
  const t = useText("sharing");
  const { data, error } = useExchange();
  if (!error) return data?.erasures?.length ? <Erasures erasures={data.erasures} /> : null;
  return (
    <Section title={t("erasures")}>
      <ErrorNote error={error} />
    </Section>
  );
}

export function Erasures({ erasures }: { erasures: Schemas["OutstandingErasures"][] }): ReactElement {
  const t = useText("sharing", "common");
  const ledgerText = useText("ledger");
  const members = useMembers();
  const session = useSession();
  const rows = erasures.flatMap(({ member, records }) => records.map((it) => ({ ...it, member })));
  return (
    <Section title={t("erasures")}>
      {erasures.length > 0 && (
        <Note tone="suspended">
          {erasures.map(({ member, count, records }) => (
            <p key={member}>
              {t("unerased", { partner: members.name(member), count })}{" "}
              {count > records.length && t("someListed", { count: records.length })}
            </p>
          ))}
        </Note>
      )}
      <Table
        label={t("unerasedRecords")}
        rows={rows.sort((a, b) => a.since_ms - b.since_ms)}
        empty={t("noErasures")}
        columns={[
          {
            title: t("record"),
            cell: ({ type, id }) => (
              <>
                {ledgerText.code("record", type)}{" "}
                <Hash value={id} href={recordPath(session, { type, member: session.member, id })} />
              </>
            ),
          },
          { title: t("partner"), cell: (it) => <Member id={it.member} /> },
          { title: t("orderedAt"), cell: (it) => <Time at={it.since_ms} /> },
        ]}
      />
    </Section>
  );
}
