//! Decides whether an operator is owed benefits, considering all of its authorizations and all
//! arrangements (docs/assurance/FORMATS.md).

use alloc::{collections::BTreeSet, string::String, vec::Vec};

use super::{
    AeoType, AsOf, BenefitAnswer, BenefitReason, Mra, Standing, StandingAuthorization,
    SupplyChainRole,
    eligibility::{Eligibility, Question},
    establishment::reduced_for_branch,
};
use crate::{hash::Hash, identity::MemberId, proof::Removals};

/// A query for whether a party owes benefits to an operator. An absent type or role matches any
/// value.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Inquiry {
    /// The member that would grant the benefits.
    pub party: MemberId,
    /// The effective and recorded times.
    pub as_of: AsOf,
    /// The type that the benefit requires.
    pub aeo_type: Option<AeoType>,
    /// The operator's role in the consignment.
    pub role: Option<SupplyChainRole>,
}

/// The result of an [`Inquiry`]: the operator's authorization that comes closest to being eligible
/// for benefits.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Verdict {
    /// The authorization.
    pub authorization: StandingAuthorization,
    /// Whether the party itself granted the authorization.
    pub is_own: bool,
    /// The result under each arrangement between the party and the issuer, closest to eligibility
    /// first.
    pub arrangements: Vec<Eligibility>,
}

/// The types and roles for which one authorization is eligible. Each type is eligible in each role.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[doc(hidden)]
pub struct Coverage {
    /// The issuer.
    pub member: MemberId,
    /// The authorization's number.
    pub number: String,
    /// The eligible types.
    pub types: BTreeSet<AeoType>,
    /// The eligible roles.
    pub roles: BTreeSet<SupplyChainRole>,
}

impl Coverage {
    /// Returns what the verdicts on an operator's authorizations cover, sorted by issuer and
    /// number. An authorization appears once for each different result of its arrangements.
    pub fn of<'a>(verdicts: impl IntoIterator<Item = &'a Verdict>) -> Vec<Coverage> {
        let mut all = BTreeSet::new();
        for Verdict { authorization: standing, arrangements, .. } in verdicts {
            all.extend(arrangements.iter().filter(|it| it.answer.is_due()).map(|it| Coverage {
                member: standing.authorization.member.clone(),
                number: standing.authorization.number.clone(),
                types: it.types.clone(),
                roles: it.roles.clone(),
            }));
        }
        Vec::from_iter(all)
    }
}

/// Returns the authorizations that every yes for their operator must name, sorted by issuer and
/// number. Otherwise a yes for compliance would hide a suspension for security.
#[doc(hidden)]
pub fn suspended_or_revoked<'a>(
    authorizations: impl IntoIterator<Item = &'a StandingAuthorization>,
) -> Vec<StandingAuthorization> {
    let all = authorizations.into_iter();
    let lost = all.filter(|it| matches!(it.standing, Standing::Suspended | Standing::Revoked));
    let mut lost = Vec::from_iter(lost.cloned());
    lost.sort_by_key(|it| (it.authorization.member.clone(), it.authorization.number.clone()));
    lost.dedup();
    lost
}

impl Verdict {
    /// Whether benefits are due under at least one arrangement.
    pub fn is_due(&self) -> bool {
        self.closest().is_some_and(BenefitAnswer::is_due)
    }

    /// Returns the name of a [`BenefitReason`], `withheld`, `own-authorization` or
    /// `no-arrangement`.
    pub fn reason(&self) -> &'static str {
        match self.closest() {
            Some(answer) => answer.reason_name(),
            None if self.is_own => "own-authorization",
            None => "no-arrangement",
        }
    }

    fn closest(&self) -> Option<&BenefitAnswer> {
        self.arrangements.first().map(|it| &it.answer)
    }
}

impl Inquiry {
    /// Creates a query for any type and role.
    pub fn new(party: MemberId, as_of: AsOf) -> Inquiry {
        Inquiry { party, as_of, aeo_type: None, role: None }
    }

    /// Selects the best of one operator's authorizations; `None` if there are none. `mras` must be
    /// sorted by id.
    ///
    /// An authorization is *covered* if an arrangement in force covers it. A covered authorization
    /// ranks above an uncovered one. Among the covered ones, the [`BenefitReason`] closest to
    /// eligibility ranks highest. If that leaves several, or none is covered, the preferences are,
    /// in order: a valid status, the reason closest to eligibility, the latest first day, and the
    /// issuer and number that sort last.
    ///
    /// If benefits are withheld under the lookup tag of one authorization, the withholding applies
    /// to all of them.
    pub fn verdict(
        &self,
        authorizations: &[StandingAuthorization],
        mras: &[Mra],
        removals: &Removals,
    ) -> Option<Verdict> {
        let queried_tags =
            Vec::from_iter(authorizations.iter().map(|it| it.authorization.operator));
        self.verdict_for(&queried_tags, authorizations, mras, removals)
    }

    /// Like [`Inquiry::verdict`], but also takes the lookup tags with which the authorizations were
    /// found.
    #[doc(hidden)]
    pub fn verdict_for(
        &self,
        queried_tags: &[Hash],
        authorizations: &[StandingAuthorization],
        mras: &[Mra],
        removals: &Removals,
    ) -> Option<Verdict> {
        self.verdicts_for(queried_tags, authorizations, mras, removals).pop()
    }

    /// Like [`Inquiry::verdict_for`], but returns the verdict on each authorization, the best last.
    #[doc(hidden)]
    pub fn verdicts_for(
        &self,
        queried_tags: &[Hash],
        authorizations: &[StandingAuthorization],
        mras: &[Mra],
        removals: &Removals,
    ) -> Vec<Verdict> {
        let found = (queried_tags, authorizations);
        self.best_last(self.evaluate_each(found, authorizations, mras, removals), removals)
    }

    /// Like [`Inquiry::verdicts_for`], but for a branch. `own` and `head_office` each have the
    /// queried tags and the authorizations of one establishment. The head office's authorizations
    /// count only in the roles in which they cover the branch.
    #[doc(hidden)]
    pub fn verdicts_for_branch(
        &self,
        own: (&[Hash], &[StandingAuthorization]),
        head_office: (&[Hash], &[StandingAuthorization]),
        mras: &[Mra],
        removals: &Removals,
    ) -> Vec<Verdict> {
        let mut verdicts = self.evaluate_each(own, own.1, mras, removals);
        for whole in head_office.1 {
            let reduced = reduced_for_branch(core::slice::from_ref(whole), own.1);
            let evaluated = self.evaluate_each(head_office, &reduced, mras, removals).into_iter();
            verdicts.extend(evaluated.map(|it| Verdict { authorization: whole.clone(), ..it }));
        }
        self.best_last(verdicts, removals)
    }

    /// Evaluates `authorizations`. The withholdings of the queried tags, and of the operators of
    /// everything that was found with them, apply.
    fn evaluate_each(
        &self,
        (queried_tags, found): (&[Hash], &[StandingAuthorization]),
        authorizations: &[StandingAuthorization],
        mras: &[Mra],
        removals: &Removals,
    ) -> Vec<Verdict> {
        let found_tags = found.iter().map(|it| it.authorization.operator);
        let verdicts = authorizations.iter().map(|standing| {
            let operator_tag = standing.authorization.operator;
            let withholding_or_lifting = removals.withholdings().governing(
                operator_tag,
                queried_tags,
                found_tags.clone(),
                &self.party,
                self.as_of,
            );
            self.evaluate_one(
                standing,
                withholding_or_lifting.map_or(operator_tag, |it| it.decision.operator),
                mras,
                removals,
            )
        });
        verdicts.collect()
    }

    fn best_last(&self, mut verdicts: Vec<Verdict>, removals: &Removals) -> Vec<Verdict> {
        verdicts.sort_by_cached_key(|verdict| {
            let rank = verdict.closest().map(BenefitAnswer::rank);
            let standing = &verdict.authorization;
            let (status_name, _) = removals.authorization(standing, self.as_of);
            let is_valid = status_name == Standing::Valid.name();
            let authorization = &standing.authorization;
            // The reasons after `UnknownOperator` occur only if an arrangement in force covers the
            // authorization.
            let rank_if_covered =
                rank.filter(|(reason, _)| *reason > BenefitReason::UnknownOperator);
            (
                rank_if_covered,
                is_valid,
                rank,
                authorization.valid_from,
                authorization.member.clone(),
                authorization.number.clone(),
            )
        });
        verdicts
    }

    /// Evaluates one authorization under all arrangements, with `tag` as the queried tag. A
    /// withholding of the queried tag applies to the authorization. So if another operator's
    /// withholding governs this authorization, the caller passes that operator's tag.
    fn evaluate_one(
        &self,
        standing: &StandingAuthorization,
        tag: Hash,
        mras: &[Mra],
        removals: &Removals,
    ) -> Verdict {
        let issuer = &standing.authorization.member;
        let mut question = Question::new(tag, self.as_of);
        let is_own = *issuer == self.party;
        question.aeo_type = self.aeo_type;
        question.role = self.role;
        let includes_both_members = |mra: &&Mra| {
            !is_own && [&self.party, issuer].iter().all(|id| mra.terms.parties.contains(id))
        };
        let evaluate = |mra| {
            question.evaluate_with(mra, (&self.party, issuer), Some(standing.clone()), removals)
        };
        let mut arrangements: Vec<_> =
            mras.iter().filter(includes_both_members).filter_map(evaluate).collect();
        arrangements.sort_by_key(|it| core::cmp::Reverse(it.answer.rank()));
        Verdict { authorization: standing.clone(), is_own, arrangements }
    }
}
