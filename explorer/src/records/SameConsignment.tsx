/** The scans of a control result's consignment, or the results of a scan's. Outlines report no read to the owners. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../api/client";
import { useSession } from "../api/session";
import { DAY_MS, useFormat, useText } from "../text";
import { Section } from "../ui/layout";
import { Day, Member } from "../ui/marks";
import { allPages, List } from "../ui/tables";
import { type Json, textAt } from "./json";
import { recordPath } from "./paths";
import type { Result } from "./results";

/** Containers are reused, so a container links only records that are at most this far apart. */
export const CONTAINER_DAYS = 30;

interface Props {
  /** The type of the records to list. */
  type: "control-result" | "reference-data";
  /** The identifiers and the time of the page's record. An agreement may withhold any of them. */
  identifiers: Json[];
  at?: string;
}

/** A record with what it has in common with the page's record. */
export type Row = Result & { shared: string };

function usable({ identifiers, at = "" }: Props): { scheme: string; value: string }[] {
  return identifiers
    .map((it) => ({ scheme: textAt(it, "/scheme"), value: textAt(it, "/value") }))
    .filter(({ scheme, value }) => scheme && value && (scheme !== "container" || Date.parse(at)));
}

/** Returns the outlines of the records of a consignment that are not withdrawn. */
export async function ofConsignment(props: Props): Promise<Row[]> {
  const time = Date.parse(props.at ?? "");
  const rows = new Map<string, Row>();
  const near = { from: String(time - CONTAINER_DAYS * DAY_MS), until: String(time + CONTAINER_DAYS * DAY_MS) };
  for (const { scheme, value } of usable(props)) {
    const query = { identifier: `${scheme} ${value}`, outline: true, ...(scheme === "container" && near) };
    const found = await allPages(async (cursor) => {
      const params = { path: { type: props.type }, query: { ...query, cursor } };
      const page = await ok(api.GET("/v1/records/{type}", { params }));
      return { rows: page.records, next: page.next };
    });
    for (const it of found) if (!it.withdrawn) rows.set(`${it.member}/${it.id}`, { ...it, shared: value });
  }
  return [...rows.values()];
}

export function SameConsignment(props: Props): ReactElement | null {
  const t = useText("resultLinks");
  const c = useText("common");
  const format = useFormat();
  const session = useSession();
  const { type, at } = props;
  if (usable(props).length === 0 || !recordPath(session, { type, member: "", id: "" })) return null;
  const ofScans = type === "reference-data";
  return (
    <Section title={t(ofScans ? "scans" : "results")} screenOnly>
      <List<Row>
        label={t("linked")}
        queryKey={[ofScans ? "library" : "controls", "consignment", usable(props), at]}
        load={async () => ({ rows: await ofConsignment(props) })}
        empty={t("noneLinked")}
        columns={[
          {
            title: c("reference"),
            cell: (it) => <Link href={recordPath(session, { ...it, type }) ?? ""}>{it.reference ?? it.id}</Link>,
          },
          { title: c("administration"), cell: (it) => <Member id={it.member} /> },
          { title: t("shared"), cell: (it) => <code>{it.shared}</code> },
          { title: t(ofScans ? "scanned" : "controlled"), cell: (it) => it.happened && <Day at={it.happened} /> },
          { title: t(ofScans ? "controlled" : "scanned"), text: () => at && format.day(at) },
        ]}
      />
      <small>{t("reused", { days: CONTAINER_DAYS })}</small>
    </Section>
  );
}
