/** The page of one document, with its issuer and its validity. */
import { useQuery } from "@tanstack/react-query";
import { documentStanding, type Proven } from "precinto";
import { type ReactElement, useState } from "react";
import { Link } from "wouter";
import { api, ApiError, ok, type Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { Seal } from "../../proof/Seal";
import { DAY_MS, isoDay, useFormat, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Button, LinkButton } from "../../ui/fields";
import { Actions, Columns, Facts, Page, Section, Stack, TechnicalDetails } from "../../ui/layout";
import { Day, Hash, Issuer, Time, TransactionId, useMembers, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { Revoke } from "./Changes";
import { Movements, provesMovements } from "./Movements";
import { makesVoid, openedFile, toneOf } from "./parts";

type View = Schemas["DocumentView"];

/** Loads a document. Returns null if no member issued it, which is a normal result and not an error. */
async function load(document: string): Promise<View | null> {
  try {
    return (await ok(api.GET("/v1/documents/{document}", { params: { path: { document } } }))) as View;
  } catch (error) {
    if (error instanceof ApiError && error.code === "unknown-document") return null;
    throw error;
  }
}

export function Document({ digest }: { digest: string }): ReactElement {
  const t = useText("documents", "common");
  const query = useQuery({ queryKey: ["documents", digest], queryFn: () => load(digest), gcTime: 0 });
  const file = openedFile(digest);
  return (
    <Page
      title={query.data ? t.code("kind", query.data.kind) : t("document")}
      lead={file?.name}
      actions={<LinkButton href="/documents">{t("checkAnother")}</LinkButton>}
    >
      <Loaded query={query}>
        {(view) => (
          <Columns margin={<Provenance digest={digest} view={view} />}>
            {view ? (
              <>
                <DocumentVerdict view={view} isFromFile={Boolean(file)} />
                <Details view={view} />
                {view.goods && <Goods goods={view.goods} />}
                {view.movements && <Movements movements={view.movements} />}
              </>
            ) : (
              <Stack>
                <Verdict tone="ended">{t("unknown")}</Verdict>
                <p>{t("unknownHint")}</p>
              </Stack>
            )}
          </Columns>
        )}
      </Loaded>
    </Page>
  );
}

/** The statuses that an issuer or a holder records to end a document. */
const ENDED = ["revoked", "replaced", "surrendered"];

/** The document's verdict. `isFromFile` says whether this browser computed the digest from a file. */
function DocumentVerdict({ view, isFromFile }: { view: View; isFromFile: boolean }): ReactElement {
  const t = useText("documents", "common");
  const format = useFormat();
  const members = useMembers();
  const { member, hasAnyRole } = useSession();
  const [isRevokeOpen, setRevokeOpen] = useState(false);
  const values = {
    issuer: members.name(view.issuer),
    issued: format.day(view.issued_ms),
    day: view.issuer_left_ms ? format.day(view.issuer_left_ms) : "",
    from: format.day(view.valid_from),
    until: view.valid_until ? format.day(view.valid_until) : "",
  };
  return (
    <Stack>
      <Verdict tone={toneOf(view.standing)} detail={isFromFile && view.standing === "valid" && t("unchanged")}>
        {t(`verdict.${view.standing}` as "verdict.valid", values)}
      </Verdict>
      {hasAnyRole("officer") && view.issuer === member && !makesVoid(view.reason ?? "") && (
        <Actions>
          <Button onClick={() => setRevokeOpen(true)}>{t("revoke")}</Button>
        </Actions>
      )}
      {isRevokeOpen && (
        <Revoke digest={view.document} hasEnded={ENDED.includes(view.standing)} onClose={() => setRevokeOpen(false)} />
      )}
    </Stack>
  );
}

function Details({ view }: { view: View }): ReactElement {
  const t = useText("documents", "common");
  // `title` is the ownership of a transferable document, such as a bill of lading.
  const { title, reason, replaces, replaced_by } = view;
  const link = (digest: string): ReactElement => <Link href={`/documents/${digest}`}>{t("openOther")}</Link>;
  return (
    <Section title={t("details")}>
      <Facts
        items={[
          [t("reason"), reason && t.code("reason", reason)],
          [t("replacedBy"), replaced_by && link(replaced_by)],
          [t("validFrom"), <Day at={view.valid_from} />],
          [t("validUntil"), view.valid_until ? <Day at={view.valid_until} /> : t("noEnd")],
          [t(title?.holder ? "heldSince" : "surrenderedAt"), title && <Time at={title.since_ms} />],
          [t("transfers"), title?.number],
          [t("replaces"), replaces && link(replaces)],
        ]}
      />
    </Section>
  );
}

/**
 * A table of the goods under an ATA carnet. It shows how many pieces of each item are in each territory or in transit.
 */
function Goods({ goods }: { goods: Schemas["GoodsView"][] }): ReactElement {
  const t = useText("documents");
  const format = useFormat();
  const members = useMembers();
  return (
    <Section title={t("goods")}>
      <Table
        label={t("pieces")}
        rows={[...(goods[0]?.pieces.keys() ?? [])]}
        empty=""
        columns={[
          { title: t("item"), text: (item) => item + 1 },
          ...goods.map(({ place, pieces }) => ({
            title: place ? members.name(place) : t("inTransit"),
            numeric: true,
            text: (item: number) => format.number(pieces[item] ?? 0),
          })),
        ]}
      />
    </Section>
  );
}

/**
 * Whether the proof matches the document on the page. For an unknown file, the proof must show that no such document
 * exists.
 */
function proofMatchesPage(proof: Proven, digest: string, shown: View | null): boolean {
  const listing = proof.claims
    .map((it) => (it.kind === "listing" ? it.documents : null))
    .find((it) => it?.digest === digest);
  const proven = listing?.found[0];
  if (!proven || !shown?.as_of) return listing?.found.length === 0 && shown === null;
  if (proven.kind === "ata-carnet" && !provesMovements(proof, digest, shown.movements ?? [])) return false;
  const day = (days: number | null): string | null => (days === null ? null : isoDay(days * DAY_MS));
  const pairs = [
    [proven.digest, shown.document],
    [proven.kind, shown.kind],
    [proven.issuer, shown.issuer],
    [proven.issuerLeft?.toString(), shown.issuer_left_ms?.toString()],
    [documentStanding(proven, BigInt(shown.as_of.time_ms)), shown.standing],
    [day(proven.validFrom), shown.valid_from],
    [day(proven.validUntil), shown.valid_until],
    [proven.transaction, shown.transaction],
    [Number(proven.issuedMs), shown.issued_ms],
    [proven.reason, shown.reason],
    [proven.replaces, shown.replaces],
    [proven.replacedBy, shown.replaced_by],
    [proven.title?.holder, shown.title?.holder],
    [proven.title?.number, shown.title?.number],
    [proven.title && Number(proven.title.sinceMs), shown.title?.since_ms],
  ];
  return pairs.every(([inProof, onPage]) => (inProof ?? null) === (onPage ?? null));
}

function Provenance({ digest, view }: { digest: string; view: View | null }): ReactElement {
  const t = useText("documents");
  const c = useText("common");
  const members = useMembers();
  const at = view?.as_of ? String(view.as_of.time_ms) : undefined;
  const params = { path: { document: digest }, query: { at } };
  return (
    <>
      <Seal
        queryKey={[
          digest,
          view?.standing,
          view?.reason,
          view?.issuer_left_ms,
          view?.title?.number,
          view?.replaced_by,
          view?.movements,
        ]}
        name={`document-${digest.slice(0, 8)}`}
        limits={view?.goods && t("proofLimits")}
        load={() => ok(api.GET("/v1/documents/{document}/proof", { params, parseAs: "arrayBuffer" }))}
        matchesPage={(proven) => proofMatchesPage(proven, digest, view)}
      />
      {view && (
        <Facts
          items={[
            [
              t("issuer"),
              <>
                <Issuer id={view.issuer} />
                <div>{members.find(view.issuer)?.name}</div>
              </>,
            ],
            [c("recorded"), <Time at={view.issued_ms} />],
          ]}
        />
      )}
      <TechnicalDetails
        items={[
          [c("digest"), <Hash value={digest} showInFull />],
          [t("holder"), view?.title?.holder && <Hash value={view.title.holder} showInFull />],
          [c("transaction"), view && <TransactionId id={view.transaction} />],
        ]}
      />
    </>
  );
}
