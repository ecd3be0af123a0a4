/**
 * This member's control results that mention any of an operator's identifiers. Partners' results are not listed,
 * because an agreement may restrict them to model training. The operator's page shows a partner's result only in its
 * separate list of findings, and only if the node permits that use.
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
  identifiers,
  number,
}: {
  /** The authorization number. The search uses it if none of the operator's identifiers is known. */
  number: string;
  identifiers: ({ scheme: string; value: string } | null | undefined)[];
}): ReactElement | null {
  const t = useText("resultLinks");
  const session = useSession();
  // `recordPath` returns no path if the account may not read control results.
  if (!recordPath(session, { type, member: "", id: "" })) return null;
  const searchTerms = new Set(identifiers.flatMap((it) => (it ? `${it.scheme} ${it.value}` : [])));
  const operator = [...searchTerms].join(",") || `aeo ${number}`;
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
