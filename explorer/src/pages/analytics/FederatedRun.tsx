/** The participants of a federated classifier, and whether all of them still approve its run. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { AGREEMENTS } from "../../shared/agreements";
import { useFormat, useText } from "../../text";
import { Loaded, Note } from "../../ui/feedback";
import { Section } from "../../ui/layout";
import { Member } from "../../ui/marks";
import { Table } from "../../ui/tables";
import type { Federation } from "./card";
import { AgreementLink } from "./parts";

/** Warns if the agreement for the federated training is no longer in force among all of its parties. */
export function RunWarning({ federation }: { federation: Federation }): ReactElement {
  const t = useText("analytics");
  const agreements = useQuery(AGREEMENTS);
  return (
    <Loaded query={agreements}>
      {(allAgreements) =>
        allAgreements.find((it) => it.id === federation.agreement)?.among_all !== "in-force" && (
          <Note tone="suspended">
            {t("federationEnded")} <AgreementLink id={federation.agreement} />
          </Note>
        )
      }
    </Loaded>
  );
}

export function FederatedRun({ federation }: { federation: Federation }): ReactElement {
  const t = useText("analytics");
  const c = useText("common");
  const format = useFormat();
  return (
    <Section title={t("federation")}>
      <p>{t(federation.secure_aggregation ? "federationSecure" : "federationPlain")}</p>
      <Table
        label={c("parties")}
        rows={federation.participants}
        empty=""
        columns={[
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          { title: t("trainingScans"), numeric: true, text: (it) => format.number(it.scans) },
          { title: t("trainingImages"), numeric: true, text: (it) => format.number(it.images) },
          {
            title: c("labels"),
            text: (it) => it.labels.map(({ label, train }) => `${label} (${format.number(train)})`).join(", ") || "–",
          },
        ]}
      />
    </Section>
  );
}
