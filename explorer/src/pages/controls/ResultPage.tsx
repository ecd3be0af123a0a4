/** One control result: what did the administration find? */
import { useQuery } from "@tanstack/react-query";
import { type Proven, toHex } from "precinto";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../../api/client";
import { usePerson, useSession } from "../../api/session";
import { Seal } from "../../proof/Seal";
import { useFormat, useText } from "../../text";
import { common } from "../../text/common";
import { Loaded, Note } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Columns, Facts, Page, Stack } from "../../ui/layout";
import { Day, Member, Time, TransactionId, useMembers, Verdict } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { Content } from "./Content";
import { Holders, Versions } from "./History";
import { type JsonObject, listAt, textAt } from "./json";
import { messages } from "./messages";
import { OwnerActions } from "./OwnerActions";
import { documentOf, factsOf, type Id, pathOf, reload, type Result, toneOf, type, useResult } from "./records";
import { fieldsOf, isRequired } from "./schema";
import { useWords } from "./words";

export function ResultPage(id: Id): ReactElement {
  const [t, format, { member }] = [useText(messages), useFormat(), useSession()];
  const version = Number(useFilters("version").value.version) || undefined;
  const query = useResult(id, version);
  const document = query.data && documentOf(query.data);
  const [reference, controlled] = [textAt(document, "/reference"), textAt(document, "/controlled")];
  const when = query.data && (controlled ? format.day(controlled) : format.month(factsOf(query.data).month));
  return (
    <Page
      title={reference || t("oneResult")}
      lead={[reference && t("oneResult"), when, textAt(document, "/place")].filter(Boolean).join(" · ")}
    >
      <Loaded query={query}>
        {(result) => (
          <Columns margin={<Provenance result={result} />}>
            <Stack>
              {version && (
                <Note tone="suspended">
                  {t("earlier", { version })} <Link href={pathOf(id)}>{t("showCurrent")}</Link>
                </Note>
              )}
              <Answer result={result} />
              {result.sharing?.agreements.length === 0 && <Note tone="suspended">{t("uncovered")}</Note>}
              {result.partial && <p>{t("partial")}</p>}
              {!document && <NotHeld final={Boolean(result.withdrawn)} />}
              {id.member === member && <OwnerActions result={result} current={!version} />}
            </Stack>
            {document && <Shared document={document} result={result} />}
            {(version || result.version > 1) && <Versions {...id} />}
            {id.member === member && <Holders id={id.id} />}
          </Columns>
        )}
      </Loaded>
    </Page>
  );
}

function Answer({ result }: { result: Result }): ReactElement {
  const [t, format, members, words] = [useText(messages), useFormat(), useMembers(), useWords()];
  const { finding, categories } = factsOf(result);
  const types = listAt(documentOf(result), "/irregularities")
    .map((it) => textAt(it, "/type"))
    .filter(Boolean);
  const found =
    types.length > 0
      ? [...new Set(types)].map((it) => words.value("/irregularities/0/type", it))
      : categories.map((it) => t.code("category", it));
  const details = result.withdrawn ? [t.code("withdrawal", result.withdrawn)] : found;
  const values = { owner: members.name(result.member), day: format.day(result.recorded_ms) };
  return (
    <Verdict tone={toneOf(result)} then={details.map((it) => `${it}.`).join(" ")}>
      {t(`verdict.${result.withdrawn ? "withdrawn" : finding}` as "verdict.withdrawn", values)}
    </Verdict>
  );
}

function NotHeld({ final }: { final: boolean }): ReactElement {
  const [t, c] = [useText(messages), useText(common)];
  return (
    <Note>
      <p>{t("notHeld")}</p>
      {!final && (
        <Button kind="link" onClick={reload}>
          {c("retry")}
        </Button>
      )}
    </Note>
  );
}

/** The content with its withheld fields. A record does not name those, but the agreement that covers it does. */
function Shared({ document, result }: { document: JsonObject; result: Result }): ReactElement {
  const ids = (result.partial && result.sharing?.agreements) || [];
  const { data = [] } = useQuery({
    queryKey: ["agreements", "withheld", ids],
    async queryFn() {
      const agreements = await Promise.all(
        ids.map((id) => ok(api.GET("/v1/agreements/{id}", { params: { path: { id } } }))),
      );
      const lists = agreements.map(({ terms }) => terms.shares.find((it) => it.type === type)?.withheld ?? []);
      // The agreement that withholds the fewest fields applies.
      return lists.toSorted((a, b) => a.length - b.length)[0] ?? [];
    },
  });
  const absent = fieldsOf("").filter((it) => isRequired(it) && !(it.slice(1) in document));
  return <Content document={document} withheld={result.partial ? [...data, ...absent] : []} />;
}

/** Whether the proof has this version, with the facts that the page shows. */
function supports({ claims }: Proven, shown: Result): boolean {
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

function Provenance({ result }: { result: Result }): ReactElement {
  const [t, c, person] = [useText(messages), useText(common), usePerson()];
  const { member, id, sharing } = result;
  const agreements = sharing?.agreements.map((it) => (
    <p key={it}>
      <Link href={`/sharing/agreements/${it}`}>{it}</Link>
    </p>
  ));
  return (
    <>
      <Seal
        queryKey={[type, member, id, result.transaction]}
        name={`${type}-${id}`}
        limits={t("proofLimits")}
        load={() =>
          ok(
            api.POST("/v1/records/{type}/proof", {
              params: { path: { type } },
              body: { records: [{ member, id }] },
              parseAs: "arrayBuffer",
            }),
          )
        }
        supports={(proven) => supports(proven, result)}
      />
      <Facts
        items={[
          [c("administration"), <Member id={member} />],
          [t("version"), result.version],
          [c("recorded"), <Time at={result.recorded_ms} />],
          [t("approvedBy"), person(result.public.approved_by)],
          [c("transaction"), <TransactionId id={result.transaction} />],
          [t("agreement"), agreements?.length ? agreements : undefined],
          [t("purposes"), sharing?.purposes.map((it) => t.code("purpose", it)).join(", ")],
          [t("keepUntil"), sharing?.keep_until_ms && <Day at={sharing.keep_until_ms} />],
        ]}
      />
    </>
  );
}
