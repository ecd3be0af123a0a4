/** What happened to a result after it was filed: its versions, and the partners that hold and read it. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok, type Schemas } from "../../api/client";
import { useText } from "../../text";
import { common } from "../../text/common";
import { Loaded } from "../../ui/feedback";
import { Section } from "../../ui/layout";
import { Day, Member, Status, Time, TransactionId } from "../../ui/marks";
import { allPages, Table } from "../../ui/tables";
import css from "./controls.module.css";
import { get, type Json } from "./json";
import { messages } from "./messages";
import { type Id, pathOf, type } from "./records";
import { useWords } from "./words";

type Version = Schemas["VersionAnswer"];
type Holder = Schemas["HolderAnswer"];

export function Versions({ member, id }: Id): ReactElement {
  const [t, c, words] = [useText(messages), useText(common), useWords()];
  const query = useQuery({
    queryKey: ["controls", "versions", member, id],
    gcTime: 0,
    queryFn: () =>
      allPages(async (cursor) => {
        const params = { path: { type, id }, query: { member, from: cursor ? Number(cursor) : undefined } };
        const page = await ok(api.GET("/v1/records/{type}/{id}/versions", { params }));
        return { rows: page.versions, next: page.next?.toString() };
      }),
  });
  const author = (it: Version): string =>
    it.withdrawn ? "" : words.value("/author/pseudonym", get(it.author as Json, "/pseudonym"));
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
                    className={css.reference}
                    href={pathOf(it) + (it === versions.at(-1) ? "" : `?version=${it.version}`)}
                  >
                    {t("versionNo", { version: it.version })}
                  </Link>
                ),
              },
              { title: t("change"), cell: (it) => <Changes of={it} /> },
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

function Changes({ of }: { of: Version }): ReactElement {
  const [t, words] = [useText(messages), useWords()];
  if (of.withdrawn) return <>{`${t("withdrawn")}: ${t.code("withdrawal", of.withdrawn)}`}</>;
  // The row already has the time and the author.
  const changes = of.changes?.filter((it) => it.pointer !== "/entered" && it.pointer !== "/author/pseudonym") ?? [];
  if (changes.length === 0) return <>{t(of.version === 1 ? "firstVersion" : "corrected")}</>;
  return (
    <ul className={css.changes}>
      {changes.map(({ pointer, before, after }) => (
        <li key={pointer}>
          {words.path(pointer)}: {before !== undefined && <del>{words.value(pointer, before as Json)}</del>}{" "}
          {after !== undefined && <ins>{words.value(pointer, after as Json)}</ins>}
        </li>
      ))}
      {of.more_changes ? <li>{t("moreChanges", { count: of.more_changes })}</li> : null}
    </ul>
  );
}

export function Holders({ id }: { id: string }): ReactElement {
  const [t, c] = [useText(messages), useText(common)];
  const query = useQuery({
    queryKey: ["controls", "holders", id],
    gcTime: 0,
    queryFn: () => ok(api.GET("/v1/records/{type}/{id}/holders", { params: { path: { type, id } } })),
  });
  function reads({ readers }: Holder): ReactElement[] | string {
    const counts = new Map<string, number>();
    for (const { training, roles, count } of readers) {
      const who = training ? t("purpose.risk-model-training") : roles.map((it) => c.code("role", it)).join(", ");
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
                title: t("agreement"),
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
