/** One action of a new proposal: its form fields, and its conversion to the request body. */
import type { ReactElement, ReactNode } from "react";
import { api, ok, type Schemas } from "../../api/client";
import type { Governance } from "../../api/governance";
import type { paths } from "../../api/schema";
import { PENDING, type Proposal, useSummary } from "../../shared/governance";
import { useFormat, useText } from "../../text";
import { Input, type Options, Select } from "../../ui/fields";
import { Row } from "../../ui/layout";
import { useMembers } from "../../ui/marks";

export type ProposalRequest = paths["/v1/proposals"]["post"]["requestBody"]["content"]["application/json"];

const KINDS = [
  "set-parameter",
  "set-policy",
  "set-role",
  "retire-node",
  "remove-member",
  "activate-protocol",
  "cancel-proposal",
] as const;

/**
 * The form input for one action. Depending on `kind`, `target` is a parameter, a `contract.method`, a node, a member or
 * a proposal.
 */
export interface ActionDraft {
  kind?: (typeof KINDS)[number];
  target?: string;
  value?: string;
}

export interface Choices {
  governance: Governance;
  /** The nodes that are not retired. */
  nodes: Schemas["NodeAnswer"][];
  contracts: Schemas["ContractAnswer"][];
  pending: Proposal[];
}

export async function loadChoices(): Promise<Omit<Choices, "governance">> {
  const [{ nodes }, { contracts }] = await Promise.all([ok(api.GET("/v1/nodes")), ok(api.GET("/v1/contracts"))]);
  return { nodes: nodes.filter((it) => !it.retired_ms), contracts, pending: await PENDING.queryFn() };
}

/** Converts a drafted action to its request format. The browser has already validated the fields. */
export function actionBody(
  { kind, target = "", value = "" }: ActionDraft,
  { governance }: Choices,
): ProposalRequest["actions"][number] {
  const [contract = "", method = ""] = target.split(".");
  switch (kind) {
    case "set-parameter":
      return { kind, name: target, value: Number(value) };
    case "set-policy":
      return { kind, contract, method, policy: value.trim() };
    case "set-role":
      return { kind, node: Number(target), role: value };
    case "retire-node":
      return { kind, node: Number(target) };
    case "remove-member":
      return { kind, member: target };
    case "activate-protocol":
      return { kind, version: governance.protocol_version + 1 };
    case "cancel-proposal":
      return { kind, proposal: Number(target) };
    case undefined:
      throw new Error("The action has no kind.");
  }
}

interface Props {
  action: ActionDraft;
  choices: Choices;
  onChange: (action: ActionDraft) => void;
}

export function ActionFields({ action, choices, onChange }: Props): ReactElement {
  const t = useText("governance");
  const { protocol_version: activeVersion, newest_protocol_version: newestVersion } = choices.governance;
  // While the channel runs protocol version 1, the only allowed action is to activate version 2.
  const kinds = KINDS.filter((it) => (it === "activate-protocol" ? activeVersion < newestVersion : activeVersion > 1));
  const kind = kinds.find((it) => it === action.kind);
  return (
    <>
      <Select
        label={t("kind")}
        required
        options={kinds.map((it) => [it, t(`kind.${it}`)])}
        value={kind ?? ""}
        onChange={(chosen) => onChange({ kind: kinds.find((it) => it === chosen) })}
      />
      <Fields action={{ ...action, kind }} choices={choices} onChange={onChange} />
    </>
  );
}

function Fields({ action, choices: { governance, nodes, contracts, pending }, onChange }: Props): ReactNode {
  const t = useText("governance");
  const c = useText("common");
  const ledgerText = useText("ledger");
  const format = useFormat();
  const members = useMembers();
  const summary = useSummary();
  const { kind, target = "" } = action;
  const valueProps = {
    required: true,
    value: action.value ?? "",
    onChange: (value: string) => onChange({ ...action, value }),
  };
  const targetSelect = (label: string, options: Options, hint?: string): ReactElement => (
    <Select required {...{ label, options, hint }} value={target} onChange={(target) => onChange({ kind, target })} />
  );
  const nodeOptions: Options = nodes.map(({ id, member, role }) => [
    String(id),
    `${t("nodeOf", { node: id, member: members.name(member) })} · ${ledgerText.code("node", role)}`,
  ]);
  switch (kind) {
    case "set-parameter": {
      const quorums = t.options("quorum").map(([name, decision]) => [name, t("quorumFor", { decision })] as const);
      const current = governance.parameters.find((it) => it.name === target)?.value;
      const hint = t("current", { value: current === undefined ? c("default") : format.number(current) });
      const range = target.startsWith("quorum-") ? { min: 51, max: 100 } : { min: 0, max: Number.MAX_SAFE_INTEGER };
      return (
        <>
          {targetSelect(t("parameter"), [...t.options("parameter"), ...quorums])}
          {target && <Input type="number" label={t("newValue")} hint={hint} {...range} {...valueProps} />}
        </>
      );
    }
    case "set-policy": {
      const policies = new Map<string, string>(
        contracts.flatMap(({ name, methods }) => methods.map((it) => [`${name}.${it.name}`, it.policy])),
      );
      const hint = `${t("current", { value: policies.get(target) ?? "" })} ${t("policyHint")}`;
      return (
        <>
          {targetSelect(
            ledgerText("method"),
            [...policies.keys()].map((it) => [it, it]),
          )}
          {target && <Input label={t("newPolicy")} hint={hint} spellCheck={false} {...valueProps} />}
        </>
      );
    }
    case "set-role":
      return (
        <Row>
          {targetSelect(ledgerText("node"), nodeOptions)}
          <Select
            label={t("newRole")}
            options={["voter", "learner"].map((it) => [it, ledgerText.code("node", it)])}
            {...valueProps}
          />
        </Row>
      );
    case "retire-node":
      return targetSelect(ledgerText("node"), nodeOptions, t("retireHint"));
    case "remove-member":
      return targetSelect(c("administration"), members.options, t("removeHint"));
    case "activate-protocol":
      return <p>{t("protocolHint", { version: governance.protocol_version + 1 })}</p>;
    case "cancel-proposal":
      return targetSelect(
        c("proposal"),
        pending.map((it) => [String(it.id), `${it.id} · ${summary(it.changes)}`]),
        t("cancelHint"),
      );
    case undefined:
      return null;
  }
}
