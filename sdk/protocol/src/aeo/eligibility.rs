//! Eligibility for MRA benefits when the query does not specify the type or the role.

use alloc::{collections::BTreeSet, vec::Vec};

use super::{
    AeoType, AsOf, BenefitAnswer, BenefitQuery, BenefitReason, Mra, StandingAuthorization,
    SupplyChainRole, benefit::benefit_with,
};
use crate::{governance::FormerMember, hash::Hash, identity::MemberId, proof::Removals};

/// A query for the benefits of one identifier. An absent field matches any value.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Question {
    /// Lookup tag of the identifier.
    pub tag: Hash,
    /// The effective and recorded times.
    pub as_of: AsOf,
    /// The member that would grant the benefit.
    pub party: Option<MemberId>,
    /// The member that authorized the operator.
    pub issuer: Option<MemberId>,
    /// The type that the benefit requires.
    pub aeo_type: Option<AeoType>,
    /// The operator's role in the consignment.
    pub role: Option<SupplyChainRole>,
}

/// The eligibility of one authorization at one party.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Eligibility {
    /// The query whose type and role come closest to eligibility.
    pub query: BenefitQuery,
    /// The result of that query.
    pub answer: BenefitAnswer,
    /// The evaluated authorization; absent if the identifier resolves to no authorization of this
    /// issuer.
    pub authorization: Option<StandingAuthorization>,
    /// The eligible types. Each is eligible in each of `roles`.
    pub types: BTreeSet<AeoType>,
    /// The eligible roles.
    pub roles: BTreeSet<SupplyChainRole>,
}

impl Question {
    /// Creates a query for all parties, issuers, types and roles.
    pub fn new(tag: Hash, as_of: AsOf) -> Question {
        Question { tag, as_of, party: None, issuer: None, aeo_type: None, role: None }
    }

    /// Evaluates whether `party` owes benefits for an authorization that `issuer` granted. Pass
    /// `None` if there is no such authorization. Returns `None` if the arrangement was not yet
    /// proposed at the recorded time.
    #[deprecated(
        note = "ignores withholdings; use `ProvenOperators::decide` or `Inquiry::verdict`"
    )]
    pub fn evaluate(
        &self,
        mra: &Mra,
        (party, issuer): (&str, &str),
        authorization: Option<StandingAuthorization>,
        former: &[FormerMember],
    ) -> Option<Eligibility> {
        self.evaluate_with(mra, (party, issuer), authorization, &Removals::new(former.to_vec()))
    }

    /// Evaluates whether `party` owes benefits for an authorization that `issuer` granted, taking
    /// removed members and withholdings into account. Pass `None` if there is no such
    /// authorization. Returns `None` if the arrangement was not yet proposed at the recorded time.
    #[doc(hidden)]
    pub fn evaluate_with(
        &self,
        mra: &Mra,
        (party, issuer): (&str, &str),
        authorization: Option<StandingAuthorization>,
        removals: &Removals,
    ) -> Option<Eligibility> {
        // Return `None` if the arrangement was not yet proposed. The proposal is recorded as the
        // proposer's acceptance.
        mra.accepted_ms(&mra.proposed_by, self.as_of)?;
        let (types, roles) = match &authorization {
            Some(standing) => {
                (&standing.authorization.terms.types, &standing.authorization.terms.roles)
            }
            None => (&mra.terms.types, &mra.terms.roles),
        };
        let mut answers = Vec::new();
        for &aeo_type in self.aeo_type.as_ref().map_or(&types[..], core::slice::from_ref) {
            for &role in self.role.as_ref().map_or(&roles[..], core::slice::from_ref) {
                let query = BenefitQuery {
                    mra: mra.id.clone(),
                    member: party.into(),
                    partner: issuer.into(),
                    tag: self.tag,
                    role,
                    aeo_type,
                    as_of: Some(self.as_of),
                };
                let authorizations = authorization.as_slice();
                let withholdings = removals.withholdings();
                let answer =
                    benefit_with(&query, self.as_of, Some(mra), authorizations, withholdings);
                answers.push((answer.after_removals(&query, removals.former()), query));
            }
        }
        let eligible_answers = answers.iter().filter(|(answer, _)| answer.is_due());
        let (types, roles) =
            eligible_answers.map(|(_, query)| (query.aeo_type, query.role)).unzip();
        let (answer, query) = answers.into_iter().max_by_key(|(answer, _)| answer.rank())?;
        let since_ms = self.since_ms(&answer, authorization.as_ref());
        let answer = BenefitAnswer { since_ms, ..answer };
        Some(Eligibility { query, answer, authorization, types, roles })
    }

    /// Returns the time since which a result has applied.
    ///
    /// If the query omits the type or the role, the types or roles in the authorization's terms are
    /// evaluated instead. The result "not recognized" then depends on those terms, and earlier
    /// terms might have been eligible. So the returned time is never before those terms took
    /// effect.
    fn since_ms(
        &self,
        answer: &BenefitAnswer,
        authorization: Option<&StandingAuthorization>,
    ) -> Option<u64> {
        let depends_on_terms = match answer.reason {
            BenefitReason::TypeNotRecognized => self.aeo_type.is_none(),
            BenefitReason::RoleNotRecognized => self.role.is_none(),
            _ => false,
        };
        let Some(authorization) = authorization.filter(|_| depends_on_terms) else {
            return answer.since_ms;
        };
        answer
            .since_ms
            .max(Some(authorization.terms_ms))
            .filter(|since_ms| *since_ms <= self.as_of.effective_ms)
    }
}
