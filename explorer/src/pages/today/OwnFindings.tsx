/** The member's own serious findings on partner operators that are still eligible. Only a supervisor can withhold. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { pathOf } from "../../records/results";
import { useControlledText, useFoundText } from "../../shared/findings";
import { operatorPath } from "../../shared/operators";
import { useText } from "../../text";
import { Button } from "../../ui/fields";
import { Issuer } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Holder } from "./Holder";
import { type Dismiss, ownDismissal } from "./notices";
import css from "./today.module.css";

type Notice = Schemas["FindingNotice"];

function Operators({ of }: { of: Notice }): ReactElement[] {
  const t = useText("withholding");
  // One firm can be both exporter and importer.
  const holders = new Map(of.operators.map((it) => [operatorPath(it.authorization), it]));
  return [...holders].map(([path, it]) => (
    <div key={path} className={css.firm}>
      <Holder {...it} /> <Issuer id={it.authorization.member} />
      <div>
        <Link href={`${path}?withhold_for=${of.id}`}>{t("fromFinding")}</Link>
      </div>
    </div>
  ));
}

export function OwnFindings({ rows, dismiss }: { rows: Notice[]; dismiss: Dismiss }): ReactElement {
  const t = useText("withholding", "watch", "operators", "common");
  const found = useFoundText();
  const controlled = useControlledText();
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
                <Link href={pathOf(notice)}>{found(notice)}</Link>
                <small className={css.detail}>{controlled(notice)}</small>
              </>
            ),
          },
          { title: t("operator"), cell: (it) => <Operators of={it} /> },
          {
            title: t("actions"),
            numeric: true,
            cell: (notice) => (
              <Button
                aria-label={`${t("dismiss")}: ${found(notice)}, ${notice.operators[0]?.authorization.number ?? ""}`}
                {...dismiss({ findings: [ownDismissal(notice)] })}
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
