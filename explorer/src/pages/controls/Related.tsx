/**
 * The results that are related to a control result: its follow-up controls, and results on the same consignment or
 * firm.
 */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../../api/client";
import { useSession } from "../../api/session";
import { CONTAINER_DAYS, findByConsignment, type Row } from "../../records/consignment";
import { type JsonObject, listAt, textAt } from "../../records/json";
import { useOutlineWords } from "../../records/outline";
import { factsOf, type Id, pathOf, type Result, toneOf, type } from "../../records/results";
import { useFormat, useText } from "../../text";
import { Section } from "../../ui/layout";
import { Day, Member, Status } from "../../ui/marks";
import { List } from "../../ui/tables";

/**
 * The operator roles that relate two results. Carriers and declarants serve many firms, and would link unrelated
 * results.
 */
const TRADERS = ["exporter", "importer", "seller", "buyer"];

/**
 * The number of recent results to show for each firm. Each partner's result that is shown is reported to its owner as a
 * read.
 */
const PER_FIRM = 10;

async function find(query: { identifier?: string; prompted_by?: string; limit?: number }): Promise<Result[]> {
  const params = { path: { type }, query: { ...query, outline: true, withdrawn: false } };
  return (await ok(api.GET("/v1/records/{type}", { params }))).records;
}

export function Related({ of, document }: { of: Id; document: JsonObject }): ReactElement {
  const t = useText("resultLinks", "controls", "codes");
  const c = useText("common");
  const format = useFormat();
  const { member } = useSession();
  const outline = useOutlineWords();
  const consignment = {
    type,
    identifiers: listAt(document, "/identifiers"),
    at: textAt(document, "/controlled"),
  } as const;
  const traders = listAt(document, "/operators")
    .filter((it) => TRADERS.includes(textAt(it, "/role")))
    .map((it) => ({ scheme: textAt(it, "/scheme"), value: textAt(it, "/value") }))
    .filter((it) => it.scheme && it.value);
  const firms = [...new Map(traders.map((it) => [`${it.scheme} ${it.value}`, format.identifier(it)]))];

  async function load(): Promise<{ rows: Row[] }> {
    const sharing = (shared: string) => (rows: Result[]) => rows.map((it): Row => ({ ...it, shared }));
    const lists = await Promise.all([
      of.member === member ? find({ prompted_by: of.id }).then(sharing(t("prompted"))) : [],
      findByConsignment(consignment).then((rows) => rows.filter((it) => !it.withdrawn)),
      ...firms.map(([identifier, name]) => find({ identifier, limit: PER_FIRM + 1 }).then(sharing(name))),
    ]);
    const rows = new Map<string, Row>();
    for (const it of lists.flat()) {
      const before = rows.get(pathOf(it));
      rows.set(pathOf(it), before ? { ...before, ...it, shared: `${before.shared}; ${it.shared}` } : it);
    }
    rows.delete(pathOf(of));
    return { rows: [...rows.values()] };
  }
  const found = (row: Row): string =>
    row.subject
      ? outline.found(row.subject)
      : factsOf(row)
          .categories.map((code) => t.code("category", code))
          .join(", ");
  return (
    <Section title={t("related")} screenOnly>
      <List<Row>
        label={t("related")}
        queryKey={["controls", "related", pathOf(of), consignment, firms]}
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
                <div>{found(row)}</div>
              </>
            ),
          },
          { title: t("inCommon"), text: (it) => it.shared },
        ]}
      />
      <small>
        {t("relatedHint", { days: CONTAINER_DAYS, count: PER_FIRM })}{" "}
        {firms.length > 0 && (
          <Link href={`/controls?${new URLSearchParams({ operator: firms.map(([it]) => it).join(",") })}`}>
            {t("allOfFirms")}
          </Link>
        )}
      </small>
    </Section>
  );
}
