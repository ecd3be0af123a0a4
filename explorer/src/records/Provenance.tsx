/** The margin of a record's page: its seal, its entry on the ledger, and the terms under which it is shared. */
import { type Proven, toHex } from "precinto";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../api/client";
import { usePerson } from "../api/session";
import { Seal } from "../proof/Seal";
import { useText } from "../text";
import { Facts, TechnicalDetails } from "../ui/layout";
import { Day, Member, Time, TransactionId } from "../ui/marks";
import type { Shown } from "./record";

/** Whether the proof has this version, with the facts that the page shows. */
function supports({ claims }: Proven, shown: Shown["record"]): boolean {
  const versions = claims.flatMap((claim) => (claim.kind === "listing" && claim.versions) || []);
  const proven = versions.find((it) => it.member === shown.member && it.id === shown.id && it.number === shown.version);
  return (
    proven !== undefined &&
    toHex(proven.commitment) === shown.public.commitment &&
    Number(proven.recordedMs) === shown.recorded_ms &&
    proven.withdrawn === (shown.withdrawn ?? null) &&
    Object.entries(shown.public.facts).every(([name, value]) => String(proven.facts[name]) === String(value))
  );
}

/** `limits` says what the seal does not prove. `author` is the pseudonym of the person who entered the record. */
export function Provenance({
  subject: { type },
  record,
  limits,
  author,
}: Shown & { limits: string; author?: string }): ReactElement {
  const [t, c, person] = [useText("records"), useText("common"), usePerson()];
  const { member, id, sharing } = record;
  const agreements = sharing?.agreements.map((it) => (
    <p key={it}>
      <Link href={`/sharing/agreements/${it}`}>{it}</Link>
    </p>
  ));
  return (
    <>
      <Seal
        queryKey={[type, member, id, record.transaction]}
        name={`${type}-${id}`}
        limits={limits}
        load={() =>
          ok(
            api.POST("/v1/records/{type}/proof", {
              params: { path: { type } },
              body: { records: [{ member, id }] },
              parseAs: "arrayBuffer",
            }),
          )
        }
        supports={(proven) => supports(proven, record)}
      />
      <Facts
        items={[
          [c("administration"), <Member id={member} />],
          [t("enteredBy"), person(author)],
          [c("version"), record.version],
          [c("recorded"), <Time at={record.recorded_ms} />],
          [c("approvedBy"), person(record.public.approved_by)],
          [c("agreement"), agreements?.length ? agreements : undefined],
          [t("purposes"), sharing?.purposes.map((it) => t.code("purpose", it)).join(", ")],
          [t("keepUntil"), sharing?.keep_until_ms && <Day at={sharing.keep_until_ms} />],
        ]}
      />
      <TechnicalDetails items={[[c("transaction"), <TransactionId id={record.transaction} />]]} />
    </>
  );
}
