/** The margin of a record's page: its seal (the emblem of its proof), its ledger entry, and its sharing terms. */
import { type Disclosed, type Proven, toHex } from "precinto";
import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import { api, ApiError, ok } from "../api/client";
import { usePerson } from "../api/session";
import { Seal } from "../proof/Seal";
import { useText } from "../text";
import { Facts, TechnicalDetails } from "../ui/layout";
import { Day, Member, Time, TransactionId } from "../ui/marks";
import type { RecordProps } from "./record";

/** Whether the proof contains the shown version of the record, with the same public facts. */
function versionMatches({ claims }: Proven, shown: RecordProps["record"]): boolean {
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

/** Fields of the private record that the proof discloses, if the node can prove them. */
interface Disclosure {
  /** JSON pointers, separated by commas. */
  fields: string;
  /** Whether the disclosed values are those that the page shows. */
  supports: (disclosed: Disclosed) => boolean;
  /** A text that says what the proof does not cover, when it discloses these fields. */
  limits: string;
  /** Instructions for using the proof. */
  usage: ReactNode;
}

interface Props extends RecordProps {
  /** A text that says which parts of the page the proof does not cover. */
  limits: string;
  /** The pseudonym of the person who entered the record. */
  author?: string;
  disclosure?: Disclosure;
}

function disclosureMatches({ disclosed }: Proven, shown: RecordProps["record"], disclosure?: Disclosure): boolean {
  if (!disclosed) return true;
  return toHex(disclosed.version.commitment) === shown.public.commitment && Boolean(disclosure?.supports(disclosed));
}

async function loadProof(
  type: string,
  { member, id, version }: RecordProps["record"],
  fields?: string,
): Promise<unknown> {
  const parseAs = "arrayBuffer";
  if (fields) {
    const params = { path: { type, id }, query: { member, version, fields } };
    try {
      return await ok(api.GET("/v1/records/{type}/{id}/proof", { params, parseAs }));
    } catch (error) {
      // A node that cannot disclose the fields of this version can still prove its public facts.
      if (!(error instanceof ApiError) || error.retryable || error.code === "unreachable") throw error;
    }
  }
  const body = { records: [{ member, id }] };
  return ok(api.POST("/v1/records/{type}/proof", { params: { path: { type } }, body, parseAs }));
}

export function Provenance({ kind: { type }, record, limits, author, disclosure }: Props): ReactElement {
  const t = useText("records");
  const c = useText("common");
  const person = usePerson();
  const { member, id, sharing } = record;
  const agreements = sharing?.agreements.map((agreement) => (
    <p key={agreement}>
      <Link href={`/sharing/agreements/${agreement}`}>{agreement}</Link>
    </p>
  ));
  return (
    <>
      <Seal
        queryKey={[type, member, id, record.transaction, disclosure?.fields]}
        name={`${type}-${id}`}
        limits={limits}
        disclosure={disclosure}
        load={() => loadProof(type, record, disclosure?.fields)}
        matchesPage={(proven) => versionMatches(proven, record) && disclosureMatches(proven, record, disclosure)}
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
