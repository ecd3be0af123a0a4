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

const OTHER_IDENTIFIER: ProofError =
    ProofError::Mismatch("the question names another identifier than the authorization publishes");

/// A verified file.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ProvenAnswer {
    /// The checkpoint and the signers.
    pub proven: Proven,
    /// The issuers' details.
    pub details: Details,
    /// For a question about an operator or an authorization: a status, the name of a
    /// [`BenefitReason`], `withheld`, `no-authorization`, or `unproven` if the file lacks data on
    /// which the answer depends.
    pub reason: Option<&'static str>,
    /// The deciding authorization.
    pub authorization: Option<StandingAuthorization>,
    /// The evidence that the question names that authorization, if there is any.
    pub tie: Option<Tie>,
}

impl ProvenAnswer {
    /// Returns whether the authorization is valid, or the benefit due; `None` without a proven
    /// [`ProvenAnswer::reason`].
    pub fn is_yes(&self) -> Option<bool> {
        let reason =
            self.reason.filter(|it| ![UNPROVEN, crate::proof::ISSUER_UNPROVEN].contains(it))?;
        Some([Standing::Valid.name(), BenefitReason::Due.name()].contains(&reason))
    }
}

type Decision = (&'static str, Option<StandingAuthorization>);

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
        let named = match subject {
            Subject::Operator { operator, .. } | Subject::Benefit { operator, .. } => {
                Some(operator)
            }
            Subject::Authorization { .. } => None,
            Subject::Document(_) | Subject::Table { .. } => return Ok(answer),
        };
        if let Some((key, Named { tag, identifier })) = lookup_key.zip(named)
            && identifier::tag(key, &identifier.scheme, &identifier.value) != *tag
        {
            return Err(WRONG_TAG.into());
        }
        let decided =
            contract(aeo::CONTRACT).and_then(|id| self.decide(id, subject, *as_of, removals));
        let (reason, authorization) = decided.unwrap_or((UNPROVEN, None));
        if let (None, Some(named), Some(StandingAuthorization { authorization: it, .. })) =
            (lookup_key, named, &authorization)
            && it.operator == named.tag
            && it.terms.identifier.as_ref().is_some_and(|it| *it != named.identifier)
        {
            return Err(OTHER_IDENTIFIER.into());
        }
        answer.tie = authorization.as_ref().and_then(
            |StandingAuthorization { authorization: it, .. }| {
                let Some(Named { tag, identifier }) = named else { return Some(Tie::Number) };
                let is_published =
                    it.operator == *tag && it.terms.identifier.as_ref() == Some(identifier);
                let listed = answer
                    .details
                    .matching_identifier(it, &identifier.value)
                    .filter(|it| it.scheme == identifier.scheme);
                let by_key = lookup_key.map(|_| Tie::LookupKey);
                by_key
                    .or(is_published.then_some(Tie::Published))
                    .or(listed.map(|_| Tie::IssuerRecord))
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
        let status = |it: &StandingAuthorization| operators.removals().authorization(it, as_of).0;
        let of_status = |it: Option<_>| (it.as_ref().map_or(NO_AUTHORIZATION, status), it);
        let listing = |kind: &[u8], name: &[u8]| {
            let prefix = StateKey::new(contract).component(kind).ok()?.component(name).ok()?;
            self.bundle.listings().find(|it| it.prefix == prefix)
        };
        match subject {
            Subject::Operator { operator, party } => {
                let histories = listing(HISTORY, operator.tag.as_bytes())?.records();
                let mut histories = histories.iter().filter(|it| !concerns_withholding(it));
                histories.try_for_each(|it| read_history(&it.value).map(drop))?;
                let reached =
                    operators.authorizations(operator.tag, Some(party), as_of).into_iter();
                Some(of_status(reached.max_by_key(|found| {
                    let it = &found.authorization;
                    (
                        status(found) == Standing::Valid.name(),
                        it.valid_from,
                        it.member.clone(),
                        it.number.clone(),
                    )
                })))
            }
            Subject::Authorization { issuer, number } => {
                let mut records = self.bundle.listings().flat_map(Listing::records);
                let record = records.find(|it| {
                    let parts: alloc::vec::Vec<_> = it.key.components().collect();
                    it.key.contract() == contract
                        && matches!(&parts[..], [kind, _, member, own] if kind == HISTORY && member == issuer.as_bytes() && own == number.as_bytes())
                })?;
                Some(of_status(aeo::standing(&read_history(&record.value)?, as_of)))
            }
            Subject::Benefit { operator, party, issuer, mra, aeo_type, role } => {
                let mra: Option<Mra> =
                    match listing(MRA, mra.as_bytes())?.records().first().map(|it| &it.value) {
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
                let deciding = decision.closest().and_then(|it| it.authorization.clone());
                (decision.complete || decision.reason == BenefitReason::Due)
                    .then(|| (decision.reason_name(), deciding))
            }
            Subject::Document(_) | Subject::Table { .. } => None,
        }
    }
}
