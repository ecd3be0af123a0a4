/** Shows the recent serious findings and the lookouts on an operator, below its status. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok, type Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { READERS } from "../../records/paths";
import { pathOf } from "../../records/results";
import {
  useControlDateText,
  useCategoriesText,
  useIncompleteText,
  useNotPermittedText,
  useRolesText,
} from "../../shared/findings";
import { LookoutNote } from "../../shared/lookouts";
import { useText } from "../../text";
import { ErrorNote, Note } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { useMembers } from "../../ui/marks";
import css from "./operators.module.css";

export type FindingsQuery = UseQueryResult<Schemas["FindingsAnswer"]>;

/** The number of findings to show. More would push the page's actions off the first screen. */
const MAX_SHOWN = 3;

export function useFindings(operator: string): FindingsQuery {
  return useQuery({
    queryKey: ["controls", "findings", operator],
    queryFn: () => ok(api.GET("/v1/aeo/findings", { params: { query: { operator } } })),
    enabled: useSession().hasAnyRole(...READERS),
    gcTime: 0,
  });
}

/**
 * Lists the findings. They are hidden in print, because a printed page may be handed to outsiders.
 *
 * If `onWithhold` is set, each of this member's findings gets a button that calls it with the control result's id.
 */
export function Findings(props: { query: FindingsQuery; onWithhold?: (result: string) => void }): ReactElement {
  const { query, onWithhold } = props;
  const { member } = useSession();
  const t = useText("withholding", "lookouts");
  const watchText = useText("watch");
  const rolesText = useRolesText();
  const controlledText = useControlDateText();
  const members = useMembers();
  const findingText = useCategoriesText();
  const { findings = [], total = 0, lookouts = [] } = query.data ?? {};
  const notPermittedText = useNotPermittedText(query.data);
  const incompleteText = useIncompleteText(query.data);
  return (
    <div className={css.findings}>
      {query.error && (
        <>
          <b>{t("findingsFailed")}</b>
          <ErrorNote error={query.error} retry={() => query.refetch()} />
        </>
      )}
      {total > 0 && (
        <Note tone="ended">
          <b>{t("findings", { count: total })}</b>
          {findings.slice(0, MAX_SHOWN).map((finding) => (
            <p key={pathOf(finding)}>
              <Link href={pathOf(finding)}>{findingText(finding)}</Link> · {members.name(finding.member)} ·{" "}
              {controlledText(finding)}
              {rolesText(finding.roles) && ` · ${watchText("inConsignment", { role: rolesText(finding.roles) })}`}{" "}
              {onWithhold && finding.member === member && (
                <Button kind="link" onClick={() => onWithhold(finding.id)}>
                  {t("fromFinding")}
                </Button>
              )}
            </p>
          ))}
        </Note>
      )}
      <LookoutNote title={t("onFirm")} lookouts={lookouts} />
      {incompleteText && <Note tone="suspended">{incompleteText}</Note>}
      {notPermittedText && <small>{notPermittedText}</small>}
    </div>
  );
}
