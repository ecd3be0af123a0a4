/** Partners' control results with an irregularity that name an own AEO or a watched operator. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { pathOf } from "../../records/results";
import { operatorPath, Standing } from "../../shared/operators";
import { useText } from "../../text";
import { Button } from "../../ui/fields";
import { Day, Member, Status } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Holder } from "./Holder";
import type { Dismiss } from "./notices";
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

function NamedHolder({ of }: { of: [Named, ...Named[]] }): ReactElement {
  const [t, fields, { member, can }] = [useText("watch"), useText("resultFields"), useSession()];
  const { authorization: it } = of[0];
  const roles = of.flatMap(({ role }) => (role ? fields.code("role", role) : []));
  return (
    <div className={css.holder}>
      <div>
        <Holder {...of[0]} />
        {roles.length > 0 && <small className={css.detail}>{t("inConsignment", { role: roles.join(", ") })}</small>}
      </div>
      <div>
        <Standing standing={it.standing} />
        {it.member === member && it.standing === "valid" && can("officer") && (
          <Link href={`${operatorPath(it)}?do=suspend`} aria-label={`${t("suspend")} ${it.name ?? it.number}`}>
            {t("suspend")}
          </Link>
        )}
      </div>
    </div>
  );
}

export function FindingTable({ rows, dismiss }: { rows: Finding[]; dismiss: Dismiss }): ReactElement {
  const [t, codes, links] = [useText("watch", "common"), useText("codes"), useText("resultLinks")];
  const found = ({ categories }: Finding): string =>
    categories.map((it) => codes.code("category", it)).join(", ") || t("irregularity");
  return (
    <>
      <div className={css.findings}>
        <h3>{t("findings")}</h3>
        <small>{t("findingsHint")}</small>
      </div>
      <Table
        label={t("findings")}
        rows={rows}
        rowKey={pathOf}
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
          { title: links("controlled"), cell: (it) => <Day at={it.controlled_ms} /> },
          {
            title: t("operator"),
            cell: (it) => holders(it).map((of) => <NamedHolder key={operatorPath(of[0].authorization)} of={of} />),
          },
          {
            title: t("actions"),
            numeric: true,
            cell(finding) {
              const { member, id, recorded_ms, operators } = finding;
              const first = operators[0]?.authorization;
              return (
                <Button
                  aria-label={`${t("dismiss")}: ${found(finding)}, ${first?.name ?? first?.number ?? id}`}
                  {...dismiss({ findings: [{ member, id, recorded_ms }] })}
                >
                  {t("dismiss")}
                </Button>
              );
            },
          },
        ]}
      />
    </>
  );
}
