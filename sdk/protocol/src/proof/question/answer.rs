//! The answer to a stored question about an operator or an authorization.

use super::{Named, ProofFile, Question, Subject};
use crate::{
    aeo::{
        self, AsOf, BenefitReason, HISTORY, MRA, Mra, Standing, StandingAuthorization, eligibility,
        identifier,
        proven::{ProvenOperators, read_history},
        withholding::concerns_withholding,
    },
    cbor,
    proof::{
        ChainError, Listing, ProofError, Proven, RecordValue, Removals, Verifier,
        details::Details,
        list::{Tie, WRONG_TAG},
    },
    state::StateKey,
};

const UNPROVEN: &str = "unproven";
const NO_AUTHORIZATION: &str = "no-authorization";

const IDENTIFIER_MISMATCH: ProofError =
    ProofError::Mismatch("the question names another identifier than the authorization publishes");

/// The result of verifying a [`ProofFile`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ProvenAnswer {
    /// The checkpoint and the signers.
    pub proven: Proven,
    /// The operators' details that the file discloses from the issuers' `aeo` records.
    pub details: Details,
    /// For a question about an operator or an authorization: a status, the name of a
    /// [`BenefitReason`], `withheld`, `no-authorization`, or `unproven` if the file lacks data on
    /// which the answer depends.
    pub reason: Option<&'static str>,
    /// The authorization on which the answer is based.
    pub authorization: Option<StandingAuthorization>,
    /// The link between the queried identifier or number and that authorization, such as a
    /// published identifier; `None` if no link is proven.
    pub tie: Option<Tie>,
}

impl ProvenAnswer {
    /// Returns whether the authorization is valid or the benefit is due. Returns `None` if the file
    /// proves neither yes nor no.
    pub fn is_yes(&self) -> Option<bool> {
        let reason =
            self.reason.filter(|it| ![UNPROVEN, crate::proof::ISSUER_UNPROVEN].contains(it))?;
        Some([Standing::Valid.name(), BenefitReason::Due.name()].contains(&reason))
    }
}

/// The reason for an answer, and the authorization on which the answer is based.
struct Decision {
    reason: &'static str,
    authorization: Option<StandingAuthorization>,
}

impl ProofFile {
    /// Verifies the file, and answers its question if that is about an operator or an
    /// authorization. `contract` returns the id of a contract by its name.
    ///
    /// # Errors
    /// [`WRONG_TAG`], or the reason why the bundle or a disclosure is refused.
    pub fn verify(
        &self,
        verifier: &Verifier,
        contract: impl Fn(&str) -> Option<u32>,
        lookup_key: Option<&[u8; 32]>,
    ) -> Result<ProvenAnswer, ChainError> {
        self.answer(verifier.bundle(&self.bundle)?, contract, lookup_key)
    }

    /// Answers the question from listings that the caller has verified.
    #[doc(hidden)]
    pub fn answer(
        &self,
        proven: Proven,
        contract: impl Fn(&str) -> Option<u32>,
        lookup_key: Option<&[u8; 32]>,
    ) -> Result<ProvenAnswer, ChainError> {
        let details = Details::read(
            &self.bundle,
            &self.details,
            contract(crate::records::details::CONTRACT),
        )?;
        let removals = Removals::proven(&self.bundle, &proven.signers);
        let mut answer =
            ProvenAnswer { proven, details, reason: None, authorization: None, tie: None };
        let Some(Question { as_of, subject }) = &self.question else { return Ok(answer) };
        let queried_operator = match subject {
            Subject::Operator { operator, .. } | Subject::Benefit { operator, .. } => {
                Some(operator)
            }
            Subject::Authorization { .. } => None,
            Subject::Document(_) | Subject::Table { .. } => return Ok(answer),
        };
        if let Some((key, Named { tag, identifier })) = lookup_key.zip(queried_operator)
            && identifier::compute_lookup_tag(key, &identifier.scheme, &identifier.value) != *tag
        {
            return Err(WRONG_TAG.into());
        }
        let decision =
            contract(aeo::CONTRACT).and_then(|id| self.decide(id, subject, *as_of, removals));
        let Decision { reason, authorization } =
            decision.unwrap_or(Decision { reason: UNPROVEN, authorization: None });
        // Without the lookup key, the queried identifier cannot be checked against its tag. If the
        // authorization publishes an identifier for that tag, compare the two identifiers instead.
        if let (
            None,
            Some(queried_operator),
            Some(StandingAuthorization { authorization: deciding_authorization, .. }),
        ) = (lookup_key, queried_operator, &authorization)
            && deciding_authorization.operator == queried_operator.tag
            && deciding_authorization
                .terms
                .identifier
                .as_ref()
                .is_some_and(|it| *it != queried_operator.identifier)
        {
            return Err(IDENTIFIER_MISMATCH.into());
        }
        answer.tie = authorization.as_ref().and_then(
            |StandingAuthorization { authorization: deciding_authorization, .. }| {
                let Some(Named { tag, identifier }) = queried_operator else {
                    return Some(Tie::Number);
                };
                let is_published = deciding_authorization.operator == *tag
                    && deciding_authorization.terms.identifier.as_ref() == Some(identifier);
                let disclosed_identifier = answer
                    .details
                    .matching_identifier(deciding_authorization, &identifier.value)
                    .filter(|it| it.scheme == identifier.scheme);
                let lookup_key_tie = lookup_key.map(|_| Tie::LookupKey);
                lookup_key_tie
                    .or(is_published.then_some(Tie::Published))
                    .or(disclosed_identifier.map(|_| Tie::IssuerRecord))
            },
        );
        Ok(ProvenAnswer { reason: Some(reason), authorization, ..answer })
    }

    /// Returns the reason and the deciding authorization, or `None` if the bundle lacks a listing
    /// on which they depend.
    fn decide(
        &self,
        contract: u32,
        subject: &Subject,
        as_of: AsOf,
        removals: Removals,
    ) -> Option<Decision> {
        let operators = ProvenOperators::read(&self.bundle, contract).with_removals(removals);
        let status_of = |authorization: &StandingAuthorization| {
            let (status, _since_ms) = operators.removals().authorization(authorization, as_of);
            status
        };
        let to_decision = |authorization: Option<StandingAuthorization>| Decision {
            reason: authorization.as_ref().map_or(NO_AUTHORIZATION, status_of),
            authorization,
        };
        let find_listing = |kind: &[u8], name: &[u8]| {
            let prefix = StateKey::new(contract).component(kind).ok()?.component(name).ok()?;
            self.bundle.listings().find(|it| it.prefix == prefix)
        };
        match subject {
            Subject::Operator { operator, party } => {
                let histories = find_listing(HISTORY, operator.tag.as_bytes())?.records();
                let mut histories = histories.iter().filter(|it| !concerns_withholding(it));
                // The answer is unproven if any history cannot be decoded.
                histories.try_for_each(|it| read_history(&it.value).map(drop))?;
                let authorizations =
                    operators.authorizations(operator.tag, Some(party), as_of).into_iter();
                Some(to_decision(authorizations.max_by_key(|candidate| {
                    let authorization = &candidate.authorization;
                    (
                        status_of(candidate) == Standing::Valid.name(),
                        authorization.valid_from,
                        authorization.member.clone(),
                        authorization.number.clone(),
                    )
                })))
            }
            Subject::Authorization { issuer, number } => {
                let mut records = self.bundle.listings().flat_map(Listing::records);
                let record = records.find(|record| {
                    let parts: alloc::vec::Vec<_> = record.key.components().collect();
                    record.key.contract() == contract
                        && matches!(&parts[..], [kind, _, member, key_number]
                            if kind == HISTORY
                                && member == issuer.as_bytes()
                                && key_number == number.as_bytes())
                })?;
                Some(to_decision(aeo::standing(&read_history(&record.value)?, as_of)))
            }
            Subject::Benefit { operator, party, issuer, mra, aeo_type, role } => {
                let mra: Option<Mra> = match find_listing(MRA, mra.as_bytes())?
                    .records()
                    .first()
                    .map(|it| &it.value)
                {
                    Some(RecordValue::Plain(value)) => Some(cbor::decode(value).ok()?),
                    Some(RecordValue::Log(_)) => return None,
                    None => None,
                };
                let mut question = eligibility::Question::new(operator.tag, as_of);
                question.party = Some(party.clone());
                question.issuer = Some(issuer.clone());
                question.aeo_type = Some(*aeo_type);
                question.role = Some(*role);
                let decision = operators.decide(mra.as_ref(), &question);
                let deciding_authorization =
                    decision.closest_to_eligible().and_then(|it| it.authorization.clone());
                (decision.complete || decision.reason == BenefitReason::Due).then(|| Decision {
                    reason: decision.reason_name(),
                    authorization: deciding_authorization,
                })
            }
            Subject::Document(_) | Subject::Table { .. } => None,
        }
    }
}
