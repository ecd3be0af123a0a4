/** Partners' control results with an irregularity that name an own AEO or a watched operator. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { pathOf } from "../../records/results";
import { useFoundText } from "../../shared/findings";
import { operatorPath } from "../../shared/operators";
import { useText } from "../../text";
import { Button } from "../../ui/fields";
import { Day, Member, Status } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Holder, HolderStatus } from "./Holder";
import { type Dismiss, isRefused } from "./notices";
import css from "./today.module.css";

type Finding = Schemas["FindingNotice"];
type Named = Finding["operators"][number];

/** Groups the roles of each authorization, because one firm is often exporter and seller. */
function holders({ operators }: Finding): [Named, ...Named[]][] {
  const groups = new Map<string, [Named, ...Named[]]>();
  for (const it of operators) {
    const key = operatorPath(it.authorization);
    groups.set(key, [it, ...(groups.get(key) ?? [])]);
  }
  return [...groups.values()];
}

/** A finding with one of the operators that it names. */
type Row = Finding & { holder: [Named, ...Named[]] };

function NamedHolder({ of }: { of: Row["holder"] }): ReactElement {
  const [t, fields] = [useText("watch"), useText("resultFields")];
  const roles = of.flatMap(({ role }) => (role ? fields.code("role", role) : []));
  return (
    <>
      <Holder {...of[0]} />
      {roles.length > 0 && <small className={css.detail}>{t("inConsignment", { role: roles.join(", ") })}</small>}
    </>
  );
}

export function FindingTable({ rows, dismiss }: { rows: Finding[]; dismiss: Dismiss }): ReactElement {
  const [t, found, links] = [useText("watch", "common"), useFoundText(), useText("resultLinks")];
  return (
    <>
      <div className={css.findings}>
        <h3>{t("findings")}</h3>
      </div>
      <Table
        label={t("findings")}
        rows={rows.flatMap((it) => holders(it).map((holder): Row => ({ ...it, holder })))}
        rowKey={(it) => pathOf(it) + operatorPath(it.holder[0].authorization)}
        empty=""
        columns={[
          {
            title: t("finding"),
            cell: (it) => (
              <>
                <Link href={pathOf(it)}>{found(it)}</Link>
                {it.serious && (
                  <div>
                    <Status tone="ended">{t("serious")}</Status>
                  </div>
                )}
              </>
            ),
          },
          { title: t("foundBy"), cell: (it) => <Member id={it.member} /> },
          { title: links("controlled"), cell: (it) => <Day at={it.controlled_on ?? it.controlled_ms} /> },
          { title: t("operator"), cell: (it) => <NamedHolder of={it.holder} /> },
          {
            title: t("statusNow"),
            cell: ({ holder: [it] }) => <HolderStatus of={it.authorization} isRefused={isRefused(it)} />,
          },
          {
            title: t("actions"),
            numeric: true,
            cell(finding) {
              const { member, id, recorded_ms, holder } = finding;
              const { name, number } = holder[0].authorization;
              return (
                <Button
                  aria-label={`${t("dismiss")}: ${found(finding)}, ${name ?? number}`}
                  {...dismiss({ findings: [{ member, id, recorded_ms }] })}
                >
                  {t("dismiss")}
                </Button>
              );
            },
          },
        ]}
      />
      <small>{t("findingsHint")}</small>
    </>
  );
}
