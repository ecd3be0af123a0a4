/** The node's audit trail: reads of records, or logins and changes of accounts. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useState } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { startOfDayMs } from "../../shared/ledger";
import { DAY_MS, useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { DayInput, Select, TextFilter } from "../../ui/fields";
import { FilterBar } from "../../ui/layout";
import { Hash, Status, Time, useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { List } from "../../ui/tables";
import css from "./audit.module.css";

type Entry = Schemas["Entry"];

/** Maps each action to a pattern for an entry's HTTP method and path template. The first match wins. */
const ACTION_PATTERNS = Object.entries({
  login: /^POST .*\/(session|sso)/,
  logout: /^DELETE .*\/session$/,
  password: /\/password$/,
  roles: /\/roles$/,
  disable: /\/disable$/,
  enable: /\/enable$/,
  share: /\/users\/.*\/share$/,
  replication: /^replication$/,
  newToken: /\/tokens$/,
  endToken: /\/tokens\//,
  newAccount: /\/users$/,
  newWebhook: /\/webhooks$/,
  webhookSecret: /\/webhooks\/.*\/secret$/,
  webhookTest: /\/webhooks\/.*\/test$/,
  endWebhook: /\/webhooks\//,
  saveMapping: /\/mappings\/\{kind\}$/,
  deleteMapping: /\/mappings\/.*\/delete$/,
  confirmSpelling: /\/spellings$/,
  deleteSpelling: /\/spellings\/delete$/,
  eligibility: /\/(benefit(\/proof)?|eligibility)$/,
  proposals: /\/pending$/,
  decline: /\/decline$/,
  authorizations: /\/aeo\/authorizations$/,
  authorization: /\/aeo\//,
  mentions: /\/mentions$/,
  search: /\/search$/,
  file: /\/records\/.*\/files\//,
  holders: /\/holders$/,
  export: /\/opening$/,
  summary: /\/summary$/,
  record: /\/records\/.*\{id\}/,
  records: /\/records\//,
  score: /\/score$/,
  results: /\/results$/,
  documents: /\/documents/,
  transactions: /\/transactions/,
  events: /\/events$/,
  report: /\/exchange\/reading/,
  evidence: /\/evidence/,
  trail: /\/audit\//,
  ledger: /\/(ledger|tlog|query)\b/,
});

export function Trail({ kind }: { kind: "reads" | "accounts" }): ReactElement {
  const t = useText("auditTrail");
  const ledgerText = useText("ledger");
  const c = useText("common");
  const title = useText("audit")(kind);
  const filters = useFilters("account", "subject", "from", "until");
  // The sequence number and hash of the trail's newest entry.
  const [head, setHead] = useState<{ seq: number; hash: string }>();
  const accounts = useQuery({ queryKey: ["trail-accounts"], queryFn: () => ok(api.GET("/v1/pseudonyms")) }).data;
  // An account is listed once for each of its pseudonyms.
  const accountNames = new Set(accounts?.accounts.map((it) => it.name));
  const [gaps, setGaps] = useState<Schemas["AuditGap"][]>([]);
  const [otherNodes, setOtherNodes] = useState<Schemas["UnsearchedNode"][]>([]);
  const format = useFormat();
  const { from, until, ...otherFilters } = filters.value;
  const lastDayStartMs = startOfDayMs(until);
  const query = {
    ...otherFilters,
    from_ms: startOfDayMs(from),
    to_ms: lastDayStartMs === undefined ? undefined : lastDayStartMs + DAY_MS,
  };
  function action({ route, asked: parameters }: Entry): string {
    if (route === "restore") return t("restored");
    // A single sign-on can also create the account or change its roles.
    if (route.endsWith("/sso/finish") && parameters.change)
      return t(parameters.change === "created" ? "act.newAccount" : "act.roles");
    const name = ACTION_PATTERNS.find(([, pattern]) => pattern.test(route))?.[0];
    return name ? t.code("act", name) : route;
  }
  return (
    <>
      <p>{t(`lead.${kind}`)}</p>
      <FilterBar filters={filters.value}>
        <Select
          label={c("account")}
          blank={c("all")}
          options={[...accountNames].map((name) => [name, name] as const)}
          {...filters.bind("account")}
        />
        {kind === "reads" && <TextFilter label={t("subject")} placeholder="uy-dna/UY-1" {...filters.bind("subject")} />}
        <DayInput label={ledgerText("from")} {...filters.bind("from")} />
        <DayInput label={ledgerText("until")} {...filters.bind("until")} />
      </FilterBar>
      {otherFilters.subject && <small>{t("subjectHint")}</small>}
      {otherNodes.map(({ node, retired }) => (
        <Note key={node} tone="suspended">
          {t(retired ? "retiredNode" : "otherNode", { node })}
        </Note>
      ))}
      {gaps.map((gap) => (
        <Note key={gap.seq} tone="suspended">
          {t("gap", {
            old: gap.old_node,
            node: gap.node,
            from: gap.from_ms ? format.time(gap.from_ms) : t("gapStart"),
            to: format.time(gap.to_ms),
          })}
        </Note>
      ))}
      <List<Entry>
        label={title}
        queryKey={["trail", kind, query]}
        exportAs={`audit-${kind}`}
        empty={t("empty")}
        initialSort="-time"
        nodeSorts={["time"]}
        load={async (after, limit, order) => {
          const params = { query: { ...query, after, limit, newest_first: order?.descending ?? true } };
          const page = await ok(api.GET(`/v1/audit/${kind}`, { params }));
          setHead({ seq: page.head_seq, hash: page.head_hash });
          setGaps(page.gaps ?? []);
          setOtherNodes(page.other_nodes ?? []);
          return { rows: page.entries, next: page.next };
        }}
        columns={[
          {
            title: t("time"),
            sort: "time",
            text: (it) => new Date(it.time_ms).toISOString(),
            cell: (it) => <Time at={it.time_ms} />,
          },
          {
            title: c("account"),
            sort: "account",
            text: (it) => it.account || (it.route === "restore" ? "" : t("unknownAccount")),
          },
          {
            title: t(`what.${kind}`),
            sort: "action",
            text: action,
            cell: (it) => <span title={it.route}>{action(it)}</span>,
          },
          {
            title: c("details"),
            text: (it) => JSON.stringify(it.asked),
            cell: (it) =>
              it.route === "replication" ? <ReceivedChanges entry={it} /> : <Details parameters={it.asked} />,
          },
          kind === "reads" && { title: t("results"), sort: "results", numeric: true, text: (it) => it.results },
          { title: t("seq"), numeric: true, text: (it) => it.seq },
        ]}
      />
      {head && (
        <small>
          {t("head", { seq: head.seq })} <Hash value={head.hash} />
        </small>
      )}
    </>
  );
}

/** Shows the changes that another node of the member has sent, one in each line. */
function ReceivedChanges({ entry: { asked } }: { entry: Entry }): ReactElement {
  return (
    <>
      <Details parameters={{ section: asked.section }} />
      {((asked.changes ?? []) as Record<string, unknown>[]).map((change, index) => (
        <div key={index}>
          <Details parameters={{ ...change, safeguards: JSON.stringify(change.safeguards) }} />
        </div>
      ))}
    </>
  );
}

const MAX_VALUES_PER_PARAMETER = 3;

/** Shows the main parameters of an audited request. The export contains all parameters. */
function Details({ parameters }: { parameters: Record<string, unknown> }): ReactElement {
  const t = useText("auditTrail");
  const ledgerText = useText("ledger");
  const c = useText("common");
  const members = useMembers();
  function formatValue(name: string, value: string): ReactNode {
    if (name === "member") return members.name(value);
    if (name === "type") return ledgerText.code("record", value);
    if (name === "roles") return c.code("accountRole", value);
    return /^[0-9a-f]{32,}$/.test(value) ? <Hash value={value} /> : value;
  }
  const shownParameters = Object.entries(parameters)
    .map(([name, value]) => ({ name, values: [value ?? []].flat().map(String).filter(Boolean) }))
    .filter(({ name, values }) => t.has(`asked.${name}`) && values.length > 0);
  return (
    <>
      {"refused" in parameters && (
        <span className={css.detail} title={String(parameters.refused)}>
          <Status tone="ended">{t("refused")}</Status>
        </span>
      )}
      {shownParameters.map(({ name, values }) => (
        <span key={name} className={css.detail}>
          <small>{t.code("asked", name)}</small>{" "}
          {values.slice(0, MAX_VALUES_PER_PARAMETER).map((value, index) => (
            <span key={index}>
              {index > 0 && ", "}
              {formatValue(name, value)}
            </span>
          ))}
          {values.length > MAX_VALUES_PER_PARAMETER && ` +${values.length - MAX_VALUES_PER_PARAMETER}`}
        </span>
      ))}
    </>
  );
}
