/** The operators that a search found: one row for each, with its eligibility by all its authorizations. */
import type { ReactElement } from "react";
import type { Schemas } from "../../api/client";
import { useSession } from "../../api/session";
import { LostAuthorizations, useScopeText } from "../../shared/coverage";
import { identifierText, OperatorLink, Standing } from "../../shared/operators";
import { useDecisionText, useRefusalText } from "../../shared/withholdings";
import { useText } from "../../text";
import { Issuer, Status, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";

type Hit = Schemas["OperatorHit"];

/** The matching authorizations of one operator. The first is the one to open. */
type Firm = [Hit, ...Hit[]];

function firmsOf(hits: Hit[]): Firm[] {
  const decides = ({ eligibility, member, number }: Hit): boolean =>
    eligibility?.authorization?.member === member && eligibility.authorization.number === number;
  const rank = (hit: Hit): number => 2 * Number(hit.standing === "valid") + Number(decides(hit));
  const firms = new Map<string | undefined, Firm>();
  for (const hit of hits) firms.set(hit.operator, [...(firms.get(hit.operator) ?? []), hit] as Firm);
  const sorted = [...firms.values()].map((it) => it.sort((one, other) => rank(other) - rank(one)));
  return sorted.sort(([one], [other]) => Number(other.standing === "valid") - Number(one.standing === "valid"));
}

function Answer({ hit: { eligibility, withheld, member, standing } }: { hit: Hit }): ReactElement {
  const t = useText("operators", "listCheck");
  const searchText = useText("search");
  const session = useSession();
  const decisionText = useDecisionText();
  const refusalText = useRefusalText();
  const scopeText = useScopeText();
  if (eligibility?.eligible)
    return (
      <>
        <Status tone="valid">{t("eligible")}</Status> <small>{scopeText(eligibility.covers ?? [])}</small>
        <LostAuthorizations rows={eligibility.suspended_or_revoked} />
      </>
    );
  if (member === session.member) return <small>{t("own")}</small>;
  const refusal = eligibility ? refusalText(eligibility) : withheld && decisionText(withheld);
  // The node gives no eligibility while it builds an index.
  if (!refusal) return <small>{standing === "valid" && searchText("issuerOnly")}</small>;
  return (
    <>
      <Status tone="ended">{t("notEligible")}</Status> <small>{refusal}</small>
    </>
  );
}

/** The answer for a branch, which can differ from those of its company's authorizations. */
export function BranchAnswer({ answer }: { answer: Schemas["CheckedAnswer"] }): ReactElement | null {
  const t = useText("search");
  const checkText = useText("listCheck");
  const refusalText = useRefusalText();
  const scopeText = useScopeText();
  const refusal = answer.authorization
    ? refusalText(answer)
    : checkText(answer.head_office_only ? "headOfficeOnly" : "notFound");
  const detail = (
    <>
      {answer.eligible ? scopeText(answer.covers ?? []) : refusal}
      <LostAuthorizations rows={answer.suspended_or_revoked} />
    </>
  );
  if (answer.reason === "own-authorization") return null;
  return (
    <Verdict tone={answer.eligible ? "valid" : "ended"} detail={detail}>
      {t(answer.eligible ? "branchEligible" : "branchNotEligible")}
    </Verdict>
  );
}

interface Props {
  label: string;
  rows: Hit[];
  /** Whether the user searched for a branch, to which these operators' answers do not apply. */
  hidesAnswers?: boolean;
}

export function OperatorHits({ label, rows, hidesAnswers }: Props): ReactElement {
  const t = useText("operators", "common");
  const { member } = useSession();
  return (
    <Table<Firm>
      label={label}
      rows={firmsOf(rows)}
      empty=""
      columns={[
        {
          title: t("operator"),
          cell: (hits) => <OperatorLink authorization={hits[0]} name={hits.find((it) => it.name)?.name} />,
        },
        !hidesAnswers && { title: t("eligibility"), cell: ([hit]) => <Answer hit={hit} /> },
        {
          title: t("authorizations"),
          cell: (hits) =>
            hits.map((it) => (
              <div key={`${it.member}/${it.number}`}>
                <code>{it.number}</code> <Issuer id={it.member} />{" "}
                {/* Only the eligibility may be green for a partner's operator. */}
                <Standing standing={it.standing} isRefused={it.member !== member} />
              </div>
            )),
        },
        {
          title: t("identifier"),
          cell(hits) {
            const identifier = hits.find((it) => it.identifier)?.identifier;
            return identifier && <code>{identifierText(identifier)}</code>;
          },
        },
      ]}
    />
  );
}
