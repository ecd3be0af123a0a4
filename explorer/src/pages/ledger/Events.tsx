/** A transaction's events, with links to what they concern. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { cborToJson, eventSubject } from "precinto";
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
import css from "./ledger.module.css";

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
          { title: t("concerns"), cell: (it) => <Subject event={it} /> },
        ]}
      />
    </Section>
  );
}

function Subject({ event }: { event: Event }): ReactNode {
  const t = useText("ledger");
  const operatorsText = useText("operators");
  const session = useSession();
  const decisionText = useDecisionText();
  const authorization = event.transition?.authorization ?? event.pending;
  if (authorization) {
    const change = event.transition ?? event.pending;
    const reason = [change?.class && operatorsText.code("class", change.class), change?.reference]
      .filter(Boolean)
      .join(", ");
    return (
      <>
        <OperatorLink authorization={authorization} /> {reason && `(${reason})`}
      </>
    );
  }
  if (event.withholding)
    return (
      <>
        <WithheldOperator operator={event.withholding.operator} /> {decisionText(event.withholding)}{" "}
        <ResultLink decision={event.withholding} />
      </>
    );
  if (event.mra) return <Link href="/operators/arrangements">{event.mra.id}</Link>;
  if (event.alias)
    return event.alias.identifier ? identifierText(event.alias.identifier) : <Hash value={event.alias.alias} />;
  if (event.record) {
    const { type, id, version } = event.record;
    const href = recordPath(session, event.record);
    const text = t("recordVersion", { type: t.code("record", type), version });
    return (
      <>
        {href ? <Link href={href}>{text}</Link> : text} <Hash value={id} />
      </>
    );
  }
  return (
    subjectLinkFromPayload(event) ?? (
      <>
        {t.code("contract", event.contract)}{" "}
        <code className={css.payload}>{cborToJson(hexToBytes(event.payload))}</code>
      </>
    )
  );
}

/**
 * Links to the operator whose benefits are withheld. The event contains only a lookup tag, so the authorization is
 * queried separately.
 */
function WithheldOperator({ operator }: { operator: string }): ReactElement {
  const authorization = useWithholdings({ operator, lifted: true }).data?.[0]?.authorizations[0];
  return authorization ? <OperatorLink authorization={authorization} /> : <Hash value={operator} />;
}

/** Links to the subject of an event that the API does not decode. */
function subjectLinkFromPayload({ contract, topic, payload }: Event): ReactNode {
  // A built-in topic starts with the name of its contract. A member's own contract may emit the same topic with a
  // different payload, so decode the payload only if the topic names the contract that emitted the event.
  if (!topic.startsWith(`${contract}.`)) return undefined;
  const subject = eventSubject(topic, hexToBytes(payload));
  if (!subject) return undefined;
  if (subject.kind === "document") return <Hash value={subject.digest} href={`/documents/${subject.digest}`} />;
  if (subject.kind === "agreement")
    return <Link href={`/sharing/agreements/${encodeURIComponent(subject.id)}`}>{subject.id}</Link>;
  const { owner, name } = subject;
  return <Link href={`/tables/${encodeURIComponent(owner || "common")}/${encodeURIComponent(name)}`}>{name}</Link>;
}
