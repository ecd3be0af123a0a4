/** What the record says besides its images and annotations, its versions, and its provenance. */
import { useQuery } from "@tanstack/react-query";
import { type Proven, toHex } from "precinto";
import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import { api, ok, type Schemas } from "../../../api/client";
import { usePerson } from "../../../api/session";
import { Seal } from "../../../proof/Seal";
import { useFormat, useText } from "../../../text";
import { common } from "../../../text/common";
import { Loaded } from "../../../ui/feedback";
import { Facts, Section } from "../../../ui/layout";
import { Day, Member, Time, TransactionId, useMembers, Withheld } from "../../../ui/marks";
import { allPages, Table } from "../../../ui/tables";
import { scanPath, type } from "../library";
import { messages } from "./messages";
import { type Content, factsOf, type ScanData, type Stored } from "./record";
import css from "./scan.module.css";

type Version = Schemas["VersionAnswer"];

export function Details({ scan: { record, content } }: { scan: ScanData }): ReactElement {
  const [t, facts] = [useText(messages), factsOf(record)];
  const { captured, device, goods, taxonomy } = content ?? {};
  /** The schema requires these fields, so only their owner can have removed them. */
  const required = (value: ReactNode): ReactNode => value || (record.partial && <Withheld />);
  const lines = (entries: NonNullable<Content["goods"]>["found"]): ReactNode =>
    entries?.length
      ? entries.map(({ description, hs }, at) => <p key={at}>{[description, hs && `(${hs})`].join(" ")}</p>)
      : undefined;
  return (
    <Section title={t("details")}>
      <Facts
        items={[
          [t("nature"), t.code("nature", facts.nature)],
          [t("threats"), facts.categories.map((it) => t.code("category", it)).join(", ") || t("noThreats")],
          [t("irregularities"), goods?.irregularities?.map((it) => t.code("irregularity-types", it)).join(", ")],
          [t("concealment"), goods?.concealment && t.code("concealment-methods", goods.concealment)],
          [t("goods"), !goods && required(undefined)],
          [t("declared"), lines(goods?.declared)],
          [t("found"), lines(goods?.found)],
          [t("confirmed"), goods?.confirmed && t.code("confirmed", goods.confirmed)],
          [t("identifiers"), content?.identifiers?.flatMap((it) => it.value ?? []).join(", ")],
          [t("captured"), required(captured && <Time at={captured} />)],
          [t("scanner"), required([device?.maker, device?.model].filter(Boolean).join(" "))],
          [t("labelTable"), taxonomy && `${taxonomy.table} ${taxonomy.version}`],
          [t("licence"), t.code("licence", facts.licence)],
        ]}
      />
    </Section>
  );
}

export function Versions({ record: { member, id } }: { record: Stored }): ReactElement {
  const [t, c, format, members] = [useText(messages), useText(common), useFormat(), useMembers()];
  const query = useQuery({
    queryKey: ["scan", "versions", member, id],
    gcTime: 0,
    queryFn: () =>
      allPages(async (cursor) => {
        const params = { path: { type, id }, query: { member, from: cursor ? Number(cursor) : undefined } };
        const page = await ok(api.GET("/v1/records/{type}/{id}/versions", { params }));
        return { rows: page.versions, next: page.next?.toString() };
      }),
  });
  function change(it: Version, before: Version | undefined): string {
    if (it.withdrawn) return t.code("withdrawal", it.withdrawn);
    if (!before) return t("firstVersion");
    const partners = it.public.endorsed_by.filter((member) => !before.public.endorsed_by.includes(member));
    if (partners.length > 0 && it.public.commitment === before.public.commitment)
      return t("agreedBy", { partners: format.list(partners.map(members.name)) });
    const changed = (field: string) => it.changes?.filter(({ pointer }) => pointer.split("/")[1] === field) ?? [];
    if (changed("adjudication").some(({ after }) => after !== undefined && after !== null)) return t("adjudication");
    return t(changed("annotations").length + changed("agreement").length > 0 ? "annotated" : "corrected");
  }
  return (
    <Section title={t("versions")}>
      <Loaded query={query}>
        {(versions) => (
          <Table
            label={t("change")}
            rows={versions.toReversed()}
            empty=""
            columns={[
              {
                title: t("version"),
                cell: (it) => (
                  <Link
                    className={css.nowrap}
                    href={scanPath(it) + (it === versions.at(-1) ? "" : `?version=${it.version}`)}
                  >
                    {t("versionNo", { version: it.version })}
                  </Link>
                ),
              },
              { title: t("change"), text: (it) => change(it, versions[versions.indexOf(it) - 1]) },
              { title: c("recorded"), cell: (it) => <Time at={it.recorded_ms} /> },
              { title: c("transaction"), cell: (it) => <TransactionId id={it.transaction} /> },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}

/** Whether the proof has this version, with the facts that the page shows. */
function supports({ claims }: Proven, shown: Stored): boolean {
  const versions = claims.flatMap((claim) => (claim.kind === "listing" && claim.versions) || []);
  const proven = versions.find((it) => it.member === shown.member && it.id === shown.id && it.number === shown.version);
  return (
    proven !== undefined &&
    toHex(proven.commitment) === shown.public.commitment &&
    Number(proven.recordedMs) === shown.recorded_ms &&
    proven.withdrawn === (shown.withdrawn ?? null) &&
    Object.entries(factsOf(shown)).every(([name, value]) => String(proven.facts[name]) === String(value))
  );
}

export function Provenance({ scan: { record, content } }: { scan: ScanData }): ReactElement {
  const [t, c, person] = [useText(messages), useText(common), usePerson()];
  const { member, id, sharing } = record;
  const agreements = sharing?.agreements.map((it) => (
    <p key={it}>
      <Link href={`/sharing/agreements/${it}`}>{it}</Link>
    </p>
  ));
  const body = { records: [{ member, id }] };
  return (
    <>
      <Seal
        queryKey={[type, member, id, record.transaction]}
        name={`${type}-${id}`}
        limits={t("proofLimits")}
        load={() =>
          ok(api.POST("/v1/records/{type}/proof", { params: { path: { type } }, body, parseAs: "arrayBuffer" }))
        }
        supports={(proven) => supports(proven, record)}
      />
      <Facts
        items={[
          [c("administration"), <Member id={member} />],
          [t("enteredBy"), person(content?.author)],
          [t("version"), record.version],
          [c("recorded"), <Time at={record.recorded_ms} />],
          [t("approvedBy"), person(record.public.approved_by)],
          [c("transaction"), <TransactionId id={record.transaction} />],
          [t("agreement"), agreements?.length ? agreements : undefined],
          [t("purposes"), sharing?.purposes.map((it) => t.code("purpose", it)).join(", ")],
          [t("keepUntil"), sharing?.keep_until_ms && <Day at={sharing.keep_until_ms} />],
        ]}
      />
    </>
  );
}
