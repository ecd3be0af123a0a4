/** The channel's nodes and their health, as this node sees them. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { BlockLink } from "../../shared/ledger";
import { useText } from "../../text";
import { Loaded, Note } from "../../ui/feedback";
import { Facts } from "../../ui/layout";
import { Hint } from "../../ui/manual";
import { Member, Status, Time, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";

type Node = Schemas["NodeAnswer"];

interface Network {
  nodes: Node[];
  status: Schemas["StatusAnswer"];
  checkpoints: Schemas["CheckpointAnswer"][];
  problems: Schemas["NodeProblem"][];
}

const POLL_MS = 5_000;
/** The tone for each health state. A `convicted` node is one whose misconduct is proven. */
const TONES = { connected: "valid", offline: "suspended", convicted: "ended", retired: "neutral" } as const;

async function load(): Promise<Network> {
  const [{ nodes }, status, { checkpoints }, { problems }] = await Promise.all([
    ok(api.GET("/v1/nodes")),
    ok(api.GET("/v1/status")),
    ok(api.GET("/v1/checkpoints")),
    ok(api.GET("/v1/problems")),
  ]);
  return { nodes, status, checkpoints, problems };
}

export function Nodes(): ReactElement {
  const t = useText("ledger");
  const query = useQuery({ queryKey: ["nodes"], queryFn: load, refetchInterval: POLL_MS });
  return (
    <Loaded query={query}>
      {(network) => (
        <>
          <HealthSummary {...network} />
          <NodeTable {...network} />
          <Facts
            items={[
              [t("network"), network.status.network],
              [
                t("newestBlock"),
                <>
                  <BlockLink height={network.status.height} /> · <Time at={network.status.time_ms} />
                </>,
              ],
              [t("software"), network.nodes.find((it) => it.this)?.version],
              [t("protocol"), network.status.protocol_version],
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

function HealthSummary({ nodes, status, problems }: Network): ReactElement {
  const t = useText("ledger");
  const activeNodes = nodes.filter((it) => !it.retired_ms);
  const offlineCount = activeNodes.filter((it) => !it.this && !it.connected).length;
  const isReady = !problems.some((it) => it.stops_service);
  // Warn if no node is known to hold the whole history. `history_from` is 0 for a node that holds all blocks, the
  // height of its first block otherwise, and absent if unknown.
  const historyWarnings = Object.entries({
    // Every node is known to lack the earliest blocks.
    history: activeNodes.every((it) => it.history_from),
    // No node is known to hold all blocks, and at least one node's history is unknown.
    historyUnknown: activeNodes.every((it) => it.history_from !== 0) && activeNodes.some((it) => !it.history_from),
  }).filter(([, applies]) => applies);
  return (
    <>
      <Verdict
        tone={offlineCount === 0 && problems.length + historyWarnings.length === 0 ? "valid" : "suspended"}
        detail={t(isReady ? "writable" : "notReady")}
      >
        {t(offlineCount === 0 ? "allConnected" : "someOffline", { count: offlineCount, total: activeNodes.length })}
      </Verdict>
      {problems.map(({ code, severity, channel, detail, action, commands }, index) => (
        <Note key={index} tone={severity === "critical" ? "ended" : "suspended"}>
          <p>
            <strong>{t.code("problem", code)}</strong> {channel && t("problemChannel", { channel })}
          </p>
          <p lang="en">
            <Hint>{detail.charAt(0).toUpperCase() + detail.slice(1)}</Hint>.{" "}
            {action
              .split("`")
              .map((it, index) => (index % 2 ? <code key={index}>{it}</code> : <Hint key={index}>{it}</Hint>))}
            . <small>[{code}]</small>
          </p>
          {commands.map((command) => (
            <p key={command}>
              <code>{command}</code>
            </p>
          ))}
        </Note>
      ))}
      {historyWarnings.map(([gap]) => (
        <Note key={gap} tone="ended">
          {t.code("gap", gap)}
        </Note>
      ))}
      {status.seal?.stuck === false && <Note>{t("sealPending", { version: status.seal.version })}</Note>}
    </>
  );
}

function NodeTable({ nodes, status, checkpoints }: Network): ReactElement {
  const t = useText("ledger");
  const c = useText("common");
  function health(node: Node): keyof typeof TONES {
    if (node.retired_ms) return "retired";
    if (status.convicted.includes(node.id)) return "convicted";
    return node.this || node.connected ? "connected" : "offline";
  }
  return (
    <Table
      label={t("nodes")}
      rows={nodes}
      empty=""
      columns={[
        { title: c("administration"), cell: (it) => <Member id={it.member} /> },
        { title: t("node"), text: (it) => (it.this ? t("thisNode", { id: it.id }) : it.id) },
        {
          title: c("status"),
          cell: (node) => (
            <>
              <Status tone={TONES[health(node)]}>{t(`health.${health(node)}`)}</Status>{" "}
              {node.lag ? <small>{t("lag", { lag: node.lag })}</small> : null} <small lang="en">{node.refused}</small>
            </>
          ),
        },
        { title: t("nodeRole"), text: (it) => t.code("node", it.leader ? "leader" : it.role) },
        {
          title: c("history"),
          cell({ retired_ms, history_from: height }) {
            if (retired_ms) return null;
            if (height === 0) return <Status tone="valid">{t("history.whole")}</Status>;
            return height ? (
              <Status tone="suspended">{t("history.from", { height })}</Status>
            ) : (
              <Status tone="neutral">{t("history.unknown")}</Status>
            );
          },
        },
        {
          title: t("lastSigned"),
          cell(node) {
            const checkpoint = checkpoints.find((it) => it.node === node.id);
            return checkpoint && <Time at={checkpoint.time_s * 1000} />;
          },
        },
        { title: t("address"), cell: (it) => <code>{it.addresses.join(", ")}</code> },
      ]}
    />
  );
}
