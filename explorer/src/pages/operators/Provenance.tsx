/**
 * The proof and the origin of an operator's page. The proof of an own operator states the status. The proof of a
 * partner's operator is that of a checked list with one row, which also states the eligibility at this border.
 */
import { type Proven, type ProvenList, verifyList } from "precinto";
import { type ReactElement, type Ref, useState } from "react";
import { api, ok } from "../../api/client";
import { usePerson, useSession } from "../../api/session";
import { Seal } from "../../proof/Seal";
import { pinnedTrust } from "../../proof/trust";
import { listProof } from "../../shared/withholdings";
import { DAY_MS, isoDay, useText } from "../../text";
import { Facts, TechnicalDetails } from "../../ui/layout";
import { Member, Time, TransactionId, useMembers } from "../../ui/marks";
import { isEligible, type State } from "./state";

/** Whether the proof contains the same history as the page, and yields the same status and terms. */
function provesStatus({ claims }: Proven, { authorization: shown, asOf, history }: State): boolean {
  const provenAuthorizations = claims.flatMap(
    (claim) => (claim.kind === "listing" && claim.authorizations?.found) || [],
  );
  const match = provenAuthorizations.find((it) => it.member === shown.member && it.number === shown.number);
  const proven = match?.standing(BigInt(asOf.effective_ms), BigInt(asOf.time_ms));
  if (!match || !proven) return false;
  if (String(match.issuerLeft ?? "") !== String(shown.issuer_left_ms ?? "")) return false;
  const { types, roles, validUntil, identifier } = proven.terms;
  const day = (days: number | null): string | undefined => (days === null ? undefined : isoDay(days * DAY_MS));
  const inProof = [
    [proven.standing, Number(proven.sinceMs), day(proven.validFrom), day(validUntil), types, roles, identifier?.[1]],
    match.history.map((it) => [it.transaction, it.action, Number(it.effectiveMs), it.reason, it.reference]),
  ];
  const onPage = [
    [
      shown.standing,
      shown.since_ms,
      shown.valid_from,
      shown.valid_until,
      shown.types,
      shown.roles,
      shown.identifier?.value,
    ],
    history.map((it) => [it.transaction, it.action, it.effective_ms, it.class, it.reference]),
  ];
  return proven.terms.consent === shown.consent && JSON.stringify(inProof) === JSON.stringify(onPage);
}

/** Whether the proof asks the page's question for the border of `party`, and gives the page's answer. */
function provesEligibility(list: ProvenList | undefined, state: State, party: string): boolean {
  const row = list?.rows[0];
  if (!list || !row || list.party !== party || list.type || list.role) return false;
  return (
    Number(list.effectiveMs) === state.asOf.effective_ms &&
    row.authorization?.issuer === state.authorization.member &&
    row.authorization.number === state.authorization.number &&
    (row.reason === "due") === isEligible(state) &&
    (row.reason !== "withheld" || Boolean(state.withheld))
  );
}

interface Props {
  state: State;
  answer: ReactElement;
  sealRef: Ref<HTMLButtonElement>;
}

export function Provenance({ state, answer, sealRef }: Props): ReactElement {
  const t = useText("operators", "withholding");
  const party = useSession().member;
  const [disclosesGrounds, setDisclosesGrounds] = useState(false);
  const c = useText("common");
  const person = usePerson();
  const members = useMembers();
  const { member, number, standing, issuer_left_ms } = state.authorization;
  const lastEntry = state.history.at(-1);
  const times = { effective: String(state.asOf.effective_ms), known: String(state.asOf.time_ms) };
  const loadStatusProof = (includesName: boolean): Promise<unknown> =>
    ok(
      api.GET("/v1/aeo/numbers/{member}/{number}/proof", {
        params: { path: { member, number }, query: { ...times, names: includesName } },
        parseAs: "arrayBuffer",
      }),
    );
  async function loadEligibilityProof(includesName: boolean): Promise<ArrayBuffer> {
    // The country distinguishes equal numbers of two issuers. It comes second, because it excludes a holder whose
    // address is abroad.
    for (const row of [{ number }, { number, country: members.find(member)?.country }]) {
      const proof = await listProof({ rows: [row], date: times.effective, known: times.known }, includesName);
      const { rows } = await verifyList(new Uint8Array(proof.file), (await pinnedTrust()).trust);
      // A number can also be an identifier, which can lead to another authorization. A row that has no authorization
      // although it matched comes from an older state of the ledger, and the seal then tries again.
      const found = rows[0]?.authorization;
      const isOther = found && (found.issuer !== member || found.number !== number);
      if (isOther || rows[0]?.reason === "not-identified") continue;
      setDisclosesGrounds(proof.disclosesGrounds);
      return proof.file;
    }
    throw new Error(t("proofAmbiguous"));
  }
  const isOwn = member === party;
  const load = isOwn ? loadStatusProof : loadEligibilityProof;
  const day = isoDay(state.asOf.effective_ms);
  const eligibility = [state.arrangements.map((it) => it.reason), state.withheld?.recorded_ms];
  return (
    <>
      <Seal
        ref={sealRef}
        queryKey={[member, number, lastEntry?.transaction, day, standing, issuer_left_ms, eligibility]}
        name={isOwn ? `${member}-${number}` : `${member}-${number}-${day}`}
        answer={answer}
        warning={!isOwn && disclosesGrounds ? t("proofDiscloses") : undefined}
        limits={t(isOwn ? "proofLimits" : "partnerProofLimits")}
        covers={isOwn ? t("proofCovers") : `${t("eligibilityAt", { party: members.name(party) })} ${t("proofCovers")}`}
        effectiveMs={state.asOf.effective_ms}
        load={() => load(false)}
        loadWithOperatorName={() => load(true)}
        matchesPage={(proven, list) => provesStatus(proven, state) && (isOwn || provesEligibility(list, state, party))}
      />
      <Facts
        items={[
          [
            t("issuer"),
            <>
              <Member id={member} />
              <br />
              {members.find(member)?.name}
            </>,
          ],
          [
            t("lastChange"),
            lastEntry && (
              <>
                {state.versions.at(-1)?.phase === "cancellation"
                  ? t("cancellation")
                  : t.code("action", lastEntry.action)}
                , <Time at={lastEntry.recorded_ms} />
              </>
            ),
          ],
          [c("proposedBy"), person(lastEntry?.proposed_by?.pseudonym)],
          [t("by"), person(lastEntry?.by.pseudonym)],
        ]}
      />
      {lastEntry && <TechnicalDetails items={[[c("transaction"), <TransactionId id={lastEntry.transaction} />]]} />}
    </>
  );
}
