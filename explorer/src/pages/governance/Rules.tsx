/** The rules in force: quorums, parameters and versions, with the former members and the root statements. */
import type { ReactElement } from "react";
import type { Governance } from "../../api/governance";
import { BlockLink } from "../../shared/ledger";
import { useFormat, useText } from "../../text";
import { Facts, Section } from "../../ui/layout";
import { Hash, Time, useMembers } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Parameter } from "./Changes";
import css from "./governance.module.css";

export function Rules({ governance }: { governance: Governance }): ReactElement {
  const t = useText("governance");
  const c = useText("common");
  const format = useFormat();
  // Omit the quorums and the protocol version, which are shown separately on this page.
  const parameters = governance.parameters.filter(
    ({ name }) => name !== "protocol-version" && !name.startsWith("quorum-"),
  );
  return (
    <div className={css.rules}>
      <Facts
        items={[
          [t("members"), governance.members],
          [
            t("subject.protocol"),
            t("protocols", { active: governance.protocol_version, newest: governance.newest_protocol_version }),
          ],
          [t("epoch"), t("epochValue", { epoch: governance.epoch })],
        ]}
      />
      {governance.enabled && (
        <Section title={t("quorums")}>
          <p>{t("quorumsLead")}</p>
          <Table
            label={t("decision")}
            rows={governance.quorums}
            empty=""
            columns={[
              { title: t("decision"), text: (it) => t.code("quorum", it.name) },
              {
                title: t("share"),
                text: (it) => (it.percent ? format.number(it.percent / 100, { style: "percent" }) : t("twoThirds")),
              },
              {
                title: t("members"),
                numeric: true,
                text: (it) => t("ofMembers", { needed: it.needed, total: governance.members }),
              },
            ]}
          />
        </Section>
      )}
      <Section title={t("parameters")}>
        <Table
          label={t("parameter")}
          rows={parameters}
          empty={t("noParameters")}
          columns={[
            { title: t("parameter"), cell: (it) => <Parameter name={it.name} /> },
            {
              title: c("value"),
              numeric: true,
              // Mark numbers above 2^53 as approximate, because JSON parsing rounds them.
              text: ({ value }) => `${Number.isSafeInteger(value) ? "" : "≈ "}${format.number(value)}`,
            },
          ]}
        />
      </Section>
      <Section title={t("former")}>
        <Table
          label={c("administration")}
          rows={governance.former_members}
          empty={t("noFormer")}
          columns={[
            { title: c("administration"), text: (it) => `${it.name} (${format.country(it.country)})` },
            { title: c("id"), cell: (it) => <code>{it.id}</code> },
            { title: t("removed"), cell: (it) => <Time at={it.removed_ms} /> },
          ]}
        />
      </Section>
      <RootStatements governance={governance} />
    </div>
  );
}

function RootStatements({ governance }: { governance: Governance }): ReactElement {
  const t = useText("governance");
  const c = useText("common");
  const format = useFormat();
  const members = useMembers();
  return (
    <Section title={t("statements")}>
      <p>{t("statementsLead")}</p>
      <Table
        label={t("statement")}
        rows={governance.root_statements}
        empty={t("noStatements")}
        columns={[
          {
            title: t("statement"),
            // `cut_off` is the number of transactions that a recovery is known to have discarded.
            cell: ({ action, epoch, cut_off }) => (
              <div className={css.lines}>
                {action === "recover" ? t("recovered", { epoch: epoch + 1 }) : t.code("statement", action)}
                {action === "recover" && <small>{t("cutOff", { count: cut_off ?? 0 })}</small>}
              </div>
            ),
          },
          { title: t("rootKeys"), text: (it) => format.list(it.members.map(members.name)) },
          {
            title: t("checkpoint"),
            cell: (statement) => (
              <div className={css.lines}>
                <Hash value={statement.root} />
                <small>{t("logSize", { size: statement.size })}</small>
              </div>
            ),
          },
          { title: c("block"), cell: (it) => <BlockLink height={it.height} /> },
          { title: c("recorded"), cell: (it) => <Time at={it.time_ms} /> },
        ]}
      />
    </Section>
  );
}
