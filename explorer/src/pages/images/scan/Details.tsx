/** What the record says besides its images and annotations, and what each version changed. */
import type { ReactElement, ReactNode } from "react";
import type { Version } from "../../../records/History";
import { useFormat, useText } from "../../../text";
import { Facts, Section } from "../../../ui/layout";
import { Time, useMembers, Withheld } from "../../../ui/marks";
import { type Content, factsOf, type ScanData } from "./record";

export function Details({ scan: { record, content } }: { scan: ScanData }): ReactElement {
  const [t, facts] = [useText("scan", "images", "codes", "common"), factsOf(record)];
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
          [t("consignment"), content?.identifiers?.flatMap((it) => it.value ?? []).join(", ")],
          [t("captured"), required(captured && <Time at={captured} />)],
          [t("scanner"), required([device?.maker, device?.model].filter(Boolean).join(" "))],
          [t("labelTable"), taxonomy && `${taxonomy.table} ${taxonomy.version}`],
          [t("licence"), t.code("licence", facts.licence)],
        ]}
      />
    </Section>
  );
}

export function useChange(): (version: Version, before: Version) => string {
  const [t, format, members] = [useText("scan", "records"), useFormat(), useMembers()];
  return (it, before) => {
    const partners = it.public.endorsed_by.filter((member) => !before.public.endorsed_by.includes(member));
    if (partners.length > 0 && it.public.commitment === before.public.commitment)
      return t("agreedBy", { partners: format.list(partners.map(members.name)) });
    const changed = (field: string) => it.changes?.filter(({ pointer }) => pointer.split("/")[1] === field) ?? [];
    if (changed("adjudication").some(({ after }) => after !== undefined && after !== null)) return t("adjudication");
    return t(changed("annotations").length + changed("agreement").length > 0 ? "annotated" : "corrected");
  };
}
