//! Authorizations and decisions as the rows of a list show them.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{AsOf, PublicIdentifier, Scheme, StandingAuthorization, verdict::Verdict},
    proof::Removals,
};
use precinto_register::{Checked, Flaw};
use precinto_wire::withholdings::{WithheldAuthorization, WithholdingAnswer};
use serde::Serialize;
use utoipa::ToSchema;

use super::withheld;
use crate::routes::aeo::{
    IdentifierAnswer, OwnStanding, eligibility::ArrangementEligibility, names::Names,
};

/// Authorizations that one line of the audit trail names.
const MAX_AUDITED: usize = 100;

/// An authorization with its status at the effective time.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct AuthorizationRow {
    /// Id of the member that granted the authorization.
    member: String,
    /// Authorization number.
    number: String,
    /// Lookup tag of the operator.
    operator: String,
    /// Status: `not-yet-valid`, `valid`, `suspended`, `expired`, `revoked`, `withdrawn`, `annulled`
    /// or `issuer-left`.
    standing: &'static str,
    /// Time since which the authorization had this status, Unix time in milliseconds.
    since_ms: u64,
    #[serde(flatten)]
    own: OwnStanding,
    /// AEO types.
    types: Vec<&'static str>,
    /// Supply chain roles.
    roles: Vec<&'static str>,
    /// First day of validity.
    #[schema(format = Date)]
    valid_from: String,
    /// Last day of validity, if there is one.
    #[schema(format = Date)]
    valid_until: Option<String>,
    /// Legal name, if this node holds a record that the caller may read.
    name: Option<String>,
    /// The published identifier, or else the first identifier in that record.
    identifier: Option<IdentifierAnswer>,
}

/// Whether this node's member owes MRA benefits.
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct DecisionAnswer {
    /// Whether benefits are due under at least one arrangement.
    eligible: bool,
    /// A reason code of `/v1/aeo/benefit`, such as `due`, `suspended` or `withheld`;
    /// `own-authorization` if this node's member is the issuer; `no-arrangement` if it has no
    /// arrangement with the issuer. An entry that names no single operator has `similar`,
    /// `ambiguous`, `not-found`, `wrong-check-digit`, `damaged-identifier`, `empty` or `too-long`.
    /// If a part contradicts the others: `identifier-differs`, `number-differs`, `name-differs` or
    /// `country-differs`. A name beside an unreadable country has `country-unreadable`.
    #[schema(example = "due")]
    reason: &'static str,
    /// The result under each arrangement with the issuer, closest to eligibility first.
    arrangements: Vec<ArrangementEligibility>,
    /// This member's withholding of the operator's benefits, if one is in force.
    #[serde(skip_serializing_if = "Option::is_none")]
    withheld: Option<WithholdingAnswer>,
    /// For an own authorization: the partners' withholdings of its holder's benefits that are in
    /// force.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    withheld_by: Vec<WithholdingAnswer>,
}

/// The reason why a text is not the identifier that it seems to be.
#[derive(Serialize, ToSchema)]
pub(crate) struct FlawAnswer {
    /// `wrong-check-digit`, `damaged-identifier`, `empty` or `too-long`.
    code: &'static str,
    /// The identifier schemes that the text seems to be of; may be empty.
    schemes: Vec<&'static str>,
    /// The cause, in English.
    explanation: String,
}

/// The result for an identifier, an authorization number or a name.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct CheckedAnswer {
    /// How the entry names an operator. With a decision: `identifier`, `number`, `other-identifier`
    /// (only the issuer's private record lists it) or `name` (the legal name with its legal form,
    /// or a confirmed spelling). Never eligible: `similar`, `ambiguous`, `none` and `invalid`.
    #[serde(rename = "match")]
    #[schema(example = "identifier")]
    matched: &'static str,
    #[serde(flatten)]
    decision: DecisionAnswer,
    /// Always absent, because a withholding extends to the firm's other identifiers.
    #[schema(deprecated)]
    firm_withheld: Option<WithholdingAnswer>,
    /// With a decision, the parts of the entry that fit the operator: `identifier`, `branch` (the
    /// identifier of a branch, which led to the head office), `number`, `name` and `country`. A
    /// part that the node cannot compare is absent.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    evidence: Vec<&'static str>,
    /// Whether the row has a country that is no known name or code, and that was therefore not
    /// compared.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    unreadable_country: bool,
    /// The identifier as which the entry was read.
    read_as: Option<IdentifierAnswer>,
    /// The authorization that decides: the one with the entry's number, or the operator's one that
    /// comes closest to eligibility. Absent unless the entry names one operator.
    authorization: Option<AuthorizationRow>,
    /// The operator's other authorizations, or the candidates for a similar or ambiguous entry: up
    /// to 10, valid ones first.
    others: Vec<AuthorizationRow>,
    /// The reason why the entry is invalid. With the match `none`, the reason why it may be
    /// mistyped.
    flaw: Option<FlawAnswer>,
}

/// What the rows of one response share.
pub(crate) struct Rows {
    pub(crate) names: Names,
    pub(crate) removals: Removals,
    pub(crate) as_of: AsOf,
}

impl Rows {
    pub(super) fn authorization(&self, standing: StandingAuthorization) -> AuthorizationRow {
        let (status, since_ms) = self.removals.authorization(&standing, self.as_of);
        let own = OwnStanding::behind(status, &standing);
        let it = standing.authorization;
        let details = self.names.get(&it.member, &it.number);
        AuthorizationRow {
            operator: it.operator.to_hex(),
            standing: status,
            since_ms,
            own,
            types: it.terms.types.iter().map(|it| it.name()).collect(),
            roles: it.terms.roles.iter().map(|it| it.name()).collect(),
            valid_from: it.valid_from.to_string(),
            valid_until: it.terms.valid_until.map(|it| it.to_string()),
            name: details.map(|it| it.name.clone()),
            identifier: it
                .terms
                .identifier
                .or_else(|| details?.identifiers.first().cloned())
                .map(Into::into),
            member: it.member,
            number: it.number,
        }
    }

    /// Returns the authorization of a verdict, and its decision.
    pub(crate) fn verdict(&self, verdict: Verdict) -> (AuthorizationRow, DecisionAnswer) {
        let eligible = verdict.is_due();
        let reason = verdict.reason();
        let of = &verdict.authorization;
        let party = verdict.arrangements.first();
        let withheld = party.and_then(|it| {
            withheld::in_force(
                &self.removals,
                of,
                &[it.query.tag],
                [],
                &it.query.member,
                self.as_of,
            )
        });
        let withheld_by = match verdict.is_own {
            true => withheld::by_partners(&self.removals, of, self.as_of),
            false => Vec::new(),
        };
        let arrangements = verdict.arrangements.into_iter().map(Into::into).collect();
        (
            self.authorization(verdict.authorization),
            DecisionAnswer { eligible, reason, arrangements, withheld, withheld_by },
        )
    }

    pub(super) fn withheld(&self, standing: &StandingAuthorization) -> WithheldAuthorization {
        let AuthorizationRow { member, number, operator, standing, name, .. } =
            self.authorization(standing.clone());
        WithheldAuthorization { member, number, operator, standing: standing.into(), name }
    }

    pub(super) fn checked(&self, checked: Checked) -> CheckedAnswer {
        let undecided = DecisionAnswer { reason: checked.reason(), ..DecisionAnswer::default() };
        let (authorization, decision) = checked.verdict.map(|it| self.verdict(it)).unzip();
        let read_as = checked.subjects.into_iter().find_map(|it| it.1);
        CheckedAnswer {
            matched: checked.matched.name(),
            decision: decision.unwrap_or(undecided),
            firm_withheld: None,
            evidence: checked.evidence.iter().map(|it| it.name()).collect(),
            unreadable_country: checked.unreadable_country,
            read_as: read_as.map(|it| public(it).into()),
            authorization,
            others: checked.others.into_iter().map(|it| self.authorization(it)).collect(),
            flaw: checked.flaw.map(Into::into),
        }
    }
}

impl From<Flaw> for FlawAnswer {
    fn from(Flaw { code, schemes, explanation }: Flaw) -> FlawAnswer {
        FlawAnswer { code, schemes: schemes.iter().map(|it| it.name()).collect(), explanation }
    }
}

pub(super) fn public((scheme, value): (Scheme, String)) -> PublicIdentifier {
    PublicIdentifier { scheme: scheme.name().into(), value }
}

/// Returns the authorizations that a result shows.
pub(super) fn shown(checked: &Checked) -> impl Iterator<Item = &StandingAuthorization> {
    checked.verdict.iter().map(|it| &it.authorization).chain(&checked.others)
}

/// Describes results for the audit trail: the operators that were found, and never the entries.
pub(super) fn audited<'a>(
    shown: impl Iterator<Item = &'a StandingAuthorization>,
) -> serde_json::Value {
    let keys: BTreeSet<_> = shown
        .map(|it| format!("{}/{}", it.authorization.member, it.authorization.number))
        .collect();
    let listed: Vec<_> = keys.iter().take(MAX_AUDITED).collect();
    serde_json::json!({ "authorizations": listed, "found": keys.len() })
}
