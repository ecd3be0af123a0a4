/** What happened to a record after it was filed: its versions, and the partners that hold and read it. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { Link, useLocation } from "wouter";
import { api, ok, type Schemas } from "../api/client";
import { usePerson } from "../api/session";
import { useText } from "../text";
import { Loaded } from "../ui/feedback";
import { Section } from "../ui/layout";
import { Day, Member, Status, Time, TransactionId } from "../ui/marks";
import { allPages, Table } from "../ui/tables";
import { type Json, textAt } from "./json";
import type { Shown } from "./record";
import css from "./records.module.css";

export type Version = Schemas["VersionAnswer"];
type Holder = Schemas["HolderAnswer"];

interface Props extends Shown {
  /** Describes a version that is neither the first nor a withdrawal. */
  change: (version: Version, before: Version) => ReactNode;
}

export function Versions({ subject: { type, section }, record: { member, id }, change }: Props): ReactElement {
  const [t, c, person, [path]] = [useText("records"), useText("common"), usePerson(), useLocation()];
  const query = useQuery({
    queryKey: [section, "versions", member, id],
    gcTime: 0,
    queryFn: () =>
      allPages(async (cursor) => {
        const params = { path: { type, id }, query: { member, from: cursor ? Number(cursor) : undefined } };
        const page = await ok(api.GET("/v1/records/{type}/{id}/versions", { params }));
        return { rows: page.versions, next: page.next?.toString() };
      }),
  });
  function describe(it: Version, before: Version | undefined): ReactNode {
    if (it.withdrawn) return `${c("withdrawn")}: ${t.code("withdrawal", it.withdrawn)}`;
    return before ? change(it, before) : t("firstVersion");
  }
  function author(it: Version): string {
    const pseudonym = it.withdrawn ? "" : textAt(it.author as Json, "/pseudonym");
    return pseudonym && (person(pseudonym) ?? `${pseudonym.slice(0, 8)}…`);
  }
  return (
    <Section title={t("versions")}>
      <Loaded query={query}>
        {(versions) => (
          <Table
            label={c("change")}
            rows={versions.toReversed()}
            empty=""
            columns={[
              {
                title: c("version"),
                cell: (it) => (
                  <Link
                    className={css.reference}
                    href={path + (it === versions.at(-1) ? "" : `?version=${it.version}`)}
                  >
                    {c("versionNo", { version: it.version })}
                  </Link>
                ),
              },
              { title: c("change"), cell: (it) => describe(it, versions[versions.indexOf(it) - 1]) },
              {
                title: c("recorded"),
                cell: (it) => (
                  <>
                    <Time at={it.recorded_ms} />
                    <p>{author(it)}</p>
                  </>
                ),
              },
              { title: c("transaction"), cell: (it) => <TransactionId id={it.transaction} /> },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}

export function Holders({ subject: { type, section }, record: { id } }: Shown): ReactElement {
  const [t, c] = [useText("records"), useText("common")];
  const query = useQuery({
    queryKey: [section, "holders", id],
    gcTime: 0,
    queryFn: () => ok(api.GET("/v1/records/{type}/{id}/holders", { params: { path: { type, id } } })),
  });
  function reads({ readers }: Holder): ReactElement[] | string {
    const counts = new Map<string, number>();
    for (const { training, roles, count } of readers) {
      const who = training ? t("purpose.risk-model-training") : roles.map((it) => c.code("accountRole", it)).join(", ");
      counts.set(who, (counts.get(who) ?? 0) + count);
    }
    return counts.size === 0
      ? t("noReads")
      : [...counts].map(([who, count]) => <p key={who}>{t("readBy", { who, count })}</p>);
  }
  function status({ destroyed_ms, verified }: Holder): ReactElement {
    if (destroyed_ms) return <Status tone="neutral">{t("copy.erased")}</Status>;
    return (
      <Status tone={verified ? "valid" : "suspended"}>{t(verified ? "copy.verified" : "copy.unconfirmed")}</Status>
    );
  }
  return (
    <Section title={t("holders")}>
      <Loaded query={query}>
        {({ holders }) => (
          <Table
            label={t("delivered")}
            rows={holders}
            empty={t("noHolders")}
            columns={[
              { title: c("administration"), cell: (it) => <Member id={it.member} /> },
              {
                title: c("agreement"),
                cell: (it) => <Link href={`/sharing/agreements/${it.agreement}`}>{it.agreement}</Link>,
              },
              { title: t("delivered"), cell: (it) => <Day at={it.given_ms} /> },
              { title: c("status"), cell: status },
              { title: t("reads"), cell: reads },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}
