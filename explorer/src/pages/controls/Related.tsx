/**
 * The results that are related to a control result: its follow-up controls, and results on the same consignment,
 * vehicle or firm.
 */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../../api/client";
import { useSession } from "../../api/session";
import { CONTAINER_DAYS, findByConsignment, type Row, useConsignment, useKeysHint } from "../../records/consignment";
import { type JsonObject, listAt, textAt } from "../../records/json";
import { useOutlineWords } from "../../records/outline";
import { factsOf, type Id, pathOf, type Result, toneOf, TRADER_ROLES, type } from "../../records/results";
import { useFormat, useText } from "../../text";
import { Section } from "../../ui/layout";
import { Day, Member, Status } from "../../ui/marks";
import { List } from "../../ui/tables";

/**
 * The number of recent results to show for each firm. The number is small, because showing a partner's result counts as
 * a read, which is reported to that partner.
 */
const RESULTS_PER_FIRM = 10;

async function find(query: { identifier?: string; prompted_by?: string; limit?: number }): Promise<Result[]> {
  const params = { path: { type }, query: { ...query, outline: true, withdrawn: false } };
  return (await ok(api.GET("/v1/records/{type}", { params }))).records;
}

export function Related({ resultId, document }: { resultId: Id; document: JsonObject }): ReactElement {
  const t = useText("resultLinks", "controls", "codes");
  const c = useText("common");
  const format = useFormat();
  const { member } = useSession();
  const outline = useOutlineWords();
  const consignment = useConsignment(type, document, textAt(document, "/controlled"));
  const keysHint = useKeysHint(consignment);
  const traders = listAt(document, "/operators")
    .filter((it) => TRADER_ROLES.includes(textAt(it, "/role")))
    .map((it) => ({ scheme: textAt(it, "/scheme"), value: textAt(it, "/value") }))
    .filter((it) => it.scheme && it.value);
  const firms = [...new Map(traders.map((it) => [`${it.scheme} ${it.value}`, format.identifier(it)]))];

  async function load(): Promise<{ rows: Row[] }> {
    // A row's `shared` text says what the row has in common with the result on this page.
    const withRelation = (shared: string) => (rows: Result[]) => rows.map((it): Row => ({ ...it, shared }));
    const lists = await Promise.all([
      resultId.member === member ? find({ prompted_by: resultId.id }).then(withRelation(t("prompted"))) : [],
      findByConsignment(consignment).then((rows) => rows.filter((it) => !it.withdrawn)),
      // Request one more, because the list may include the result on this page, which is removed below.
      ...firms.map(([identifier, name]) => find({ identifier, limit: RESULTS_PER_FIRM + 1 }).then(withRelation(name))),
    ]);
    const rows = new Map<string, Row>();
    for (const row of lists.flat()) {
      const existing = rows.get(pathOf(row));
      rows.set(pathOf(row), existing ? { ...existing, ...row, shared: `${existing.shared}; ${row.shared}` } : row);
    }
    rows.delete(pathOf(resultId));
    return { rows: [...rows.values()] };
  }
  const findingText = (row: Row): string =>
    row.subject
      ? outline.irregularities(row.subject)
      : factsOf(row)
          .categories.map((code) => t.code("category", code))
          .join(", ");
  return (
    <Section title={t("related")} screenOnly>
      <List<Row>
        label={t("related")}
        queryKey={["controls", "related", pathOf(resultId), consignment, firms]}
        load={load}
        empty={t("noneLinked")}
        columns={[
          { title: c("reference"), cell: (it) => <Link href={pathOf(it)}>{it.reference ?? it.id}</Link> },
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          { title: t("controlled"), cell: (it) => it.happened && <Day at={it.happened} /> },
          {
            title: t("finding"),
            cell: (row) => (
              <>
                <Status tone={toneOf(row)}>{t.code("finding", factsOf(row).finding)}</Status>
                <div>{findingText(row)}</div>
              </>
            ),
          },
          { title: t("inCommon"), text: (it) => it.shared },
        ]}
      />
      <small>
        {t("relatedHint", { days: CONTAINER_DAYS, count: RESULTS_PER_FIRM })} {keysHint}{" "}
        {firms.length > 0 && (
          <Link href={`/controls?${new URLSearchParams({ operator: firms.map(([it]) => it).join(",") })}`}>
            {t("allOfFirms")}
          </Link>
        )}
      </small>
    </Section>
  );
}
