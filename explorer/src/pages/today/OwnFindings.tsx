/**
 * Lists this member's serious findings about partners' operators that are still eligible for benefits. A supervisor can
 * then withhold those benefits.
 */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { pathOf } from "../../records/results";
import { useControlDateText, useCategoriesText, useRolesText } from "../../shared/findings";
import { operatorPath } from "../../shared/operators";
import { useText } from "../../text";
import { Button } from "../../ui/fields";
import { Issuer, Status } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Holder } from "./Holder";
import { type Dismiss, ownFindingDismissal } from "./notices";
import css from "./today.module.css";
import { WithholdButtons } from "./WithholdButtons";

type Notice = Schemas["FindingNotice"];

function Operators({ notice }: { notice: Notice }): ReactElement[] {
  const watchText = useText("watch");
  const rolesText = useRolesText();
  const rolesOf = (path: string): string =>
    rolesText(notice.operators.filter((it) => operatorPath(it.authorization) === path).map((it) => it.role ?? ""));
  // List each firm once, even if it has several roles.
  const holders = new Map(notice.operators.map((operator) => [operatorPath(operator.authorization), operator]));
  return [...holders].map(([path, operator]) => (
    <div key={path} className={css.firm}>
      <Holder {...operator} /> <Issuer id={operator.authorization.member} />
      {rolesOf(path) && <small className={css.detail}>{watchText("inConsignment", { role: rolesOf(path) })}</small>}
    </div>
  ));
}

export function OwnFindings({ rows, dismiss }: { rows: Notice[]; dismiss: Dismiss }): ReactElement {
  const t = useText("withholding", "watch", "operators", "common");
  const watchText = useText("watch");
  const findingText = useCategoriesText();
  const controlledText = useControlDateText();
  return (
    <>
      <div className={css.findings}>
        <h3>{t("ownFindings")}</h3>
      </div>
      <Table
        label={t("ownFindings")}
        rows={rows}
        rowKey={pathOf}
        empty=""
        columns={[
          {
            title: t("finding"),
            cell: (notice) => (
              <>
                <Link href={pathOf(notice)}>{findingText(notice)}</Link>{" "}
                {notice.serious && <Status tone="ended">{watchText("serious")}</Status>}
                <small className={css.detail}>{controlledText(notice)}</small>
                <div className={css.mainAction}>
                  <WithholdButtons label={t("fromFinding")} resultId={notice.id} operators={notice.operators} />
                </div>
              </>
            ),
          },
          { title: t("operator"), cell: (it) => <Operators notice={it} /> },
          {
            title: t("actions"),
            numeric: true, // aligns the button to the right
            cell: (notice) => (
              <Button
                kind="link"
                aria-label={`${t("dismiss")}: ${findingText(notice)}, ${notice.operators[0]?.authorization.number ?? ""}`}
                {...dismiss({ findings: [ownFindingDismissal(notice)] })}
              >
                {t("dismiss")}
              </Button>
            ),
          },
        ]}
      />
    </>
  );
}
