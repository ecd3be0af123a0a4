/** Shows the effect of a proposal as a table of old and new values. */
import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import { type Change, proposalPath } from "../../shared/governance";
import { usePolicy } from "../../shared/ledger";
import { useFormat, useText } from "../../text";
import { Hash, Member } from "../../ui/marks";
import { Table } from "../../ui/tables";
import css from "./governance.module.css";

/** A parameter's name, with its meaning if the explorer knows it. */
export function Parameter({ name }: { name: string }): ReactElement {
  const t = useText("governance");
  return (
    <div className={css.lines}>
      {t.has(`parameter.${name}`) && t.code("parameter", name)}
      {t.has(`quorum.${name}`) && t("quorumFor", { decision: t.code("quorum", name) })}
      <code>{name}</code>
    </div>
  );
}

export function Changes({ changes }: { changes: Change[] }): ReactElement {
  const t = useText("governance");
  return (
    <Table
      label={t("changes")}
      rows={changes}
      empty=""
      columns={[
        { title: t("subject"), cell: (it) => <Subject change={it} /> },
        { title: t("before"), cell: (it) => <Value subject={it.subject} value={it.before} /> },
        { title: t("after"), cell: (it) => <Value subject={it.subject} value={it.after} /> },
      ]}
    />
  );
}

function Subject({ change: { subject, name } }: { change: Change }): ReactElement {
  const t = useText("governance");
  if (subject === "parameter") return <Parameter name={name} />;
  if (subject === "proposal")
    return <Link href={proposalPath(Number(name))}>{`${t("subject.proposal")} ${name}`}</Link>;
  return (
    <div className={css.lines}>
      {t.code("subject", subject)}
      {name && <code>{name}</code>}
    </div>
  );
}

/**
 * Formats an old or new value, which the ledger stores as text (`governance::Change`). Text in an unknown format is
 * shown unchanged.
 */
function Value({ subject, value }: { subject: string; value: string | null | undefined }): ReactNode {
  const t = useText("governance", "common");
  const ledgerText = useText("ledger", "common");
  const format = useFormat();
  const describePolicy = usePolicy();
  if (!value) return <small>{t(subject === "parameter" ? "default" : "none")}</small>;
  if (subject === "proposal") return t.code("proposalState", value);
  const [, role, member] = (subject === "node" && /^(\w+), (\S+)$/.exec(value)) || [];
  if (role && member) {
    return (
      <div className={css.lines}>
        {ledgerText.code("node", role)}
        <Member id={member} />
      </div>
    );
  }
  const [, version, hash] = (subject === "contract" && /^v(\d+) ([0-9a-f]{64})$/.exec(value)) || [];
  if (version && hash) {
    return (
      <div className={css.lines}>
        {ledgerText("versionNo", { version })}
        <Hash value={hash} />
      </div>
    );
  }
  if (subject === "policy") {
    return (
      <div className={css.lines}>
        {describePolicy(value)}
        <code>{value}</code>
      </div>
    );
  }
  return subject === "parameter" && Number.isSafeInteger(Number(value)) ? format.number(Number(value)) : value;
}
