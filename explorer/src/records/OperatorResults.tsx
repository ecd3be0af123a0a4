/**
 * This member's control results that name an operator by any of its identifiers. Partners' results are not listed,
 * because they may be shared only for training. An operator's page shows them only as findings, where the node permits
 * it.
 */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { useSession } from "../api/session";
import { useText } from "../text";
import { Section } from "../ui/layout";
import { recordPath } from "./paths";
import { ResultList } from "./ResultList";
import { type } from "./results";

export function OperatorResults({
  of,
  number,
}: {
  /** The authorization number, by which the node finds a firm without a known identifier. */
  number: string;
  of: ({ scheme: string; value: string } | null | undefined)[];
}): ReactElement | null {
  const t = useText("resultLinks");
  const session = useSession();
  if (!recordPath(session, { type, member: "", id: "" })) return null;
  const known = new Set(of.flatMap((it) => (it ? `${it.scheme} ${it.value}` : [])));
  const operator = [...known].join(",") || `aeo ${number}`;
  return (
    <Section title={t("ownOfOperator")} screenOnly>
      <ResultList
        narrow
        query={{ identifier: operator, member: session.member, limit: 10 }}
        empty={t("noneOfOperator")}
      />
      <small>
        <Link href={`/controls?${new URLSearchParams({ operator })}`}>{t("withPartners")}</Link>
      </small>
    </Section>
  );
}
