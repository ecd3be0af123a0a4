/**
 * The scans for a control result, or the control results for a scan. Linked records come first, followed by other
 * records of the same consignment.
 */
import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import { useSession } from "../api/session";
import { useFormat, useText } from "../text";
import { Section } from "../ui/layout";
import { Day, Member, Status } from "../ui/marks";
import { List } from "../ui/tables";
import {
  type Consignment,
  CONTAINER_DAYS,
  type RelatedRecord,
  findByConsignment,
  searchableIdentifiers,
  useKeysHint,
} from "./consignment";
import { recordPath } from "./paths";
import { useWithdrawnLabel } from "./State";

interface Props {
  consignment: Consignment;
  /** The source of the linked records. `key` must change when the links change. */
  linked?: { key: string; load: () => Promise<RelatedRecord[]> };
  /** The advice to show next to a linked record that has been withdrawn. */
  withdrawnAdvice?: string;
  action?: ReactNode;
  rowAction?: (row: RelatedRecord) => ReactNode;
}

export function SameConsignment({
  consignment,
  linked,
  withdrawnAdvice,
  action,
  rowAction,
}: Props): ReactElement | null {
  const t = useText("resultLinks");
  const c = useText("common");
  const format = useFormat();
  const session = useSession();
  const withdrawnLabel = useWithdrawnLabel();
  // `type` is the type of the records to list, but `at` is the time of the page's own record.
  const { type, at, keys } = consignment;
  const keysHint = useKeysHint(consignment);
  const hasNothingToShow = searchableIdentifiers(consignment).length + keys.length === 0 && !linked && !action;
  const canOpenRecords = Boolean(recordPath(session, { type, member: "", id: "" }));
  if (hasNothingToShow || !canOpenRecords) return null;
  const listsScans = type === "reference-data";

  async function load(): Promise<{ rows: RelatedRecord[] }> {
    const rows = new Map<string, RelatedRecord>();
    for (const record of (await linked?.load()) ?? [])
      rows.set(`${record.member}/${record.id}`, { ...record, isLinked: true });
    for (const record of await findByConsignment(consignment)) {
      const key = `${record.member}/${record.id}`;
      rows.set(key, { ...rows.get(key), ...record });
    }
    return { rows: [...rows.values()].filter((record) => record.isLinked || !record.withdrawn) };
  }
  return (
    <Section title={t(listsScans ? "scans" : "results")} actions={action} screenOnly>
      <List<RelatedRecord>
        label={t("linked")}
        queryKey={[
          listsScans ? "library" : "controls",
          "consignment",
          searchableIdentifiers(consignment),
          { at, keys, link: linked?.key },
        ]}
        load={load}
        empty={t("noneLinked")}
        columns={[
          {
            title: c("reference"),
            cell: (row) => (
              <>
                <Link href={recordPath(session, { ...row, type }) ?? ""}>
                  {row.reference ?? `${row.id.slice(0, 8)}…`}
                </Link>
                {row.withdrawn && (
                  <p>
                    <Status tone="ended">{withdrawnLabel(row.withdrawn)}</Status>
                  </p>
                )}
                {row.withdrawn && withdrawnAdvice && <p>{withdrawnAdvice}</p>}
              </>
            ),
          },
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          {
            title: t("shared"),
            cell: (row) => (
              <>
                {row.isLinked && <Status tone="valid">{t("confirmedLink")}</Status>}
                <p>{row.shared}</p>
              </>
            ),
          },
          { title: t(listsScans ? "scanned" : "controlled"), cell: (it) => it.happened && <Day at={it.happened} /> },
          { title: t(listsScans ? "controlled" : "scanned"), text: () => at && format.day(at) },
          rowAction !== undefined && { title: c("actions"), cell: rowAction },
        ]}
      />
      <small>
        {t("reused", { days: CONTAINER_DAYS })} {keysHint}
      </small>
    </Section>
  );
}
