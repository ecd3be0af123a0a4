/** The control results that name an operator by any of its identifiers. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { useSession } from "../api/session";
import { useText } from "../text";
import { Empty } from "../ui/feedback";
import { Section } from "../ui/layout";
import { irregularitiesPath, recordPath } from "./paths";
import { ResultList } from "./ResultList";
import { type } from "./results";

export function OperatorResults({
  of,
}: {
  of: ({ scheme: string; value: string } | null | undefined)[];
}): ReactElement | null {
  const [t, session] = [useText("resultLinks"), useSession()];
  if (!recordPath(session, { type, member: "", id: "" })) return null;
  const operator = [...new Set(of.flatMap((it) => (it ? `${it.scheme} ${it.value}` : [])))].join(",");
  return (
    <Section title={t("ofOperator")} screenOnly>
      {operator ? (
        <>
          <ResultList narrow query={{ identifier: operator, limit: 10 }} empty={t("noneOfOperator")} />
          <small>
            {t("anyRole")} <Link href={irregularitiesPath(operator)}>{t("discrepancies")}</Link>
          </small>
        </>
      ) : (
        <Empty>{t("unidentified")}</Empty>
      )}
    </Section>
  );
}
