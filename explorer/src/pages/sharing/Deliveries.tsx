/** Deliveries to and from each partner, outstanding erasures, and the partners' access reports. */
import type { ReactElement } from "react";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { EraseAllCopies } from "../../records/Erase";
import { Erasures, useExchange } from "../../shared/Erasures";
import { useFormat, useText } from "../../text";
import { Loaded, Note } from "../../ui/feedback";
import { Actions, Section, Stack } from "../../ui/layout";
import { Member, Status, Time, Verdict } from "../../ui/marks";
import { type Column, Table } from "../../ui/tables";
import { Losses, Recovery } from "./Losses";
import { AgreementLink } from "./parts";

type Partner = Schemas["Partner"];
type DeliveryRow = Schemas["Deliveries"] & { member: string; agreement: string };
/**
 * The API's counts of records. This member's records are `given` (delivered) or `owed` (pending delivery), and
 * `refused` counts the pending records that the partner rejected. The partner's records are `held` (stored at this
 * node) or `lacking` (missing).
 */
type Count = "given" | "owed" | "held" | "lacking" | "refused";

export function Deliveries(): ReactElement {
  const t = useText("erasure");
  const { hasAnyRole } = useSession();
  return (
    <Loaded query={useExchange()}>
      {({ partners, erasures = [], lost = [], lost_files, recovery }) => (
        <>
          {recovery && <Recovery {...recovery} />}
          <Counts partners={partners} hasNoLosses={lost.length === 0 && !recovery} />
          {lost.length > 0 && <Losses losses={lost} kind="records" />}
          {lost_files && <Losses losses={[lost_files]} kind="files" />}
          <Erasures erasures={erasures} />
          <Reports partners={partners} />
          {hasAnyRole("supervisor") && (
            <Section title={t("received")}>
              <p>{t("receivedLead")}</p>
              <Actions>
                <EraseAllCopies />
              </Actions>
            </Section>
          )}
        </>
      )}
    </Loaded>
  );
}

function Counts({ partners, hasNoLosses }: { partners: Partner[]; hasNoLosses: boolean }): ReactElement {
  const t = useText("sharing");
  const c = useText("common");
  const format = useFormat();
  const rows = partners.flatMap(({ member, agreements }) =>
    Object.entries(agreements).map(([agreement, counts]): DeliveryRow => ({ ...counts, member, agreement })),
  );
  const total = (key: Count): number => rows.reduce((sum, it) => sum + it[key], 0);
  const totalText = (key: "owed" | "lacking" | "refused"): string =>
    total(key) > 0 ? t(`total.${key}`, { count: total(key) }) : "";
  const outstandingText = `${totalText("owed")} ${totalText("lacking")}`.trim();
  const column = (key: Exclude<Count, "refused">): Column<DeliveryRow> => ({
    title: t(`count.${key}`),
    numeric: true,
    text: (it) => format.number(it[key]),
  });
  const outstandingSinceMs = (it: DeliveryRow): number =>
    Math.min(it.owed_since_ms ?? Infinity, it.lacking_since_ms ?? Infinity);
  return (
    <Stack>
      {rows.length > 0 && (outstandingText || hasNoLosses) && (
        <Verdict tone={outstandingText ? "suspended" : "valid"}>{outstandingText || t("upToDate")}</Verdict>
      )}
      {total("refused") > 0 && <Note tone="ended">{totalText("refused")}</Note>}
      <Table
        label={t("deliveries")}
        rows={rows}
        empty={t("noDeliveries")}
        columns={[
          { title: t("partner"), cell: (it) => <Member id={it.member} /> },
          { title: c("agreement"), cell: (it) => <AgreementLink id={it.agreement} /> },
          {
            title: c("status"),
            cell: (row) =>
              outstandingSinceMs(row) < Infinity ? (
                <Status tone="suspended">
                  {t("outstandingSince", { time: format.time(outstandingSinceMs(row)) })}
                </Status>
              ) : (
                <Status tone="valid">{t("complete")}</Status>
              ),
          },
          ...(["given", "owed", "held", "lacking"] as const).map(column),
        ]}
      />
    </Stack>
  );
}

function Reports({ partners }: { partners: Partner[] }): ReactElement {
  const t = useText("sharing");
  const c = useText("common");
  const status = ({ untold: missingReports, told_ms: reportedUntilMs }: Partner): ReactElement =>
    missingReports > 0 ? (
      <Status tone="suspended">{t("reportsMissing", { count: missingReports })}</Status>
    ) : (
      <Status tone={reportedUntilMs ? "valid" : "neutral"}>
        {t(reportedUntilMs ? "reportsComplete" : "noReport")}
      </Status>
    );
  return (
    <Section title={t("reports")}>
      <p>{t("reportsLead")}</p>
      <Table
        label={t("reportsByPartner")}
        rows={partners}
        empty={t("noPartners")}
        columns={[
          { title: t("partner"), cell: (it) => <Member id={it.member} /> },
          { title: c("status"), cell: status },
          { title: t("reportedUntil"), cell: (it) => (it.told_ms ? <Time at={it.told_ms} /> : "—") },
        ]}
      />
    </Section>
  );
}
