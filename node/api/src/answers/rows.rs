//! Authorizations and decisions as the rows of a list show them.

use std::collections::BTreeSet;

use precinto_member::names::Names;
use precinto_protocol::{
    aeo::{
        AsOf, PublicIdentifier, Scheme, StandingAuthorization,
        eligibility::Eligibility,
        verdict::{self, Verdict},
    },
    proof::Removals,
};
use precinto_register::{CheckedEntry, Flaw};
use precinto_wire::{
    authorizations::{ArrangementEligibility, AuthorizationRow, DecisionAnswer},
    checks::{CheckedAnswer, Coverage, FlawAnswer},
    withholdings::WithheldAuthorization,
};

use crate::answers::{
    aeo::{identifier_answer, own_standing},
    withholdings,
};

/// Maximum number of authorizations that one line of the audit trail lists.
const MAX_AUDITED: usize = 100;

/// Builds the rows of one response. Its fields hold the data that all rows share.
pub(crate) struct RowBuilder {
    /// The operators' names and identifiers.
    pub(crate) names: Names,
    /// The former members, and the withholdings of benefits.
    pub(crate) removals: Removals,
    pub(crate) as_of: AsOf,
}

impl RowBuilder {
    pub(crate) fn authorization(&self, standing: StandingAuthorization) -> AuthorizationRow {
        let (status, since_ms) = self.removals.authorization(&standing, self.as_of);
        let status_if_issuer_stayed = own_standing(status, &standing);
        let authorization = standing.authorization;
        let details = self.names.get(&authorization.member, &authorization.number);
        AuthorizationRow {
            operator: authorization.operator.to_hex(),
            standing: status.into(),
            since_ms,
            own: status_if_issuer_stayed,
            types: authorization.terms.types.iter().map(|it| it.name().to_owned()).collect(),
            roles: authorization.terms.roles.iter().map(|it| it.name().to_owned()).collect(),
            valid_from: authorization.valid_from.to_string(),
            valid_until: authorization.terms.valid_until.map(|it| it.to_string()),
            name: details.map(|it| it.name.clone()),
            identifier: authorization
                .terms
                .identifier
                .or_else(|| details?.identifiers.first().cloned())
                .map(identifier_answer),
            member: authorization.member,
            number: authorization.number,
        }
    }

    /// Returns the authorization of a verdict, and its decision.
    pub(crate) fn verdict(&self, verdict: Verdict) -> (AuthorizationRow, DecisionAnswer) {
        let eligible = verdict.is_due();
        let reason = verdict.reason().to_owned();
        let authorization = &verdict.authorization;
        let first_arrangement = verdict.arrangements.first();
        let withheld = first_arrangement.and_then(|arrangement| {
            withholdings::in_force(
                &self.removals,
                authorization,
                &[arrangement.query.tag],
                [],
                &arrangement.query.member,
                self.as_of,
            )
        });
        let withheld_by = match verdict.is_own {
            true => withholdings::by_partners(&self.removals, authorization, self.as_of),
            false => Vec::new(),
        };
        let arrangements = verdict.arrangements.into_iter().map(arrangement_eligibility).collect();
        (
            self.authorization(verdict.authorization),
            DecisionAnswer { eligible, reason, arrangements, withheld, withheld_by },
        )
    }

    pub(crate) fn withheld_authorization(
        &self,
        standing: &StandingAuthorization,
    ) -> WithheldAuthorization {
        let AuthorizationRow { member, number, operator, standing, name, .. } =
            self.authorization(standing.clone());
        WithheldAuthorization { member, number, operator, standing, name }
    }

    pub(crate) fn checked_answer(&self, checked: CheckedEntry) -> CheckedAnswer {
        let undecided =
            DecisionAnswer { reason: checked.reason().into(), ..DecisionAnswer::default() };
        let (authorization, decision) = checked.verdict.map(|it| self.verdict(it)).unzip();
        let read_as = checked.subjects.into_iter().find_map(|(_, identifier)| identifier);
        let rows = |all: Vec<_>| Vec::from_iter(all.into_iter().map(|it| self.authorization(it)));
        let coverage = |it: verdict::Coverage| Coverage {
            member: it.member,
            number: it.number,
            types: it.types.iter().map(ToString::to_string).collect(),
            roles: it.roles.iter().map(ToString::to_string).collect(),
        };
        CheckedAnswer {
            matched: checked.matched.name().into(),
            decision: decision.unwrap_or(undecided),
            firm_withheld: None,
            evidence: checked.evidence.iter().map(|it| it.name().to_owned()).collect(),
            unreadable_country: checked.unreadable_country,
            read_as: read_as.map(|it| identifier_answer(public_identifier(it))),
            authorization,
            others: rows(checked.other_authorizations),
            covers: checked.covers.into_iter().map(coverage).collect(),
            suspended_or_revoked: rows(checked.suspended_or_revoked),
            head_office_only: rows(checked.head_office_only),
            withheld_candidates: checked.withheld_candidates.iter().map(|it| it.to_hex()).collect(),
            flaw: checked.flaw.map(flaw_answer),
        }
    }
}

pub(crate) fn flaw_answer(Flaw { code, schemes, explanation }: Flaw) -> FlawAnswer {
    FlawAnswer {
        code: code.into(),
        schemes: schemes.iter().map(|it| it.name().to_owned()).collect(),
        explanation,
    }
}

pub(crate) fn public_identifier((scheme, value): (Scheme, String)) -> PublicIdentifier {
    PublicIdentifier { scheme: scheme.name().into(), value }
}

/// Returns the authorizations that a result shows.
pub(crate) fn authorizations_in_result(
    checked: &CheckedEntry,
) -> impl Iterator<Item = &StandingAuthorization> {
    checked.verdict.iter().map(|it| &it.authorization).chain(&checked.other_authorizations)
}

/// Describes results for the audit trail. It lists the authorizations that were found, and never
/// the text that the caller submitted.
pub(crate) fn audit_summary<'a>(
    shown: impl Iterator<Item = &'a StandingAuthorization>,
) -> serde_json::Value {
    let keys: BTreeSet<_> = shown
        .map(|it| format!("{}/{}", it.authorization.member, it.authorization.number))
        .collect();
    let listed: Vec<_> = keys.iter().take(MAX_AUDITED).collect();
    serde_json::json!({ "authorizations": listed, "found": keys.len() })
}

pub(crate) fn arrangement_eligibility(
    Eligibility { query, answer, types, roles, .. }: Eligibility,
) -> ArrangementEligibility {
    ArrangementEligibility {
        mra: query.mra,
        due: answer.is_due(),
        reason: answer.reason_name().into(),
        since_ms: answer.since_ms,
        types: types.iter().map(ToString::to_string).collect(),
        roles: roles.iter().map(ToString::to_string).collect(),
    }
}
