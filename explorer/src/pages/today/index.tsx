/** The first page after login, by urgency: findings and changes, pending decisions, and then reminders. */
import type { ReactElement } from "react";
import { useSession } from "../../api/session";
import { AuthorizationList } from "../../shared/AuthorizationList";
import { OutstandingErasures } from "../../shared/Erasures";
import { useFormat, useText } from "../../text";
import { LinkButton } from "../../ui/fields";
import { Page, Section } from "../../ui/layout";
import { Awaiting } from "./Awaiting";
import { FirstSteps } from "./FirstSteps";
import { EXPIRY_WARNING_DAYS } from "./queries";
import { StatusChanges } from "./StatusChanges";
import { WithheldFirms } from "./WithheldFirms";

export default function Today(): ReactElement {
  const t = useText("today");
  const format = useFormat();
  const { member, members, hasAnyRole } = useSession();
  const listCheckText = useText("listCheck");
  return (
    <Page
      title={t("title")}
      lead={`${format.day(Date.now())} · ${members.find((it) => it.id === member)?.name}`}
      actions={<LinkButton href="/operators/check">{listCheckText("title")}</LinkButton>}
    >
      <StatusChanges>{(section, notices) => <Awaiting notices={notices}>{section}</Awaiting>}</StatusChanges>
      <WithheldFirms />
      <OutstandingErasures />
      {hasAnyRole("officer", "supervisor") && (
        <Section title={t("expiring", { days: EXPIRY_WARNING_DAYS })}>
          <AuthorizationList
            filters={{ member, standing: "valid", ends_within_days: EXPIRY_WARNING_DAYS }}
            sort="valid-until"
            empty={t("noneExpiring")}
          />
        </Section>
      )}
      <FirstSteps />
    </Page>
  );
}
