/** The history of a record: its versions, and the partners that hold and have read it. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { Link, useLocation } from "wouter";
import { api, ok, type Schemas } from "../api/client";
import { usePerson, useSession } from "../api/session";
import { useText } from "../text";
import { Loaded } from "../ui/feedback";
import { Section } from "../ui/layout";
import { Day, Member, Recorded } from "../ui/marks";
import { allPages, Table } from "../ui/tables";
import { EraseReplaced } from "./Erase";
import { type Json, textAt } from "./json";
import { documentOf, reload, type RecordProps } from "./record";
import css from "./records.module.css";
import { HolderReads, HolderState, isGone, ReportsSince, State, useWithdrawnLabel } from "./State";

export type Version = Schemas["VersionAnswer"];

interface Props extends RecordProps {
  /** Describes a version that is neither the first nor a withdrawal. */
  describeChange: (version: Version, previous: Version) => ReactNode;
}

export function Versions({ kind, record, describeChange }: Props): ReactElement {
  const { type, section } = kind;
  const { member, id } = record;
  const session = useSession();
  const withdrawnLabel = useWithdrawnLabel();
  const t = useText("records");
  const c = useText("common");
  const person = usePerson();
  const [path] = useLocation();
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
  function describe(version: Version, previous: Version | undefined): ReactNode {
    if (version.withdrawn) return withdrawnLabel(version.withdrawn);
    return previous ? describeChange(version, previous) : t("firstVersion");
  }
  function author(version: Version): string {
    const pseudonym = version.withdrawn ? "" : textAt(version.author as Json, "/pseudonym");
    return pseudonym && (person(pseudonym) ?? `${pseudonym.slice(0, 8)}…`);
  }
  const newest = query.data?.at(-1);
  const eraseButton = newest &&
    member === session.member &&
    session.hasAnyRole("supervisor") &&
    query.data?.some((it) => it.state === "replaced") && (
      <EraseReplaced
        {...{ type, id }}
        name={textAt(documentOf(record), "/reference")}
        newest={newest.version}
        onErased={() => reload(kind)}
      />
    );
  return (
    <Section title={t("versions")} actions={eraseButton}>
      <Loaded query={query}>
        {(versions) => (
          <Table
            label={c("change")}
            rows={versions.toReversed()}
            empty=""
            columns={[
              {
                title: c("version"),
                cell: (version) => (
                  <>
                    <Link
                      className={css.reference}
                      href={path + (version === versions.at(-1) ? "" : `?version=${version.version}`)}
                    >
                      {c("versionNo", { version: version.version })}
                    </Link>
                    {(version.state === "replaced" || isGone(version)) && <State copy={{ state: version.state }} />}
                  </>
                ),
              },
              { title: c("change"), cell: (it) => describe(it, versions[versions.indexOf(it) - 1]) },
              {
                title: c("recorded"),
                cell: (version) => (
                  <>
                    <Recorded {...version} />
                    <p>{author(version)}</p>
                  </>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}

export function Holders({ kind: { type, section }, record: { id } }: RecordProps): ReactElement {
  const t = useText("records");
  const c = useText("common");
  const query = useQuery({
    queryKey: [section, "holders", id],
    gcTime: 0,
    queryFn: () => ok(api.GET("/v1/records/{type}/{id}/holders", { params: { path: { type, id } } })),
  });
  return (
    <Section title={t("holders")} screenOnly>
      <ReportsSince ms={query.data?.reports_since_ms} />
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
              { title: c("status"), cell: (it) => <HolderState holder={it} /> },
              { title: t("reads"), cell: (it) => <HolderReads holder={it} emptyText={t("noReads")} /> },
            ]}
          />
        )}
      </Loaded>
    </Section>
  );
}
