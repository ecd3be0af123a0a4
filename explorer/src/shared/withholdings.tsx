/** A party's decisions to withhold an operator's benefits, as several sections show them. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok, type Schemas } from "../api/client";
import { useSession } from "../api/session";
import { recordPath } from "../records/paths";
import { useFormat, useText } from "../text";
import { useMembers } from "../ui/marks";
import { usePrinting } from "../ui/printing";
import { allPages } from "../ui/tables";

export type Decision = Schemas["WithholdingAnswer"];
export type Withholding = Schemas["WithholdingRow"];

export type Extension = Schemas["ExtensionAnswer"];

/** The holder's name with the authorization's number. */
export const titleOf = ({ name, number }: Schemas["WithheldAuthorization"]): string =>
  name ? `${name} (${number})` : number;

/** Returns the extension that a release would end: the one that decides now, or else the first that has ended. */
export function releasable({ action, extends: source, extensions = [] }: Withholding): Extension | undefined {
  if (action === "withhold") return extensions.find((it) => !it.until_ms && it.source.operator === source);
  return extensions.toSorted((one, other) => one.effective_ms - other.effective_ms)[0];
}

/** Returns a function that says why an operator is linked, and which days the extension takes from it. */
export function useExtensionText(): (extension: Extension) => string {
  const t = useText("withholding");
  const format = useFormat();
  return ({ link, source, through, effective_ms, until_ms }) => {
    const from = format.day(effective_ms);
    const days = until_ms ? t("takenDays", { from, until: format.day(until_ms - 1) }) : t("takenSince", { from });
    return `${t.code("link", link ?? "earlier-extension", { number: (through ?? source).number })} ${days}`;
  };
}

export function useWithholdings(filters: {
  party?: string;
  operator?: string;
  same_firm?: string;
  lifted?: boolean;
}): UseQueryResult<Withholding[]> {
  return useQuery({
    queryKey: ["withholdings", filters],
    gcTime: 0,
    queryFn: () =>
      allPages(async (after) => {
        const page = await ok(api.GET("/v1/aeo/withholdings", { params: { query: { ...filters, after } } }));
        return { rows: page.withholdings, next: page.next };
      }),
  });
}

/**
 * Returns a function that gives a decision's reason class and reference. Both are hidden in print, because a printed
 * page goes to outsiders.
 */
export function useGrounds(): (decision: Decision) => string {
  const t = useText("withholding", "operators");
  const { member } = useSession();
  const isPrinting = usePrinting();
  return (decision) => {
    if (decision.extends) return t("linked");
    if (isPrinting) return t("notPublished");
    if (decision.grounds === "unavailable") return t(decision.party === member ? "notHere" : "notPublished");
    return [t.code("class", decision.class), decision.reference].filter(Boolean).join(", ");
  };
}

/** Returns a function that describes a decision: the party, the action, the effective day and the grounds. */
export function useDecisionText(): (decision: Decision) => string {
  const t = useText("withholding");
  const format = useFormat();
  const members = useMembers();
  const { member } = useSession();
  const grounds = useGrounds();
  return (decision) =>
    t(decision.action === "lift" ? "liftedBy" : decision.party === member ? "byUs" : "by", {
      party: members.name(decision.party),
      day: format.day(decision.effective_ms),
      grounds: grounds(decision),
    });
}

/**
 * Returns a function that explains why an operator is not eligible. If there is both a withholding and another reason,
 * the text includes both.
 */
export function useRefusalText(): (eligibility: { reason: string; withheld?: Decision | null }) => string {
  const t = useText("listCheck", "operators");
  const decisionText = useDecisionText();
  return ({ reason, withheld }) =>
    [!(withheld && reason === "withheld") && t.code("reason", reason), withheld && decisionText(withheld)]
      .filter(Boolean)
      .join(" ");
}

/** The proof for a checked list of operators, and whether it discloses the grounds of a withholding. */
export interface ListProof {
  file: ArrayBuffer;
  disclosesGrounds: boolean;
}

export async function listProof(body: Schemas["CheckForm"], names = true): Promise<ListProof> {
  const request = api.POST("/v1/aeo/check/proof", { params: { query: { names } }, body, parseAs: "arrayBuffer" });
  const file = await ok(request);
  return { file, disclosesGrounds: (await request).response.headers.has("precinto-discloses") };
}

/** Links to the control result that a decision is based on, if the account may open that result. */
export function ResultLink({ decision: { party, result } }: { decision: Decision }): ReactElement | null {
  const t = useText("withholding");
  const session = useSession();
  const href = result && recordPath(session, { type: "control-result", member: party, id: result });
  return !usePrinting() && href ? <Link href={href}>{t("result")}</Link> : null;
}
