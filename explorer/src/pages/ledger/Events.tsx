/** A transaction's events, with links to what they concern. */
import { hexToBytes } from "@noble/hashes/utils";
import { eventSubject } from "precinto";
import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { recordPath } from "../../records/paths";
import { identifierText, OperatorLink } from "../../shared/operators";
import { ResultLink, useDecisionText, useWithholdings } from "../../shared/withholdings";
import { useText } from "../../text";
import { Section } from "../../ui/layout";
import { Hash } from "../../ui/marks";
import { Table } from "../../ui/tables";

type Event = Schemas["EventData"];

export function Events({ events }: { events: Event[] }): ReactElement {
  const t = useText("ledger");
  return (
    <Section title={t("events")}>
      <Table
        label={t("event")}
        rows={events}
        empty={t("noEvents")}
        columns={[
          { title: t("event"), text: (it) => t.code("event", it.topic.slice(it.topic.indexOf(".") + 1)) },
          { title: t("concerns"), cell: (it) => <Subject of={it} /> },
        ]}
      />
    </Section>
  );
}

function Subject({ of }: { of: Event }): ReactNode {
  const t = useText("ledger");
  const aeo = useText("operators");
  const session = useSession();
  const decisionText = useDecisionText();
  const authorization = of.transition?.authorization ?? of.pending;
  if (authorization) {
    const change = of.transition ?? of.pending;
    const why = [change?.class && aeo.code("class", change.class), change?.reference].filter(Boolean).join(", ");
    return (
      <>
        <OperatorLink of={authorization} /> {why && `(${why})`}
      </>
    );
  }
  if (of.withholding)
    return (
      <>
        <WithheldOperator operator={of.withholding.operator} /> {decisionText(of.withholding)}{" "}
        <ResultLink of={of.withholding} />
      </>
    );
  if (of.mra) return <Link href="/operators/arrangements">{of.mra.id}</Link>;
  if (of.alias) return of.alias.identifier ? identifierText(of.alias.identifier) : <Hash value={of.alias.alias} />;
  if (of.record) {
    const { type, id, version } = of.record;
    const href = recordPath(session, of.record);
    const text = t("recordVersion", { type: t.code("record", type), version });
    return (
      <>
        {href ? <Link href={href}>{text}</Link> : text} <Hash value={id} />
      </>
    );
  }
  return fromPayload(of) ?? t.code("contract", of.contract);
}

/** A withholding's event has only the operator's lookup tag. */
function WithheldOperator({ operator }: { operator: string }): ReactElement {
  const authorization = useWithholdings({ operator, lifted: true }).data?.[0]?.authorizations[0];
  return authorization ? <OperatorLink of={authorization} /> : <Hash value={operator} />;
}

/** Links to the subject of an event that the API does not decode. */
function fromPayload({ topic, payload }: Event): ReactNode {
  const subject = eventSubject(topic, hexToBytes(payload));
  if (!subject) return undefined;
  if (subject.kind === "document") return <Hash value={subject.digest} href={`/documents/${subject.digest}`} />;
  if (subject.kind === "agreement")
    return <Link href={`/sharing/agreements/${encodeURIComponent(subject.id)}`}>{subject.id}</Link>;
  const { owner, name } = subject;
  return <Link href={`/tables/${encodeURIComponent(owner || "common")}/${encodeURIComponent(name)}`}>{name}</Link>;
}
